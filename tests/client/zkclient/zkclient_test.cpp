#include <doctest/doctest.h>
#include <sys/socket.h>

#include <array>
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "client/zkclient/client.hpp"
#include "schema/zookeeper_records.hpp"

using namespace troupe;

namespace {

/// A server that opens one session and then passes each request to a handler, until the connection ends.
class scripted_zookeeper {
 public:
  using handler = std::function<void(scripted_zookeeper&, std::int32_t xid, zk::op)>;

  explicit scripted_zookeeper(handler on_request) : on_request_(std::move(on_request)) {
    std::array<int, 2> ends{};
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) == 0);
    socket_ = unique_fd(ends[0]);
    client_end_ = unique_fd(ends[1]);
    thread_ = std::jthread([this] { serve(); });
  }

  unique_fd take_client_end() { return std::move(client_end_); }

  void reply(std::int32_t xid) {
    send_frame([&](jute::writer& out) {
      out.i32(xid);
      out.i64(1);
      out.i32(static_cast<std::int32_t>(zk::err::ok));
    });
  }

  void close() { ::shutdown(socket_.get(), SHUT_RDWR); }

  /// Waits for the end of the connection.
  std::vector<zk::op> all_requests() {
    thread_.join();
    return requests_;
  }

 private:
  void serve() {
    if (!read_frame()) return;
    const std::string password(16, '\0');
    send_frame([&](jute::writer& out) {
      zk::write(out, zk::connect_response{.timeout_ms = 30'000, .session = 1, .password = password});
    });
    while (const auto frame = read_frame()) {
      jute::reader in(*frame);
      const auto xid = in.i32();
      requests_.push_back(static_cast<zk::op>(in.i32()));
      on_request_(*this, xid, requests_.back());
    }
  }

  std::optional<std::string> read_bytes(std::size_t size) {
    std::string bytes(size, '\0');
    if (::recv(socket_.get(), bytes.data(), size, MSG_WAITALL) != static_cast<ssize_t>(size)) return std::nullopt;
    return bytes;
  }

  std::optional<std::string> read_frame() {
    const auto length = read_bytes(4);
    if (!length) return std::nullopt;
    return read_bytes(static_cast<std::size_t>(jute::reader(*length).i32()));
  }

  void send_frame(const std::function<void(jute::writer&)>& body) {
    std::string bytes;
    jute::writer out(bytes);
    const auto frame = out.begin_frame();
    body(out);
    out.end_frame(frame);
    ::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
  }

  handler on_request_;
  unique_fd socket_;
  std::vector<zk::op> requests_;
  std::jthread thread_;
  unique_fd client_end_;  // Destroyed before the thread is joined.
};

zkclient::client_options options_with_timeout(int seconds) {
  zkclient::client_options options;
  options.servers = "server";
  options.reply_timeout_s = seconds;
  options.wait_for_close = false;
  return options;
}

}  // namespace

TEST_CASE("a request that the server processes only after the next one gets its reply") {
  std::int32_t held_xid = 0;
  scripted_zookeeper server([&](scripted_zookeeper& self, std::int32_t xid, zk::op op) {
    if (op != zk::op::ping) {
      held_xid = xid;
      return;
    }
    self.reply(held_xid);
    self.reply(xid);
  });
  zkclient::client client(server.take_client_end(), options_with_timeout(5));
  CHECK(client.request(zk::op::sync, "").error == zk::err::ok);
  CHECK(client.request(zk::op::sync, "").error == zk::err::ok);
}

TEST_CASE("a server that answers the ping may delay its reply beyond the timeout") {
  std::int32_t held_xid = 0;
  scripted_zookeeper server([&](scripted_zookeeper& self, std::int32_t xid, zk::op op) {
    if (op != zk::op::ping) {
      held_xid = xid;
      return;
    }
    self.reply(xid);
    std::this_thread::sleep_for(std::chrono::seconds(2));  // The delay of a slowed client, 6 s in total.
    self.reply(held_xid);
  });
  zkclient::client client(server.take_client_end(), options_with_timeout(5));
  CHECK(client.request(zk::op::sync, "").error == zk::err::ok);
}

TEST_CASE("replies to pings do not keep a request from timing out") {
  int pings = 0;
  scripted_zookeeper server([&](scripted_zookeeper& self, std::int32_t xid, zk::op op) {
    if (op != zk::op::ping) return;
    self.reply(xid);
    if (++pings == 3) self.close();  // A client that would wait for ever fails with another message.
  });
  zkclient::client client(server.take_client_end(), options_with_timeout(2));
  CHECK_THROWS_WITH_AS(client.request(zk::op::sync, ""), "server: does not answer: no reply in 2 s",
                       zkclient::connection_lost);
  CHECK(server.all_requests() == std::vector{zk::op::sync, zk::op::ping});
}

TEST_CASE("a client does not ping before it has logged in") {
  scripted_zookeeper server([](scripted_zookeeper&, std::int32_t, zk::op) {});
  auto options = options_with_timeout(2);
  options.sasl = {.user = "user", .password = "password"};
  CHECK_THROWS_AS(zkclient::client(server.take_client_end(), options), zkclient::connection_lost);
  CHECK(server.all_requests() == std::vector{zk::op::sasl});
}
