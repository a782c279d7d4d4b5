#pragma once
/// What the client actor and the asynchronous client do alike about writes that are unfinished when the program ends.

#include <chrono>
#include <optional>
#include <string>

#include "client/core/failed_multi.hpp"

namespace troupe::client {

/// How long a destructor waits for them. It is enough for the election that follows a hanging leader.
inline constexpr std::chrono::milliseconds time_for_writes{5'000};

/// True for the codes with which a write fails because no node has answered it.
inline bool is_unanswered(std::int32_t code) {
  return code == code::connection_loss || code == code::not_applied || code == code::deadline_passed ||
         code == code::closed || code == static_cast<std::int32_t>(zk::err::session_expired);
}

/// Why a write was not made, although its reply is not an error.
template <class Reply>
std::optional<failure> failure_within(const Reply&) {
  return std::nullopt;
}
inline std::optional<failure> failure_within(const multi_result& result) {
  if (result.committed) return std::nullopt;
  return failure_of_multi(result, {});
}
/// Of several failures, one that no node has answered counts.
inline std::optional<failure> failure_within(const batch_result& all) {
  std::optional<failure> found;
  for (const auto& one : all.results) {
    const auto* failed = std::get_if<batch_result::failed>(&one);
    if (failed && (!found || is_unanswered(failed->code))) found = failure(failed->code, "batch", {}, failed->why);
    if (found && is_unanswered(found->code())) break;
    if (const auto* result = std::get_if<multi_result>(&one); result && !found) found = failure_within(*result);
  }
  return found;
}

inline std::string stopped_before_write(const failure& error) {
  return std::string("the client has stopped before a write was ") +
         (error.may_have_been_done() ? "confirmed: " : "made: ") + error.what();
}

}  // namespace troupe::client
