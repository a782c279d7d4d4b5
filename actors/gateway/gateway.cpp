#include "actors/gateway/gateway.hpp"

#include <spdlog/fmt/fmt.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <array>
#include <caf/actor_cast.hpp>
#include <cerrno>
#include <stdexcept>
#include <system_error>
#include <utility>

#include "actors/common/memory_reporter.hpp"
#include "actors/gateway/acceptor.hpp"
#include "actors/gateway/admin_handler.hpp"
#include "actors/gateway/certificate_watch.hpp"
#include "actors/gateway/connection_manager.hpp"
#include "actors/gateway/graceful_stop.hpp"
#include "actors/gateway/reply_writer.hpp"
#include "actors/gateway/request_reader.hpp"

namespace troupe::gateway {

namespace {

constexpr std::int64_t tick_ms = 250;  ///< how late a deadline may be noticed

void check_options(const options& opts) {
  if (opts.max_connections == 0 || opts.max_connections + opts.connections_for_words > max_slots)
    throw std::logic_error("max_connections " + std::to_string(opts.max_connections) + " is 0 or more than slots");
  if (opts.max_frame > largest_frame)
    throw std::logic_error("max_frame " + std::to_string(opts.max_frame) + " is over " + std::to_string(largest_frame));
}

const char* text_of(flow::stall kind) {
  if (kind == flow::stall::output) return "the client does not read its replies";
  if (kind == flow::stall::input) return "the client does not finish its request";
  return "its large requests wait for tenants' rates (see `troupe limit`)";
}

/// Passes messages and the events of the loop to its parts. Each part uses only those declared before it.
class gateway_actor final : public io::pinned_actor,
                            public io::turn_hook,
                            public connection_owner,
                            public flow::transport {
 public:
  /// `load` is null if one thread serves the port.
  gateway_actor(caf::actor_config& cfg, io::io_thread* loop, io::listener listener, options opts, node_stats* stats,
                std::size_t thread, std::shared_ptr<port_load> load)
      : pinned_actor(cfg, loop),
        port_{*loop, std::move(opts), *stats, stats->of_clients.at(thread), thread},
        group_(port_),
        load_(std::move(load)),
        flow_(port_.opts, *this, load_ ? load_->threads() : 1),
        batcher_(port_, flow_),
        connections_(port_, *this, group_, flow_, batcher_),
        acceptor_(port_, std::move(listener),
                  [this](unique_fd fd, io::peer_name peer) {
                    if (port_.opts.detect_tls) return port_.opts.detect_tls(std::move(fd), std::move(peer));
                    connections_.admit(std::move(fd), std::move(peer));
                  }),
        certificates_(port_, connections_),
        admin_(port_, group_, batcher_, connections_),
        reader_(port_, flow_, batcher_, connections_, admin_),
        writer_(port_, flow_, connections_, reader_),
        stop_(connections_) {
    check_options(port_.opts);
  }

  const char* name() const override { return "gateway"; }

  caf::behavior make_behavior() override {
    port_.self = gateway_inbox(caf::actor_cast<caf::actor>(this));
    port_.loop.add_hook(this);
    port_.loop.subscribe_tick(caf::actor_cast<caf::actor>(this), tick_ms);
    return gateway_inbox::receive(
        [this](boxed<delivery_batch>& batch) { writer_.deliver(batch->bytes, batch->items, batch->bodies); },
        [this](boxed<msg::dealt_deliveries>& part) { writer_.deliver(*part->bytes, part->items, part->bodies); },
        [this](boxed<msg::tick>& tick) { on_tick(tick->now_ms); },
        [this](boxed<msg::role>& role) { on_role(role->what); },
        [this](boxed<msg::throttled>& changes) {
          for (const auto& change : changes->list) reader_.on_delayed(change);
        },
        [this](boxed<reloaded>& fresh) { on_reloaded(*fresh); }, [this](boxed<adopted>& conn) { adopt(*conn); },
        [this](boxed<io::listener>& next) { acceptor_.replace_listener(std::move(*next)); },
        [this](boxed<departed>& gone) { connections_.on_departed(*gone); },
        [this](boxed<msg::report>& report) { admin_.on_report(std::move(report)); },
        [this](boxed<start>& wiring) { on_start(*wiring); },
        [this](boxed<send_clients_away>& order) {
          acceptor_.stop();
          stop_.begin(order->supervisor);
        },
        [this](boxed<msg::free_memory>& free) { flow_.on_pool(free->pool, free->request_bytes, free->voters_bytes); });
  }

  void on_exit() override {
    port_.loop.remove_hook(this);
    port_.loop.unsubscribe_tick(address());
    acceptor_.stop();
    connections_.close_all();
    port_.publish_outstanding(0);
    batcher_.set_commit_actor({});
    port_.self = {};
    port_.notifier = {};
    resources_ = {};
    stop_.abandon();
    group_.set_members({}, {});
  }

 private:
  void on_start(const start& wiring) {
    batcher_.set_commit_actor(wiring.commit);
    port_.notifier = wiring.notifier;
    resources_ = wiring.resources;
    group_.set_members(wiring.first, wiring.others);
    if (acceptor_.start()) leaderless_since_us_ = port_.loop.now_us();
  }

  void on_role(const zab::role_change& change) {
    auto& stats = port_.stats;
    const bool has_leader = change.role != commit::role::looking;
    if (has_leader && leaderless_since_us_ != 0) {
      const auto unavailable_us = static_cast<std::uint64_t>(port_.loop.now_us() - leaderless_since_us_);
      stats.without_leader.add(unavailable_us);
      if (change.role == commit::role::leading) stats.until_leading.add(unavailable_us);
      leaderless_since_us_ = 0;
    } else if (!has_leader && leaderless_since_us_ == 0) {
      ++stats.looking_count;
      leaderless_since_us_ = port_.loop.now_us();
    }
    stats.role = change.role == commit::role::leading ? node_stats::role_is::leading
                 : has_leader                         ? node_stats::role_is::following
                                                      : node_stats::role_is::looking;
    stats.epoch = change.epoch;
    stats.leader = change.leader;
    stats.leading_since_ms = port_.loop.now_ms();
  }

  void on_tick(std::int64_t now_ms) {
    acceptor_.on_tick();
    connections_.expire(now_ms);
    connections_.release_idle_buffers();
    certificates_.on_tick();
    const auto waiting_before = flow_.waiting_for_memory();
    flow_.on_tick(now_ms);
    port_.stats.connections_waiting += flow_.waiting_for_memory() - waiting_before;
    request_memory_.on_tick(resources_, flow_.request_bytes());
    event_memory_.on_tick(resources_, flow_.event_bytes());
  }

  void on_reloaded(const reloaded& fresh) {
    port_.opts.max_connections_per_address = fresh.max_connections_per_address;
    port_.opts.max_outstanding_total = fresh.max_outstanding_total;
    port_.opts.slow_request_ms = fresh.slow_request_ms;
  }

  void adopt(adopted& given) {
    auto* conn = stop_.refuses(given.peer)
                     ? nullptr
                     : connections_.admit(std::move(given.fd), given.peer, std::move(given.certificate));
    if (!conn) {
      if (!group_.is_first()) group_.report_departure(given.peer.address);
      return;
    }
    conn->secured = std::move(given.secured);
    if (!certificates_.admit(*conn)) return;
    connections_.update_events(*conn);
    if (!given.received.empty()) return reader_.consume(*conn, given.received);
    if (conn->secured) reader_.receive(*conn);  // bytes that came with the end of the handshake have left the socket
  }

  void on_connection_ready(connection& conn, std::uint32_t events) override {
    const auto id = conn.id;
    if ((events & EPOLLIN) || (conn.has_unread_end() && (conn.events & EPOLLIN))) reader_.receive(conn);
    if (!connections_.find(id)) return;
    // Both directions are dead. If the connection is being read, what the client sent before is read first.
    if ((events & (EPOLLERR | EPOLLHUP)) && !(events & EPOLLIN)) return connections_.drop(conn);
    if (events & EPOLLOUT) writer_.on_writable(conn);
  }

  void after_events() override {
    certificates_.check_more();
    reader_.serve_queued();
    batcher_.send();
  }

  void before_wait() override {
    const auto others = load_ ? load_->of_others(port_.thread) : flow::request_load{};
    flow_.on_other_threads(others);
    flow_.resume_waiting(port_.loop.now_ms());
    stop_.close_answered();
    writer_.flush_scheduled();
    stop_.report_when_done();
    flow_.report_sent();
    batcher_.send();
    if (load_) load_->tell(port_.thread, flow_.load());
    if (others.waits && flow_.has_room_at_port()) load_->wake_waiting(port_.thread);
    request_memory_.on_step(resources_, flow_.request_bytes());
    event_memory_.on_step(resources_, flow_.event_bytes());
    const bool has_work = reader_.has_queued() || writer_.has_postponed() || certificates_.is_checking();
    if (has_work) port_.loop.defer([] {});  // keeps the loop from sleeping
  }

  // ---- flow::transport

  flow::connection* find_open(conn_id id) override {
    auto* conn = connections_.find(id);
    return conn && conn->state <= connection::phase::open ? conn : nullptr;
  }
  bool takes_output(flow::connection& state) override {
    auto& conn = *connections_.find(state.id);
    return conn.poll_output_progress() || conn.all_output_taken();
  }
  void report_alive(flow::connection& conn) override {
    if (connections_.find(conn.id)->opened) batcher_.add_event(conn.id, request_batch::kind::alive);
  }
  void report_sent(flow::connection& conn, std::size_t bytes) override {
    batcher_.add_event(conn.id, request_batch::kind::sent, bytes);
  }
  void read_on(flow::connection& conn) override { reader_.resume(*connections_.find(conn.id)); }
  void send_keep_alive(flow::connection& conn) override { writer_.send_keep_alive(conn.id); }
  void close_stalled(flow::connection& conn, flow::stall kind) override {
    ++port_.stats.connections_stalled;
    connections_.refuse(
        *connections_.find(conn.id),
        fmt::format(
            "{}: no progress for {} s, while other clients need its memory; check the client, or raise `memory`",
            text_of(kind), flow_.pool().sizes.stall_ms / 1000));
  }

  port_context port_;
  gateway_group group_;
  const std::shared_ptr<port_load> load_;
  flow_control flow_;
  request_batcher batcher_;
  connection_manager connections_;
  acceptor acceptor_;
  certificate_watch certificates_;
  admin_handler admin_;
  request_reader reader_;
  reply_writer writer_;
  graceful_stop stop_;
  resources_inbox resources_;
  actors::memory_reporter request_memory_{&health::memory_use::requests};
  actors::memory_reporter event_memory_{&health::memory_use::unsent_events};
  std::int64_t leaderless_since_us_ = 0;  ///< 0 while there is a leader
};

}  // namespace

unique_fd connect_in_process(const gateway_inbox& gateway, const io::peer_name& peer, const std::string& certificate) {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends.data()) != 0)
    throw std::system_error(errno, std::generic_category(), "cannot create a connection within the node");
  unique_fd ours(ends[0]);
  gateway.send(adopted{unique_fd(ends[1]), peer, certificate});
  return ours;
}

gateway_inbox spawn_gateway(caf::actor_system& system, io::io_thread& loop, io::listener listener, const options& opts,
                            node_stats& stats) {
  return spawn_gateways(system, {&loop}, std::move(listener), opts, stats).front();
}

std::vector<gateway_inbox> spawn_gateways(caf::actor_system& system, const std::vector<io::io_thread*>& loops,
                                          io::listener listener, const options& opts, node_stats& stats) {
  const auto load = loops.size() > 1 ? std::make_shared<port_load>(loops) : nullptr;
  std::vector<gateway_inbox> gateways;
  for (std::size_t thread = 0; thread < loops.size(); ++thread) {
    auto only_for_first = std::exchange(listener, {});
    gateways.emplace_back(
        system.spawn<gateway_actor>(loops[thread], std::move(only_for_first), opts, &stats, thread, load));
  }
  return gateways;
}

void start_gateways(const std::vector<gateway_inbox>& gateways, start recipients) {
  auto of_others = recipients;
  of_others.first = gateways.front();
  recipients.others = {gateways.begin() + 1, gateways.end()};
  for (const auto& other : recipients.others) other.send(of_others);
  gateways.front().send(std::move(recipients));
}

}  // namespace troupe::gateway
