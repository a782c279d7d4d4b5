#include "tools/deployment/certificates/certificates.hpp"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <memory>
#include <stdexcept>

#include "base/clock.hpp"
#include "base/hex.hpp"
#include "base/net/io/tls_names.hpp"
#include "base/net/io/tls_stream.hpp"
#include "base/net/tls/certificates.hpp"
#include "base/net/tls/distinguished_name.hpp"
#include "base/pem_text.hpp"
#include "base/secret_file.hpp"
#include "base/text.hpp"
#include "server/config/secret_files.hpp"
#include "tools/common/complaint.hpp"
#include "tools/deployment/certificates/issued_file.hpp"
#include "tools/deployment/certificates/revocation.hpp"
#include "tools/deployment/files.hpp"

namespace troupe::tools::deployment {

namespace {

using certificate = std::unique_ptr<X509, decltype(&X509_free)>;
using private_key = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;
using buffer = std::unique_ptr<BIO, decltype(&BIO_free)>;

constexpr long seconds_a_day = 24 * 3600;

struct signer {
  certificate own{nullptr, X509_free};
  private_key key{nullptr, EVP_PKEY_free};
};

std::string pem_of(X509* of) {
  return written_pem([&](BIO* out) { return PEM_write_bio_X509(out, of); });
}

std::string pem_of(EVP_PKEY* of) {
  return written_pem(
      [&](BIO* out) { return PEM_write_bio_PrivateKey(out, of, nullptr, nullptr, 0, nullptr, nullptr); });
}

buffer reader_of(const std::string& text) {
  return {BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_free};
}

private_key key_in(const std::string& pem) {
  return {PEM_read_bio_PrivateKey(reader_of(pem).get(), nullptr, nullptr, nullptr), EVP_PKEY_free};
}

private_key new_key() { return {EVP_EC_gen("P-256"), EVP_PKEY_free}; }

signer signer_of(const ca_files& ca) {
  return {{PEM_read_bio_X509(reader_of(ca.certificate).get(), nullptr, nullptr, nullptr), X509_free}, key_in(ca.key)};
}

std::string read_pem(const std::filesystem::path& file) try {
  return read_pem_file(file);
} catch (const std::runtime_error& error) {
  throw usage_error(error.what());
}

void extend(X509* to, X509* by, int what, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx_nodb(&context);
  X509V3_set_ctx(&context, by, to, nullptr, nullptr, 0);
  auto* extension = X509V3_EXT_conf_nid(nullptr, &context, what, value.c_str());
  require_openssl(extension != nullptr && X509_add_ext(to, extension, -1) == 1, value);
  X509_EXTENSION_free(extension);
}

/// Each CA has a unique name, so that an old and a new CA can be trusted together.
std::string new_ca_name() {
  std::array<unsigned char, 6> random{};
  require_openssl(RAND_bytes(random.data(), static_cast<int>(random.size())) == 1, "cannot generate a random number");
  return "troupe CA " + bytes_to_hex({reinterpret_cast<const char*>(random.data()), random.size()});
}

std::string without_final_dot(const std::string& name) {
  return name.ends_with('.') ? name.substr(0, name.size() - 1) : name;
}

/// Without `by`, the result is a self-signed CA certificate.
signer make(const std::vector<std::string>& names, int days, private_key key, const signer* by, usage use) {
  const auto& name = names.front();
  signer made;
  made.key = std::move(key);
  made.own.reset(X509_new());
  require_openssl(made.key && made.own, "cannot generate a key and certificate");
  auto* own = made.own.get();
  std::array<unsigned char, 16> serial{};
  require_openssl(RAND_bytes(serial.data(), static_cast<int>(serial.size())) == 1, "cannot generate a random number");
  serial[0] &= 0x7f;  // not negative
  const std::unique_ptr<BIGNUM, decltype(&BN_free)> number(BN_bin2bn(serial.data(), serial.size(), nullptr), BN_free);
  BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(own));
  X509_set_version(own, X509_VERSION_3);
  X509_gmtime_adj(X509_getm_notBefore(own), -3600);  // clocks differ
  X509_gmtime_adj(X509_getm_notAfter(own), days * seconds_a_day);
  X509_set_pubkey(own, made.key.get());
  const std::unique_ptr<X509_NAME, decltype(&X509_NAME_free)> subject(X509_NAME_new(), X509_NAME_free);
  const auto cn = common_name(name);
  require_openssl(
      subject && X509_NAME_add_entry_by_txt(subject.get(), "CN", MBSTRING_UTF8,
                                            reinterpret_cast<const unsigned char*>(cn.c_str()), -1, -1, 0) == 1,
      "'" + name + "' is not a valid certificate subject");
  require_openssl(X509_set_subject_name(own, subject.get()) == 1, "cannot set the subject of the certificate");
  auto* issuer = by != nullptr ? by->own.get() : own;
  X509_set_issuer_name(own, X509_get_subject_name(issuer));
  extend(own, issuer, NID_basic_constraints, by != nullptr ? "critical,CA:FALSE" : "critical,CA:TRUE");
  extend(own, issuer, NID_subject_key_identifier, "hash");
  extend(own, issuer, NID_key_usage, by != nullptr ? "critical,digitalSignature" : "critical,keyCertSign,cRLSign");
  if (by != nullptr) {
    extend(own, issuer, NID_authority_key_identifier, "keyid,issuer");
    extend(own, issuer, NID_ext_key_usage, use == usage::client ? "clientAuth" : "serverAuth,clientAuth");
    const auto typed = [](const std::string& one) {
      if (is_ip_address(one)) return "IP:" + one;
      return "DNS:" + without_final_dot(one);
    };
    extend(own, issuer, NID_subject_alt_name, joined(names, ",", typed));
  }
  require_openssl(X509_sign(own, by != nullptr ? by->key.get() : made.key.get(), EVP_sha256()) != 0,
                  "cannot sign the certificate");
  return made;
}

/// Also true if the text has no certificate.
bool has_signed(const signer& ca, const std::string& pem) {
  const certificate issued(PEM_read_bio_X509(reader_of(pem).get(), nullptr, nullptr, nullptr), X509_free);
  const bool is_of_other_ca = issued && X509_verify(issued.get(), ca.key.get()) != 1;
  ERR_clear_error();
  return !is_of_other_ca;
}

}  // namespace

