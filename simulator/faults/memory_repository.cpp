#include "simulator/faults/memory_repository.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <stdexcept>

#include "base/hex.hpp"
#include "persistence/store/log_store.hpp"

namespace troupe::sim {

namespace {

constexpr std::array<std::string_view, 5> foreign_names{"*.backup", "$(touch x).backup", "notes.json", "1-2.log",
                                                        "0000000g-0000000000000001.json"};

/// In memory where the system has a directory there: each file is synced.
std::filesystem::path new_scratch_directory() {
  std::error_code ignored;
  const std::filesystem::path memory = "/dev/shm";
  const auto parent = std::filesystem::is_directory(memory, ignored) ? memory : std::filesystem::temp_directory_path();
  auto name = (parent / "troupe-simulated-backups-XXXXXX").string();
  if (::mkdtemp(name.data()) == nullptr) throw std::runtime_error(name + ": cannot be created");
  return name;
}

std::string missing_object_text(const std::string& name) { return name + ": no such object"; }

/// Of a log file or base backup; 0 for other objects.
zxid_t last_zxid_in(const std::string& name) {
  constexpr std::size_t epoch_digits = 8;
  constexpr std::size_t zxid_digits = 16;
  if (const auto piece = backup::parse_log_name(name)) return piece->last;
  if (!name.ends_with(".backup")) return 0;
  return static_cast<zxid_t>(
      parse_hex_digits(backup::without_series(name).substr(epoch_digits + 1, zxid_digits)).value_or(0));
}

}  // namespace

class memory_repository::connection final : public backup::target {
 public:
  connection(memory_repository& repository, bool reliable, std::function<void()> before_request,
             std::filesystem::path scratch)
      : repository_(repository),
        reliable_(reliable),
        before_request_(std::move(before_request)),
        scratch_(std::move(scratch)) {}

  const std::filesystem::path& scratch() const override { return scratch_; }
  std::string place(const std::string& name) const override { return name; }

  void put(const std::filesystem::path& made, const std::string& name) override {
    std::string bytes(std::filesystem::file_size(made), '\0');
    std::ifstream(made, std::ios::binary).read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
    before_request_();
    std::filesystem::remove(made);
    if (reliable_)
      repository_.store_object(name, std::move(bytes));
    else
      repository_.upload(name, std::move(bytes));
  }

  backup::fetched get(const std::string& name) const override {
    before_request_();
    repository_.require_own_name(name);
    const auto found = repository_.objects_.find(name);
    if (!reaches_objects("get of " + name) || found == repository_.objects_.end())
      throw persistence::storage_error(missing_object_text(name));
    const auto file = scratch() / ("get-" + std::to_string(++repository_.downloads_));
    std::ofstream(file, std::ios::binary) << found->second;
    return {file, true};
  }

  std::vector<std::string> list() const override {
    before_request_();
    std::vector<std::string> names;
    if (!reaches_objects("list")) return names;
    names.reserve(repository_.objects_.size());
    for (const auto& [name, bytes] : repository_.objects_)
      if (reliable_ || !repository_.unlisted_.contains(name)) names.push_back(name);
    if (has(faulty_operation::short_listing)) names.resize(std::min(names.size(), repository_.max_listed_));
    return names;
  }

  void wait_for_listing() const override { repository_.update_listing(); }

  void remove(const std::string& name) override {
    before_request_();
    repository_.require_own_name(name);
    if (!reaches_objects("remove of " + name) || has(faulty_operation::ignored_removal)) return;
    repository_.world_.trace([&] { return "  the repository removes " + name; });
    if (repository_.objects_.erase(name) != 0) repository_.removed_[name] = ++repository_.changes_;
  }

 private:
  bool has(faulty_operation fault) const { return !reliable_ && repository_.operation_ == fault; }

  bool reaches_objects(const std::string& request) const {
    if (reliable_) return true;
    repository_.begin_request(request);
    return !repository_.unmounted();
  }

