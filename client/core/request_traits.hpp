#pragma once
/// What the hosts of an engine must know about a request before the engine gets it.

#include <algorithm>
#include <type_traits>

#include "client/core/values.hpp"

namespace troupe::client {

template <class Request, class... List>
inline constexpr bool is_any_of = (std::is_same_v<Request, List> || ...);

template <class Request>
inline constexpr bool is_compound = is_any_of<Request, upsert, ensure_path, update>;

/// An `ask` may have effects too.
template <class Request>
bool may_write(const Request&) {
  return is_compound<Request> || is_any_of<Request, create, set_data, set_acl, remove, multi, ask>;
}
/// A registry polls for revocations by itself, which must not make its stop report a lost write.
inline bool may_write(const call& one) { return one.type != "troupe.revoked"; }
inline bool may_write(const batch& many) {
  return std::ranges::any_of(many.requests, [](const batch::request& one) {
    return std::visit([](const auto& request) { return may_write(request); }, one);
  });
}

/// The approximate memory of a request.
template <class Request>
std::size_t memory_of(const Request& request) {
  [[maybe_unused]] const auto of_part = [](const auto& part) { return memory_of(part); };
  auto bytes = sizeof request;
  if constexpr (requires { request.path.size(); }) bytes += request.path.size();
  if constexpr (requires { request.data.size(); }) bytes += request.data.size();
  if constexpr (requires { request.request.size(); }) bytes += request.request.size();
  if constexpr (requires { request.message.size(); }) bytes += request.message.size();
  if constexpr (requires { request.operations; })
    for (const auto& part : request.operations) bytes += std::visit(of_part, part);
  if constexpr (requires { request.requests; })
    for (const auto& part : request.requests) bytes += std::visit(of_part, part);
  return bytes;
}

}  // namespace troupe::client
