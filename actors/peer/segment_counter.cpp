#include "actors/peer/segment_counter.hpp"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <utility>

namespace troupe::peer {

status::segment_totals segment_counter::take(int socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) != 0 || info.tcpi_data_segs_out == 0) return {};
  return {info.tcpi_data_segs_out - std::exchange(sent_, info.tcpi_data_segs_out),
          info.tcpi_total_retrans - std::exchange(retransmitted_, info.tcpi_total_retrans)};
}

}  // namespace troupe::peer
