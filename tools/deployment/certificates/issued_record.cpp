#include "tools/deployment/certificates/issued_record.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <stdexcept>

#include "base/plain_text.hpp"
#include "base/text.hpp"

namespace troupe::tools::deployment {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(issued_certificate, id, name, subject, key, after, is_found)

issued_record issued_record::parse(const std::string& text) {
  issued_record record;
  std::size_t line_number = 0;
  for (const auto& line : split(plain_text(text), '\n')) {
    ++line_number;
    if (line.empty()) continue;
    try {
      const auto entry = nlohmann::json::parse(line);
      if (entry.contains("revoked"))
        record.revoke_name(entry.at("revoked").get<std::string>(), entry.at("id").get<std::string>());
      else
        record.merge_certificate(entry.get<issued_certificate>());
    } catch (const nlohmann::json::exception&) {
      throw std::runtime_error(std::to_string(line_number) + ": this line is neither a certificate nor a revocation");
    }
  }
  return record;
}

std::string issued_record::text() const {
  std::string lines;
  const auto add_line = [&](const nlohmann::json& entry) {
    lines += entry.dump(-1, ' ', true, nlohmann::json::error_handler_t::replace) + "\n";
  };
  for (const auto& [id, certificate] : certificates_) add_line(certificate);
  for (const auto& [name, ids] : revocations_)
    for (const auto& id : ids) add_line({{"revoked", name}, {"id", id}});
  return lines;
}

const issued_certificate& issued_record::add(issued_certificate certificate) {
  if (revocations_.contains(certificate.name)) certificate.after = revocations_.at(certificate.name);
  return certificates_.try_emplace(certificate.id, certificate).first->second;
}

void issued_record::revoke_name(const std::string& name, const std::string& id) { revocations_[name].insert(id); }

/// The entry of the issuer is right. Of two assumptions, the one that lets more revocations cover the certificate is safe.
void issued_record::merge_certificate(const issued_certificate& certificate) {
  auto& known = certificates_.try_emplace(certificate.id, certificate).first->second;
  if (known.is_found == certificate.is_found)
    std::erase_if(known.after, [&](const std::string& id) { return !certificate.after.contains(id); });
  else if (known.is_found)
    known = certificate;
}

void issued_record::merge(const issued_record& other) {
  for (const auto& [id, certificate] : other.certificates_) merge_certificate(certificate);
  for (const auto& [name, ids] : other.revocations_) revocations_[name].insert(ids.begin(), ids.end());
}

bool issued_record::has_name(const std::string& name) const {
  return std::ranges::any_of(certificates_, [&](const auto& one) { return one.second.name == name; });
}

std::vector<issued_certificate> issued_record::with_same_keys(const selection& is_selected) const {
  std::set<std::string> keys;
  for (const auto& [id, certificate] : certificates_)
    if (is_selected(certificate)) keys.insert(certificate.key);
  std::vector<issued_certificate> found;
  for (const auto& [id, certificate] : certificates_)
    if (keys.contains(certificate.key)) found.push_back(certificate);
  return found;
}

bool issued_record::is_revoked_by_name(const issued_certificate& certificate) const {
  const auto found = revocations_.find(certificate.name);
  return found != revocations_.end() && !std::ranges::includes(certificate.after, found->second);
}

}  // namespace troupe::tools::deployment