  memory_repository& repository_;
  bool reliable_;
  std::function<void()> before_request_;
  std::filesystem::path scratch_;
};

memory_repository::memory_repository(world& w)
    : world_(w), chance_(w.chance_of("backup repository")), scratch_(new_scratch_directory()) {}

memory_repository::~memory_repository() {
  std::error_code ignored;
  std::filesystem::remove_all(scratch_, ignored);
}

backup::store memory_repository::open(std::function<void()> before_request, const std::filesystem::path& scratch) {
  return {std::make_unique<connection>(*this, false, std::move(before_request), scratch.empty() ? scratch_ : scratch),
          keys_};
}

backup::store memory_repository::inspect() {
  const auto at_once = [] {};
  return {std::make_unique<connection>(*this, true, at_once, scratch_), keys_};
}

std::filesystem::path memory_repository::new_scratch() {
  auto directory = scratch_ / std::to_string(++downloads_);
  std::filesystem::create_directory(directory);
  return directory;
}

bool memory_repository::misses_removed_object(const std::string& error, std::uint64_t since) const {
  return std::ranges::any_of(removed_, [&](const auto& object) {
    return object.second > since && error.find(missing_object_text(object.first)) != std::string::npos;
  });
}

bool memory_repository::misses_pruned_object(const std::string& error, std::uint64_t since) const {
  for (const auto& [name, change] : removed_) {
    if (change <= since || error.find(missing_object_text(name)) == std::string::npos) continue;
    const auto part = backup::parse_log_name(name);
    return !part || std::ranges::none_of(objects_, [&](const auto& object) {
      const auto merged = backup::parse_log_name(object.first);
      return merged && merged->after <= part->after && merged->last >= part->last;
    });
  }
  return false;
}

std::int64_t memory_repository::lease_end_ms() const {
  std::int64_t end_ms = 0;
  for (const auto& [name, bytes] : objects_)
    if (const auto lease = backup::is_lease_name(name) ? backup::parse_lease(bytes) : std::nullopt)
      end_ms = std::max(end_ms, lease->expires_ms);
  return end_ms;
}

void memory_repository::copy_from(const memory_repository& other) {
  objects_ = other.objects_;
  keys_ = other.keys_;
}

bool memory_repository::add_key() {
  if (keys_ && keys_->keys().size() == backup::max_keys) return false;
  key_file_.insert(0, std::string(48, '0') + to_hex_digits(chance_(), 16) + "\n");
  keys_.emplace(key_file_);
  return true;
}

void memory_repository::inject_fault() {
  disturbed_ = true;
  faulty_ = true;
  const auto kind = chance_.draw(10);
  if (kind == 0) {
    unreachable_until_ms_ = world_.now_ms() + chance_.between(10, 800);
    return world_.count("repository unreachable");
  }
  if (kind == 1) {
    unmounted_until_ms_ = world_.now_ms() + chance_.between(10, 800);
    return world_.count("repository unmounted");
  }
  if (kind == 2 || objects_.empty()) {
    objects_[std::string(foreign_names[chance_.draw(foreign_names.size())])] = "foreign";
    return world_.count("repository gains a foreign object");
  }
  const auto victim = std::next(objects_.begin(), static_cast<std::ptrdiff_t>(chance_.draw(objects_.size())));
  auto& bytes = victim->second;
  world_.trace([&] { return "the repository damages " + victim->first; });
  if (kind <= 6 || bytes.empty()) {
    objects_.erase(victim);
    world_.count("repository loses an object");
  } else if (kind == 7) {
    bytes.resize(chance_.draw(bytes.size()));
    world_.count("repository truncates an object");
  } else {
    const auto bit = chance_.draw(8 * bytes.size());
    auto& byte = bytes[bit / 8];
    byte = static_cast<char>(static_cast<unsigned char>(byte) ^ (1U << (bit % 8)));
    world_.count("repository corrupts an object");
  }
}

void memory_repository::begin_outage() {
  disturbed_ = true;
  (chance_.one_in(2) ? unreachable_until_ms_ : unmounted_until_ms_) = INT64_MAX;
}

void memory_repository::end_faults() {
  faulty_ = false;
  unreachable_until_ms_ = 0;
  unmounted_until_ms_ = 0;
}

void memory_repository::set_faulty_operation(faulty_operation fault) {
  operation_ = fault;
  max_listed_ = objects_.size() - 1 + chance_.draw(5);
}

zxid_t memory_repository::end_of_last_log_file(backup::series_id series) const {
  zxid_t end = 0;
  for (const auto& [name, bytes] : objects_)
    if (const auto piece = backup::parse_log_name(name); piece && piece->series == series)
      end = std::max(end, piece->last);
  return end;
}

void memory_repository::begin_request(const std::string& what) {
  if (world_.now_ms() < unreachable_until_ms_ || (faulty_ && chance_.one_in(200)))
    throw persistence::storage_error(what + ": the repository does not answer");
}

void memory_repository::upload(const std::string& name, std::string bytes) {
  begin_request("put of " + name);
  if (unmounted()) {
    stray_upload_ = true;
    throw persistence::storage_error("put of " + name + ": the repository is not mounted");
  }
  if (operation_ == faulty_operation::lost_upload) return;
  if (operation_ == faulty_operation::ignored_overwrite && objects_.contains(name)) return;
  if (operation_ == faulty_operation::refused_overwrite && objects_.contains(name))
    throw persistence::storage_error("put of " + name + ": the object exists");
  if (!faulty_ || !chance_.one_in(40)) return store_object(name, std::move(bytes));
  if (chance_.one_in(2)) {
    world_.count("repository delays an upload");
    world_.after(chance_.between(1000, 500'000), [this, name, late = std::move(bytes)] {
      if (faulty_) store_object(name, late);
    });
  } else {
    world_.count("repository cuts off an upload");
    store_object(name, bytes.substr(0, chance_.draw(bytes.size())));
  }
  throw persistence::storage_error("put of " + name + ": timed out");
}

void memory_repository::store_object(const std::string& name, std::string bytes) {
  if (!backup::is_lease_name(name)) world_.trace([&] { return "  the repository stores " + name; });
  if (name.ends_with(".backup") && name.find('_') != std::string::npos) world_.count("base backup with a suffix");
  if (listing_lags_ && !objects_.contains(name)) unlisted_.insert(name);
  objects_[name] = std::move(bytes);
  ++changes_;
  highest_ever_ = std::max(highest_ever_, last_zxid_in(name));
}

void memory_repository::require_own_name(const std::string& name) const {
  if (std::find(foreign_names.begin(), foreign_names.end(), name) != foreign_names.end())
    world_.breach("backups_restore", "the foreign object " + name + " is read or removed");
}

}  // namespace troupe::sim
