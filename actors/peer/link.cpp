#include "actors/peer/link.hpp"

#include <sys/socket.h>

#include <cerrno>
#include <cstring>

namespace troupe::peer {

std::int64_t link::receive(char* to, std::size_t size) {
  return secured ? secured->read(to, size) : ::recv(fd.get(), to, size, 0);
}

std::int64_t link::flush() {
  return out.flush([this](const iovec* parts, std::size_t count) -> std::int64_t {
    if (secured) return secured->write(parts, count);
    msghdr m{};
    m.msg_iov = const_cast<iovec*>(parts);
    m.msg_iovlen = count;
    return ::sendmsg(fd.get(), &m, MSG_NOSIGNAL);
  });
}

std::string link::why() const { return secured && errno == EPROTO ? secured->trouble() : std::strerror(errno); }

}  // namespace troupe::peer