void require_openssl(bool worked, const std::string& what) {
  if (!worked) throw std::runtime_error(what + ": " + io::last_tls_complaint());
}

std::string written_pem(const std::function<int(BIO*)>& write) {
  const buffer out(BIO_new(BIO_s_mem()), BIO_free);
  require_openssl(out && write(out.get()) == 1, "cannot write PEM");
  char* data = nullptr;
  const auto size = BIO_get_mem_data(out.get(), &data);
  return {data, static_cast<std::size_t>(size)};
}

std::vector<certificate_facts> certificates_of(const std::string& pem) {
  std::vector<certificate_facts> found;
  const auto reader = reader_of(pem);
  while (const certificate one{PEM_read_bio_X509(reader.get(), nullptr, nullptr, nullptr), X509_free}) {
    std::tm expiry{};
    ASN1_TIME_to_tm(X509_get0_notAfter(one.get()), &expiry);
    found.push_back({pem_of(one.get()), tls::distinguished_name(*X509_get_subject_name(one.get())),
                     io::certificate_names(one.get()), std::int64_t{::timegm(&expiry)} * 1000});
  }
  ERR_clear_error();
  return found;
}

std::vector<std::string> names_in_argument(const std::string& argument) {
  auto end = argument.find('=');
  std::vector<std::string> names{argument.substr(0, end)};
  while (end != std::string::npos) {
    const auto begin = end + 1;
    end = argument.find(',', begin);
    names.push_back(argument.substr(begin, end - begin));
  }
  return names;
}

int check_ca(const ca_files& ca, int days) {
  const auto key_file = ca.directory / "ca.key";
  if (is_readable_by_all(key_file))
    throw usage_error("all users may read " + key_file.string() +
                      ", with which they can make themselves superusers: run `chmod 600` on it. If others have used "
                      "this machine, rotate the CA too");
  const auto expiry_ms = certificates_of(ca.certificate).at(0).expiry_ms;
  const auto left_s = (expiry_ms - system_clock_ms()) / 1000;
  // A CA that was just created has a few seconds less than its full number of days.
  const auto left_days = left_s < 0 ? -1 : (left_s + 60) / seconds_a_day;
  if (left_days >= days) return days;
  complain("warning: the CA in " + ca.directory.string() + (left_s < 0 ? " expired on " : " expires on ") +
           utc_text(expiry_ms).substr(0, 10) + ", and no certificate is valid after that; rotate the CA");
  return static_cast<int>(left_days);
}

bool is_ip_address(const std::string& name) {
  std::array<unsigned char, sizeof(in6_addr)> ignored{};
  return ::inet_pton(AF_INET, name.c_str(), ignored.data()) == 1 ||
         ::inet_pton(AF_INET6, name.c_str(), ignored.data()) == 1;
}

std::string common_name(const std::string& name) {
  constexpr std::size_t longest = 64;
  if (name.size() <= longest) return name;
  std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
  require_openssl(EVP_Digest(name.data(), name.size(), hash.data(), nullptr, EVP_sha256(), nullptr) == 1,
                  "SHA-256 failed");
  const auto suffix = "-" + bytes_to_hex({reinterpret_cast<const char*>(hash.data()), 12});
  return name.substr(0, longest - suffix.size()) + suffix;
}

