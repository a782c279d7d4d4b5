#include "client/core/compound_request.hpp"

#include "client/core/interruptions.hpp"
#include "client/core/longest_wait.hpp"
#include "cluster/tree/path.hpp"

namespace troupe::client {

namespace {

template <class Result, class Code>
bool failed_with(const Result& result, Code expected) {
  const auto* error = std::get_if<failure>(&result);
  return error != nullptr && error->code() == static_cast<std::int32_t>(expected);
}

bool may_create_again(const compound_request::step_result& result) {
  if (!failed_with(result, code::connection_loss) && !failed_with(result, code::not_applied)) return false;
  const std::string_view reason = std::get<failure>(result).reason();
  return reason != behind_failed_write && reason != lost_with_session;
}

}  // namespace

compound_request::compound_request(std::chrono::milliseconds deadline)
    : end_(std::chrono::steady_clock::now() + (deadline.count() > 0 ? capped(deadline) : std::chrono::hours(24))) {}

void compound_request::start(upsert request) {
  upsert_ = std::move(request);
  try_set();
}

void compound_request::start(const ensure_path& request) {
  if (request.path != "/") return create_path(request.path, [this](zxid_t zxid) { finish(done{zxid}); });
  run_step(exists{"/"}, [this](const step_result& lookup) {
    const auto* found = std::get_if<existing>(&lookup);
    if (found == nullptr) return finish(lookup);
    if (found->stat) return finish(done{});
    finish(failure(static_cast<std::int32_t>(zk::err::no_node), "ensure_path", "/",
                   "the chroot does not exist; create it with a client that has no chroot"));
  });
}

void compound_request::start(update request) {
  update_ = std::move(request);
  read_current();
}

void compound_request::run_step(step next, step_handler then) {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(end_ - std::chrono::steady_clock::now());
  if (left.count() <= 0) return finish(failure(code::deadline_passed, "the deadline passed between two attempts"));
  send_step(std::move(next), left, std::move(then));
}

void compound_request::try_set() {
  run_step(set_data{upsert_.path, upsert_.data}, [this](const step_result& result) {
    if (failed_with(result, zk::err::no_node)) return try_create();
    finish(result);
  });
}

void compound_request::try_create() {
  run_step(create{upsert_.path, upsert_.data}, [this](const step_result& result) {
    if (const auto* znode = std::get_if<created>(&result)) return finish(changed{znode->stat, znode->zxid});
    if (failed_with(result, zk::err::node_exists)) return try_set();
    if (failed_with(result, zk::err::no_node)) return create_parent(upsert_.path, result, [this] { try_create(); });
    finish(result);
  });
}

/// Works from the bottom up, so that the client needs no permissions for ancestors that exist.
void compound_request::create_path(const std::string& path, const std::function<void(zxid_t)>& then) {
  run_step(create{path, {}}, [this, path, then](const step_result& result) {
    const auto again = [this, path, then] { create_path(path, then); };
    if (const auto* znode = std::get_if<created>(&result)) return then(znode->zxid);
    if (failed_with(result, zk::err::node_exists)) return then(0);
    if (failed_with(result, zk::err::no_node)) return create_parent(path, result, again);
    if (may_create_again(result)) return again();
    if (!failed_with(result, zk::err::no_auth)) return finish(result);
    run_step(exists{path}, [this, then, denied = result](const step_result& lookup) {
      const auto* found = std::get_if<existing>(&lookup);
      if (found == nullptr) return finish(lookup);
      if (!found->stat) return finish(denied);
      then(0);
    });
  });
}

/// If "/" is missing, it is a chroot, which the client does not create.
void compound_request::create_parent(const std::string& path, const step_result& error,
                                     const std::function<void()>& then) {
  if (!path.starts_with('/') || path.rfind('/') == 0) return finish(error);
  create_path(std::string(tree::parent_of(path)), [then](zxid_t) { then(); });
}

void compound_request::read_current() {
  run_step(get_data{update_.path}, [this](const step_result& result) {
    if (const auto* current = std::get_if<data>(&result)) return write_changed(*current);
    finish(result);
  });
}

void compound_request::write_changed(const data& current) {
  std::optional<std::string> next;
  try {
    next = update_.change(current);
  } catch (const std::exception& e) {
    return finish(failure(static_cast<std::int32_t>(zk::err::bad_arguments), "update", update_.path,
                          std::string("the update function threw an exception: ") + e.what()));
  } catch (...) {
    return finish(failure(static_cast<std::int32_t>(zk::err::bad_arguments), "update", update_.path,
                          "the update function threw an exception of an unknown type"));
  }
  if (!next) return finish(changed{current.stat, current.zxid});
  run_step(set_data{update_.path, std::move(*next), current.stat.version}, [this](const step_result& result) {
    if (failed_with(result, zk::err::bad_version)) return read_current();
    finish(result);
  });
}

}  // namespace troupe::client
