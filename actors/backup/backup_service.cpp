#include "actors/backup/backup_service.hpp"

#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <chrono>
#include <condition_variable>
#include <fstream>
#include <iostream>
#include <sstream>

#include "actors/backup/backup_repository.hpp"
#include "actors/backup/backup_turn.hpp"
#include "base/clock.hpp"
#include "persistence/backup/keeper.hpp"
#include "persistence/backup/pacing.hpp"
#include "persistence/directory/data_directory.hpp"
#include "persistence/store/log_store.hpp"

namespace troupe::backup_service {

namespace {

constexpr auto end_patience = std::chrono::seconds(2);
constexpr std::int64_t turn_patience_ms = 120'000;
constexpr std::int64_t warn_again_ms = std::int64_t{6} * 3600 * 1000;

/// Linux lets even a process of low priority finish its time slice, of milliseconds, before a thread of the node that has woken up.
/// So this one takes the processor from nobody when it wakes, and asks for the shortest slices, which Linux has since 6.12.
void take_short_slices() {
  struct {  // sched_attr, which the C library lacks
    std::uint32_t size = 48;
    std::uint32_t policy = SCHED_BATCH;
    std::uint64_t flags = 0;
    std::int32_t nice = ::getpriority(PRIO_PROCESS, 0);
    std::uint32_t priority = 0;
    std::uint64_t runtime_ns = 100'000;
    std::uint64_t deadline_ns = 0;
    std::uint64_t period_ns = 0;
  } wanted;
  if (::sched_getscheduler(0) != SCHED_IDLE) ::syscall(SYS_sched_setattr, 0, &wanted, 0);
}

/// The node has priority for CPU and disk, and the OOM killer takes this process first.
void lower_priority() {
  ::setpriority(PRIO_PROCESS, 0, 15);
  take_short_slices();
  constexpr int whole_process = 1, idle_class = 3 << 13;  // linux/ioprio.h
  ::syscall(SYS_ioprio_set, whole_process, 0, idle_class);
  std::ofstream("/proc/self/oom_score_adj") << 1000;
}

/// What the node says, on standard input: "ROLE ZXID", once a second.
class node_reports {
 public:
  node_reports() : thread_([this] { read(); }) { thread_.detach(); }

  struct state {
    std::string role;
    zxid_t committed = 0;
  };
  /// The next word, or the last one after a second.
  state next() {
    std::unique_lock hold(mutex_);
    changed_.wait_for(hold, std::chrono::seconds(1));
    return now_;
  }
  zxid_t committed() const {
    const std::lock_guard hold(mutex_);
    return now_.committed;
  }
  bool ended() const { return ended_; }

 private:
  void read() {
    for (std::string line; std::getline(std::cin, line);) {
      std::istringstream words(line);
      state s;
      words >> s.role >> std::hex >> s.committed;
      const std::lock_guard hold(mutex_);
      now_ = s;
      changed_.notify_all();
    }
    ended_ = true;
    changed_.notify_all();
    // A disk that hangs must not keep us.
    std::this_thread::sleep_for(end_patience);
    std::_Exit(0);
  }

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  state now_;
  std::atomic<bool> ended_{false};
  std::thread thread_;
};

void tell(const std::string& line) { std::cout << line << std::endl; }

class worker {
 public:
  worker(const options& o, const node_reports& node, backup_turn& turn)
      : options_(o),
        policy_{o.config.every_ms, o.config.every_transactions, o.config.log_every_ms, o.config.prove_every_ms},
        node_(node),
        turn_(turn) {}

  void work(zxid_t committed) {
    if (!tell_turn()) {
      if (keeper_) keeper_->forget();
      warn_of_turn();
      return repeat(turn_.news());
    }
    if (system_clock_ms() < again_ms_) return;
    turn_.busy(true);
    try {
      begin();
      keeper_->work(committed);
      if (failures_ != 0 && now().failed_trials == 0) tell("info backups work again");
      failures_ = 0;
      warn_of_age();
    } catch (const std::exception& e) {
      if (turn_.anothers()) tell("info another node has taken over");
      if (!must_stop()) fail(e.what());
    }
    turn_.busy(false);
    publish();
  }

 private:
  backup::situation now() const { return keeper_ ? keeper_->now() : backup::situation{}; }

  void fail(const std::string& why) {
    const auto pause = backup::pause_after(++failures_);
    ++all_failures_;
    again_ms_ = system_clock_ms() + pause;
    if (why == last_failure_ && failures_ % 10 != 1) return;  // it is known
    last_failure_ = why;
    tell("warn " + why + " (tried again in " + std::to_string(pause / 1000) + " s)");
  }

