#pragma once
/// What an application's Cap'n Proto struct declares about itself, for its handler and all its callers:
///
///     struct Transfer {
///       const callName :Text = "bank.transfer";
///       const callVersion :UInt16 = 1;
///       amount @0 :Int64;
///       struct Reply { balance @0 :Int64; }
///     }
///
/// The constant callReadOnly is optional. A question for a custom actor also has actorName. They are constants
/// rather than annotations, because the compiler then checks them, and the schema needs no import.

#include <cstdint>
#include <string>

namespace troupe::declared {

template <class Request>
concept named = requires {
  Request::CALL_NAME;
  Request::CALL_VERSION;
};
template <class Request>
concept question = named<Request> && requires { Request::ACTOR_NAME; };
template <class Request>
concept call = named<Request> && !question<Request>;

template <named Request>
std::string name() {
  return Request::CALL_NAME.get().cStr();
}

template <named Request>
constexpr std::uint16_t version() {
  static_assert(Request::CALL_VERSION >= 1 && Request::CALL_VERSION <= UINT16_MAX, "callVersion must be 1 to 65535");
  return Request::CALL_VERSION;
}

template <class Request>
constexpr bool is_read_only() {
  if constexpr (requires { Request::CALL_READ_ONLY; }) return Request::CALL_READ_ONLY;
  return false;
}

}  // namespace troupe::declared
