#include "actors/gateway/gateway.hpp"

#include <doctest/doctest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <netinet/tcp.h>
#include <spdlog/spdlog.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <chrono>
#include <thread>

#include "actors/gateway/connection_id.hpp"
#include "tests/actors/gateway/gateway_fixture.hpp"
#include "tests/actors/gateway/turned_fixture.hpp"

using namespace troupe;
using namespace troupe::testing;

namespace {

const std::string hello = frame(std::string(44, '\1'));  // stands for a ConnectRequest; its echo for the response

/// A client whose session stands.
client open_session(std::uint16_t port) {
  client c(port);
  c.send(hello);
  REQUIRE(c.read(hello.size()) == hello);
  return c;
}

/// The gateway's end of the connection: it is in this process, too.
int other_end(const client& c) {
  sockaddr_storage own{}, peer{};
  socklen_t size = sizeof own;
  REQUIRE(::getsockname(c.fd.get(), reinterpret_cast<sockaddr*>(&own), &size) == 0);
  for (int fd = 0; fd < 1024; ++fd)
    if (size = sizeof peer; ::getpeername(fd, reinterpret_cast<sockaddr*>(&peer), &size) == 0 &&
                            io::name_of(peer).port == io::name_of(own).port)
      return fd;
  return -1;
}

constexpr std::uint32_t any_argument = ~0u;

/// From now on the kernel refuses this call to the calling thread, if its second argument is `second`.
void refuse_call(std::uint32_t call, std::uint32_t second, std::uint32_t error) {
  const std::uint8_t to_allow = second == any_argument ? 1 : 3;
  std::vector<sock_filter> program{BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
                                   BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, to_allow)};
  if (second != any_argument) {
    program.push_back(BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, args[1])));
    program.push_back(BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, second, 0, 1));
  }
  program.push_back(BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | error));
  program.push_back(BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW));
  const sock_fprog all{static_cast<unsigned short>(program.size()), program.data()};
  REQUIRE(::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0);
  REQUIRE(::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, 0, &all) == 0);
}

int option_of(int fd, int level, int name) {
  int value = 0;
  socklen_t size = sizeof value;
  REQUIRE(::getsockopt(fd, level, name, &value, &size) == 0);
  return value;
}

/// The same gateway in the test's own thread: what is not there after `settle` never comes.
struct turned_gateway : turned_fixture, local_listener {
  explicit turned_gateway(const gateway::options& o = {}) {
    gate = gateway::spawn_gateway(system, loop, std::move(listener), o, stats).actor();
    commit = io::spawn_pinned<echo_commit>(system, &loop, gate, &log);
    caf::anon_send(gate, box(gateway::start{commit_inbox(commit), notifier_inbox(commit)}));
    settle();
  }
  ~turned_gateway() { end(gate), end(commit); }
  void send(const unique_fd& fd, std::string_view bytes) {
    REQUIRE(::send(fd.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(bytes.size()));
    settle();
  }
  /// What has come, and what comes because it was taken.
  std::string read(const unique_fd& fd) {
    std::string out;
    for (auto before = SIZE_MAX; before != out.size(); settle()) before = out.size(), read_available(fd.get(), out);
    return out;
  }
  void tick() {
    caf::anon_send(gate, box(msg::tick{loop.now_ms()}));
    settle();
  }
  node_stats stats;
  commit_log log;
  caf::actor gate, commit;
};

}  // namespace

TEST_CASE("a client gets the replies to its frames in their order, and the commit actor knows its address") {
  gateway_fixture f;
  auto c = open_session(f.port);
  std::string all;
  for (int i = 0; i < 1000; ++i) all += frame(std::string("request ").append(std::to_string(i)));
  c.send(all);
  CHECK(c.read(all.size()) == all);
  std::lock_guard lock(f.log.mutex);
  CHECK(f.log.last_address == "127.0.0.1");
  CHECK(f.log.frames == 1001);
  CHECK(f.log.batches < 500);  // grouped
}

TEST_CASE("frames that arrive byte by byte are put together") {
  gateway_fixture f;
  client c(f.port);
  auto all = hello + frame("one") + frame("") + frame("three");
  for (char b : all) c.send({&b, 1});
  CHECK(c.read(all.size()) == all);
}

