#pragma once
/// The XML document of a reply of S3. Pure.

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::backup {

class s3_reply {
 public:
  /// Text that is not well-formed XML gives a reply without a root.
  explicit s3_reply(std::string_view xml);

  const std::string& root() const { return root_; }  ///< such as "ListBucketResult" or "Error"
  /// The text of each element at `path` below the root, such as "Contents/Key", in document order.
  std::vector<std::string> all(std::string_view path) const;
  /// Empty if there is no such element.
  std::string first(std::string_view path) const;

 private:
  std::string root_;
  std::vector<std::pair<std::string, std::string>> elements_;  ///< path and text
};

}  // namespace troupe::backup
