/// A backup repository in an S3 bucket: each file is an object directly below the prefix.

#include <fcntl.h>

#include <algorithm>

#include "base/clock.hpp"
#include "persistence/backup/repository/download_queue.hpp"
#include "persistence/backup/repository/heads.hpp"
#include "persistence/backup/repository/private_directory.hpp"
#include "persistence/backup/repository/target.hpp"
#include "persistence/backup/s3/s3_client.hpp"
#include "persistence/backup/s3/s3_listing.hpp"
#include "persistence/backup/s3/s3_protection.hpp"
#include "persistence/store/file_io.hpp"

namespace troupe::backup {

namespace fs = std::filesystem;
using persistence::storage_error;

namespace {

/// The client repeats a request during an outage, so a failure is final.
class s3_download final : public download_queue::download {
 public:
  s3_download(s3_client& client, s3_request request)
      : client_(client),
        request_(std::move(request)),
        file_(request_.download_to, true),
        transfer_(client.start_early(request_)) {}

  std::optional<fetched> finish() override {
    client_.send(request_, std::move(transfer_));
    return std::move(file_);
  }

 private:
  s3_client& client_;
  s3_request request_;
  fetched file_;
  std::unique_ptr<http_transfer> transfer_;
};

class s3_target : public target {
 public:
  explicit s3_target(const target_options& options)
      : options_(options.s3), client_(options), scratch_(scratch_directory(options)) {}

  const fs::path& scratch() const override { return scratch_.path(); }

  void put(const fs::path& made, const std::string& name) override {
    const auto file = persistence::open_file(made, O_RDONLY);
    const std::size_t size = fs::file_size(made);
    const auto headers = s3_object_headers(options_, name, system_clock_ms());
    if (size > part_bytes) {
      put_in_parts(file, made, size, key_of(name), headers);
    } else {
      const auto bytes = persistence::read_at(file, made, size, 0);
      const s3_request upload{.method = "PUT", .key = key_of(name), .headers = headers, .body = bytes};
      const auto sent = send(upload);
      if (is_lease_name(name)) remove_previous_lease(upload, sent.version_id);
    }
    fs::remove(made);
  }

  fetched get(const std::string& name) const override { return downloads_.get(name); }

  void read_ahead(const std::vector<std::string>& names) const override { downloads_.announce(names); }

  std::vector<std::string> list() const override {
    read_ahead({});
    if (options_.as_of_ms == 0) listing_.reset();
    return listing().names();
  }

  void remove(const std::string& name) override { send({.method = "DELETE", .key = key_of(name), .missing_ok = true}); }

  /// The parts of an interrupted upload are billed, and no listing of objects shows them.
  void remove_unfinished() override {
    constexpr std::int64_t day_ms = std::int64_t{24} * 60 * 60 * 1000;
    const auto long_ago = utc_text(system_clock_ms() - day_ms);
    try {
      const auto uploads = ask({.method = "GET", .query = {{"prefix", prefix()}, {"uploads", ""}}, .retry = false},
                               "ListMultipartUploads");
      const auto keys = uploads.all("Upload/Key");
      const auto ids = uploads.all("Upload/UploadId");
      const auto times = uploads.all("Upload/Initiated");
      if (ids.size() != keys.size() || times.size() != keys.size()) return;
      for (std::size_t i = 0; i < keys.size(); ++i)
        if (is_repository_file(s3_name_in(prefix(), keys[i])) && times[i] < long_ago) abort_upload(keys[i], ids[i]);
    } catch (const storage_error&) {
      // Listing uploads takes a permission of its own. Backups must work without it.
      return;
    }
  }

  std::string retention_warning() const override {
    std::string problem;
    try {
      if (ask({.method = "GET", .query = {{"versioning", ""}}, .retry = false}, "Versioning").first("Status") !=
          "Enabled")
        return {};
      problem = "its lifecycle rules cannot be read";
      const s3_reply rules(
          send({.method = "GET", .query = {{"lifecycle", ""}}, .missing_ok = true, .retry = false}).body);
      if (expires_old_versions(rules, prefix())) return {};
      problem = "no lifecycle rule expires old versions";
    } catch (const storage_error& e) {
      if (problem.empty()) return {};  // Many services have no versioning, and the permission to ask is optional.
      problem += std::string(" (") + e.what() + ")";
    }
    return place("") + ": the bucket is versioned, and " + problem +
           "; removed backups take space until a rule with NoncurrentVersionExpiration covers them";
  }

  protection_verdict test_protection() override { return test_s3_protection(client_, options_); }

  std::string place(const std::string& name) const override {
    return "s3://" + client_.location().bucket + "/" + key_of(name);
  }

 private:
  static constexpr std::size_t part_bytes = std::size_t{8} << 20;
  static constexpr std::size_t most_parts = 10'000;  ///< S3's limit

  const std::string& prefix() const { return client_.location().prefix; }
  std::string key_of(const std::string& name) const { return prefix() + name; }

  const s3_listing& listing() const {
    if (listing_) return *listing_;
    s3_listing pages(prefix(), options_.as_of_ms);
    // Google Cloud Storage lists versions as ListBucketResult too.
    while (!pages.query().empty())
      pages.add_page(ask({.method = "GET", .query = pages.query()}, "ListBucket", "ListVersions"));
    return listing_.emplace(std::move(pages));
  }

