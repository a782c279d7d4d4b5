#include "actors/http/own_client.hpp"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <caf/send.hpp>
#include <cerrno>
#include <chrono>
#include <system_error>

#include "actors/gateway/gateway.hpp"
#include "schema/jute.hpp"

namespace troupe::http {

namespace {

using steady = std::chrono::steady_clock;

/// A leader that is lost is replaced within so long; a browser waits longer.
constexpr auto patience = std::chrono::seconds(10);
constexpr std::size_t piece_size = 64 << 10;

/// Our end of a connection of which the gateway has the other.
io::descriptor connect_to(const caf::actor& gateway, const io::peer_name& who, const std::string& certificate) {
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends) != 0)
    throw std::system_error(errno, std::generic_category(), "no connection to the node itself");
  io::descriptor ours(ends[0]);
  caf::anon_send(gateway, box(gateway::adopted{io::descriptor(ends[1]), who, certificate}));
  return ours;
}

void wait_for(const io::descriptor& socket, short events, steady::time_point deadline) {
  for (;;) {
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(deadline - steady::now()).count();
    if (left <= 0) throw no_answer("the node did not answer in time: its log says whether it has a leader");
    pollfd one{socket.get(), events, 0};
    if (::poll(&one, 1, static_cast<int>(left)) > 0) return;
  }
}

void send_all(const io::descriptor& socket, std::string_view bytes, steady::time_point deadline) {
  while (!bytes.empty()) {
    const auto sent = ::send(socket.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent > 0) {
      bytes.remove_prefix(static_cast<std::size_t>(sent));
    } else if (errno == EAGAIN) {
      wait_for(socket, POLLOUT, deadline);
    } else if (errno != EINTR) {
      throw no_answer("the node has closed the connection");
    }
  }
}

/// At most `most` bytes more; 0: the other end is closed.
std::size_t receive(const io::descriptor& socket, std::string& into, std::size_t most, steady::time_point deadline) {
  const auto before = into.size();
  into.resize(before + most);
  for (;;) {
    const auto got = ::recv(socket.get(), into.data() + before, most, 0);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
      wait_for(socket, POLLIN, deadline);
      continue;
    }
    into.resize(before + static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
    return into.size() - before;
  }
}

std::string receive_frame(const io::descriptor& socket, steady::time_point deadline) {
  auto exactly = [&](std::size_t size) {
    std::string bytes;
    while (bytes.size() < size) {
      if (receive(socket, bytes, std::min(size - bytes.size(), piece_size), deadline) == 0)
        throw no_answer("the node has closed the connection; its log may say why");
    }
    return bytes;
  };
  const auto size = jute::reader(exactly(4)).i32();
  return exactly(static_cast<std::size_t>(std::max(size, 0)));
}

std::string framed(std::string_view body) {
  std::string frame;
  jute::writer(frame).buffer(body);
  return frame;
}

}  // namespace

own_client::own_client(const caf::actor& gateway, const io::peer_name& who, const std::string& certificate,
                       std::int32_t timeout_ms)
    : socket_(connect_to(gateway, who, certificate)) {
  const auto deadline = steady::now() + patience;
  std::string request;
  jute::writer w(request);
  w.i32(0), w.i64(0), w.i32(timeout_ms), w.i64(0), w.buffer(std::string(16, '\0'));
  w.boolean(true);  // a node that only reads will do
  send_all(socket_, framed(request), deadline);
  receive_frame(socket_, deadline);
}

own_client::~own_client() {
  std::string request;
  jute::writer w(request);
  w.i32(++xid_), w.i32(static_cast<std::int32_t>(zk::op::close_session));
  const auto frame = framed(request);
  // One that does not take it expires a little later.
  [[maybe_unused]] const auto sent = ::send(socket_.get(), frame.data(), frame.size(), MSG_NOSIGNAL);
}

zk::err own_client::authenticate(std::string_view scheme, std::string_view credentials) {
  std::string body;
  jute::writer w(body);
  w.i32(0), w.ustring(scheme), w.buffer(credentials);
  return exchange(zk::xid_auth, zk::op::auth, body).error;
}

own_client::reply own_client::request(zk::op op, std::string_view body) { return exchange(++xid_, op, body); }

void own_client::ping() { exchange(zk::xid_ping, zk::op::ping, {}); }

own_client::reply own_client::exchange(std::int32_t xid, zk::op op, std::string_view body) {
  const auto deadline = steady::now() + patience;
  std::string request;
  jute::writer w(request);
  w.i32(xid), w.i32(static_cast<std::int32_t>(op));
  send_all(socket_, framed(request.append(body)), deadline);
  for (;;) {
    const auto frame = receive_frame(socket_, deadline);
    jute::reader r(frame);
    const auto answered = r.i32();
    r.i64();
    const auto error = static_cast<zk::err>(r.i32());
    if (answered == xid) return {error, std::string(r.rest())};
  }
}

}  // namespace troupe::http
