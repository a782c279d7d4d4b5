#pragma once
/// Writes the small files of a real data directory.

#include <filesystem>
#include <utility>

#include "actors/common/data_files.hpp"
#include "persistence/directory/checkpoint_request.hpp"
#include "persistence/directory/small_files.hpp"
#include "persistence/log/commit_point.hpp"
#include "persistence/repair/healing.hpp"

namespace troupe::actors {

class system_files final : public data_files {
 public:
  /// `listed`: the members in the configuration file, with `moved` set as at the start.
  system_files(std::filesystem::path data_dir, zab::membership listed,
               persistence::volume& on = persistence::system_volume())
      : data_dir_(std::move(data_dir)), listed_(std::move(listed)), medium_(on), commit_point_(data_dir_, on) {}

  void store_members(const zab::membership& now) override {
    persistence::write_known_members(data_dir_, now, listed_, medium_);
  }
  void store_first_epoch(zab::instance_id instance) override {
    medium_.move(data_dir_ / persistence::new_node_file, {});
    if (!*persistence::read_directory(data_dir_, medium_).is_copy) return;
    persistence::write_instance(data_dir_, instance, medium_);
    persistence::mark_original(data_dir_, medium_);
  }
  void store_reached(const std::vector<zab::reach>& all) override {
    persistence::write_reached(data_dir_, all, medium_);
  }
  void store_memories(const std::vector<health::member_memory>& all) override {
    persistence::write_member_memories(data_dir_, all, medium_);
  }
  void store_listed_fingerprint(const std::string& text) override {
    medium_.replace(data_dir_ / persistence::listed_file, text);
  }
  void request_resync() override { medium_.replace(data_dir_ / persistence::resync_file, ""); }

  void store_commit_point(zxid_t zxid) override { commit_point_.write(zxid); }

  void store_level(level_t level) override { persistence::mark_level(data_dir_, level, medium_); }
  bool take_checkpoint_request() override { return persistence::remove_checkpoint_request(data_dir_); }

  std::unique_ptr<persistence::file> open_scratch_file() override {
    const auto name = data_dir_ / "scratch";
    auto opened = medium_.open(name, persistence::medium::mode::truncate);
    std::filesystem::remove(name);
    return opened;
  }

  void store_damage(persistence::damage what) override { persistence::note_damage(data_dir_, what, medium_); }
  std::string discard_stores() override { return persistence::discard_stores(data_dir_, medium_); }

 private:
  const std::filesystem::path data_dir_;
  const zab::membership listed_;
  persistence::volume& medium_;
  persistence::commit_point_writer commit_point_;
};

}  // namespace troupe::actors