TEST_CASE("a frame of the greatest length is taken, one byte more closes the connection without a reply") {
  gateway_fixture f;
  auto c = open_session(f.port);
  auto greatest = frame(std::string(0xfffff, 'g'));
  c.send(greatest);
  CHECK(c.read(greatest.size()) == greatest);
  c.send(std::string("\x00\x10\x00\x00", 4));
  CHECK(c.read_all().empty());
  f.log.wait([&] { return f.log.closed == 1; });
  CHECK(f.stats.connections_dropped == 1);
}

TEST_CASE("a negative length closes the connection without a reply") {
  gateway_fixture f;
  auto c = open_session(f.port);
  c.send("\xff\xff\xff\xff");
  CHECK(c.read_all().empty());
}

TEST_CASE("garbage instead of a ConnectRequest never reaches the commit actor") {
  gateway_fixture f;
  for (std::string garbage : {std::string("GET / HTTP/1.1\r\n\r\n"), std::string("\x16\x03\x01\x02\x00\x01", 6),
                              std::string("\x00\x00\x04\x01", 4)}) {
    client c(f.port);
    c.send(garbage);
    CHECK(c.read_all().empty());
  }
  auto c = open_session(f.port);
  std::lock_guard lock(f.log.mutex);
  CHECK(f.log.opened == 1);
}

TEST_CASE("a connection that sends no whole ConnectRequest in time is closed") {
  gateway::options o;
  o.handshake_timeout_ms = 1;
  gateway_fixture f(o);
  client c(f.port);
  c.send(std::string_view(hello).substr(0, 20));
  CHECK(c.read_all().empty());
  CHECK(f.stats.connections_dropped == 1);
}

TEST_CASE("a client that goes away is reported closed, and its id is not used again") {
  gateway_fixture f;
  {
    auto c = open_session(f.port);
  }
  f.log.wait([&] { return f.log.closed == 1; });
  auto c = open_session(f.port);
  c.send(frame("still"));
  CHECK(c.read(9) == frame("still"));
}

TEST_CASE("the kernel asks a silent client whether it is still there, and gives it up after a minute") {
  gateway_fixture f;
  auto c = open_session(f.port);
  auto fd = other_end(c);
  CHECK(option_of(fd, SOL_SOCKET, SO_KEEPALIVE) == 1);
  CHECK(option_of(fd, IPPROTO_TCP, TCP_KEEPIDLE) +
            option_of(fd, IPPROTO_TCP, TCP_KEEPINTVL) * option_of(fd, IPPROTO_TCP, TCP_KEEPCNT) ==
        60);
}

TEST_CASE("a connection is closed after the reply that ends it, and the reply survives what the client pipelined") {
  gateway_fixture f;
  for (int i = 0; i < 20; ++i) {
    auto c = open_session(f.port);
    std::string junk;
    for (int n = 0; n < 200; ++n) junk += frame("pipelined after the end");
    c.send(frame("close") + junk);
    CHECK(c.read_all() == frame("close"));
  }
}

TEST_CASE("a client with too many requests outstanding is not read until they are answered") {
  gateway::options o;
  o.max_outstanding = 10;
  gateway_fixture f(o);
  auto c = open_session(f.port);
  f.log.hold = true;
  std::string all;
  for (int i = 0; i < 95; ++i) all += frame(std::string("r").append(std::to_string(i)));
  c.send(all);
  f.log.wait([&] { return f.log.frames == 11; });  // the ConnectRequest and ten
  for (int i = 0; i < 100; ++i) f.on_loop([] {});  // turns enough to read more, if it did
  {
    std::lock_guard lock(f.log.mutex);
    CHECK(f.log.frames == 11);
  }
  f.log.hold = false;
  caf::anon_send(f.commit, std::uint64_t{0});
  CHECK(c.read(all.size()) == all);
}

TEST_CASE("requests past the bound of all connections wait, and none is lost") {
  gateway::options o;
  o.max_outstanding_total = 8;
  gateway_fixture f(o);
  std::vector<client> clients;
  for (int i = 0; i < 4; ++i) clients.push_back(open_session(f.port));
  std::string all;
  for (int i = 0; i < 500; ++i) all += frame(std::string("r").append(std::to_string(i)));
  for (auto& c : clients) c.send(all);
  for (auto& c : clients) CHECK(c.read(all.size()) == all);
}

TEST_CASE("a client that never reads its events is closed at the bound, others are served") {
  gateway::options o;
  o.max_output = 8 << 20;
  gateway_fixture f(o);
  auto slow = open_session(f.port);
  // In one write, because the gateway reads no further request while the first events are unread.
  std::string requests;
  for (int i = 0; i < 64; ++i) requests += frame("many 1000000");
  slow.send(requests);
  f.log.wait([&] { return f.log.closed == 1; });
  auto c = open_session(f.port);
  c.send(frame("x"));
  CHECK(c.read(5) == frame("x"));
}

