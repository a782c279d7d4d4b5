#pragma once
/// The XML document of a reply of S3. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::backup {

class s3_reply {
 public:
  /// Text that is not well-formed XML, or exceeds the limits of tests/fuzz/README.md, gives a reply without a root.
  explicit s3_reply(std::string_view xml);

  const std::string& root() const { return root_; }  ///< such as "ListBucketResult" or "Error"
  /// The text of each element at `path` below the root, such as "Contents/Key", in document order.
  std::vector<std::string> all(std::string_view path) const;
  /// Empty if there is no such element.
  std::string first(std::string_view path) const;
  /// Each element of this name directly below the root, as a document of its own.
  std::vector<s3_reply> children(const std::string& name) const;

  std::string error_code() const { return first("Code") + first("Error/Code"); }  ///< of S3 or of STS
  /// "HTTP 403 AccessDenied: ...", fit for one line of the server log.
  std::string error_text(long status) const;

 private:
  s3_reply() = default;

  std::string root_;
  std::vector<std::pair<std::string, std::string>> elements_;  ///< path and text
};

/// Milliseconds since 1970, from "2026-01-31T23:59:59Z" with or without a fraction, or with an offset.
std::optional<std::int64_t> parse_s3_time(const std::string&);

}  // namespace troupe::backup
