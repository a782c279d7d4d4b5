#pragma once
/// SASL's DIGEST-MD5 (RFC 2831) as ZooKeeper speaks it: a node's challenge, a client's response, and the proof that the node knows
/// the password, too. All that hashes throws std::runtime_error where OpenSSL refuses MD5.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::tree {

/// Passwords by names.
using sasl_users = std::map<std::string, std::string, std::less<>>;

/// `nonce`: never used before, and not to be guessed.
std::string digest_md5_challenge(std::string_view nonce);

struct digest_md5_outcome {
  std::string user;
  std::string proof;  ///< the last token, by which the client knows us
};

/// Nothing if the response does not prove that its sender knows the password of the user that it names.
std::optional<digest_md5_outcome> check_digest_md5(std::string_view response, std::string_view nonce,
                                                   const sasl_users&);

struct digest_md5_response {
  std::string token;
  std::string proof;  ///< what a node that knows the password answers to it
};

/// The client's side. Nothing if the challenge is ill-formed. `own_nonce`: never used before. `uri`: "service/realm".
std::optional<digest_md5_response> respond_by_digest_md5(std::string_view challenge, std::string_view user,
                                                         std::string_view password, std::string_view own_nonce,
                                                         std::string_view uri = "zookeeper/zk-sasl-md5");

/// A nonce: nobody who does not know `secret` can tell the one of another `number`.
std::string nonce_of(std::string_view secret, std::uint64_t number);

}  // namespace troupe::tree
