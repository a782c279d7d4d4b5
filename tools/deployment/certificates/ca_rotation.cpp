#include "tools/deployment/certificates/ca_rotation.hpp"

#include "tools/common/complaint.hpp"
#include "tools/deployment/certificates/certificates.hpp"
#include "tools/deployment/files.hpp"

namespace troupe::tools::deployment {

namespace {

const std::string former_keys_folder = "former-ca";

/// A second rotation may begin before the first has finished, so each key has its own file.
void keep_former_key(const std::filesystem::path& directory, const std::string& key) {
  constexpr std::size_t name_digits = 12;
  if (key.empty()) return;
  ensure_directory(directory / former_keys_folder, private_directory_mode);
  write_file(directory / former_keys_folder / (checksum_of(key).substr(0, name_digits) + ".key"), key, secret_mode);
}

std::string trusted_except(const std::filesystem::path& directory, const std::string& excluded) {
  std::string text;
  for (const auto& ca : certificates_of(content_if_present(directory / "ca.pem")))
    if (ca.pem != excluded) text += ca.pem;
  return text;
}

}  // namespace

std::vector<std::filesystem::path> ca_key_files(const std::filesystem::path& directory) {
  std::vector files{directory / "ca.key", directory / "next-ca" / "ca.key"};
  std::error_code missing;
  for (const auto& entry : std::filesystem::directory_iterator(directory / former_keys_folder, missing))
    if (entry.path().extension() == ".key") files.push_back(entry.path());
  std::erase_if(files, [](const auto& file) { return !std::filesystem::exists(file); });
  return files;
}

void sort_ca_keys(const std::filesystem::path& directory) {
  std::vector<std::string> keys;
  for (const auto& file : ca_key_files(directory)) keys.push_back(content_if_present(file));
  for (const auto& folder : {directory, directory / "next-ca"}) {
    const auto certificate = content_if_present(folder / "ca.pem");
    const auto present = content_if_present(folder / "ca.key");
    if (is_key_of_ca({folder, certificate, present})) continue;
    keep_former_key(directory, present);
    std::filesystem::remove(folder / "ca.key");
    for (const auto& key : keys)
      if (is_key_of_ca({folder, certificate, key})) write_file(folder / "ca.key", key, secret_mode);
  }
}

std::string rotate_ca(const std::filesystem::path& directory, const std::string& step) {
  const auto next_folder = directory / "next-ca";
  const auto trusted_file = directory / "ca.pem";
  const bool has_next = std::filesystem::exists(next_folder / "ca.key");
  if (step == "trust") {
    // Another copy has begun a rotation, or the key was lost.
    if (!has_next) std::filesystem::remove_all(next_folder);
    ensure_directory(next_folder, private_directory_mode);
    const auto next = read_or_create_ca(next_folder);
    write_file(trusted_file, trusted_except(directory, next.certificate) + next.certificate, public_mode);
    return "give the new " + trusted_file.string() + " to all clients. The next step is --rotate-ca=switch";
  }
  if (step == "switch") {
    if (!has_next) throw usage_error("--rotate-ca=switch: no new CA is waiting; begin with --rotate-ca=trust");
    const auto next = read_ca(next_folder);
    keep_former_key(directory, content_if_present(directory / "ca.key"));
    write_file(trusted_file, next.certificate + trusted_except(directory, next.certificate), public_mode);
    write_file(directory / "ca.key", next.key, secret_mode);
    std::filesystem::remove_all(next_folder);
    return "give each application a new certificate of `troupe certs`. The next step is --rotate-ca=finish";
  }
  if (has_next) throw usage_error("--rotate-ca=finish: the new CA does not sign yet; first run --rotate-ca=switch");
  const auto trusted = certificates_of(read_ca(directory).certificate);
  if (trusted.size() == 1)
    throw usage_error("--rotate-ca=finish: " + trusted_file.string() +
                      " has only one CA, so no rotation is in progress");
  write_file(trusted_file, trusted.front().pem, public_mode);
  std::filesystem::remove_all(directory / former_keys_folder);
  return "give the new " + trusted_file.string() +
         " to all clients. Connections with old certificates stay open unless you deploy with --restart";
}

}  // namespace troupe::tools::deployment
