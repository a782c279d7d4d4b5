#include "actors/client/async/recipes.hpp"

#include <set>

#include "actors/client/async/recipe.hpp"
#include "actors/client/recipes/logic/belonging.hpp"
#include "actors/client/recipes/logic/counting.hpp"
#include "actors/client/recipes/logic/gathering.hpp"

namespace troupe::async {

using detail::recipe;

constexpr auto bad_arguments = static_cast<std::int32_t>(zk::err::bad_arguments);

namespace detail {

/// The open calls of a recipe that the program enters and leaves.
class participation : public recipe {
 protected:
  using recipe::recipe;
  ~participation() = default;

  void finish_entering(std::int32_t code) {
    for (const auto& open : std::exchange(entering_, {})) open.finish(code);
  }
  void finish_leaving(std::int32_t code) {
    for (const auto& open : std::exchange(leaving_, {})) open.finish(code);
    if (const auto then = std::exchange(on_end_, nullptr)) then();
  }
  virtual void withdraw() = 0;

  std::vector<open_call<api::done>> entering_;

 public:
  operation<api::done> leave() {
    return call<api::done>([this](const open_call<api::done>& open) {
      leaving_.push_back(open);
      finish_entering(api::code::cancelled);
      withdraw();
    });
  }

 private:
  void end(std::function<void()> then) final {
    on_end_ = std::move(then);
    finish_entering(api::code::cancelled);
    withdraw();
  }

  std::vector<open_call<api::done>> leaving_;
  std::function<void()> on_end_;
};

}  // namespace detail

// ---- lock

template <>
class detail::handle<lock>::implementation final : public recipe {
 public:
  implementation(client& zk, const recipes::lock_options& options, std::function<void()> on_lost)
      : recipe(zk, "lock", options.path),
        lock_path_(options.path),
        on_lost_(keep_callback(std::move(on_lost))),
        logic_(*this, options, [this] { lose(); }) {
    recipes::check_lock_options(options);
  }

  void acquire(std::chrono::milliseconds wait, const open_call<recipes::lock_held>& open) {
    logic_.acquire(wait, [this, open](std::int32_t code, const std::string& why, const recipes::lock_held& entry) {
      if (code == 0) {
        const std::lock_guard guard(mutex_);
        latest_ = entry;
        held_ = true;
      }
      open.finish(code, entry, why);
    });
  }
  void release(const open_call<api::done>& open) {
    held_ = false;
    logic_.release([open](std::int32_t code) { open.finish(code); });
  }
  bool held() const { return held_; }
  api::check fence() {
    const std::lock_guard guard(mutex_);
    if (!latest_) throw std::logic_error("lock " + lock_path_ + " has no fence yet: wait for acquire() first");
    return recipes::fence(lock_path_, *latest_);
  }

 private:
  void lose() {
    held_ = false;
    if (on_lost_) notify([this] { (*on_lost_)(); });
  }
  void on_session(const api::session_event& change) override { logic_.on_session(change); }
  void end(std::function<void()> then) override {
    logic_.release([then = std::move(then)](std::int32_t) { then(); });
  }

  const std::string lock_path_;
  const std::function<void()>* const on_lost_;
  recipes::lock_state logic_;
  std::atomic<bool> held_ = false;
  std::mutex mutex_;  ///< guards latest_
  std::optional<recipes::lock_held> latest_;
};

lock::lock(client& zk, const recipes::lock_options& options, std::function<void()> on_lost)
    : handle{recipe::start<implementation>(zk, options, std::move(on_lost))} {}

operation<recipes::lock_held> lock::acquire(std::chrono::milliseconds wait) const {
  return recipe_->call<recipes::lock_held>(std::bind_front(&implementation::acquire, recipe_.get(), wait));
}

operation<api::done> lock::release() const {
  return recipe_->call<api::done>(std::bind_front(&implementation::release, recipe_.get()));
}

bool lock::held() const { return recipe_->held(); }

api::check lock::fence() const { return recipe_->fence(); }

// ---- counter

template <>
class detail::handle<counter>::implementation final : public recipe {
 public:
  implementation(client& zk, const std::string& path) : recipe(zk, "counter", path), logic_(*this, path) {}