TEST_CASE("a slow reader gets everything") {
  gateway_fixture f;
  auto slow = open_session(f.port);
  std::size_t expected = 0;
  for (int i = 0; i < 20; ++i) {
    slow.send(frame("many 1000000"));
    expected += 4 + 1'000'000 + 4 + 12;
  }
  CHECK(slow.read(expected).size() == expected);
}

TEST_CASE("connections past the bound get no session, in all and per address") {
  gateway::options all, each;
  all.max_connections = 2;
  each.max_connections_per_address = 2;
  for (auto& o : {all, each}) {
    gateway_fixture f(o);
    {
      auto a = open_session(f.port), b = open_session(f.port);
      client c(f.port);
      c.send(hello);
      CHECK(c.read_all().empty());
      CHECK(f.stats.connections_refused == 1);
    }
    f.log.wait([&] { return f.log.closed == 2; });
    auto d = open_session(f.port);
    CHECK(d.connected);
  }
}

TEST_CASE(
    "a four-letter word is answered where all connections are taken, and whoever waits for one gets the first that is "
    "free") {
  gateway::options o;
  o.max_connections_per_address = 1;
  o.connections_for_words = 2;
  turned_gateway f(o);
  auto busy = f.connect();
  f.send(busy, hello);
  auto asks = f.connect(), waits = f.connect(), one_too_many = f.connect();
  f.settle();
  CHECK(f.stats.connections_refused == 1);
  f.send(asks, "ruok");
  CHECK(f.read(asks) == "imok");
  busy.reset();
  f.settle();
  f.send(waits, hello);
  CHECK(f.read(waits) == hello);
  CHECK(f.stats.connections_refused == 1);
}

