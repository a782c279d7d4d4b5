#include "cluster/extension/executor.hpp"

#include <type_traits>
#include <utility>

#include "cluster/extension/declares_schema.hpp"
#include "cluster/extension/exact_json.hpp"
#include "cluster/extension/form.hpp"
#include "cluster/extension/forwarding_context.hpp"
#include "schema/actor_error.hpp"

namespace troupe::extension {

namespace {

using zk::err;

constexpr std::size_t max_text = 1000;

/// A sentence of bounded length that is UTF-8 if `s` was.
std::string shortened(std::string_view s) {
  if (s.size() <= max_text) return std::string(s);
  auto n = max_text;
  while (n > 0 && (static_cast<unsigned char>(s[n]) & 0xc0) == 0x80) --n;
  return std::string(s.substr(0, n)) + "...";
}

/// A handler speaks for itself only: not of sessions and connections, and no success by way of an exception.
err sane(err code) {
  switch (code) {
    case err::session_expired:
    case err::session_moved:
    case err::auth_failed:
      return err::system_error;
    default:
      return static_cast<std::int32_t>(code) < 0 ? code : err::system_error;
  }
}

std::string too_much(const char* what, std::size_t size, std::size_t bound) {
  return std::string("the ") + what + " has " + std::to_string(size) + " bytes; the limit of this request type is " +
         std::to_string(bound);
}

/// Looks at the clock at each access.
struct deadline {
  const in_place_executor::clock& now_us;
  std::int64_t end_us;
  std::int64_t time_ms;
  bool has_listed = false;
  template <class F>
  decltype(auto) access(F&& f) {
    if (now_us() > end_us)
      throw request_failed(err::request_timeout, "the handler took longer than " + std::to_string(time_ms) + " ms");
    if constexpr (std::is_same_v<decltype(f()), child_names>)
      if (!std::exchange(has_listed, true)) return off_the_clock(f);
    return f();
  }

  /// Now and then a page of names takes a look at all children, which serves thousands of later requests. The one that happens to
  /// cause it must not fail for it.
  template <class F>
  child_names off_the_clock(F& list) {
    const auto before_us = now_us();
    auto names = list();
    end_us += now_us() - before_us;
    return names;
  }
};

}  // namespace

outcome outcome_of(const request_failed& failure) {
  const auto code = static_cast<std::int32_t>(failure.code());
  auto text = shortened(failure.what());
  if (code > 0) return {err::system_error, wire::with_actor_code(std::move(text), code)};
  // The text may quote the request, which must not choose the code.
  if (wire::actor_code_of(text) != 0) text += '.';
  return {sane(failure.code()), std::move(text)};
}

outcome perform(request_type& type, const limits& bounds, std::string_view request, request_context& context) {
  if (request.size() > bounds.request_bytes)
    return {err::quota_exceeded, too_much("request", request.size(), bounds.request_bytes)};
  try {
    // The format of any other type is its own, so it gets the bytes as they were sent.
    const bool is_typed_json = is_text(request) && dynamic_cast<const declares_schema*>(&type) != nullptr;
    auto reply = is_typed_json ? type.handle(exact_json(request), context) : type.handle(request, context);
    if (reply.size() > bounds.reply_bytes)
      return {err::quota_exceeded, too_much("reply", reply.size(), bounds.reply_bytes)};
    return {err::ok, std::move(reply)};
  } catch (const request_failed& e) {
    return outcome_of(e);
  } catch (const std::exception& e) {
    return outcome_of({err::system_error, std::string("the handler failed: ") + e.what()});
  } catch (...) {
    return {err::system_error, "the handler failed with an exception of an unknown type"};
  }
}

outcome in_place_executor::run(const registered& r, std::string_view request, request_context& context) {
  if (!now_us_) return perform(*r.type, r.about.bounds, request, context);
  auto time_ms = r.about.bounds.time_ms;
  forwarding_context<deadline> watched(context, {now_us_, now_us_() + time_ms * 1000, time_ms});
  return perform(*r.type, r.about.bounds, request, watched);
}

}  // namespace troupe::extension