void check_days(const std::string& command, int days) {
  if (days < 1 || days > ca_days) throw usage_error(command + ": --days takes 1 to " + std::to_string(ca_days));
}

ca_files new_ca(const std::filesystem::path& directory) {
  const auto made = make({new_ca_name()}, ca_days, new_key(), nullptr, {});
  return {directory, pem_of(made.own.get()), pem_of(made.key.get())};
}

ca_files read_or_create_ca(const std::filesystem::path& directory) {
  const auto certificate_file = directory / "ca.pem";
  const auto key_file = directory / "ca.key";
  if (!std::filesystem::exists(certificate_file) && !std::filesystem::exists(key_file)) {
    const auto made = new_ca(directory);
    write_file(key_file, made.key, secret_mode);
    write_file(certificate_file, made.certificate, public_mode);
  }
  return read_ca(directory);
}

bool is_key_of_ca(const ca_files& ca) {
  const auto found = signer_of(ca);
  const bool matches = found.own && found.key && X509_check_private_key(found.own.get(), found.key.get()) == 1;
  ERR_clear_error();
  return matches;
}

ca_files read_ca(const std::filesystem::path& directory) {
  ca_files ca{directory, read_pem(directory / "ca.pem"), read_pem(directory / "ca.key")};
  if (!is_key_of_ca(ca))
    throw usage_error(directory.string() +
                      ": ca.pem and ca.key are not a matching CA certificate and key; restore them, or create a new CA "
                      "in another --dir");
  return ca;
}

std::vector<tls::certificate_ptr> parsed_certificates(const std::string& pem) try {
  return tls::parse_key_store(pem, {}, tls::store_part::certificates).certificates;
} catch (const std::runtime_error&) {
  return {};
}

std::vector<tls::certificate_ptr> trusted_cas(const std::filesystem::path& directory) {
  return parsed_certificates(content_if_present(directory / "ca.pem"));
}

bool is_issued_by(const tls::certificate_ptr& ca, const tls::certificate_ptr& issued) {
  const bool is_issued =
      X509_cmp(ca.get(), issued.get()) != 0 && X509_verify(issued.get(), X509_get0_pubkey(ca.get())) == 1;
  ERR_clear_error();
  return is_issued;
}

certificate_state state_of_certificate(const ca_files& ca, const std::string& pem,
                                       const std::vector<std::string>& names) {
  const auto chain = parsed_certificates(pem);
  if (chain.empty()) return {};
  const auto cas = parsed_certificates(ca.certificate);
  auto* own = chain.front().get();
  const auto has_name = [&](const std::string& name) {
    if (is_ip_address(name)) return X509_check_ip_asc(own, name.c_str(), 0) == 1;
    const auto host = without_final_dot(name);
    return X509_check_host(own, host.data(), host.size(), X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, nullptr) == 1;
  };
  const std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> listed(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(own, NID_subject_alt_name, nullptr, nullptr)), GENERAL_NAMES_free);
  return {.exists = true,
          .is_revoked = is_revoked(ca, pem),
          .is_of_signing_ca = !cas.empty() && is_issued_by(cas.front(), chain.front()),
          .lacks_name = !std::ranges::all_of(names, has_name),
          .has_further_name = sk_GENERAL_NAME_num(listed.get()) > std::ssize(names),
          .start_s = tls::seconds_of(X509_get0_notBefore(own)),
          .expiry_s = tls::end_of(own)};
}

std::string issue_certificate(const std::filesystem::path& file, const ca_files& ca,
                              const std::vector<std::string>& names, int days, existing_key existing, usage use) {
  const bool exists = std::filesystem::exists(file);
  const auto former = exists ? read_secret_file(file) : std::string();
  const auto issuer = signer_of(ca);
  const bool keeps_key =
      existing == existing_key::keep && exists && !is_revoked(ca, former) && has_signed(issuer, former);
  auto key = keeps_key ? key_in(read_pem(file)) : new_key();
  if (keeps_key && !key)
    throw usage_error(file.string() + " has no readable private key: restore the file, or delete it to get a new key");
  const auto made = make(names, days, std::move(key), &issuer, use);
  return pem_of(made.own.get()) + pem_of(made.key.get());
}

void write_certificate(const std::filesystem::path& file, const ca_files& ca, const std::vector<std::string>& names,
                       int days, existing_key existing, usage use, const certificate_recorder& record_elsewhere) {
  const issued_lock lock(ca.directory);
  auto record = read_issued(ca.directory);
  const auto pem = issue_certificate(file, ca, names, days, existing, use);
  const auto& entry = record.add(issued_entry(pem).value());
  if (record_elsewhere) record_elsewhere(entry);
  write_issued(ca.directory, record, lock);
  write_file(file, pem, secret_mode);
}

}  // namespace troupe::tools::deployment