TEST_CASE("a kernel that cannot watch or take one more connection costs that connection, and no other") {
  // In a thread of its own, since what the kernel is made to refuse there cannot be taken back.
  std::thread([] {
    turned_gateway f;
    auto c = f.connect();
    f.send(c, hello);
    CHECK(f.read(c) == hello);

    refuse_call(SYS_epoll_ctl, EPOLL_CTL_ADD, ENOSPC);
    auto unwatched = f.connect();
    f.settle();
    CHECK(f.stats.connections_refused == 1);
    char end = 0;
    CHECK(::recv(unwatched.get(), &end, 1, 0) == 0);

    refuse_call(SYS_accept4, any_argument, ENOMEM);
    auto waits = f.connect();
    for (int i = 0; i < 2; ++i) {
      int turns = 0;
      while (f.loop.turn() && turns < 1'000) ++turns;
      CHECK(turns < 1'000);  // it does not ask again and again
      f.tick();
    }
    f.send(c, frame("still served"));
    CHECK(f.read(c) == frame("still served"));
  }).join();
}

TEST_CASE("a process without descriptors refuses connections at once and serves those it has") {
  gateway::options o;
  o.handshake_timeout_ms = 3'600'000;
  gateway_fixture f(o);
  auto c = open_session(f.port);
  // The first line makes the logger, and the sanitizer needs a pipe to check each type that is new to it.
  spdlog::info("the test takes all descriptors away");
  rlimit before{};
  ::getrlimit(RLIMIT_NOFILE, &before);
  std::vector<unique_fd> probes;
  for (int i = 0; i < 3; ++i) probes.emplace_back(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  rlimit none = before;
  none.rlim_cur = static_cast<rlim_t>(probes.back().get() + 1);
  ::setrlimit(RLIMIT_NOFILE, &none);
  sockaddr_in to{};
  to.sin_family = AF_INET, to.sin_port = htons(f.port), to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  std::size_t refused = 0;
  for (auto& probe : probes) {  // one after the other: what the first one needed must be there for the next
    ::connect(probe.get(), reinterpret_cast<sockaddr*>(&to), sizeof to);
    timeval patience{30, 0};
    ::setsockopt(probe.get(), SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    char end;
    auto n = ::recv(probe.get(), &end, 1, 0);
    refused += n == 0 || (n < 0 && errno != EAGAIN);
  }
  c.send(frame("still served"));
  auto reply = c.read(16);
  ::setrlimit(RLIMIT_NOFILE, &before);
  CHECK(refused == probes.size());
  CHECK(reply == frame("still served"));
  CHECK(f.stats.connections_refused == probes.size());
}

TEST_CASE("an event does not count as a reply") {
  gateway_fixture f;
  auto c = open_session(f.port);
  for (int i = 0; i < 100; ++i) c.send(frame("many 10"));
  CHECK(c.read(100 * (14 + 11)).size() == 2500);
  f.on_loop([] {});
  CHECK(f.stats.clients().outstanding.load() == 0);
  CHECK(f.stats.clients().latency_count.load() == 101);
}

TEST_CASE("a client that takes its last replies slowly gets all of them") {
  gateway::options o;
  o.close_timeout_ms = 1'000;
  gateway_fixture f(o);
  auto c = open_session(f.port);
  constexpr std::size_t part = 100'000, parts = 300;  // no socket buffer holds it
  c.send(frame("many " + std::to_string(part * parts)) + frame("close"));
  std::size_t got = 0;
  for (std::size_t i = 0; i < parts; ++i) {
    got += c.read(part).size();
    std::this_thread::sleep_for(std::chrono::milliseconds(5));  // its link is slow
  }
  CHECK(got == part * parts);
  CHECK(c.read_all().ends_with(frame("close")));
}

TEST_CASE("a client whose ConnectRequest waits for others is not late") {
  gateway::options o;
  o.handshake_timeout_ms = 1'000, o.max_outstanding_total = 1;
  gateway_fixture f(o);
  auto first = open_session(f.port);
  f.log.hold = true;
  first.send(frame("x"));
  f.log.wait([&] { return f.log.frames == 2; });
  client second(f.port), silent(f.port);
  second.send(frame("ConnectRequest"));
  CHECK(silent.read_all().empty());  // the time of both is over
  f.log.hold = false;
  caf::anon_send(f.commit, std::uint64_t{0});
  CHECK(second.read(18) == frame("ConnectRequest"));
}

TEST_CASE("who sent a paced piece hears of it when the client has taken it, and not before") {
  gateway_fixture f;
  auto c = open_session(f.port), other = open_session(f.port);
  constexpr std::size_t size = 30'000'000;  // no socket buffer holds it
  auto request = frame("paced " + std::to_string(size));
  c.send(request);
  c.read(4);
  other.send(frame("ask"));
  CHECK(other.read(7) == frame("ask"));
  {
    std::lock_guard lock(f.log.mutex);
    CHECK(f.log.drained == 0);
  }
  CHECK(c.read(size + request.size()).size() == size + request.size());
  f.log.wait([&] { return f.log.drained == 1; });
}

TEST_CASE("a client whose pings are not read counts as alive while it takes its replies, and while it waits for us") {
  turned_gateway f;
  auto c = f.connect();
  f.send(c, hello + frame("many 10000000"));
  f.send(c, frame("the last that is read"));
  f.tick();  // tells of what the socket took at first
  auto alive = f.log.alive;
  for (int i = 0; i < 3; ++i) f.tick();
  CHECK(f.log.alive == alive);
  std::string part;
  read_available(c.get(), part, 100'000);
  f.tick();
  CHECK(f.log.alive > alive);
  f.read(c);
  f.log.hold = true;
  std::string many;
  for (std::size_t i = 0; i < gateway::options{}.max_outstanding; ++i) many += frame("");
  f.send(c, many);
  for (int i = 0; i < 3; ++i) {
    alive = f.log.alive;
    f.tick();
    CHECK(f.log.alive > alive);
  }
}

TEST_CASE("a throttled client gets no ping reply before its ConnectResponse") {
  turned_gateway f;
  f.log.hold = true;
  const auto c = f.connect();
  f.send(c, hello + frame("a request behind the handshake"));
  msg::throttled changes;
  changes.list.push_back({gateway::make_conn_id(1, 0, 0), true});
  caf::anon_send(f.gate, box(std::move(changes)));
  f.tick();
  CHECK(f.read(c).empty());
}

TEST_CASE("four-letter words are answered while as many requests wait as may, also when they come in pieces") {
  gateway::options o;
  o.max_outstanding_total = 8;
  turned_gateway f(o);
  auto busy = f.connect(), late = f.connect(), asks = f.connect();
  f.log.hold = true;
  std::string all;
  for (int i = 0; i < 20; ++i) all += hello;
  f.send(busy, all);
  REQUIRE(f.log.frames == 8);
  f.send(late, hello);
  CHECK(f.log.frames == 8);
  f.send(asks, "ru"), f.send(asks, "ok");
  CHECK(f.read(asks) == "imok");
}
