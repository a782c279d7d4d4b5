#include "cluster/session/password.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <cstring>
#include <stdexcept>
#include <string>

namespace troupe::session {

namespace {

/// SessionTrackerImpl / ZooKeeperServer.superSecret: what ZooKeeper mixes into the session id.
constexpr std::uint64_t super_secret = 0xB3415C00;

/// java.util.Random: a linear congruential generator of 48 bits.
class java_random {
 public:
  explicit java_random(std::uint64_t seed) : state_((seed ^ multiplier) & mask) {}
  std::uint32_t next_int() {
    state_ = (state_ * multiplier + 0xB) & mask;
    return static_cast<std::uint32_t>(state_ >> 16);
  }

 private:
  static constexpr std::uint64_t multiplier = 0x5DEECE66D, mask = (std::uint64_t{1} << 48) - 1;
  std::uint64_t state_;
};

constexpr std::uint64_t marker_mask = std::uint64_t{0b111} << 53;
constexpr std::uint64_t bound_marker = std::uint64_t{0b010} << 53;
constexpr int hash_bits = 21;
constexpr std::uint64_t hash_mask = (std::uint64_t{1} << hash_bits) - 1;

bool is_bound(std::uint64_t id) { return (id & marker_mask) == bound_marker; }

constexpr std::size_t public_prefix_bytes = 4;

std::array<unsigned char, EVP_MAX_MD_SIZE> session_hash(const std::string& text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
  if (EVP_Digest(text.data(), text.size(), hash.data(), nullptr, EVP_sha256(), nullptr) != 1)
    throw std::runtime_error("OpenSSL cannot compute SHA-256");
  return hash;
}

/// Replaces the hash in the id.
std::uint64_t with_hash_of(std::string_view identity, std::uint64_t id) {
  id &= ~hash_mask;
  const auto hash = session_hash(std::to_string(id) + ':' + std::string(identity));
  return id | ((std::uint64_t{hash[0]} << 16 | std::uint64_t{hash[1]} << 8 | hash[2]) & hash_mask);
}

}  // namespace

password_bytes password_of(session_id session) {
  java_random random(static_cast<std::uint64_t>(session) ^ super_secret);
  password_bytes out;
  for (std::size_t i = 0; i < out.size(); i += 4) {
    auto n = random.next_int();
    for (std::size_t k = 0; k < 4; ++k) out[i + k] = static_cast<char>(n >> 8 * k);  // nextBytes: low byte first
  }
  return out;
}

bool password_fits(session_id session, std::string_view password) {
  if (session == 0 || password.size() != 16) return false;
  auto want = password_of(session);
  return std::memcmp(want.data(), password.data(), want.size()) == 0;
}

password_bytes secret_of(session_id session, std::string_view seed) {
  // The nonces of logins are public hashes that begin with the same seed, so this text must begin otherwise.
  const auto hash = session_hash("session " + std::to_string(session) + ':' + std::string(seed));
  auto secret = password_of(session);
  std::memcpy(secret.data() + public_prefix_bytes, hash.data(), secret.size() - public_prefix_bytes);
  return secret;
}

bool secret_fits(const password_bytes& secret, std::string_view password) {
  return password.size() == secret.size() && CRYPTO_memcmp(secret.data(), password.data(), secret.size()) == 0;
}

bool may_be_password(session_id session, std::string_view password) {
  const auto known = password_of(session);
  return session != 0 && password.size() == known.size() &&
         password.starts_with(std::string_view(known.data(), public_prefix_bytes));
}

session_id first_session_id(node_id node, std::int64_t now_ms) {
  auto id = static_cast<std::uint64_t>(now_ms) << 24 >> 8 | static_cast<std::uint64_t>(node) << 56;
  if (id == 0x8000000000000000) ++id;    // that value marks container znodes
  if (is_bound(id)) id &= ~marker_mask;  // The clock reaches the marker in 2048.
  return static_cast<session_id>(id);
}

std::uint32_t first_bound_serial(std::int64_t now_ms) { return static_cast<std::uint32_t>(now_ms) << 4; }

session_id bound_session_id(node_id node, std::uint32_t serial, std::string_view identity) {
  const auto id = static_cast<std::uint64_t>(node) << 56 | bound_marker | std::uint64_t{serial} << hash_bits;
  return static_cast<session_id>(with_hash_of(identity, id));
}

bool admits_identity(session_id session, std::string_view identity) {
  const auto id = static_cast<std::uint64_t>(session);
  return !is_bound(id) || with_hash_of(identity, id) == id;
}

}  // namespace troupe::session
