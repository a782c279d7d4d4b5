#include "actors/gateway/connection.hpp"

#include <linux/sockios.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

namespace troupe::gateway {

std::int64_t connection::receive(char* to, std::size_t size) {
  return secured ? secured->read(to, size) : ::recv(fd.get(), to, size, 0);
}

std::int64_t connection::send_some() {
  constexpr std::size_t max_parts = 16;
  std::array<std::string_view, max_parts> parts;
  const auto count = out.peek(parts);
  std::int64_t gone = 0;
  if (count == 1 && !secured) {
    gone = ::send(fd.get(), parts[0].data(), parts[0].size(), MSG_NOSIGNAL);
  } else {
    std::array<iovec, max_parts> vectors{};
    for (std::size_t i = 0; i < count; ++i) vectors[i] = {const_cast<char*>(parts[i].data()), parts[i].size()};
    msghdr message{};
    message.msg_iov = vectors.data();
    message.msg_iovlen = count;
    if (!secured) {
      gone = ::sendmsg(fd.get(), &message, MSG_NOSIGNAL);
    } else if (opened && !translator) {
      gone = secured->write_frames(vectors.data(), count);
    } else {  // The frames of the actor port, or the text that answers a four-letter word.
      gone = secured->write(vectors.data(), count);
    }
  }
  const auto bytes = static_cast<std::size_t>(gone > 0 ? gone : 0);
  out.consume(bytes);
  sent = secured ? secured->bytes_sent() : sent + bytes;
  return gone;
}

std::string connection::why_broken() const {
  if (!secured || errno != EPROTO) return std::strerror(errno);
  return secured->was_closed() ? "closed by the client" : "TLS: " + secured->trouble();
}

bool connection::poll_output_progress() {
  int in_flight = 0;  // the kernel's buffer holds megabytes, which is minutes on a slow link
  if (::ioctl(fd.get(), SIOCOUTQ, &in_flight) != 0) return false;
  const auto now_taken = sent - static_cast<std::uint64_t>(in_flight);
  return std::exchange(taken, now_taken) != now_taken;
}

void connection::shrink_send_buffer() {
  if (std::exchange(has_small_send_buffer, true)) return;
  const int max_unsent_bytes = 128 << 10;
  // This fails for the console's socket pair, whose buffer is small anyway.
  ::setsockopt(fd.get(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &max_unsent_bytes, sizeof max_unsent_bytes);
}

void connection::end_tls() {
  if (!secured) return;
  if (unsent() == 0) secured->say_goodbye();
  sent = secured->bytes_sent();
  secured = nullptr;
}

}  // namespace troupe::gateway
