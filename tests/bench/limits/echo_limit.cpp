/// The limit of reads: echo_limit PORT [BYTES] answers ZooKeeper's protocol in one thread with a canned reply of so much data, and
/// keeps nothing. That is the least that a server can do for a request, so `zkload --no-check-data 127.0.0.1:PORT` shows what one
/// thread of a server can reach on this machine.

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

#include "../load/wire.hpp"

namespace {

using zkload::decoder;
using zkload::encoder;

constexpr std::size_t stat_size = 68;

struct connection {
  bool greeted = false;
  std::string in, out;
};

/// Data and Stat of every znode.
std::string canned_reply(std::int32_t bytes) {
  constexpr std::size_t before_length = 52;
  constexpr std::size_t behind_length = stat_size - before_length - 4;
  std::string reply;
  std::string length;
  for (int shift = 24; shift >= 0; shift -= 8) length.push_back(char(bytes >> shift));
  reply = length + std::string(std::size_t(bytes), 'x');
  reply += std::string(before_length, '\0') + length + std::string(behind_length, '\0');
  return reply;
}

class server {
 public:
  server(int port, std::int32_t bytes)
      : canned_(canned_reply(bytes)), listener_(socket(AF_INET, SOCK_STREAM, 0)), epoll_(epoll_create1(0)) {
    int yes = 1;
    setsockopt(listener_, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(std::uint16_t(port));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    if (bind(listener_, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0 || listen(listener_, 1024) != 0) {
      std::perror("echo_limit");
      std::exit(1);
    }
    watch(listener_);
  }

  [[noreturn]] void run() {
    std::array<epoll_event, 256> events{};
    for (;;) {
      int count = epoll_wait(epoll_, events.data(), int(events.size()), -1);
      for (int i = 0; i < count; ++i) {
        int fd = events[std::size_t(i)].data.fd;
        if (fd == listener_) {
          welcome();
        } else {
          serve(fd);
        }
      }
    }
  }

 private:
  void watch(int fd) const {
    epoll_event e{};
    e.events = EPOLLIN;
    e.data.fd = fd;
    epoll_ctl(epoll_, EPOLL_CTL_ADD, fd, &e);
  }

  void welcome() {
    int fd = accept4(listener_, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd < 0) return;
    int yes = 1;
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    if (connections_.size() <= std::size_t(fd)) connections_.resize(std::size_t(fd) + 1);
    connections_[std::size_t(fd)] = connection();
    watch(fd);
  }

  void serve(int fd) {
    connection& c = connections_[std::size_t(fd)];
    ssize_t size = recv(fd, received_.data(), received_.size(), 0);
    if (size <= 0) {
      close(fd);
      return;
    }
    c.in.append(received_.data(), std::size_t(size));
    c.in.erase(0, answer_all(c));
    std::size_t sent = 0;
    while (sent < c.out.size()) {  // a closed loop reads what it has asked for: there is no backlog to keep
      ssize_t taken = send(fd, c.out.data() + sent, c.out.size() - sent, MSG_NOSIGNAL);
      if (taken > 0) {
        sent += std::size_t(taken);
      } else if (errno != EAGAIN) {
        break;
      }
    }
    c.out.clear();
  }

  std::size_t answer_all(connection& c) const {
    std::size_t at = 0;
    const char* bytes = c.in.data();
    while (c.in.size() - at >= 4) {
      std::int32_t length = decoder(bytes + at, bytes + c.in.size()).i32();
      if (length < 8 || c.in.size() - at - 4 < std::size_t(length)) break;
      at += 4;
      if (c.greeted) {
        answer(c.out, {bytes + at, std::size_t(length)});
      } else {
        encoder(c.out).i32(0).i32(30000).i64(1).text(std::string(16, '\0')).flag(false);
        c.greeted = true;
      }
      at += std::size_t(length);
    }
    return at;
  }

  void answer(std::string& out, std::string_view request) const {
    decoder d(request.data(), request.data() + request.size());
    std::int32_t xid = d.i32();
    std::string_view body;
    std::string_view path = request.substr(8);  // with its length
    switch (d.i32()) {
      case zkload::op_get_data:
        body = canned_;
        break;
      case zkload::op_exists:
      case zkload::op_set_data:
        body = std::string_view(canned_).substr(canned_.size() - stat_size);
        break;
      case zkload::op_create:
      case zkload::op_sync:
        body = path.substr(0, 4 + d.text().size());
        break;
      default:
        break;
    }
    encoder e(out);
    e.i32(xid).i64(1).i32(0);
    out.append(body);
  }

  std::string canned_;
  int listener_, epoll_;
  std::vector<connection> connections_;
  std::vector<char> received_ = std::vector<char>(256 << 10);
};

}  // namespace

int main(int argc, char** argv) {
  int port = argc > 1 ? int(std::strtol(argv[1], nullptr, 10)) : 0;
  if (port <= 0) {
    std::fputs("usage: echo_limit PORT [BYTES]\n", stderr);
    return 2;
  }
  server(port, argc > 2 ? std::int32_t(std::strtol(argv[2], nullptr, 10)) : 100).run();
}