  void add(std::int64_t delta, const open_call<std::int64_t>& open) { logic_.add(delta, finishing(open)); }
  void read(const open_call<std::int64_t>& open) { logic_.read(finishing(open)); }

 private:
  static recipes::counting::teller finishing(const open_call<std::int64_t>& open) {
    return
        [open](std::int32_t code, std::int64_t value) { open.finish(code, value, recipes::counting::reason_of(code)); };
  }
  void end(std::function<void()> then) override { logic_.end(std::move(then)); }

  recipes::counting logic_;
};

counter::counter(client& zk, const std::string& path) : handle{recipe::start<implementation>(zk, path)} {}

operation<std::int64_t> counter::add(std::int64_t delta) const {
  return recipe_->call<std::int64_t>(std::bind_front(&implementation::add, recipe_.get(), delta));
}

operation<std::int64_t> counter::value() const {
  return recipe_->call<std::int64_t>(std::bind_front(&implementation::read, recipe_.get()));
}

// ---- queue

template <>
class detail::handle<queue>::implementation final : public recipe {
 public:
  implementation(client& zk, const std::string& path, const std::string& taker)
      : recipe(zk, "queue", path), logic_(*this, path, taker) {}

  void put(const std::string& data, const open_call<api::done>& open) {
    logic_.put(data, [open](std::int32_t code) { open.finish(code); });
  }
  void take(std::chrono::milliseconds wait, const open_call<recipes::queue_item>& open) {
    const auto request = std::make_shared<std::uint64_t>();
    const auto timeout = wait.count() > 0 ? after(wait, [this, request] { logic_.give_up(*request); }) : 0;
    *request = logic_.take([this, open, timeout](std::int32_t code, const recipes::queue_item& item) {
      forget(timeout);
      open.finish(code, item, code == api::code::deadline_passed ? "timed out while waiting for an item" : "");
    });
  }

 private:
  void end(std::function<void()> then) override { logic_.end(std::move(then)); }

  recipes::queueing logic_;
};

queue::queue(client& zk, const std::string& path, const std::string& taker)
    : handle{recipe::start<implementation>(zk, path, taker)} {}

operation<api::done> queue::put(std::string data) const {
  return recipe_->call<api::done>(std::bind_front(&implementation::put, recipe_.get(), std::move(data)));
}

operation<recipes::queue_item> queue::take(std::chrono::milliseconds wait) const {
  return recipe_->call<recipes::queue_item>(std::bind_front(&implementation::take, recipe_.get(), wait));
}

// ---- cache

template <>
class detail::handle<cache>::implementation final : public recipe {
 public:
  implementation(client& zk, const std::string& path, std::function<void(const recipes::cache_changed&)> on_change)
      : recipe(zk, "cache", path),
        root_(path),
        on_change_(keep_callback(std::move(on_change))),
        logic_(*this, path, std::bind_front(&implementation::merge, this)) {}

  void get(const std::string& path, const open_call<recipes::entry>& open) {
    if (const auto why = logic_.check_path(path); !why.empty())
      return open.finish(bad_arguments, {}, path + ": " + why);
    logic_.when_ready([this, path, open](std::int32_t code) { open.finish(code, logic_.find(path)); });
  }
  void all(const open_call<recipes::snapshot>& open) {
    logic_.when_ready([this, open](std::int32_t code) { open.finish(code, logic_.all()); });
  }

 private:
  static constexpr std::size_t max_merged_paths = 65'536;

  void begin() override { logic_.start(); }
  void end(std::function<void()> then) override { then(); }

  void merge(const recipes::cache_changed& change) {
    if (!on_change_) return;
    const std::lock_guard guard(mutex_);
    overflowed_ |= paths_.size() >= max_merged_paths;
    if (!overflowed_) paths_.insert(change.paths.begin(), change.paths.end());
    if (!std::exchange(zxid_, change.zxid)) notify([this] { (*on_change_)(take_merged()); });
  }
  recipes::cache_changed take_merged() {
    const std::lock_guard guard(mutex_);
    auto paths = std::exchange(paths_, {});
    if (std::exchange(overflowed_, false)) paths = {root_};
    return {*std::exchange(zxid_, std::nullopt), {paths.begin(), paths.end()}};
  }

