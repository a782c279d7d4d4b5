#pragma once
/// The machine on which the operator runs one command: the product's backup::environment over simulated disks.

#include <map>
#include <optional>

#include "persistence/backup/operations/environment.hpp"
#include "simulator/ensemble.hpp"

namespace troupe::sim {

class command_machine final : public backup::environment {
 public:
  using path = std::filesystem::path;

  command_machine(world&, std::uint64_t seed);

  /// Commands read this disk, which a node may be using.
  void mount(const path&, disk&);
  /// Returns the copy, which the caller may corrupt.
  disk& mount_copy(const path&, const std::shared_ptr<const disk::image>&);
  /// A directory that a command may fill for this node.
  path directory_for(node_id);
  /// Commands read and write this disk, as the directory and everything below it.
  void attach(const path&, disk&);
  void add_created(node_id, const std::shared_ptr<const disk::image>&);
  /// The directories that commands have filled.
  const std::map<node_id, std::unique_ptr<disk>>& created() const { return created_; }

  std::optional<backup::store> store;
  std::int64_t clock_offset_ms = 0;
  std::map<path, backup::archive_state> records;
  std::function<void(std::int64_t ms)> pass_time = [](std::int64_t) {};

  bool has_repository() const override { return store.has_value(); }
  backup::store& repository() override { return store.value(); }
  std::uint32_t repository_location() const override { return 0; }
  backup::archive_state read_archive_state(const path& data) override { return records[data]; }
  void record_repository(const path&, std::uint64_t id, std::uint32_t location) override;
  persistence::medium& medium_of(const path&) override;
  backup::node_files open_node(const path& data) override { return {data, medium_of(data)}; }
  void sync_journal(const path&) override;
  std::unique_ptr<persistence::survivors> open_survivors(const std::vector<path>&, const backup::progress&) override;
  path canonical(const path& data) override { return data; }
  void require_usable(const path&, bool) override {}
  path create(const persistence::founding&, const backup::checkpoint_writer&) override;
  std::int64_t now_ms() override { return wall_start_ms + world_.now_ms() + clock_offset_ms; }
  void sleep_ms(std::int64_t duration) override { pass_time(duration); }
  std::uint32_t random() override { return static_cast<std::uint32_t>(chance_()); }
  void warn(const std::string&) override;

 private:
  struct mounted {
    disk* device;
    std::unique_ptr<persistence::medium> reader;
    bool is_attached = false;
  };
  std::unique_ptr<disk> new_disk();
  /// Null unless the path is on an attached disk.
  const mounted* attached_at(const path&) const;

  world& world_;
  random_stream chance_;
  std::vector<std::unique_ptr<disk>> copies_;
  std::map<path, mounted> mounted_;
  std::map<path, node_id> owners_;
  std::map<node_id, std::unique_ptr<disk>> created_;
};

}  // namespace troupe::sim