  void begin() {
    if (keeper_) return;
    const auto scratch = options_.data / "spool";
    std::filesystem::remove_all(scratch);  // what a process that was killed has left
    std::filesystem::create_directories(scratch);
    store_.emplace(open_repository(options_.config, scratch, [this] { return must_stop(); }));
    const auto& c = options_.config;
    backup::keeper_settings settings;
    settings.when = policy_;
    settings.keep = c.keep;
    settings.keep_for_ms = c.keep_for_ms;
    backup::keeper_surroundings around{system_clock_ms, tell};
    around.go_on = [this] { go_on(); };
    around.leave_room = [this] { leave_room(); };
    around.rest = [this](bool hurried) { rest(hurried); };
    around.give_way = [this] { give_way(); };
    around.committed = [this] { return turn_.ours() ? node_.committed() : 0; };
    around.log_kept = [](zxid_t last) { tell("log " + std::to_string(last)); };
    around.log_failed = [this](const std::string& why) {
      fail(why);
      publish();
    };
    keeper_.emplace(*store_, options_.data, settings, std::move(around));
  }

  /// Not for a moment without a connection: minutes of work would be lost by each election.
  bool must_stop() const { return node_.ended() || turn_.anothers(); }

  void go_on() const {
    if (must_stop()) throw persistence::storage_error("the node ends, or another has taken over");
  }

  void rest(bool hurried) {
    std::this_thread::sleep_for(backup::rest_after(backup::pacing_clock::now() - rested_, hurried));
    rested_ = backup::pacing_clock::now();
  }

  void give_way() {
    const auto before = backup::pacing_clock::now();
    if (!courtesy_.may_give_way(before)) return;
    std::this_thread::yield();
    courtesy_.waited(backup::pacing_clock::now() - before);
  }

  /// What is put is made on the node's disk first, which a slow store must not fill.
  void leave_room() const {
    if (persistence::free_bytes(options_.data) < options_.reserve_bytes)
      throw persistence::storage_error(options_.data.string() + ": no room to make a backup: " +
                                       std::to_string(options_.reserve_bytes >> 20) + " MiB stay free for the node");
  }

  /// A node that does not serve says so itself, and does not stay so for minutes.
  void warn_of_turn() {
    const auto problem = turn_.problem();
    const auto now = system_clock_ms();
    if (problem.empty()) turn_again_ms_ = now + turn_patience_ms;
    if (now < turn_again_ms_) return;
    turn_again_ms_ = now + warn_again_ms;
    tell("warn this node cannot take part in backups: " + problem);
  }

  void warn_of_age() {
    const auto& s = now();
    const auto age = s.now_ms - s.proven_ms;
    if (s.proven_ms == 0 || age < 2 * policy_.prove_every_ms || s.now_ms < age_again_ms_) return;
    age_again_ms_ = s.now_ms + warn_again_ms;
    tell("warn the last backup that was proven to restore is of " + utc_text(s.proven_ms));
  }

  void publish() {
    std::ostringstream news;
    news << "base " << now().base_ms << "\nproven " << now().proven_ms << "\nfailures " << all_failures_ << "\n";
    turn_.publish(news.str());
    repeat(news.str());
  }

  /// Before any work, which may hang. Back with whether the turn is ours.
  bool tell_turn() {
    const bool ours = turn_.ours();
    if (ours != told_turn_) tell(ours ? "turn 1" : "turn 0");
    told_turn_ = ours;
    return ours;
  }

  /// To our node.
  void repeat(const std::string& news) {
    if (news == told_) return;
    told_ = news;
    std::istringstream lines(news);
    for (std::string line; std::getline(lines, line);) tell(line);
  }

  const options& options_;
  backup::policy policy_;
  const node_reports& node_;
  backup_turn& turn_;
  std::optional<backup::store> store_;
  std::optional<backup::keeper> keeper_;
  backup::pacing_clock::time_point rested_ = backup::pacing_clock::now();
  backup::courtesy courtesy_;
  unsigned failures_ = 0;
  std::uint64_t all_failures_ = 0;
  std::int64_t again_ms_ = 0, age_again_ms_ = 0, turn_again_ms_ = system_clock_ms() + turn_patience_ms;
  std::string last_failure_, told_;
  std::optional<bool> told_turn_;
};

}  // namespace

void run(const options& o) {
  lower_priority();
  node_reports node;
  backup_turn turn(o.server, o.name);
  worker w(o, node, turn);
  while (!node.ended()) {
    const auto now = node.next();
    turn.leading(now.role == "leading");
    if (!now.role.empty()) w.work(now.committed);
  }
  std::_Exit(0);  // the session at the node ends with the node, or by its timeout
}

}  // namespace troupe::backup_service
