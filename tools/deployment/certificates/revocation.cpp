#include "tools/deployment/certificates/revocation.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <memory>
#include <set>
#include <utility>

#include "actors/peer/secret.hpp"
#include "base/hex.hpp"
#include "base/net/tls/revocation_lists.hpp"
#include "base/printable.hpp"
#include "base/secret_file.hpp"
#include "tools/common/complaint.hpp"
#include "tools/deployment/certificates/ca_rotation.hpp"
#include "tools/deployment/certificates/issued_file.hpp"
#include "tools/deployment/files.hpp"

namespace troupe::tools::deployment {

namespace {

namespace fs = std::filesystem;
using tls::certificate_ptr;
using tls::crl_ptr;

void require_for_list(bool worked) { require_openssl(worked, "cannot write the revocation list"); }

tls::certificate_id id_of(const issued_certificate& issued) {
  const auto id = tls::certificate_id::parse(issued.id);
  if (!id) throw usage_error(issued_file + " has the invalid id '" + printable(issued.id) + "'; restore the file");
  return *id;
}

/// Without the sign, which is the first byte.
std::string serial_of(const issued_certificate& issued) { return bytes_to_hex(id_of(issued).serial.substr(1)); }

/// A revocation list names a CA only by its name.
bool is_of_ca(const issued_certificate& issued, const certificate_ptr& ca) {
  return id_of(issued).issuer == tls::name_hash(X509_get_subject_name(ca.get()));
}

struct list_file {
  std::vector<crl_ptr> parsed{};
  tls::revocation_lists applied{};

  bool revokes(const tls::certificate_id& id) const { return applied.revokes_any(std::array{id}); }
};

list_file read_lists(const fs::path& file) {
  if (!fs::exists(file)) return {};
  const auto bytes = read_secret_file(file);
  try {
    const auto parsed = tls::parse_revocation_lists(bytes);
    return {parsed, tls::revocation_lists(parsed, {})};
  } catch (const std::runtime_error& e) {
    throw usage_error(file.string() + ": " + e.what() + "; restore the file, for example from a node");
  }
}

long number_of(const crl_ptr& list) {
  const std::unique_ptr<ASN1_INTEGER, decltype(&ASN1_INTEGER_free)> number(
      static_cast<ASN1_INTEGER*>(X509_CRL_get_ext_d2i(list.get(), NID_crl_number, nullptr, nullptr)),
      ASN1_INTEGER_free);
  return number ? ASN1_INTEGER_get(number.get()) : 0;
}

/// The signs and the bytes of the serial numbers.
std::set<std::string> serials_in(const crl_ptr& list) {
  std::set<std::string> serials;
  const auto* entries = X509_CRL_get_REVOKED(list.get());
  for (int i = 0; i < sk_X509_REVOKED_num(entries); ++i)
    serials.insert(tls::serial_key(*X509_REVOKED_get0_serialNumber(sk_X509_REVOKED_value(entries, i))));
  return serials;
}

/// The next revocation list of a CA.
class list_builder {
 public:
  list_builder(certificate_ptr ca, tls::key_ptr key) : ca_(std::move(ca)), key_(std::move(key)) {
    require_for_list(list_ && now_);
  }

  void continue_list(const crl_ptr& former) {
    const auto* entries = X509_CRL_get_REVOKED(former.get());
    for (int i = 0; i < sk_X509_REVOKED_num(entries); ++i) {
      const auto* entry = sk_X509_REVOKED_value(entries, i);
      if (serials_.insert(tls::serial_key(*X509_REVOKED_get0_serialNumber(entry))).second)
        add_entry(X509_REVOKED_dup(entry));
    }
    number_ = std::max(number_, number_of(former) + 1);
  }

  void add(const tls::certificate_id& id) {
    if (!serials_.insert(id.serial).second) return;
    const integer serial(ASN1_STRING_type_new(id.serial.front() == '-' ? V_ASN1_NEG_INTEGER : V_ASN1_INTEGER),
                         ASN1_INTEGER_free);
    auto* entry = X509_REVOKED_new();
    add_entry(entry);
    require_for_list(serial &&
                     ASN1_STRING_set(serial.get(), id.serial.data() + 1, static_cast<int>(id.serial.size() - 1)) == 1 &&
                     X509_REVOKED_set_serialNumber(entry, serial.get()) == 1 &&
                     X509_REVOKED_set_revocationDate(entry, now_.get()) == 1);
  }

  const std::set<std::string>& serials() const { return serials_; }

