#include "simulator/disk/disk.hpp"

#include "simulator/disk/disk_state.hpp"

namespace troupe::sim {

disk::state::state(disk::draw d) : chance(std::move(d)), medium(make_medium(*this)) {}

disk::state::verdict disk::state::next(op what) {
  ++operations;
  if (what != op::write) ++syncs;
  verdict out;
  auto due = [](std::uint64_t& countdown) { return countdown && --countdown == 0; };
  if (due(crash_in)) out.crash = true;
  auto write = what != op::sync;
  if (due(write ? fail_write_in : fail_sync_in) && !out.crash) {
    out.error = write ? write_error : sync_error;
    count(write ? "write error" : "sync error");
  }
  return out;
}

void disk::state::crash_now() {
  crash(armed, armed_mode);
  throw crashed();
}

void disk::state::crash(sim::crash kind, unsynced mode) {
  for (auto& [name, t] : content.tables)
    if (t.writing) t.rollback(), t.writing = false;
  if (kind == sim::crash::power) {
    cut_count n;
    for (auto f = content.files.begin(); f != content.files.end();)
      f = f->second.content.power_cut(mode, chance, n) ? std::next(f) : content.files.erase(f);
    count("sector lost", n.lost), count("sector kept", n.kept), count("sector of an older write", n.between);
  }
  count(kind == sim::crash::power ? "power cut" : "process crash");
  ++incarnation;
  down = true, in_use = false, down_by = kind;
  crash_in = 0;
}

void disk::state::require_unused(const char* what) const {
  if (in_use) throw std::logic_error(std::string("sim: ") + what + " while a node uses the disk");
}

std::uint64_t disk::state::used(const std::string& key) const {
  const bool of_log = is_on_log_volume(key);
  const auto counts = [&](const std::string& name) { return !is_set_aside(name) && is_on_log_volume(name) == of_log; };
  std::uint64_t n = of_log ? 0 : temporary_bytes;
  for (auto& [name, f] : content.files) n += counts(name) ? f.content.size() : 0;
  for (auto& [name, t] : content.tables) n += counts(name) ? t.file_bytes() + t.second_file_bytes() : 0;
  return n;
}

health::volume_space disk::state::space(const std::string& key) const {
  if (is_on_log_volume(key)) return {.id = 1, .capacity_bytes = log_size, .free_bytes = free(key)};
  return {.capacity_bytes = size, .free_bytes = free(key)};
}

disk::disk(draw d) : state_(std::make_unique<state>(std::move(d))) {}
disk::~disk() = default;

void disk::power_cut(unsynced mode) { state_->crash(crash::power, mode); }
void disk::process_crash() { state_->crash(crash::process, unsynced::keep); }

void disk::crash_at(std::uint64_t n, crash kind, unsynced mode) {
  state_->crash_in = n, state_->armed = kind, state_->armed_mode = mode;
}

bool disk::down() const { return state_->down; }
crash disk::down_by() const { return state_->down_by; }
bool disk::in_use() const { return state_->in_use; }
void disk::fail_write(std::uint64_t n, int error) { state_->fail_write_in = n, state_->write_error = error; }
void disk::fail_sync(std::uint64_t n, int error) { state_->fail_sync_in = n, state_->sync_error = error; }
void disk::limit(std::uint64_t bytes) { state_->limit = bytes; }
void disk::resize(std::uint64_t bytes) { state_->size = bytes; }

void disk::fill(std::uint64_t free_bytes) {
  const auto excess_on = [&](const std::string& key) {
    const auto bytes = state_->free(key);
    return bytes - std::min(bytes, free_bytes);
  };
  state_->filler_bytes += excess_on({});
  if (state_->log_size != 0) state_->log_filler_bytes += excess_on("log");
}

void disk::remove_filler() {
  state_->filler_bytes = 0;
  state_->log_filler_bytes = 0;
}

void disk::mount_log_volume(std::uint64_t bytes) { state_->log_size = bytes; }
void disk::write_second_files() { state_->writes_second_files = true; }
void disk::set_temporary_bytes(std::uint64_t bytes) { state_->temporary_bytes = bytes; }
std::uint64_t disk::used_bytes() const { return state_->used(); }
std::uint64_t disk::free_bytes() const { return state_->free(); }

health::volumes disk::volumes() const {
  const auto file_bytes = [&](const char* folder) -> std::uint64_t {
    const auto found = state_->content.tables.find(folder);
    return found == state_->content.tables.end() ? 0 : found->second.file_bytes();
  };
  const auto data = state_->space({});
  return {data, state_->log_size != 0 ? state_->space("log") : data, data, file_bytes("log"), file_bytes("state")};
}

void disk::heal() {
  state_->crash_in = state_->fail_write_in = state_->fail_sync_in = 0;
  state_->limit = UINT64_MAX;
}

std::uint64_t disk::operations() const { return state_->operations; }
std::uint64_t disk::syncs() const { return state_->syncs; }
const std::map<std::string, std::uint64_t>& disk::fired() const { return state_->fired; }

std::uint64_t disk::errors() const {
  std::uint64_t sum = 0;
  for (auto* kind : {"write error", "sync error", "disk full"})
    if (auto it = state_->fired.find(kind); it != state_->fired.end()) sum += it->second;
  return sum;
}

persistence::volume& disk::medium() { return *state_->medium; }

persistence::storage_settings small_storage(node_id self) {
  persistence::storage_settings s;
  s.directory = "node" + std::to_string(self);
  s.self = self;
  return shrunk(std::move(s));
}

persistence::storage_settings shrunk(persistence::storage_settings s) {
  s.journal_bytes = 64 << 10;
  s.flush_bytes = 32 << 10;
  s.min_free_bytes = 0;
  s.ballast = false;
  return s;
}

persistence::storage open_storage(disk& d, const persistence::storage_settings& s) {
  return persistence::open_storage(s, d.medium());
}

}  // namespace troupe::sim