  const std::string root_;
  const std::function<void(const recipes::cache_changed&)>* const on_change_;
  recipes::cache_state logic_;
  std::mutex mutex_;  ///< guards what follows: the change that waits for the callback
  std::optional<zxid_t> zxid_;
  std::set<std::string> paths_;
  bool overflowed_ = false;
};

cache::cache(client& zk, const std::string& path, std::function<void(const recipes::cache_changed&)> on_change)
    : handle{recipe::start<implementation>(zk, path, std::move(on_change))} {}

operation<recipes::entry> cache::get(std::string path) const {
  return recipe_->call<recipes::entry>(std::bind_front(&implementation::get, recipe_.get(), std::move(path)));
}

operation<recipes::snapshot> cache::all() const {
  return recipe_->call<recipes::snapshot>(std::bind_front(&implementation::all, recipe_.get()));
}

// ---- member

template <>
class detail::handle<member>::implementation final : public detail::participation, recipes::belonging::port {
 public:
  implementation(client& zk, const std::string& path, const std::string& name)
      : participation(zk, "member", path), name_(name), logic_(*this, *this, path) {
    if (name.empty() || name.find('/') != name.npos)
      throw std::invalid_argument("'" + name + "' is not a valid member name: it must not be empty or contain '/'");
  }

  void join(const std::string& data, const open_call<api::done>& open) {
    refused(api::code::cancelled);  // This call supersedes the open ones.
    entering_.push_back(open);
    logic_.join(name_, data);
  }

 private:
  void begin() override { logic_.start(); }
  void on_session(const api::session_event& change) override { logic_.on_session(change); }
  void withdraw() override { logic_.leave(); }
  void members(const recipes::member_list&) override {}
  void joined(zxid_t) override { finish_entering(0); }
  void parted() override { finish_leaving(0); }
  void refused(std::int32_t code) override {
    finish_entering(code);
    finish_leaving(code);
  }

  const std::string name_;
  recipes::belonging logic_;
};

member::member(client& zk, const std::string& path, const std::string& name)
    : handle{recipe::start<implementation>(zk, path, name)} {}

operation<api::done> member::join(std::string data) const {
  return recipe_->call<api::done>(std::bind_front(&implementation::join, recipe_.get(), std::move(data)));
}

operation<api::done> member::leave() const { return recipe_->leave(); }

// ---- barrier

template <>
class detail::handle<barrier>::implementation final : public detail::participation, recipes::gathering::port {
 public:
  implementation(client& zk, const std::string& path, std::size_t size)
      : participation(zk, "barrier", path), logic_(*this, *this, path, size) {}

  void enter(const open_call<api::done>& open) {
    if (std::exchange(inside_, true))
      return open.finish(bad_arguments, {}, "this participant has already entered the barrier");
    entering_.push_back(open);
    logic_.enter();
  }

 private:
  void begin() override { logic_.start(); }
  void on_session(const api::session_event& change) override { logic_.on_session(change); }
  void withdraw() override { logic_.leave(); }
  void entered() override { finish_entering(0); }
  void left() override {
    inside_ = false;
    finish_leaving(0);
  }
  void refused(std::int32_t code) override {
    inside_ = false;
    finish_entering(code);
    finish_leaving(code);
  }

  recipes::gathering logic_;
  bool inside_ = false;
};

barrier::barrier(client& zk, const std::string& path, std::size_t size)
    : handle{recipe::start<implementation>(zk, path, size)} {}

operation<api::done> barrier::enter() const {
  return recipe_->call<api::done>(std::bind_front(&implementation::enter, recipe_.get()));
}

operation<api::done> barrier::depart() const { return recipe_->leave(); }

}  // namespace troupe::async
