#include "tools/deployment/certificates/issued_file.hpp"

#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <unistd.h>

#include <algorithm>
#include <memory>
#include <stdexcept>

#include "base/net/tls/certificate_id.hpp"
#include "base/net/tls/distinguished_name.hpp"
#include "base/secret_file.hpp"
#include "tools/common/complaint.hpp"
#include "tools/deployment/certificates/certificates.hpp"
#include "tools/deployment/files.hpp"

namespace troupe::tools::deployment {

namespace {

/// Release 0.10 has kept the certificates themselves in this file.
const std::string issued_pem_file = "issued.crt";

issued_certificate entry_of(const X509& issued, bool is_found = true) {
  constexpr std::size_t max_name_bytes = 256;  // 64 characters of UTF-8
  constexpr std::size_t key_digits = 32;
  std::string name(max_name_bytes + 1, '\0');
  const int size = X509_NAME_get_text_by_NID(X509_get_subject_name(&issued), NID_commonName, name.data(),
                                             static_cast<int>(name.size()));
  name.resize(static_cast<std::size_t>(std::max(size, 0)));
  const auto* key = X509_get0_pubkey_bitstr(&issued);
  const std::string key_bytes(reinterpret_cast<const char*>(ASN1_STRING_get0_data(key)),
                              static_cast<std::size_t>(ASN1_STRING_length(key)));
  return {.id = tls::certificate_id(issued).text(),
          .name = name,
          .subject = tls::identity_of(issued),
          .key = checksum_of(key_bytes).substr(0, key_digits),
          .is_found = is_found};
}

std::optional<issued_certificate> entry_if_issued(const std::vector<tls::certificate_ptr>& cas,
                                                  const std::vector<tls::certificate_ptr>& chain) {
  const auto has_issued = [&](const tls::certificate_ptr& ca) { return is_issued_by(ca, chain.front()); };
  if (chain.empty() || std::ranges::none_of(cas, has_issued)) return std::nullopt;
  return entry_of(*chain.front());
}

/// A malformed entry must not drop the entries after it in silence, and the file is larger than a key store may be.
void add_issued_pem_file(const std::filesystem::path& file, issued_record& record) {
  const auto text = content_if_present(file);
  const std::unique_ptr<BIO, decltype(&BIO_free)> in(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())),
                                                     BIO_free);
  ERR_clear_error();
  while (auto* read = PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr))
    record.add(entry_of(*tls::certificate_ptr(read, X509_free)));
  const bool is_at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  ERR_clear_error();
  if (!is_at_end) throw usage_error(file.string() + " has a malformed certificate; restore the file");
}

}  // namespace

/// The lock is on the directory itself, because commands replace each of its files.
issued_lock::issued_lock(const std::filesystem::path& directory) : held_lock(directory / ".", O_RDONLY) {}

std::optional<issued_certificate> issued_entry(const std::string& pem) {
  const auto chain = parsed_certificates(pem);
  if (chain.empty()) return std::nullopt;
  return entry_of(*chain.front(), false);
}

std::optional<issued_certificate> issued_entry_of_file(const std::filesystem::path& directory,
                                                       const std::filesystem::path& file) {
  std::string prefix;
  try {
    const auto bytes = read_secret_file(file);
    prefix = file.string() + ": ";
    return entry_if_issued(trusted_cas(directory),
                           tls::parse_key_store(bytes, {}, tls::store_part::certificates).certificates);
  } catch (const std::runtime_error& error) {
    throw usage_error(prefix + error.what());
  }
}

std::map<std::string, std::vector<std::filesystem::path>> add_certificate_files(const std::filesystem::path& directory,
                                                                                issued_record& record) {
  constexpr int depth_of_nodes = 2;  // nodes/HOST/node.pem
  const auto cas = trusted_cas(directory);
  std::map<std::string, std::vector<std::filesystem::path>> files;
  std::filesystem::recursive_directory_iterator entry(directory,
                                                      std::filesystem::directory_options::skip_permission_denied);
  for (; entry != std::filesystem::recursive_directory_iterator(); ++entry) {
    if (entry.depth() == depth_of_nodes) entry.disable_recursion_pending();
    const auto& file = entry->path();
    if (file.extension() != ".pem" || !entry->is_regular_file() || ::access(file.c_str(), R_OK) != 0) continue;
    const auto found = entry_if_issued(cas, parsed_certificates(read_secret_file(file)));
    if (!found) continue;
    record.add(*found);
    files[found->id].push_back(file);
  }
  return files;
}

issued_record parse_issued(const std::string& text, const std::filesystem::path& file) try {
  return issued_record::parse(text);
} catch (const std::runtime_error& error) {
  throw usage_error(file.string() + ":" + error.what() +
                    ". Restore the file; after a conflict in version control, keep the lines of both versions");
}

issued_record read_issued(const std::filesystem::path& directory) {
  const auto file = directory / issued_file;
  auto record = parse_issued(content_if_present(file), file);
  if (std::filesystem::exists(directory / issued_pem_file)) add_issued_pem_file(directory / issued_pem_file, record);
  if (!std::filesystem::exists(file)) add_certificate_files(directory, record);
  return record;
}

void write_issued(const std::filesystem::path& directory, const issued_record& record, const issued_lock&) {
  write_file(directory / issued_file, record.text(), public_mode);
  std::filesystem::remove(directory / issued_pem_file);
}

}  // namespace troupe::tools::deployment
