/// A network with latency, on loopback: passes every byte to and from the peer ports after half a round trip.

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "injected_latency.hpp"

namespace {

using steady = std::chrono::steady_clock;

struct chunk {
  steady::time_point due;
  std::string bytes;  // Empty for the end of the stream.
};

/// What was read from one socket and waits to be written to its partner.
struct direction {
  int to = -1;
  bool ended = false;
  std::deque<chunk> waiting;
};

sockaddr_in loopback(int port) {
  return {AF_INET, htons(static_cast<std::uint16_t>(port)), {htonl(INADDR_LOOPBACK)}, {}};
}

void enable(int fd, int level, int option) {
  const int on = 1;
  setsockopt(fd, level, option, &on, sizeof on);
}

int listen_at(int port) {
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  enable(fd, SOL_SOCKET, SO_REUSEADDR);
  auto address = loopback(port);
  if (bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0 || listen(fd, 64) != 0) {
    std::perror("delay_relay: listen");
    std::exit(2);
  }
  return fd;
}

void accept_and_connect(int listener, int port, std::map<int, direction>& directions) {
  const int caller = accept(listener, nullptr, nullptr);
  const int callee = socket(AF_INET, SOCK_STREAM, 0);
  auto address = loopback(port);
  if (caller < 0 || connect(callee, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0) {
    close(caller);
    close(callee);
    return;
  }
  for (int fd : {caller, callee}) enable(fd, IPPROTO_TCP, TCP_NODELAY);
  directions[caller].to = callee;
  directions[callee].to = caller;
}

/// Sends what is due. False when the connection has ended.
bool deliver(direction& way) {
  while (!way.waiting.empty() && way.waiting.front().due <= steady::now()) {
    chunk& first = way.waiting.front();
    if (first.bytes.empty()) return false;
    const auto sent = send(way.to, first.bytes.data(), first.bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent < 0 && errno != EAGAIN) return false;
    first.bytes.erase(0, static_cast<std::size_t>(std::max<ssize_t>(sent, 0)));
    if (first.bytes.empty())
      way.waiting.pop_front();
    else
      first.due = steady::now() + std::chrono::microseconds(200);
  }
  return true;
}

}  // namespace

int main() {
  prctl(PR_SET_TIMERSLACK, 1000);
  std::map<int, int> listeners;
  for (int i = 0; i < latency().peer_ports; ++i) {
    const int port = latency().first_peer_port + i;
    listeners[listen_at(port + latency().peer_ports)] = port;
  }
  std::map<int, direction> directions;
  std::vector<char> buffer(1 << 18);
  for (;;) {
    std::vector<pollfd> polled;
    auto next = steady::now() + std::chrono::milliseconds(500);
    for (auto& [fd, port] : listeners) polled.push_back({fd, POLLIN, 0});
    for (auto& [fd, way] : directions) {
      if (!way.ended) polled.push_back({fd, POLLIN, 0});
      if (!way.waiting.empty()) next = std::min(next, way.waiting.front().due);
    }
    const timespec wait{0, std::max<long>(0, std::chrono::nanoseconds(next - steady::now()).count())};
    ppoll(polled.data(), polled.size(), &wait, nullptr);
    const std::chrono::microseconds delay(latency().round_trip_us / 2);
    for (const pollfd& ready : polled) {
      if (ready.revents == 0) continue;
      if (listeners.count(ready.fd) != 0) {
        accept_and_connect(ready.fd, listeners[ready.fd], directions);
        continue;
      }
      const auto size = std::max<ssize_t>(read(ready.fd, buffer.data(), buffer.size()), 0);
      directions[ready.fd].ended = size == 0;
      directions[ready.fd].waiting.push_back(
          {steady::now() + delay, std::string(buffer.data(), static_cast<std::size_t>(size))});
    }
    for (auto& [fd, way] : directions) {
      if (deliver(way)) continue;
      for (int closed : {int{fd}, int{way.to}}) {
        close(closed);
        directions.erase(closed);
      }
      break;
    }
  }
}
