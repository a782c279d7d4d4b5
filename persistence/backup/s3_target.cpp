/// A backup repository in an S3 bucket: each file is an object directly below the prefix.

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>

#include "base/clock.hpp"
#include "persistence/backup/private_directory.hpp"
#include "persistence/backup/s3_client.hpp"
#include "persistence/backup/s3_reply.hpp"
#include "persistence/backup/target.hpp"
#include "persistence/store/file_io.hpp"

namespace troupe::backup {

namespace fs = std::filesystem;
using persistence::storage_error;

namespace {

class s3_target : public target {
 public:
  explicit s3_target(const target_options& options) : client_(options), scratch_(scratch_directory(options)) {}

  const fs::path& scratch() const override { return scratch_.path(); }

  void put(const fs::path& made, const std::string& name) override {
    const auto file = persistence::open_file(made, O_RDONLY);
    const std::size_t size = fs::file_size(made);
    if (size > part_bytes) {
      put_in_parts(file, made, size, key_of(name));
    } else {
      const auto bytes = persistence::read_at(file, made, size, 0);
      send({.method = "PUT", .key = key_of(name), .body = bytes});
    }
    fs::remove(made);
  }

  fetched get(const std::string& name) const override {
    static std::atomic<unsigned> number{0};
    fetched out(scratch() / ("new-" + std::to_string(::getpid()) + "-object" + std::to_string(++number)), true);
    send({.method = "GET", .key = key_of(name), .download_to = out.file()});
    return out;
  }

  std::vector<std::string> list() const override {
    s3_request request{.method = "GET"};
    request.query = {{"list-type", "2"}, {"prefix", prefix()}, {"delimiter", "/"}, {"encoding-type", "url"}};
    std::vector<std::string> names;
    while (true) {
      const auto page = ask(request, "ListBucket");
      const bool encoded = page.first("EncodingType") == "url";
      for (const auto& listed : page.all("Contents/Key"))
        if (auto name = name_in(encoded ? s3_url_decoded(listed) : listed); !name.empty())
          names.push_back(std::move(name));
      if (page.first("IsTruncated") != "true") return names;
      auto next = page.first("NextContinuationToken");
      auto& token = request.query["continuation-token"];
      if (next.empty() || next == token)
        throw storage_error(place("") +
                            ": the listing is truncated and has no continuation; the service must support "
                            "ListObjectsV2");
      token = std::move(next);
    }
  }

  void remove(const std::string& name) override { send({.method = "DELETE", .key = key_of(name), .missing_ok = true}); }

  /// The parts of an interrupted upload are billed, and no listing of objects shows them.
  void remove_unfinished() override {
    constexpr std::int64_t day_ms = std::int64_t{24} * 60 * 60 * 1000;
    const auto long_ago = utc_text(system_clock_ms() - day_ms);
    try {
      const auto uploads =
          ask({.method = "GET", .query = {{"prefix", prefix()}, {"uploads", ""}}}, "ListMultipartUploads");
      const auto keys = uploads.all("Upload/Key");
      const auto ids = uploads.all("Upload/UploadId");
      const auto times = uploads.all("Upload/Initiated");
      if (ids.size() != keys.size() || times.size() != keys.size()) return;
      for (std::size_t i = 0; i < keys.size(); ++i)
        if (is_repository_file(name_in(keys[i])) && times[i] < long_ago) abort_upload(keys[i], ids[i]);
    } catch (const storage_error&) {
      // Listing uploads takes a permission of its own. Backups must work without it.
      return;
    }
  }

  std::string place(const std::string& name) const override {
    return "s3://" + client_.location().bucket + "/" + key_of(name);
  }

 private:
  static constexpr std::size_t part_bytes = std::size_t{8} << 20;
  static constexpr std::size_t most_parts = 10'000;  ///< S3's limit

  const std::string& prefix() const { return client_.location().prefix; }
  std::string key_of(const std::string& name) const { return prefix() + name; }
  /// Empty unless the key is directly below the prefix.
  std::string name_in(const std::string& key) const {
    const bool ours = key.starts_with(prefix()) && key.find('/', prefix().size()) == std::string::npos;
    return ours ? key.substr(prefix().size()) : "";
  }

  s3_response send(const s3_request& request) const { return client_.send(request, meanwhile); }

  /// Any web server answers with status 200, and its page must not pass for an empty repository. Services differ in whether the
  /// name of the root ends with "Result".
  s3_reply ask(const s3_request& request, const std::string& root) const {
    s3_reply reply(send(request).body);
    if (!reply.root().starts_with(root))
      throw storage_error(client_.location().bucket_url + ": the reply is not S3's " + root +
                          "Result; check s3-endpoint");
    return reply;
  }

  void put_in_parts(const persistence::unique_fd& file, const fs::path& made, std::size_t size,
                    const std::string& key) {
    const auto id =
        ask({.method = "POST", .key = key, .query = {{"uploads", ""}}}, "InitiateMultipartUpload").first("UploadId");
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
    send({.method = "DELETE", .key = key, .query = {{"uploadId", id}}, .missing_ok = true});
  }

  mutable s3_client client_;
  private_directory scratch_;
};

}  // namespace

std::unique_ptr<target> open_s3(const target_options& options) { return std::make_unique<s3_target>(options); }

}  // namespace troupe::backup