  s3_request download_request(const std::string& name) const {
    const auto file = scratch() / ("download-" + std::to_string(++download_count_));
    s3_request request{.method = "GET", .key = key_of(name), .download_to = file};
    if (options_.as_of_ms == 0) return request;
    const auto version = listing().version_of(name);
    if (version.empty()) throw storage_error(place(name) + ": did not exist at " + utc_text(options_.as_of_ms));
    request.query[listing().version_parameter()] = version;
    return request;
  }

  fetched get_alone(const std::string& name) const {
    const auto request = download_request(name);
    fetched file(request.download_to, true);
    send(request);
    return file;
  }

  http_response send(const s3_request& request) const { return client_.send(request); }

  /// Any web server answers with status 200, and its page must not pass for an empty repository. Services differ in whether the
  /// name of the root ends with "Result".
  s3_reply ask(const s3_request& request, const std::string& root, const char* other_root = nullptr) const {
    s3_reply reply(send(request).body);
    if (!reply.root().starts_with(root) && (other_root == nullptr || !reply.root().starts_with(other_root)))
      throw storage_error(client_.location().bucket_url + ": the reply is not S3's " + root +
                          "Result; check s3-endpoint");
    return reply;
  }

  void put_in_parts(const unique_fd& file, const fs::path& made, std::size_t size, const std::string& key,
                    const http_headers& headers) {
    const auto id =
        ask({.method = "POST", .key = key, .query = {{"uploads", ""}}, .headers = headers}, "InitiateMultipartUpload")
            .first("UploadId");
    try {
      const auto bytes_each = std::max(part_bytes, size / most_parts + 1);
      std::string parts = "<CompleteMultipartUpload>";
      for (std::size_t offset = 0; offset < size; offset += bytes_each) {
        const auto number = std::to_string(offset / bytes_each + 1);
        const auto bytes = persistence::read_at(file, made, bytes_each, offset);
        const auto sent =
            send({.method = "PUT", .key = key, .query = {{"partNumber", number}, {"uploadId", id}}, .body = bytes});
        parts += "<Part><PartNumber>" + number + "</PartNumber><ETag>" + sent.etag + "</ETag></Part>";
      }
      parts += "</CompleteMultipartUpload>";
      ask({.method = "POST", .key = key, .query = {{"uploadId", id}}, .body = parts}, "CompleteMultipartUpload");
    } catch (const storage_error&) {
      const auto cause = std::current_exception();
      try {
        abort_upload(key, id);
      } catch (const storage_error&) {
        std::rethrow_exception(cause);  // remove_unfinished tries again
      }
      throw;
    }
  }

  void abort_upload(const std::string& key, const std::string& id) {
    send({.method = "DELETE", .key = key, .query = {{"uploadId", id}}, .missing_ok = true, .retry = false});
  }

  struct lease_version {
    std::string id;
    std::string content;
  };

  /// A versioned bucket would keep every renewal, and some services limit the versions of an object.
  void remove_previous_lease(const s3_request& renewal, const std::string& version) {
    constexpr std::int64_t pause_after_failure_ms = 3'600'000;
    if (std::exchange(lease_key_, renewal.key) != renewal.key) lease_ = {};
    const auto previous = std::exchange(lease_, {version, std::string(renewal.body)});
    // "null" is not a fixed version: it names whatever was last written without versioning.
    if (previous.id.empty() || previous.id == "null" || previous.id == version ||
        steady_clock_ms() < keep_leases_until_ms_)
      return;
    try {
      if (!remove_version(previous, renewal)) keep_leases_until_ms_ = INT64_MAX;
    } catch (const storage_error&) {
      // The version is locked, or the permission is withheld on purpose. The bucket's lifecycle rule removes it.
      keep_leases_until_ms_ = steady_clock_ms() + pause_after_failure_ms;
    }
  }

  /// False if the service has no versions. Garage names one in each reply, but ignores it in requests and deletes the object.
  bool remove_version(const lease_version& old, const s3_request& renewal) {
    const auto& key = renewal.key;
    const s3_query version{{"versionId", old.id}};
    if (!has_versions_) {
      const auto read = send({.method = "GET", .key = key, .query = version, .retry = false, .refusal_ok = true});
      // Reading a version takes an optional permission. Without it, only the check after the deletion can tell.
      if (read.status != 403 && read.body != old.content) return false;
    }
    send({.method = "DELETE", .key = key, .query = version, .missing_ok = true, .retry = false});
    if (!has_versions_) has_versions_ = send({.method = "GET", .key = key, .missing_ok = true}).status == 200;
    if (!has_versions_) send(renewal);
    return has_versions_;
  }

  s3_options options_;
  mutable s3_client client_;
  private_directory scratch_;
  mutable std::optional<s3_listing> listing_;  ///< the latest
  mutable download_queue downloads_{
      {.start =
           [this](const std::string& name) { return std::make_unique<s3_download>(client_, download_request(name)); },
       .get_alone = [this](const std::string& name) { return get_alone(name); },
       .bytes_of = [this](const std::string& name) { return listing_ ? listing_->bytes_of(name) : UINT64_MAX; }}};
  mutable std::uint64_t download_count_ = 0;
  lease_version lease_;
  std::string lease_key_;      ///< it changes with the timeline
  bool has_versions_ = false;  ///< the lease has survived the deletion of an earlier version
  std::int64_t keep_leases_until_ms_ = 0;
};

}  // namespace

std::unique_ptr<target> open_s3(const target_options& options) { return std::make_unique<s3_target>(options); }

}  // namespace troupe::backup
