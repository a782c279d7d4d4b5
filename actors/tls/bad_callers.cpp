#include "actors/tls/bad_callers.hpp"

namespace troupe::tls {

void bad_callers::failed(const std::string& address, std::int64_t now_ms) {
  if (known_.size() >= most_known && known_.count(address) == 0) return;
  auto& one = known_[address];
  ++one.failures;
  one.last_ms = now_ms;
}

bool bad_callers::may_begin(const std::string& address, std::int64_t now_ms) const {
  const auto found = known_.find(address);
  return found == known_.end() || found->second.failures < patience || now_ms - found->second.last_ms > remembered_ms;
}

void bad_callers::forget_old(std::int64_t now_ms) {
  std::erase_if(known_, [&](const auto& one) { return now_ms - one.second.last_ms > remembered_ms; });
}

}  // namespace troupe::tls
