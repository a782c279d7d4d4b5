#include "actors/gateway/connection.hpp"

#include <sys/socket.h>

#include <cerrno>
#include <cstring>

namespace troupe::gateway {

std::int64_t connection::receive(char* to, std::size_t size) {
  return secured ? secured->read(to, size) : ::recv(fd.get(), to, size, 0);
}

std::int64_t connection::send_some() {
  const iovec rest{out.data() + out_at, unsent()};
  const auto gone = secured ? secured->write(&rest, 1) : ::send(fd.get(), rest.iov_base, rest.iov_len, MSG_NOSIGNAL);
  const auto bytes = static_cast<std::size_t>(gone > 0 ? gone : 0);
  out_at += bytes;
  sent = secured ? secured->bytes_sent() : sent + bytes;
  return gone;
}

std::string connection::why_broken() const {
  if (!secured || errno != EPROTO) return std::strerror(errno);
  return secured->was_closed() ? "its client closed it" : "TLS: " + secured->trouble();
}

void connection::end_tls() {
  if (!secured) return;
  if (unsent() == 0) secured->say_goodbye();
  sent = secured->bytes_sent();
  secured = nullptr;
}

}  // namespace troupe::gateway
