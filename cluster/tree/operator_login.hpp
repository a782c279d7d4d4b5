#pragma once
/// The login of the auth scheme "operator". A command proves that it has the token of `peer-secret`, without sending the token.
///
/// The command asks a node for a challenge, and logs in with the proof for it. A node accepts the proof for each of its challenges
/// once, so a recorded login is useless.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::tree {

inline constexpr std::string_view operator_scheme = "operator";

/// These credentials ask for a challenge. ZooKeeper accepts the scheme "ip" and ignores its secret, so it answers without a challenge.
inline constexpr std::string_view challenge_scheme = "ip", challenge_request = "troupe operator challenge";

/// The secret to log in with. `answer` is the body of the reply to the request for a challenge. Nothing if it is not a challenge.
std::optional<std::string> operator_proof(std::string_view token, std::string_view answer);

/// Follows the address of such a server in an error.
inline constexpr const char* no_challenge_text =
    ": gives no challenge for the login with peer-secret, so it is not a node of Troupe 0.11.0 or later. Check the "
    "address. For ZooKeeper, give --server without --config-file, --zoo-cfg or --dir";

/// The node's side.
class operator_challenges {
 public:
  /// `node_secret` is another one for each node and each start.
  std::string issue(std::string_view node_secret);
  /// Whether this is the first proof for one of the issued challenges.
  bool accept(std::string_view proof, std::string_view node_secret, const std::vector<std::string>& tokens);

  /// A challenge expires when so many later ones have been used.
  static constexpr std::size_t max_used = 1024;

 private:
  std::uint64_t issued_ = 0;
  std::uint64_t expired_ = 0;     ///< the challenges up to this number
  std::set<std::uint64_t> used_;  ///< of the later challenges
};

}  // namespace troupe::tree
