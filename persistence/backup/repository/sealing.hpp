#pragma once
/// Encryption of a backup's files: AES-256-GCM, which also tells who wrote them. Pure.
///
/// "TROUPE-SEALED 1\n", a salt of 32 bytes; then pieces of 64 KiB, the last one shorter, each followed by its tag of 16 bytes.
/// A file's own key is HKDF-SHA256 of the secret with that salt. A piece's nonce is its number (u64,
/// little-endian) and a u32 that is 1 for the last one: pieces that are moved, repeated or cut off are refused.
///
/// The salt names the key: 24 random bytes, the 4 bytes of the key's id, and the CRC32C of both. Earlier releases write 32 random bytes,
/// and read both forms.

#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>
#include "cluster/backup/key_ids.hpp"

namespace troupe::backup {

/// The file is encrypted with a key that the reader lacks, which does not mean that the file is corrupted.
class missing_key : public std::runtime_error {
 public:
  using runtime_error::runtime_error;
};

/// What a key file holds: 32 random bytes, or one key of 64 hexadecimal digits on each line. The first key encrypts.
class secret {
 public:
  /// Throws std::runtime_error with what is wrong; the text never has the secret.
  explicit secret(std::string_view content_of_file);
  /// Of the key that encrypts.
  std::string id() const { return ids().front(); }
  key_ids ids() const;
  const std::vector<std::string>& keys() const { return keys_; }
  /// Anybody who can write to the repository can forge an unencrypted file, so a reader with a key needs the operator's consent.
  void allow_unencrypted() { allows_unencrypted_ = true; }
  bool allows_unencrypted() const { return allows_unencrypted_; }

 private:
  std::vector<std::string> keys_;
  bool allows_unencrypted_ = false;
};

class sealer {
 public:
  sealer(const secret&, std::function<void(std::string_view)> out);
  ~sealer();
  void write(std::string_view);
  void finish();

 private:
  struct state;
  std::unique_ptr<state> state_;
};

class opener {
 public:
  /// `more` gives the file piece by piece; nothing at its end. Without a secret, and of a file that is not encrypted,
  /// `next` gives what `more` gives.
  opener(std::optional<secret>, std::function<std::string_view()> more);
  ~opener();
  /// Valid until the next call; nothing at the end. Throws std::runtime_error with what is wrong.
  std::string_view next();

 private:
  struct state;
  std::unique_ptr<state> state_;
};

}  // namespace troupe::backup
