/// `troupe certs`: an authority of one's own, and certificates of it for nodes and clients.

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <fstream>
#include <iostream>
#include <memory>
#include <stdexcept>

#include "base/hex.hpp"
#include "persistence/store/new_file.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/common_options.hpp"
#include "tools/commands/node/ensemble_directory.hpp"

namespace troupe::tools {

namespace {

using certificate = std::unique_ptr<X509, decltype(&X509_free)>;
using private_key = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;
using buffer = std::unique_ptr<BIO, decltype(&BIO_free)>;

constexpr int days_of_authority = 3650;
constexpr long seconds_a_day = 24 * 3600;
constexpr mode_t only_owner = 0600, everybody = 0644;

struct certs_options {
  std::filesystem::path directory;
  std::vector<std::string> names;
  int days = 365;
};

struct signer {
  certificate own{nullptr, X509_free};
  private_key key{nullptr, EVP_PKEY_free};
};

void require(bool worked, const std::string& what) {
  if (worked) return;
  std::array<char, 256> why{};
  ERR_error_string_n(ERR_get_error(), why.data(), why.size());
  throw std::runtime_error(what + ": " + why.data());
}

/// When root renews a certificate, the node's user must still be able to read it.
bool keep_owner(const std::filesystem::path& former, int fd) {
  struct stat status {};
  if (::geteuid() != 0 || ::stat(former.c_str(), &status) != 0) return true;
  return ::fchown(fd, status.st_uid, status.st_gid) == 0;
}

void put(const std::filesystem::path& file, const std::string& text, mode_t mode) {
  persistence::new_file fresh(file);
  if (!keep_owner(file, fresh.descriptor()) || ::fchmod(fresh.descriptor(), mode) != 0)
    persistence::fail_file(file, "set the owner and the mode", errno);
  fresh.write(text);
  fresh.finish();
}

std::string contents_of(const buffer& memory) {
  char* data = nullptr;
  const auto size = BIO_get_mem_data(memory.get(), &data);
  return {data, static_cast<std::size_t>(size)};
}

std::string pem_of(X509* of) {
  const buffer out(BIO_new(BIO_s_mem()), BIO_free);
  require(PEM_write_bio_X509(out.get(), of) == 1, "cannot encode the certificate");
  return contents_of(out);
}

std::string pem_of(EVP_PKEY* of) {
  const buffer out(BIO_new(BIO_s_mem()), BIO_free);
  require(PEM_write_bio_PrivateKey(out.get(), of, nullptr, nullptr, 0, nullptr, nullptr) == 1, "cannot encode the key");
  return contents_of(out);
}

buffer open_to_read(const std::filesystem::path& file) {
  buffer in(BIO_new_file(file.c_str(), "r"), BIO_free);
  if (!in) throw usage_error(file.string() + ": cannot be read: " + std::strerror(errno));
  return in;
}

signer read_authority(const std::filesystem::path& directory) {
  signer found;
  found.own.reset(PEM_read_bio_X509(open_to_read(directory / "ca.pem").get(), nullptr, nullptr, nullptr));
  found.key.reset(PEM_read_bio_PrivateKey(open_to_read(directory / "ca.key").get(), nullptr, nullptr, nullptr));
  if (!found.own || !found.key || X509_check_private_key(found.own.get(), found.key.get()) != 1)
    throw usage_error(directory.string() +
                      ": ca.pem and ca.key are not a matching CA certificate and key; restore them, or create a new CA "
                      "in another --dir");
  return found;
}

void extend(X509* to, X509* by, int what, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx_nodb(&context);
  X509V3_set_ctx(&context, by, to, nullptr, nullptr, 0);
  auto* extension = X509V3_EXT_conf_nid(nullptr, &context, what, value.c_str());
  require(extension != nullptr && X509_add_ext(to, extension, -1) == 1, value);
  X509_EXTENSION_free(extension);
}

bool is_address(const std::string& name) {
  std::array<unsigned char, sizeof(in6_addr)> ignored{};
  return ::inet_pton(AF_INET, name.c_str(), ignored.data()) == 1 ||
         ::inet_pton(AF_INET6, name.c_str(), ignored.data()) == 1;
}

/// A common name has at most 64 characters. It is a client's identity, so a longer name ends in its hash to stay unique.
std::string common_name(const std::string& name) {
  constexpr std::size_t longest = 64;
  if (name.size() <= longest) return name;
  std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
  require(EVP_Digest(name.data(), name.size(), hash.data(), nullptr, EVP_sha256(), nullptr) == 1, "SHA-256 failed");
  const auto suffix = "-" + bytes_to_hex({reinterpret_cast<const char*>(hash.data()), 12});
  return name.substr(0, longest - suffix.size()) + suffix;
}

/// Each CA has a name of its own, so that an old and a new CA can be trusted together.
std::string new_ca_name() {
  std::array<unsigned char, 6> random{};
  require(RAND_bytes(random.data(), static_cast<int>(random.size())) == 1, "cannot generate a random number");
  return "troupe CA " + bytes_to_hex({reinterpret_cast<const char*>(random.data()), random.size()});
}

/// `by`: none, it signs itself, as an authority.
signer make(const std::string& name, int days, const signer* by) {
  signer made;
  made.key.reset(EVP_EC_gen("P-256"));
  made.own.reset(X509_new());
  require(made.key && made.own, "cannot generate a key and certificate");
  auto* own = made.own.get();
  std::array<unsigned char, 16> serial{};
  require(RAND_bytes(serial.data(), static_cast<int>(serial.size())) == 1, "cannot generate a random number");
  serial[0] &= 0x7f;  // not negative
  const std::unique_ptr<BIGNUM, decltype(&BN_free)> number(BN_bin2bn(serial.data(), serial.size(), nullptr), BN_free);
  BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(own));
  X509_set_version(own, X509_VERSION_3);
  X509_gmtime_adj(X509_getm_notBefore(own), -3600);  // clocks differ
  X509_gmtime_adj(X509_getm_notAfter(own), days * seconds_a_day);
  X509_set_pubkey(own, made.key.get());
  auto* subject = X509_get_subject_name(own);
  const auto cn = common_name(name);
  require(X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_UTF8, reinterpret_cast<const unsigned char*>(cn.c_str()),
                                     -1, -1, 0) == 1,
          "'" + name + "' is not a valid certificate subject");
  auto* issuer = by != nullptr ? by->own.get() : own;
  X509_set_issuer_name(own, X509_get_subject_name(issuer));
  extend(own, issuer, NID_basic_constraints, by != nullptr ? "critical,CA:FALSE" : "critical,CA:TRUE");
  extend(own, issuer, NID_subject_key_identifier, "hash");
  extend(own, issuer, NID_key_usage, by != nullptr ? "critical,digitalSignature" : "critical,keyCertSign,cRLSign");
  if (by != nullptr) {
    extend(own, issuer, NID_authority_key_identifier, "keyid,issuer");
    extend(own, issuer, NID_ext_key_usage, "serverAuth,clientAuth");
    extend(own, issuer, NID_subject_alt_name, (is_address(name) ? "IP:" : "DNS:") + name);
  }
  require(X509_sign(own, by != nullptr ? by->key.get() : made.key.get(), EVP_sha256()) != 0,
          "cannot sign the certificate");
  return made;
}

