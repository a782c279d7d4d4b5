/// The real data directory, which the node and `troupe migrate recopy` both use.

#include <fstream>

#include "actors/mirror/protocol/recopy.hpp"
#include "persistence/directory/set_aside.hpp"
#include "persistence/directory/small_files.hpp"

namespace troupe::mirror {

namespace {

class recopy_directory final : public recopy_disk {
 public:
  explicit recopy_directory(std::filesystem::path directory) : directory_(std::move(directory)) {}

  std::filesystem::path request_path() const override { return directory_ / persistence::recopy_file; }

  std::optional<mirror::note> note() override { return mirror::read_note(directory_, persistence::system_medium()); }

  bool has_request() override { return persistence::read_directory(directory_).wants_recopy; }

  void create_request() override {
    if (!std::ofstream(request_path()))
      throw std::runtime_error(request_path().string() + " cannot be created: run this command as the node's user");
  }

  void remove_request() override { std::filesystem::remove(request_path()); }

  std::filesystem::path set_files_aside() override {
    auto aside = persistence::replace_data(directory_, [](const std::filesystem::path&) {});
    std::filesystem::remove(aside.empty() ? request_path() : aside / request_path().filename());
    return aside;
  }

 private:
  std::filesystem::path directory_;
};

}  // namespace

std::unique_ptr<recopy_disk> local_recopy_disk(const std::filesystem::path& directory) {
  return std::make_unique<recopy_directory>(directory);
}

}  // namespace troupe::mirror
