#include "base/net/tls/key_store.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>

#include <algorithm>
#include <stdexcept>

#include "base/net/io/tls_stream.hpp"
#include "base/pem_text.hpp"
#include "base/secret_file.hpp"

namespace troupe::tls {
namespace {

using bio_ptr = std::unique_ptr<BIO, decltype(&BIO_free)>;

bio_ptr reader_of(std::string_view bytes) {
  bio_ptr in(BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())), BIO_free);
  if (!in) throw std::bad_alloc();
  return in;
}

struct password_prompt {
  const std::string& password;
  bool was_asked = false;
};

/// Without a callback, OpenSSL would prompt on the terminal.
int give_password(char* to, int room, int, void* data) {
  auto& prompt = *static_cast<password_prompt*>(data);
  prompt.was_asked = true;
  if (prompt.password.empty() || prompt.password.size() > static_cast<std::size_t>(room)) return -1;
  std::copy(prompt.password.begin(), prompt.password.end(), to);
  return static_cast<int>(prompt.password.size());
}

key_store parse_pem(std::string_view bytes, const std::string& password, store_part part) {
  key_store store;
  store.is_pem = true;
  password_prompt prompt{password};
  const auto in = reader_of(bytes);
  while (auto* certificate = PEM_read_bio_X509_AUX(in.get(), nullptr, give_password, &prompt))
    store.certificates.push_back(own_certificate(certificate));
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE)
    throw std::runtime_error("contains an invalid certificate: " + io::last_tls_complaint());
  store.trusted = store.certificates;
  if (part == store_part::keys_and_certificates && bytes.find("PRIVATE KEY-----") != std::string_view::npos) {
    auto* key = PEM_read_bio_PrivateKey(reader_of(bytes).get(), nullptr, give_password, &prompt);
    if (key == nullptr && prompt.was_asked) reject_password(password);
    store.keys.push_back(own_key(key));
  }
  return store;
}

}  // namespace

certificate_ptr own_certificate(X509* certificate) {
  if (certificate == nullptr) throw std::runtime_error("contains an invalid certificate: " + io::last_tls_complaint());
  return {certificate, X509_free};
}

key_ptr own_key(EVP_PKEY* key) {
  if (key == nullptr) throw std::runtime_error("contains an invalid key: " + io::last_tls_complaint());
  return {key, EVP_PKEY_free};
}

void reject_password(const std::string& password) {
  ERR_clear_error();
  if (password.empty()) throw password_error("cannot be opened without a password");
  if (password != secret_text(password))
    throw password_error("the password begins or ends with a blank, and does not open the file: remove the blanks");
  throw password_error("the password is wrong, or the file is corrupt");
}

key_store parse_key_store(std::string_view bytes, const std::string& password, store_part part) {
  ERR_clear_error();
  if (bytes.starts_with("\xFE\xED\xFE\xED")) return parse_jks(bytes, password, part);
  // An ASN.1 sequence of more than 127 bytes. Text cannot begin like this.
  const bool is_der = bytes.size() > 2 && bytes[0] == '\x30' && (static_cast<unsigned char>(bytes[1]) & 0xF8U) == 0x80;
  if (is_der) return parse_pkcs12(bytes, password, part);
  const auto text = pem_text(bytes);
  if (text.find("-----BEGIN ") != std::string::npos) return parse_pem(text, password, part);
  throw std::runtime_error(
      "is not a PEM, JKS or PKCS#12 file; convert another kind of key store with `keytool -importkeystore "
      "-deststoretype pkcs12`");
}

}  // namespace troupe::tls