void check_names(const std::vector<std::string>& names) {
  for (const auto& name : names) {
    const bool fits =
        !name.empty() && name.find_first_of("/,= \t") == std::string::npos && name[0] != '.' && name != "ca";
    if (!fits)
      throw usage_error("certs: '" + name +
                        "' is not a valid name: give each host name, IP address or client name as a separate argument, "
                        "without '/', ',', '=', blanks or a leading dot; 'ca' is reserved");
  }
}

int certs_command(const certs_options& o) {
  check_names(o.names);
  if (o.days < 1 || o.days > days_of_authority)
    throw usage_error("certs: --days takes 1 to " + std::to_string(days_of_authority));
  if (std::filesystem::create_directories(o.directory))
    std::filesystem::permissions(o.directory, std::filesystem::perms::owner_all);
  if (!std::filesystem::exists(o.directory / "ca.pem") && !std::filesystem::exists(o.directory / "ca.key")) {
    const auto made = make(new_ca_name(), days_of_authority, nullptr);
    put(o.directory / "ca.key", pem_of(made.key.get()), only_owner);
    put(o.directory / "ca.pem", pem_of(made.own.get()), everybody);
  }
  const auto authority = read_authority(o.directory);
  for (const auto& name : o.names) {
    const auto made = make(name, o.days, &authority);
    // In one file: so a node never sees a certificate with the key of another one.
    const auto file = o.directory / (name + ".pem");
    put(file, pem_of(made.own.get()) + pem_of(made.key.get()), only_owner);
    std::cout << file.string() << "\n";
  }
  std::cout << (o.directory / "ca.pem").string() << "\n" << std::flush;
  return 0;
}

}  // namespace

run_command add_certs(CLI::App& app) {
  auto options = std::make_shared<certs_options>();
  auto* command =
      app.add_subcommand("certs",
                         "Issues TLS certificates for nodes and clients. The first run creates a CA in the directory.\n"
                         "To renew a certificate, run the command again with its name.");
  command
      ->add_option("--dir", options->directory,
                   "directory for NAME.pem (certificate and key) and the CA's ca.pem and ca.key")
      ->type_name("DIR")
      ->required();
  command->add_option("--days", options->days, "validity of the certificates in days (default: 365)")->type_name("N");
  command->add_option("name", options->names, "host names or IP addresses of nodes, or names of clients")
      ->type_name("NAME")
      ->required();
  return [options] { return certs_command(*options); };
}

}  // namespace troupe::tools
