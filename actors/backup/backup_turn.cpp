#include "actors/backup/backup_turn.hpp"

#include <chrono>
#include <random>
#include <stdexcept>

#include "base/clock.hpp"

namespace troupe::backup_service {

namespace {

constexpr auto path = "/zookeeper/backup";
constexpr auto look_every = std::chrono::milliseconds(1000);
/// Followers have taken the turn by then, if there are any.
constexpr std::int64_t leader_waits_ms = 10'000;
/// A follower may have come meanwhile.
constexpr std::int64_t leader_keeps_ms = 600'000;

void require(zk::err e, const char* doing) {
  if (e != zk::err::ok)
    throw std::runtime_error(std::string(path) + ": cannot be " + doing + ": " + zkclient::text_of(e));
}

}  // namespace

backup_turn::backup_turn(std::string server, std::string name)
    : server_(std::move(server)), name_(std::move(name)), thread_([this] { run(); }) {}

backup_turn::~backup_turn() {
  stopping_ = true;
  thread_.join();
}

void backup_turn::publish(std::string news) {
  const std::lock_guard hold(mutex_);
  unpublished_ = unpublished_ || news != to_publish_;
  to_publish_ = std::move(news);
}

std::string backup_turn::news() const {
  const std::lock_guard hold(mutex_);
  return news_;
}

std::string backup_turn::problem() const {
  const std::lock_guard hold(mutex_);
  return problem_;
}

void backup_turn::run() {
  std::unique_ptr<zkclient::client> connection;
  while (!stopping_) {
    try {
      if (!connection) {
        connection = std::make_unique<zkclient::client>(server_, std::vector<std::string>{});
        token_ = name_ + " " + std::to_string(std::random_device{}()) + "\n";
      }
      look(*connection);
      const std::lock_guard hold(mutex_);
      problem_.clear();
    } catch (const std::exception& e) {
      ours_ = false;
      connection.reset();
      const std::lock_guard hold(mutex_);
      problem_ = e.what();
    }
    std::this_thread::sleep_for(look_every);
  }
}

void backup_turn::look(zkclient::client& at) {
  std::string found;
  at.send(
      zk::op::get_data,
      [](jute::writer& w) {
        w.ustring(path);
        w.boolean(false);
      },
      [&](zk::err e, jute::reader& in) {
        if (e == zk::err::no_node) return;
        require(e, "read");
        found = std::string(in.buffer());
      });
  at.wait();
  ours_ = !found.empty() && found.starts_with(token_);
  anothers_ = !found.empty() && !found.starts_with(name_ + " ");
  // The entry of this node's last session would go in the middle of our work.
  const bool left_behind = !found.empty() && !ours_ && !anothers_;
  if (left_behind) give_back(at);
  const auto now = steady_clock_ms();
  if (!found.empty()) free_since_ms_ = 0;
  if (found.empty() && free_since_ms_ == 0) free_since_ms_ = now;
  std::string mine;
  bool to_write = false;
  {
    const std::lock_guard hold(mutex_);
    news_ = found.substr(std::min(found.size(), found.find('\n') + 1));
    mine = token_ + to_publish_;
    to_write = ours_ && unpublished_;
    if (to_write) unpublished_ = false;
  }
  if (ours_ && leading_ && !busy_ && now - led_since_ms_ >= leader_keeps_ms) return give_back(at);
  if (to_write)
    at.send(
        zk::op::set_data,
        [&](jute::writer& w) {
          w.ustring(path);
          w.buffer(mine);
          w.i32(-1);
        },
        [](zk::err e, jute::reader&) { require(e, "written"); });
  if (left_behind || (found.empty() && (!leading_ || now - free_since_ms_ >= leader_waits_ms)))
    at.send(
        zk::op::create,
        [&](jute::writer& w) {
          w.ustring(path);
          w.buffer(mine);
          zk::write(w, zk::acl_list{{zk::perm::all, {"world", "anyone"}}});
          w.i32(1);  // ephemeral
        },
        [this](zk::err e, jute::reader&) {
          if (e == zk::err::node_exists) return;  // another node was faster
          require(e, "made");
          ours_ = true;
          led_since_ms_ = leading_ ? steady_clock_ms() : 0;
        });
  at.wait();
}

void backup_turn::give_back(zkclient::client& at) {
  ours_ = false;
  at.send(
      zk::op::del,
      [](jute::writer& w) {
        w.ustring(path);
        w.i32(-1);
      },
      [](zk::err, jute::reader&) {});
  at.wait();
}

}  // namespace troupe::backup_service
