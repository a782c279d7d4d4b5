#pragma once
/// Who fails at one handshake after the other has to wait before the next one: each costs this node a signature. Nobody is refused for
/// it, since others may have the same address.

#include <cstddef>
#include <cstdint>
#include <string>
#include <unordered_map>

namespace troupe::tls {

class bad_callers {
 public:
  void failed(const std::string& address, std::int64_t now_ms);
  void succeeded(const std::string& address) { known_.erase(address); }

  /// Whether the next handshake with it is to begin at once.
  bool may_begin(const std::string& address, std::int64_t now_ms) const;
  /// Now and then.
  void forget_old(std::int64_t now_ms);

 private:
  static constexpr int patience = 5;  ///< failures in a row
  static constexpr std::int64_t remembered_ms = 60'000;
  static constexpr std::size_t most_known = 10'000;

  struct record {
    int failures = 0;
    std::int64_t last_ms = 0;
  };
  std::unordered_map<std::string, record> known_;
};

}  // namespace troupe::tls
