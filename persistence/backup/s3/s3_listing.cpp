#include "persistence/backup/s3/s3_listing.hpp"

#include <algorithm>
#include <charconv>

#include "persistence/store/file_io.hpp"

namespace troupe::backup {

s3_listing::s3_listing(std::string prefix, std::int64_t as_of_ms)
    : prefix_(std::move(prefix)),
      as_of_ms_(as_of_ms),
      query_{{"prefix", prefix_}, {"delimiter", "/"}, {"encoding-type", "url"}} {
  if (as_of_ms_ == 0)
    query_["list-type"] = "2";
  else
    query_["versions"] = "";
}

void s3_listing::add_page(const s3_reply& page) {
  const bool encoded = page.first("EncodingType") == "url";
  const auto decoded = [&](const std::string& key) { return encoded ? s3_url_decoded(key) : key; };
  for (const auto* kind : {"Contents", "Version", "DeleteMarker"})
    for (const auto& entry : page.children(kind)) add_object(decoded(entry.first("Key")), entry);
  if (page.first("IsTruncated") != "true") return query_.clear();

  const auto previous = query_;
  const s3_query continuation{{"continuation-token", page.first("NextContinuationToken")},
                              {"key-marker", decoded(page.first("NextKeyMarker"))},
                              {"version-id-marker", page.first("NextVersionIdMarker")},
                              // Google Cloud Storage has its own names in a listing of versions.
                              {"marker", as_of_ms_ != 0 ? decoded(page.first("NextMarker")) : ""},
                              {"generation-marker", page.first("NextGenerationMarker")}};
  query_.erase("generation-marker");
  query_.erase("version-id-marker");
  for (const auto& [name, value] : continuation)
    if (!value.empty()) query_[name] = value;
  if (query_ == previous)
    throw persistence::storage_error(
        "the listing of the S3 bucket is truncated and has no continuation; the service must support ListObjectsV2");
}

void s3_listing::add_object(const std::string& key, const s3_reply& entry) {
  const auto name = s3_name_in(prefix_, key);
  if (name.empty()) return;
  object found;
  const auto size = entry.first("Size");
  std::from_chars(size.data(), size.data() + size.size(), found.bytes);
  if (as_of_ms_ != 0) {
    const auto modified_ms = parse_s3_time(entry.first("LastModified"));
    if (!modified_ms)
      throw persistence::storage_error("the S3 service lists a version without its time, so --s3-as-of cannot be used");
    if (*modified_ms > as_of_ms_) return;
    found.modified_ms = *modified_ms;
    const auto id = entry.first("VersionId");
    const auto generation = entry.first("Generation");
    // Google Cloud Storage has no delete markers.
    const auto deleted_ms = parse_s3_time(entry.first("DeletedTime"));
    found.deleted = entry.root() == "DeleteMarker" || (deleted_ms && *deleted_ms <= as_of_ms_);
    found.version = id.empty() ? generation : id;
    if (found.version.empty() && !found.deleted)
      throw persistence::storage_error("the S3 service lists no versions, so --s3-as-of cannot be used");
    if (id.empty() && !generation.empty()) version_parameter_ = "generation";
  }
  // Amazon's times are whole seconds. Of two versions with the same time, the newer one is listed first.
  auto& known = objects_.try_emplace(name, found).first->second;
  if (found.modified_ms > known.modified_ms) known = found;
}

std::vector<std::string> s3_listing::names() const {
  std::vector<std::string> out;
  for (const auto& [name, found] : objects_)
    if (!found.deleted) out.push_back(name);
  return out;
}

std::string s3_listing::version_of(const std::string& name) const {
  const auto found = objects_.find(name);
  return found == objects_.end() || found->second.deleted ? "" : found->second.version;
}

std::uint64_t s3_listing::bytes_of(const std::string& name) const {
  const auto found = objects_.find(name);
  return found == objects_.end() ? UINT64_MAX : found->second.bytes;
}

std::string s3_name_in(const std::string& prefix, const std::string& key) {
  const bool ours = key.starts_with(prefix) && key.find('/', prefix.size()) == std::string::npos;
  return ours ? key.substr(prefix.size()) : "";
}

bool expires_old_versions(const s3_reply& lifecycle, const std::string& prefix) {
  return std::ranges::any_of(lifecycle.children("Rule"), [&](const s3_reply& rule) {
    const bool needs_tag = !rule.all("Filter/Tag").empty() || !rule.all("Filter/And/Tag").empty();
    const auto covered = rule.first("Prefix") + rule.first("Filter/Prefix") + rule.first("Filter/And/Prefix");
    return rule.first("Status") == "Enabled" && !rule.all("NoncurrentVersionExpiration").empty() && !needs_tag &&
           prefix.starts_with(covered);
  });
}

}  // namespace troupe::backup
