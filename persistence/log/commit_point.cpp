#include "persistence/log/commit_point.hpp"

#include "base/stored_number.hpp"
#include "persistence/store/hint_file.hpp"

namespace troupe::persistence {

std::filesystem::path commit_point_path(const std::filesystem::path& data_directory) {
  return data_directory / "log" / "committed";
}

zxid_t read_commit_point(const std::filesystem::path& data_directory, medium& on) {
  const auto content = read_hint(commit_point_path(data_directory), on);
  return content.size() == sizeof(zxid_t) ? number_at<zxid_t>(content, 0) : 0;
}

void commit_point_writer::write(zxid_t zxid) {
  if (!file_) file_ = medium_.open(path_, medium::mode::create);
  write_hint(*file_, stored_form(zxid));
}

}  // namespace troupe::persistence
