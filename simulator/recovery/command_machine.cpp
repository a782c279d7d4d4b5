#include "simulator/recovery/command_machine.hpp"
#include "persistence/directory/founding.hpp"
#include "persistence/directory/small_files.hpp"

namespace troupe::sim {

namespace {

/// Like LMDB in read-only mode, this medium does not create missing tables.
class reading_medium final : public persistence::medium {
 public:
  using path = std::filesystem::path;
  reading_medium(disk& device, path mounted_at)
      : below_(persistence::only_read(device.medium())), mounted_at_(std::move(mounted_at)) {}

  std::unique_ptr<persistence::file> open(const path& name, mode how) override {
    return below_->open(on_disk(name), how);
  }
  bool exists(const path& name) const override { return below_->exists(on_disk(name)); }
  void sync_directory(const path&) override {}
  void move(const path&, const path&) override {}
  void replace(const path&, std::string_view) override {}
  std::uint64_t fresh_id() override { return below_->fresh_id(); }
  std::unique_ptr<persistence::table_store> open_tables(const path& directory, std::size_t map_size_bytes,
                                                        const std::vector<const char*>& tables) override {
    if (!exists(directory / "data.mdb")) throw persistence::storage_error(directory.string() + ": has no data.mdb");
    return below_->open_tables(on_disk(directory), map_size_bytes, tables);
  }

 private:
  /// The first part of a path stands for the root of a disk.
  path on_disk(const path& name) const { return *mounted_at_.begin() / name.lexically_relative(mounted_at_); }

  std::unique_ptr<persistence::medium> below_;
  path mounted_at_;
};

}  // namespace

command_machine::command_machine(world& w, std::uint64_t seed) : world_(w), chance_(seed, "command") {}

std::unique_ptr<disk> command_machine::new_disk() { return std::make_unique<disk>(random_stream(chance_(), "disk")); }

void command_machine::mount(const path& data, disk& device) {
  mounted_[data] = {&device, std::make_unique<reading_medium>(device, data)};
}

disk& command_machine::mount_copy(const path& data, const std::shared_ptr<const disk::image>& files) {
  auto& copy = *copies_.emplace_back(new_disk());
  if (files) copy.roll_back(files);
  mount(data, copy);
  return copy;
}

command_machine::path command_machine::directory_for(node_id id) {
  auto directory = small_storage(id).directory;
  owners_[directory] = id;
  return directory;
}

void command_machine::attach(const path& data, disk& device) {
  mount(data, device);
  mounted_.at(data).is_attached = true;
}

const command_machine::mounted* command_machine::attached_at(const path& name) const {
  const auto root = name.empty() ? mounted_.end() : mounted_.find(*name.begin());
  return root != mounted_.end() && root->second.is_attached ? &root->second : nullptr;
}

void command_machine::add_created(node_id id, const std::shared_ptr<const disk::image>& files) {
  created_[id] = new_disk();
  created_[id]->roll_back(files);
}

void command_machine::record_repository(const path& data, std::uint64_t id, std::uint32_t location) {
  auto& record = records[data];
  record = {};
  record.repository_id = id;
  record.location = location;
}

persistence::medium& command_machine::medium_of(const path& data) {
  if (const auto* root = attached_at(data)) return *root->reader;
  if (!mounted_.contains(data)) {
    const auto parent = mounted_.find(data.parent_path());
    mount_copy(data, parent != mounted_.end() ? parent->second.device->set_aside() : nullptr);
  }
  return *mounted_.at(data).reader;
}

void command_machine::sync_journal(const path& data) {
  auto& device = *mounted_.at(data).device;
  device.heal();  // Armed faults are meant for the node's own process.
  if (const auto journal = device.medium().open(data / "log" / "journal", persistence::medium::mode::read))
    journal->sync();
}

std::unique_ptr<persistence::survivors> command_machine::open_survivors(const std::vector<path>& data,
                                                                        const backup::progress& told) {
  const auto medium = [this](const path& directory) -> persistence::medium& { return medium_of(directory); };
  return std::make_unique<persistence::survivors>(data, medium, told);
}

command_machine::path command_machine::create(const persistence::founding& to, const backup::checkpoint_writer& fill) {
  if (const auto* root = attached_at(to.where.directory)) {
    auto how = to;
    how.where = shrunk(to.where);
    if (!to.where.directory.has_parent_path()) return persistence::found_directory(how, fill, root->device->medium());
    // A simulated disk has only one lock, which the command holds while it stages new data.
    persistence::write_founded_files(how, fill, root->device->medium());
    return {};
  }
  const auto settings = small_storage(owners_.at(to.where.directory));
  auto device = new_disk();
  persistence::write_founded_files({settings, to.epoch, to.among_others, to.accepted_epoch}, fill, device->medium());
  persistence::write_identity(to.where.directory, settings.ensemble, settings.self, device->medium());
  created_[settings.self] = std::move(device);
  return {};
}

void command_machine::warn(const std::string& text) {
  world_.trace([&] { return "  the command warns: " + text; });
}

}  // namespace troupe::sim
