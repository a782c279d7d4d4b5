#pragma once
/// What a memory_tree holds, and how it runs a request as a node with the default configuration does.

#include <algorithm>
#include <map>

#include "actors/testing/memory_tree.hpp"
#include "cluster/commit/ask_by_create.hpp"
#include "cluster/commit/call_context.hpp"
#include "cluster/commit/commit_processor.hpp"
#include "cluster/commit/preparation.hpp"
#include "cluster/extension/chroot_context.hpp"
#include "cluster/extension/executor.hpp"
#include "cluster/log_record.hpp"
#include "schema/actor_error.hpp"
#include "schema/flat_message.hpp"

namespace troupe::testing {

/// A running view, without the headers of CAF (memory_view.cpp).
class memory_view {
 public:
  virtual ~memory_view() = default;
  virtual void apply(const log_record&) = 0;
  virtual std::string answer(const commit::caller&, std::string_view chroot, std::string message) = 0;
};

class memory_tree::state {
  using change_draft = commit::change_draft;

 public:
  state() {
    pending_.max_ephemeral_bytes = commit::settings().max_ephemeral_bytes;
    pending_.reset(&db_);
    begin();
    pending_.raise_level(known_level);
    txn_.changes.push_back({change_draft::kind::raise_level, zk::op::notification, {}, {}, {}, 0, known_level});
    apply();
    open_session({});
  }

  client::reply call(const client::call& what) {
    std::string_view request = what.request;
    const auto tag = take_request_tag(request);
    const extension::request_form form{tag.request, tag.reply};
    const auto* found = types.find(what.type, what.version, form);
    if (found == nullptr) fail("call", {zk::err::unimplemented, types.missing(what.type, what.version, form)});
    const auto run = [&](extension::request_context& context) {
      extension::chroot_context whole_tree(context, {});
      return extension::perform(*found->type, found->about.bounds, request, whole_tree);
    };
    auto changing = begin_request(found->about);
    commit::name_windows listed;
    commit::reading_context reading(caller(), time_ms, found->about, db_, listed);
    auto done = found->about.read_only ? run(reading) : run(changing);
    if (done.error != zk::err::ok) {
      pending_.rollback();
      fail("call", done);
    }
    apply();
    return {std::move(done.text), db_.zxid()};
  }

  client::reply ask(std::string_view address, std::string message) {
    const auto name = commit::actor_name_in(address);
    const auto found = views.find(name);
    if (found == views.end()) fail("ask", {zk::err::no_node, "there is no view '" + name + "': call start_view first"});
    try {
      return {found->second->answer(caller(), commit::chroot_in(address), std::move(message)), db_.zxid()};
    } catch (const extension::request_failed& why) {
      fail("ask", extension::outcome_of(why));
    } catch (const std::exception& error) {
      fail("ask", extension::outcome_of({zk::err::system_error, std::string("the handler failed: ") + error.what()}));
    }
  }

  /// Runs one access of the test itself.
  template <class Access>
  auto access(const Access& run) {
    auto changing = begin_request(about_test_);
    try {
      auto result = run(changing);
      apply();
      return result;
    } catch (const extension::request_failed& error) {
      pending_.rollback();
      throw client::failure(static_cast<std::int32_t>(error.code()), error.what());
    }
  }

  const tree::database& database() const { return db_; }
  session_id session() const { return current_; }

  session_id open_session(tree::credentials identities) {
    constexpr std::int32_t timeout_ms = 10'000;
    // Every connection has its address as its first identity.
    if (!std::ranges::contains(identities, "ip", &zk::id::scheme))
      identities.insert(identities.begin(), {"ip", "127.0.0.1"});
    current_ = ++last_session_;
    sessions_[current_] = std::move(identities);
    begin();
    pending_.open_session(current_);
    txn_.changes.push_back(
        {change_draft::kind::open_session, zk::op::create_session, {}, {}, {}, current_, timeout_ms});
    apply();
    return current_;
  }

  void use_session(session_id session) {
    require_open(session);
    current_ = session;
  }

  void close_session(session_id session) {
    require_open(session);
    const tree::credentials superuser{{"super", ""}};
    begin();
    for (auto& path : pending_.ephemerals_of(session)) {
      commit::operation removal;
      removal.op = zk::op::del;
      removal.path = txn_.keep(std::move(path));
      commit::prepare_delete(removal, {session, superuser}, pending_, txn_);
    }
    pending_.close_session(session);
    txn_.changes.push_back({change_draft::kind::close_session, zk::op::close_session, {}, {}, {}, session, 0});
    apply();
    sessions_.erase(session);
    if (session == current_) open_session({});
  }

  extension::registry types;
  std::map<std::string, view_factory> view_types;
  std::map<std::string, std::unique_ptr<memory_view>> views;
  std::int64_t time_ms = 0;

 private:
  static constexpr std::size_t max_transaction_bytes = zk::max_frame + commit::transaction_allowance_bytes;

  [[noreturn]] static void fail(const char* operation, const extension::outcome& outcome) {
    std::string_view text = outcome.text;
    const auto code = wire::take_application_code(static_cast<std::int32_t>(outcome.error), text);
    throw client::failure(code, operation, {}, std::string(text));
  }

  void require_open(session_id session) const {
    if (!sessions_.contains(session))
      throw std::invalid_argument("the session " + std::to_string(session) + " is not open: use one from open_session");
  }

  commit::caller caller() const { return {current_, sessions_.at(current_)}; }

  void begin() {
    txn_.clear();
    pending_.begin();
  }

  commit::changing_context begin_request(const extension::description& about) {
    begin();
    return {caller(), time_ms, about, max_transaction_bytes, pending_, txn_};
  }

  void apply() {
    if (txn_.changes.empty()) return pending_.rollback();
    const auto payload = txn_.build(current_, time_ms, 0, 0);
    pending_.commit(payload);
    wire::flat_message transaction(payload);
    std::vector<tree::applied_change> applied;
    db_.apply(db_.zxid() + 1, transaction.get<wire::Transaction>(), applied);
    pending_.applied();
    for (const auto& [name, running] : views) running->apply({db_.zxid(), payload});
  }

  tree::database db_;
  commit::overlay pending_;
  commit::transaction_builder txn_{max_transaction_bytes};
  std::map<session_id, tree::credentials> sessions_;
  session_id current_ = 0;
  session_id last_session_ = 0;
  const extension::description about_test_{"", 1, false, {.reads = SIZE_MAX}};
};

}  // namespace troupe::testing
