#include "actors/extension/view_actor.hpp"

#include <spdlog/spdlog.h>

#include <deque>
#include <optional>

#include "actors/extension/feed_records.hpp"
#include "actors/extension/refusal.hpp"
#include "actors/extension/view_replica.hpp"
#include "base/net/io/event_based_actor.hpp"

namespace troupe::actors {

namespace {

/// Beyond this, the transactions stay in the log until the first state is loaded.
constexpr std::size_t max_backlog_bytes = std::size_t{64} << 20;

class view_actor : public io::event_based_actor {
 public:
  view_actor(caf::actor_config& config, view_settings settings)
      : io::event_based_actor(config), settings_(std::move(settings)) {}

  caf::behavior make_behavior() override {
    set_exception_handler([](std::exception_ptr& thrown) -> caf::error {
      try {
        std::rethrow_exception(thrown);
      } catch (const std::exception& e) {
        return caf::make_error(caf::sec::runtime_error, e.what());
      } catch (...) {
        return caf::make_error(caf::sec::runtime_error, "an exception of an unknown type");
      }
    });
    send(this, caf::open_atom::value);  // The view's constructor may throw, so it runs in a handler.
    return {[this](caf::open_atom) { begin(); }, unbox([this](boxed<msg::subtree_part>& part) { on_part(*part); }),
            [this](const asked& question) {
              questions_.push_back({question, make_response_promise()});
              if (!is_loading_) answer_questions();
            }};
  }
  void on_exit() override {
    for (auto& one : std::exchange(questions_, {}))
      one.promise.deliver(caf::make_error(caf::sec::request_receiver_down));
    view_.reset();
    backlog_.clear();
    settings_ = {};
  }
  const char* name() const override { return "view"; }

 private:
  struct open_question {
    asked question;
    caf::response_promise promise;
  };

  void begin() {
    ++attempt_;
    is_loading_ = true;
    is_reading_ = false;
    backlog_.clear();
    backlog_bytes_ = 0;
    read_up_to_ = before_first_state;
    view_.emplace(settings_.make, settings_.setup);  // This frees the former state first.
    ask_for_part(view_->top());
  }

  void begin_again(const char* reason) {
    spdlog::warn(fmt::format("view '{}' loads its subtree again, because {}", settings_.setup.name, reason));
    begin();
  }

  void ask_for_part(std::string top) {
    const io::inbox<msg::subtree_part> own_inbox(caf::actor_cast<caf::actor>(this));
    settings_.commit.send(msg::subtree_wanted{settings_.life, attempt_, std::move(top), own_inbox});
  }

  void answer_questions() {
    for (; !questions_.empty(); questions_.pop_front()) {
      auto& open = questions_.front();
      auto answer = answer_or_refuse([&] { return view_->answer(open.question); });
      answer ? open.promise.deliver(std::move(*answer)) : open.promise.deliver(std::move(answer.error()));
    }
  }

  void on_part(msg::subtree_part& part) {
    if (part.attempt != attempt_) return;
    if (part.is_lost) return begin_again("the subtree has changed faster than the view has loaded it");
    if (!part.is_last) ask_for_part({});
    if (read_up_to_ == before_first_state) read_up_to_ = part.zxid;
    // The log may be trimmed while a large state is loaded, so the feed is read from the first part on.
    read_feed();
    view_->load_ancestors(part.ancestors);
    for (auto& znode : part.znodes) view_->load(std::move(znode));
    if (!part.is_last) return;
    is_loading_ = false;
    apply_backlog();
    answer_questions();
  }

  void read_feed() {
    if (is_reading_ || backlog_bytes_ > max_backlog_bytes) return;
    is_reading_ = true;
    request(settings_.setup.feed, caf::infinite, msg::feed_records_wanted{read_up_to_})
        .then([this, attempt = attempt_](const msg::feed_records& batch) {
          if (attempt == attempt_) on_batch(batch);
        });
  }

  void on_batch(const msg::feed_records& batch) {
    is_reading_ = false;
    if (batch.too_old) return begin_again("the transaction log no longer has the transactions that it needs next");
    for (const auto& record : batch.list) {
      read_up_to_ = record.zxid;
      if (!view_->is_changed_by(record)) continue;
      backlog_bytes_ += sizeof(record) + record.payload.size();
      // The payload may share its buffer with the records that are left out.
      backlog_.push_back({record.zxid, shared_bytes::copy_of(record.payload.view())});
    }
    read_feed();
    if (!is_loading_) apply_backlog();
  }

  void apply_backlog() {
    for (const auto& record : std::exchange(backlog_, {})) view_->apply(record);
    backlog_bytes_ = 0;
    settings_.keeper.send(msg::actor_progress{settings_.life, read_up_to_});
    read_feed();
  }

  view_settings settings_;
  std::optional<view_replica> view_;
  std::uint64_t attempt_ = 0;  ///< Tells the answers for this view from those for an earlier one.
  bool is_loading_ = true;
  bool is_reading_ = false;  ///< A request to the feed is in flight.
  zxid_t read_up_to_ = before_first_state;
  log_records backlog_;  ///< Read, but not applied yet.
  std::size_t backlog_bytes_ = 0;
  std::deque<open_question> questions_;  ///< They wait for the end of the loading.
};

}  // namespace

caf::actor spawn_view(caf::actor_system& system, view_settings settings) {
  return system.spawn<view_actor, caf::detached>(std::move(settings));
}

}  // namespace troupe::actors