  /// Nothing renews this list on a schedule, so it is valid for as long as the CA.
  std::string signed_pem() {
    auto* list = list_.get();
    X509V3_CTX context;
    X509V3_set_ctx_nodb(&context);
    X509V3_set_ctx(&context, ca_.get(), nullptr, nullptr, list, 0);
    const std::unique_ptr<X509_EXTENSION, decltype(&X509_EXTENSION_free)> key_id(
        X509V3_EXT_conf_nid(nullptr, &context, NID_authority_key_identifier, "keyid,issuer"), X509_EXTENSION_free);
    const integer number(ASN1_INTEGER_new(), ASN1_INTEGER_free);
    require_for_list(key_id && number && ASN1_INTEGER_set(number.get(), number_) == 1);
    require_for_list(X509_CRL_set_version(list, X509_CRL_VERSION_2) == 1);
    require_for_list(X509_CRL_set_issuer_name(list, X509_get_subject_name(ca_.get())) == 1);
    require_for_list(X509_CRL_set1_lastUpdate(list, now_.get()) == 1);
    require_for_list(X509_CRL_set1_nextUpdate(list, X509_get0_notAfter(ca_.get())) == 1);
    require_for_list(X509_CRL_add_ext(list, key_id.get(), -1) == 1);
    require_for_list(X509_CRL_add1_ext_i2d(list, NID_crl_number, number.get(), 0, 0) == 1);
    require_for_list(X509_CRL_sort(list) == 1 && X509_CRL_sign(list, key_.get(), EVP_sha256()) != 0);
    return written_pem([&](BIO* out) { return PEM_write_bio_X509_CRL(out, list); });
  }

 private:
  using integer = std::unique_ptr<ASN1_INTEGER, decltype(&ASN1_INTEGER_free)>;

  void add_entry(X509_REVOKED* owned) {
    require_for_list(owned != nullptr && X509_CRL_add0_revoked(list_.get(), owned) == 1);
  }

