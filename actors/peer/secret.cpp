#include "actors/peer/secret.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <array>
#include <stdexcept>

#include "base/hex.hpp"
#include "base/secret_file.hpp"

namespace troupe::peer {
namespace {

constexpr std::size_t shortest_secret = 16;
constexpr std::string_view blanks = " \t\r\n";

std::string mac_of(std::string_view secret, std::string_view text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> mac{};
  unsigned int size = 0;
  if (HMAC(EVP_sha256(), secret.data(), static_cast<int>(secret.size()),
           reinterpret_cast<const unsigned char*>(text.data()), text.size(), mac.data(), &size) == nullptr)
    throw std::runtime_error("OpenSSL cannot compute an HMAC");
  return {reinterpret_cast<const char*>(mac.data()), size};
}

}  // namespace

std::string draw_challenge() {
  std::string result(challenge_bytes, '\0');
  if (RAND_bytes(reinterpret_cast<unsigned char*>(result.data()), static_cast<int>(result.size())) != 1)
    throw std::runtime_error("OpenSSL cannot generate random bytes");
  return result;
}

std::string prove(std::string_view secret, const proving& p) {
  std::string text = p.dialer ? "troupe link, dialer" : "troupe link, acceptor";
  text += static_cast<char>(p.self);
  text += static_cast<char>(p.other);
  text += static_cast<char>(p.asked.size());  // so that what stands before it and behind it cannot change places
  text += p.asked;
  text += p.ours;
  return mac_of(secret, text);
}

std::string operator_token(std::string_view secret, std::string_view ensemble) {
  return bytes_to_hex(mac_of(secret, "troupe operator of " + std::string(ensemble)));
}

bool is_equal(std::string_view proof, std::string_view expected) {
  return proof.size() == expected.size() && CRYPTO_memcmp(proof.data(), expected.data(), expected.size()) == 0;
}

std::string new_secret() { return bytes_to_hex(draw_challenge() + draw_challenge()); }

std::vector<std::string> read_secrets(const std::filesystem::path& file) {
  const auto text = read_secret_file(file);
  const auto first = text.find_first_not_of(blanks);
  const auto last = text.find_last_not_of(blanks);
  const auto size = first == std::string::npos ? 0 : last - first + 1;
  if (size < shortest_secret)
    throw std::runtime_error(file.string() + ": the peer secret must have at least " + std::to_string(shortest_secret) +
                             " characters; generate one with `openssl rand -hex 32`");
  std::vector<std::string> secrets{text.substr(first, size)};
  const auto plain = secret_text(text);
  if (plain != secrets.front() && plain.size() >= shortest_secret) secrets.push_back(plain);
  return secrets;
}

}  // namespace troupe::peer
