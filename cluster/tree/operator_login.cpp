#include "cluster/tree/operator_login.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <stdexcept>

#include "base/hex.hpp"

namespace troupe::tree {
namespace {

constexpr std::string_view challenge_prefix = "troupe challenge ";

/// The text, a blank, and the text's HMAC.
std::string with_mac(std::string_view key, std::string_view text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> mac{};
  unsigned int size = 0;
  if (HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), reinterpret_cast<const unsigned char*>(text.data()),
           text.size(), mac.data(), &size) == nullptr)
    throw std::runtime_error("OpenSSL cannot compute an HMAC");
  return std::string(text) + ' ' + bytes_to_hex({reinterpret_cast<const char*>(mac.data()), size});
}

std::string numbered_challenge(std::string_view node_secret, std::uint64_t number) {
  return with_mac(node_secret, std::string(challenge_prefix) + std::to_string(number));
}

}  // namespace

std::optional<std::string> operator_proof(std::string_view token, std::string_view answer) {
  if (!answer.starts_with(challenge_prefix)) return std::nullopt;
  return with_mac(token, answer);
}

std::string operator_challenges::issue(std::string_view node_secret) {
  return numbered_challenge(node_secret, ++issued_);
}

bool operator_challenges::accept(std::string_view proof, std::string_view node_secret,
                                 const std::vector<std::string>& tokens) {
  if (!proof.starts_with(challenge_prefix)) return false;
  std::uint64_t number = 0;
  std::from_chars(proof.data() + challenge_prefix.size(), proof.data() + proof.size(), number);
  if (number <= expired_) return false;
  const auto challenge = numbered_challenge(node_secret, number);
  const auto is_proven = [&](const std::string& token) {
    const auto expected = with_mac(token, challenge);
    return proof.size() == expected.size() && CRYPTO_memcmp(proof.data(), expected.data(), expected.size()) == 0;
  };
  if (std::ranges::none_of(tokens, is_proven) || !used_.insert(number).second) return false;
  if (used_.size() > max_used) expired_ = used_.extract(used_.begin()).value();
  return true;
}

}  // namespace troupe::tree