  const certificate_ptr ca_;
  const tls::key_ptr key_;
  const crl_ptr list_{X509_CRL_new(), X509_CRL_free};
  const std::unique_ptr<ASN1_TIME, decltype(&ASN1_TIME_free)> now_{X509_gmtime_adj(nullptr, 0), ASN1_TIME_free};
  std::set<std::string> serials_;
  long number_ = 1;
};

std::string pem_of_list(const crl_ptr& list) {
  return written_pem([&](BIO* out) { return PEM_write_bio_X509_CRL(out, list.get()); });
}

/// Null if the directory lacks the key of this CA.
tls::key_ptr key_of_ca(const fs::path& directory, const certificate_ptr& ca) {
  for (const auto& file : ca_key_files(directory)) {
    for (const auto& key :
         tls::parse_key_store(read_secret_file(file), {}, tls::store_part::keys_and_certificates).keys) {
      const bool matches = X509_check_private_key(ca.get(), key.get()) == 1;
      ERR_clear_error();
      if (matches) return key;
    }
  }
  return nullptr;
}

/// The certificates that must be on a list. A renewal keeps the key, so the revocation of a certificate covers its renewals.
std::vector<issued_certificate> due_certificates(const issued_record& record, const list_file& lists,
                                                 const issued_record::selection& is_chosen) {
  return record.with_same_keys([&](const issued_certificate& one) {
    return is_chosen(one) || record.is_revoked_by_name(one) || lists.revokes(id_of(one));
  });
}

/// Writes one list for each CA, with the entries of all `lists` of that CA and with its `due` certificates.
void write_lists(const fs::path& directory, std::vector<crl_ptr> lists, const std::vector<issued_certificate>& due) {
  std::ranges::stable_sort(lists, std::greater<>{}, number_of);
  std::string text;
  for (const auto& ca : trusted_cas(directory)) {
    std::vector<crl_ptr> own;
    for (const auto& list : std::exchange(lists, {}))
      (X509_CRL_verify(list.get(), X509_get0_pubkey(ca.get())) == 1 ? own : lists).push_back(list);
    ERR_clear_error();
    const auto key = key_of_ca(directory, ca);
    if (!key) {
      // The list cannot be signed again. It is copied at this position, so that ca.crl is the same with and without the CA's key.
      if (!own.empty()) text += pem_of_list(own.front());
      continue;
    }
    list_builder next(ca, key);
    for (const auto& list : own) next.continue_list(list);
    for (const auto& one : due)
      if (is_of_ca(one, ca)) next.add(id_of(one));
    if (next.serials().empty()) continue;
    text += !own.empty() && serials_in(own.front()) == next.serials() ? pem_of_list(own.front()) : next.signed_pem();
  }
  // The newest list of a CA that is no longer trusted stays as it is.
  std::set<unsigned long> issuers;
  for (const auto& list : lists)
    if (issuers.insert(tls::name_hash(X509_CRL_get_issuer(list.get()))).second) text += pem_of_list(list);
  if (text != content_if_present(directory / revocation_file))
    write_file(directory / revocation_file, text, public_mode);
}

/// Nothing if the certificate's CA is no longer trusted.
std::optional<std::string> unlisted_text(const fs::path& directory, const std::vector<certificate_ptr>& cas,
                                         const issued_certificate& issued) {
  const auto ca = std::ranges::find_if(cas, [&](const certificate_ptr& one) { return is_of_ca(issued, one); });
  if (ca == cas.end()) return std::nullopt;
  const auto text =
      printable(issued.subject) + " with the serial number " + serial_of(issued) + " is still valid, because ";
  if (key_of_ca(directory, *ca))
    return text + revocation_file + " lacks it; run `troupe certs --revoke` with that name again";
  return text +
         "this directory lacks the key of its CA. Revoke it in a copy that has the key, or drop that CA: "
         "complete a rotation with `troupe init --rotate-ca=finish`, and deploy with --restart";
}

}  // namespace

bool is_revoked(const ca_files& ca, const std::string& pem) {
  const auto chain = parsed_certificates(pem);
  return !chain.empty() && read_lists(ca.directory / revocation_file).revokes(tls::certificate_id(*chain.front()));
}

bool is_certificate_path(const std::string& argument) {
  return argument.contains('/') || argument.ends_with(".pem") || argument.ends_with(".crt");
}

revocation_result revoke(const fs::path& directory, const std::vector<std::string>& names_or_files) {
  const issued_lock lock(directory);
  auto record = read_issued(directory);
  auto files = add_certificate_files(directory, record);
  std::set<std::string> ids;
  std::set<std::string> names;
  for (const auto& argument : names_or_files) {
    if (is_certificate_path(argument)) {
      const auto entry = issued_entry_of_file(directory, argument);
      if (!entry)
        throw usage_error("certs: " + argument +
                          " does not begin with a certificate that this CA has issued; give the --dir of its CA");
      record.add(*entry);
      ids.insert(entry->id);
    } else if (record.has_name(common_name(argument))) {
      names.insert(common_name(argument));
    } else {
      throw usage_error("certs: this directory has no certificate for '" + argument +
                        "'; check the name, or give the path of a file with the certificate");
    }
  }
  constexpr std::size_t id_digits = 16;
  for (const auto& name : names) record.revoke_name(name, peer::new_secret().substr(0, id_digits));
  const auto is_chosen = [&](const issued_certificate& one) {
    return ids.contains(one.id) || names.contains(one.name);
  };
  const auto former = read_lists(directory / revocation_file);
  write_issued(directory, record, lock);
  write_lists(directory, former.parsed, due_certificates(record, former, is_chosen));

  const auto lists = read_lists(directory / revocation_file);
  const auto cas = trusted_cas(directory);
  revocation_result result;
  for (const auto& one : record.with_same_keys(is_chosen)) {
    if (lists.revokes(id_of(one)))
      result.revoked.push_back({one.subject, serial_of(one), files[one.id], former.revokes(id_of(one))});
    else if (const auto failure = unlisted_text(directory, cas, one))
      result.failures.push_back(*failure);
  }
  return result;
}

std::vector<revoked_certificate> merge_revocations(const fs::path& directory, const issued_record& other,
                                                   const fs::path& other_list_file) {
  const issued_lock lock(directory);
  auto record = read_issued(directory);
  record.merge(other);
  const auto own_lists = read_lists(directory / revocation_file);
  const auto other_lists = read_lists(other_list_file);
  auto all = other_lists.parsed;
  all.insert(all.end(), own_lists.parsed.begin(), own_lists.parsed.end());
  const auto due =
      due_certificates(record, own_lists, [&](const auto& one) { return other_lists.revokes(id_of(one)); });
  if (!record.text().empty()) write_issued(directory, record, lock);
  write_lists(directory, all, due);

  const auto lists = read_lists(directory / revocation_file);
  std::vector<revoked_certificate> added;
  for (const auto& one : due) {
    const auto id = id_of(one);
    if (lists.revokes(id) && !own_lists.revokes(id) && !other_lists.revokes(id))
      added.push_back({one.subject, serial_of(one)});
  }
  return added;
}

std::vector<std::string> unlisted_revocations(const fs::path& directory, const issued_record& record) {
  const auto lists = read_lists(directory / revocation_file);
  const auto cas = trusted_cas(directory);
  std::vector<std::string> failures;
  for (const auto& one : due_certificates(record, lists, [](const auto&) { return false; })) {
    if (lists.revokes(id_of(one))) continue;
    if (const auto failure = unlisted_text(directory, cas, one)) failures.push_back(*failure);
  }
  return failures;
}

}  // namespace troupe::tools::deployment
