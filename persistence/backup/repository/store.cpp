#include "persistence/backup/repository/store.hpp"

#include <fcntl.h>
#include <kj/exception.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <ranges>
#include <set>
#include <stdexcept>

#include "persistence/backup/ownership/repository_id.hpp"
#include "persistence/backup/repository/base_names.hpp"
#include "persistence/backup/repository/read_back.hpp"
#include "persistence/backup/repository/retention.hpp"
#include "persistence/backup/repository/sha256.hpp"
#include "persistence/backup/repository/taking.hpp"
#include "persistence/store/new_file.hpp"

namespace troupe::backup {

namespace fs = std::filesystem;
using persistence::storage_error;

namespace {

constexpr std::size_t read_at_once = std::size_t{1} << 20;
constexpr std::size_t read_gently = std::size_t{64} << 10;
constexpr std::size_t longest_text = 64 << 10;
constexpr auto test_record_name = "proof.json";
constexpr auto corruption_suffix = ".corrupted";
constexpr auto pin_suffix = ".pinned";

/// A failure of `access` says nothing about the content of the file.
template <class Access>
auto or_unreadable(const Access& access) {
  try {
    return access();
  } catch (const unreadable_file&) {
    throw;
  } catch (const storage_error& e) {
    throw unreadable_file(e.what());
  }
}

/// A file in pieces, from its beginning.
class pieces {
 public:
  pieces(fs::path name, const progress& told, throttle* pace)
      : name_(std::move(name)),
        fd_(or_unreadable([this] { return persistence::open_file(name_, O_RDONLY); })),
        told_(told),
        throttle_(pace) {
    ::posix_fadvise(fd_.get(), 0, 0, POSIX_FADV_SEQUENTIAL);
    struct stat st{};
    if (::fstat(fd_.get(), &st) != 0) persistence::fail_file(name_, "stat", errno);
    size_ = static_cast<std::uint64_t>(st.st_size);
  }
  std::string_view next() {
    const auto wanted = std::min<std::uint64_t>(throttle_ ? read_gently : read_at_once, size_ - at_);
    piece_ = or_unreadable([&] { return persistence::read_at(fd_, name_, wanted, at_); });
    at_ += piece_.size();
    told_(at_, size_);
    if (throttle_ != nullptr) throttle_->pause();
    return piece_;
  }
  std::uint64_t size() const { return size_; }

 private:
  fs::path name_;
  unique_fd fd_;
  const progress& told_;
  throttle* throttle_;
  std::string piece_;
  std::size_t at_ = 0;
  std::uint64_t size_ = 0;
};

std::string described_by(const manifest& m) { return m.name + ".json"; }

/// The manifests before the backup `expired` whose `.backup` file is lost.
std::vector<std::string> orphaned_manifests(const std::vector<std::string>& names, const manifest& expired) {
  auto found = names;
  std::erase_if(found, [&](const std::string& name) {
    return !is_backup_name(name, ".json") || name >= expired.name ||
           std::ranges::count(names, fs::path(name).replace_extension(".backup").string()) != 0;
  });
  return found;
}

}  // namespace

contents contents::of_series(series_id wanted) const {
  auto seen = *this;
  seen.series = wanted;
  auto every = every_base();
  std::vector<inherited_series> parents;
  for (const auto& base : every)
    if (series_of(base.name) == wanted) parents = base.parents;
  const auto is_seen = [&](series_id of, zxid_t last) {
    return of == wanted || std::ranges::any_of(parents, [&](auto one) { return one.series == of && last <= one.last; });
  };
  seen.bases.clear();
  seen.other_bases.clear();
  for (auto& base : every) {
    auto& list = is_seen(series_of(base.name), base.last) ? seen.bases : seen.other_bases;
    list.push_back(std::move(base));
  }
  seen.log.clear();
  seen.other_log.clear();
  for (const auto* files : {&log, &other_log})
    for (const auto& piece : *files) (is_seen(piece.series, piece.last) ? seen.log : seen.other_log).push_back(piece);
  return seen;
}

contents contents::seen_from(const std::string& base_name) const {
  const bool leads_here = heads_of(timelines).size() == 1 && std::ranges::contains(bases, base_name, &manifest::name);
  return leads_here ? *this : of_series(series_of(base_name));
}

std::vector<contents> contents::each_series() const {
  std::vector<contents> found;
  if (!bases.empty()) found.push_back(*this);
  for (const auto& base : every_base() | std::views::reverse) {
    const auto of = series_of(base.name);
    const auto shows_all = [&](const contents& one) {
      return !std::ranges::contains(one.other_log, of, &log_piece::series) &&
             std::ranges::none_of(one.other_bases, [&](const auto& other) { return series_of(other.name) == of; });
    };
    if (std::ranges::none_of(found, shows_all)) found.push_back(of_series(of));
  }
  std::ranges::reverse(found);
  return found;
}

std::vector<manifest> contents::every_base() const {
  auto found = other_bases;
  found.insert(found.end(), bases.begin(), bases.end());
  std::ranges::sort(found, {}, &manifest::name);
  return found;
}

zxid_t contents::end_of(const manifest& m) const {
  const auto behind = pieces_after(m.last, log);
  return behind.empty() ? m.last : behind.back().last;
}

zxid_t contents::last_listed() const {
  zxid_t last = 0;
  for (const auto& base : bases) last = std::max(last, base.last);
  for (const auto& piece : log) last = std::max(last, piece.last);
  return last;
}

zxid_t contents::last_of_unfinished_successor() const {
  const auto own = timelines.find(series);
  const auto renewed_ms = own != timelines.end() && own->second.lease ? own->second.lease->written_ms : INT64_MIN;
  zxid_t last = 0;
  for (const auto& [other, state] : timelines) {
    const bool is_outlived = state.lease && renewed_ms > state.lease->expires_ms;
    if (other > series && !state.has_manifest && !is_outlived) last = std::max(last, state.last);
  }
  return last;
}

void contents::require_newest() const {
  for (const auto& [name, problem] : unreadable | std::views::reverse)
    if (series_of(name) == series && (bases.empty() || name > described_by(bases.back())))
      throw unreadable_file("the newest manifest cannot be read: " + problem);
}

// ---- reading

saved_file::saved_file(fetched file, std::string place, std::optional<secret> s, throttle* pace)
    : file_(std::move(file)), place_(std::move(place)), secret_(std::move(s)), throttle_(pace) {}

void saved_file::check_sum(const manifest& m, const progress& told) const {
  pieces file(file_.file(), told, throttle_);
  if (file.size() != m.bytes)
    throw corrupted_file(place_ + ": has " + std::to_string(file.size()) + " bytes instead of " +
                         std::to_string(m.bytes) + "; restore another backup with --backup=NAME, and take a new one");
  sha256 sum;
  for (auto piece = file.next(); !piece.empty(); piece = file.next()) sum.add(piece);
  if (sum.text() != m.sha256)
    throw corrupted_file(place_ +
                         ": the file is corrupted: its checksum differs from the manifest; restore another backup with "
                         "--backup=NAME, and take a new one");
}

void saved_file::read(const std::function<void(container_reader&)>& f, const progress& told) const {
  pieces file(file_.file(), told, throttle_);
  try {
    opener plain(secret_, [&] { return file.next(); });
    container_reader parts([&] { return plain.next(); });
    f(parts);
  } catch (const storage_error&) {
    throw;
  } catch (const missing_key& e) {
    // The status shows this text without a login, so it omits the location of the repository.
    throw unreadable_file(std::string(key_problem_prefix) + fs::path(place_).filename().string() + ": " + e.what(),
                          problem_kind::key_mismatch);
  } catch (const std::runtime_error& e) {
    throw corrupted_file(place_ + ": " + e.what());
  } catch (const kj::Exception& e) {
    // The checksum is at the end of the file, so a corrupted transaction is decoded first.
    throw corrupted_file(place_ + ": a transaction is malformed: " + e.getDescription().cStr());
  }
}

secret read_secret(const fs::path& key_file) {
  const auto fd = persistence::open_file(key_file, O_RDONLY);
  try {
    return secret(persistence::read_at(fd, key_file, longest_text, 0));
  } catch (const std::runtime_error& e) {
    throw storage_error(key_file.string() + ": " + e.what());
  }
}

// ---- writing

/// A file that is made in the target's scratch, and goes unless it is put.
class store::making {
 public:
  making(store& of, std::size_t flushed_at_once, compression how = compression::normal)
      : store_(of),
        name_(unique_name(of.target_->scratch())),
        file_(std::make_unique<persistence::new_file>(name_, flushed_at_once)),
        sealed_(of.secret_ ? std::make_unique<sealer>(*of.secret_, [this](std::string_view b) { write(b); }) : nullptr),
        parts_([this](std::string_view b) { sealed_ ? sealed_->write(b) : write(b); }, how) {}
  ~making() {
    std::error_code ignored;
    if (!file_) fs::remove(name_, ignored);
  }
  making(const making&) = delete;
  making& operator=(const making&) = delete;

  const fs::path& name() const { return name_; }
  container_writer& parts() { return parts_; }
  /// Compressed at once, so that no step is longer than another.
  void add_in_a_step(part what, std::string_view bytes) {
    parts_.add(what, bytes);
    parts_.flush();
    store_.step_done();
  }
  void finish(std::string_view label = {}) {
    parts_.finish(label);
    if (sealed_) sealed_->finish();
    bytes_ = file_->size();
    file_->finish();
    file_.reset();
  }
  std::uint64_t bytes() const { return bytes_; }
  std::string sum() { return sum_.text(); }
  void put(const std::string& name) {
    or_unreadable([&] { store_.target_->put(name_, name); });
  }

 private:
  static fs::path unique_name(const fs::path& directory) {
    static std::atomic<unsigned> number{0};
    return directory / ("new-" + std::to_string(::getpid()) + "-" + std::to_string(++number));
  }
  void write(std::string_view bytes) {
    file_->write(bytes);
    sum_.add(bytes);
  }

  store& store_;
  fs::path name_;
  std::unique_ptr<persistence::new_file> file_;
  sha256 sum_;
  std::uint64_t bytes_ = 0;
  std::unique_ptr<sealer> sealed_;
  container_writer parts_;
};

store::store(std::unique_ptr<target> t, std::optional<secret> s) : target_(std::move(t)), secret_(std::move(s)) {}

void store::step_done() const {
  if (throttle_ != nullptr) throttle_->pause();
}

std::vector<std::string> store::file_names() const {
  return or_unreadable([this] { return target_->list(); });
}

std::vector<std::string> store::complete_file_names() const {
  auto names = file_names();
  // A listing that is cut short loses this name first, because the files of the first series sort before it.
  if (std::ranges::any_of(names, is_repository_file)) await_in_listing(repository_id_name, names);
  if (!std::ranges::all_of(names, is_old_series, series_of)) await_in_listing(last_file_name, names);
  return names;
}

std::vector<std::string> store::file_names_with(const std::string& name) const {
  auto names = complete_file_names();
  await_in_listing(name, names);
  return names;
}

void store::await_in_listing(const std::string& name, std::vector<std::string>& names) const {
  constexpr int max_waits = 8;
  if (std::ranges::contains(names, name) || !can_download(name)) return;
  // Another writer may have added the file since the caller's listing, so the first attempt does not wait.
  for (int waits = 0; waits <= max_waits; ++waits) {
    if (waits != 0) target_->wait_for_listing();
    names = file_names();
    if (std::ranges::contains(names, name)) return;
  }
  if (!can_download(name)) return;  // It has been merged or pruned meanwhile.
  throw unreadable_file("the repository's operation `list` does not work: it gives " + std::to_string(names.size()) +
                            " names, but omits " + name +
                            ", so a restore would miss transactions; make it list all files, without a limit",
                        problem_kind::faulty_operation);
}

bool store::can_download(const std::string& name) const try {
  return !get_text(name).empty();  // Some commands leave an empty file in place of a missing one.
} catch (const storage_error&) {
  return false;
}

void store::remove_file(const std::string& name) {
  or_unreadable([&] { target_->remove(name); });
}

void store::mark_corrupted(const std::string& name, bool corrupted) {
  if (corrupted)
    put_text(name + corruption_suffix, "A restore test has found " + name + " corrupted.\n");
  else
    remove_file(name + corruption_suffix);
}

contents store::list(std::optional<series_id> series) {
  auto all = list_readable();
  if (series && *series != all.series) all = all.of_series(*series);
  all.require_newest();
  return all;
}

contents store::list_with(const std::string& name) {
  auto all = read_listing(file_names_with(name)).of_series(series_of(name));
  all.require_newest();
  return all;
}

contents store::list_readable() { return read_listing(complete_file_names()); }

contents store::read_listing(const std::vector<std::string>& listed) {
  auto all = read_manifests(listed);
  // A manifest that was pruned after the listing is not unreadable, and the rest of that listing is outdated too.
  while (!all.unreadable.empty()) {
    const auto names = file_names();
    const auto is_listed = [&](const auto& problem) { return std::ranges::count(names, problem.first) != 0; };
    if (std::ranges::all_of(all.unreadable, is_listed)) break;
    all = read_manifests(names);
  }
  return all;
}

contents store::read_manifests(const std::vector<std::string>& names) {
  contents out;
  const std::set<std::string> there(names.begin(), names.end());
  out.timelines = read_timelines(names);
  out.is_repository = is_repository(names);
  out.has_id = there.contains(repository_id_name);
  out.has_test_record = there.contains(test_record_name);
  for (const auto& name : there) {
    if (name.ends_with(corruption_suffix)) {
      const auto marked = name.substr(0, name.rfind('.'));
      if (is_repository_file(marked)) out.corrupted.insert(marked);
    }
    if (const auto piece = parse_log_name(name)) out.log.push_back(*piece);
    if (is_backup_name(name, ".backup") && !there.contains(fs::path(name).replace_extension(".json").string()))
      out.unfinished.push_back(name);
    if (is_backup_name(name, ".claim")) out.claims.push_back(name);
    if (is_backup_name(name, pin_suffix)) out.pinned.insert(name.substr(0, name.rfind('.')));
    if (!is_backup_name(name, ".json")) continue;
    try {
      auto at = known_.find(name);
      if (at == known_.end()) {
        const auto m = parse_manifest(get_text(name));
        if (described_by(m) != name) throw std::runtime_error("the manifest describes another backup: " + m.name);
        at = known_.emplace(name, m).first;
      }
      if (!there.contains(at->second.file_name()))
        throw std::runtime_error(at->second.file_name() + " is missing, so this backup cannot be restored");
      out.bases.push_back(at->second);
    } catch (const storage_error& e) {
      out.problems.emplace_back(e.what());
      out.unreadable[name] = out.problems.back();
    } catch (const newer_format& e) {
      out.problems.push_back(target_->place(name) + ": " + e.what());
      out.unreadable[name] = out.problems.back();
    } catch (const std::runtime_error& e) {
      out.problems.push_back(target_->place(name) + ": " + e.what());
    }
  }
  const auto heads = heads_of(out.timelines);
  return out.of_series(heads.empty() ? 0 : heads.front());
}

timeline_states store::read_timelines(const std::vector<std::string>& names) const {
  timeline_states all;
  for (const auto& name : names) {
    const auto series = series_of(name);
    if (const auto piece = parse_log_name(name)) all[series].last = std::max(all[series].last, piece->last);
    if (name == retirement_name(series)) all[series].retired = parse_retirement(get_text_unless_gone(name));
    if (series != 0 && is_lease_name(name)) all[series].has_lease = true;
    if (!is_backup_name(name, ".json")) continue;
    all[series].last = std::max(all[series].last, last_zxid_in_name(name));
    all[series].has_manifest = true;
  }
  if (std::ranges::contains(names, lease_name(0))) all[last_old_series(all)].has_lease = true;
  if (all.size() > 1) read_leases(all);
  return all;
}

void store::read_leases(timeline_states& all) const {
  for (auto& [series, state] : all)
    if (state.has_lease && !state.lease) state.lease = parse_lease(get_text_unless_gone(lease_name(series)));
}

std::string store::get_text_unless_gone(const std::string& name) const try {
  return get_text_unless_frozen(name);
} catch (const storage_error& e) {
  if (has(name)) throw unreadable_file(e.what());
  return {};
}

void store::retire(series_id series, const retirement& state) {
  put_text(retirement_name(series), to_json(state));
  file_names_with(retirement_name(series));
}

store::prepared_base store::prepare_base(const node_files& node, zxid_t committed, std::int64_t now_ms,
                                         const progress& told, series_id series) {
  target_->remove_unfinished();
  auto file = std::make_shared<making>(
      *this, node.gently ? persistence::new_file::small_flushes : persistence::new_file::large_flushes,
      compression_for(node));
  std::pair<std::uint64_t, std::uint64_t> reached{0, 1};
  const auto report = [&] { told(reached.first, reached.second); };
  // The spool is not paced, because the node cannot reuse the pages of its log meanwhile.
  log_spool log(file->name().string() + "-log", secret_, report);
  auto m = read_node(node, committed, now_ms, file->parts(), log, [&](std::uint64_t done, std::uint64_t total) {
    step_done();
    reached = {done, total};
    report();
  });
  file->finish();
  m.name.insert(0, base_prefix(series));
  m.bytes = file->bytes();
  m.sha256 = file->sum();
  m.key = key_id();
  return {std::move(m), std::move(file)};
}

void store::upload_base(prepared_base& base, const contents& all, bool replace) {
  auto& m = base.described;
  const auto* same = find_same_moment(all, m.name);
  if (same == nullptr || same->key != m.key || replace || all.corrupted.contains(same->file_name())) {
    if (all.bases.empty() && !is_old_series(series_of(m.name))) put_text(last_file_name, last_file_text);
    base.claim = claim_for(m);
    put_text(base.claim, m.source + " is uploading a base backup.\n");
    try {
      m.name = claimed_name(base.claim, list_with(base.claim));
      base.file->put(m.file_name());
      read_back(*this, m);  // The callers deal with a file that retention has taken for abandoned.
    } catch (const unreadable_file&) {
      // Each encrypted attempt has its own claim, which would deny the plain name to the next. Other claims may be shared.
      if (!m.key.empty()) withdraw_claim(base.claim);
      throw;
    }
    return;
  }
  // Nothing was written since that backup, which lacks at most the identity.
  const auto history = m.history;
  base.is_listed = same->history.id == history.id || history.id == 0;
  m = *same;
  if (!base.is_listed) m.history = history;
}

void store::publish_base(const prepared_base& base) {
  if (base.is_listed) return;
  put_text(described_by(base.described), to_json(base.described));
  known_.erase(described_by(base.described));
  // Once a later backup is listed, `prune` takes a file without a manifest for abandoned. Both sides check after their own step.
  const auto names = file_names_with(described_by(base.described));
  const auto is_later = [&](const std::string& name) {
    return is_backup_name(name, ".json") && name > described_by(base.described);
  };
  if (std::ranges::count(names, base.described.file_name()) == 0 && std::ranges::any_of(names, is_later))
    remove_file(described_by(base.described));
  if (base.claim.empty()) return;
  if (std::ranges::count(names, base.described.file_name() + corruption_suffix) != 0)
    mark_corrupted(base.described.file_name(), false);
  withdraw_claim(base.claim);
}

void store::withdraw_claim(const std::string& claim) try { remove_file(claim); } catch (const unreadable_file&) {
  return;
}

manifest store::take(const node_files& node, zxid_t committed, std::int64_t now_ms, const progress& told) {
  auto base = prepare_base(node, committed, now_ms, told);
  upload_base(base, list(), false);
  publish_base(base);
  return base.described;
}

log_piece store::add_log(zxid_t after, const log_records& records, const lineage& of, epoch_id previous,
                         series_id series) {
  making file(*this, persistence::new_file::small_flushes);
  std::string part;
  for (const auto& r : records) {
    append_record(part, r);
    if (part.size() < gentle_step_bytes) continue;
    file.add_in_a_step(part::records, part);
    part.clear();
  }
  if (!part.empty()) file.parts().add(part::records, part);
  file.finish(to_label(of, previous));
  const log_piece out{after, records.back().zxid, series};
  file.put(out.name());
  return out;
}

log_piece store::merge(const std::vector<log_piece>& all) {
  making file(*this, persistence::new_file::small_flushes);
  lineage merged;
  epoch_id previous = 0;
  for (const auto& piece : all)
    open(piece).read(
        [&](container_reader& parts) {
          for (auto next = parts.next(); next; next = parts.next()) file.add_in_a_step(next->first, next->second);
          const auto own = parse_label(parts.label());
          if (conflicts(relate(merged, own)))
            throw std::runtime_error("the file is of another ensemble than the log before it");
          if (own.history.id != 0) merged = own;
          if (piece == all.front()) previous = previous_epoch_id(parts.label());
        },
        no_progress);
  file.finish(to_label(merged, previous));
  const log_piece out{all.front().after, all.back().last, all.back().series};
  file.put(out.name());
  if (read_back(*this, out))
    for (const auto& piece : all) remove(piece);
  return out;
}

bool store::can_read(const manifest& base) const {
  if (base.key.empty()) return !secret_ || secret_->allows_unencrypted();
  return secret_ && has_key(secret_->ids(), base.key);
}

std::string store::omit_backups_without_key(contents& all) const {
  const auto last =
      std::find_if(all.bases.rbegin(), all.bases.rend(), [this](const manifest& base) { return !can_read(base); });
  if (last == all.bases.rend() || last == all.bases.rbegin()) return {};
  auto warning = "the backups up to " + last->name + " and their log are left out, because that backup needs " +
                 key_text(last->key);
  if (last->key.empty()) warning += "; if you trust these unencrypted files, add --allow-unencrypted";
  all.bases.erase(all.bases.begin(), last.base());
  return warning;
}

saved_file store::open(const manifest& m) const {
  if (secret_ && !m.key.empty() && !can_read(m))
    throw unreadable_file(std::string(key_problem_prefix) + "the backup " + m.name + " is encrypted with the key " +
                              m.key + "; add that key to the key file",
                          problem_kind::key_mismatch);
  return fetch(m.file_name());
}

saved_file store::open(const log_piece& piece) const { return fetch(piece.name()); }

void store::read_ahead(const std::vector<log_piece>& log) const {
  if (gentle()) return;
  std::vector<std::string> names;
  names.reserve(log.size());
  for (const auto& piece : log) names.push_back(piece.name());
  target_->read_ahead(names);
}

saved_file store::fetch(const std::string& name) const {
  return {or_unreadable([&] { return target_->get(name); }), target_->place(name), secret_, throttle_};
}

// ---- small files

void store::put_text(const std::string& name, const std::string& text) {
  const auto made = target_->scratch() / ("new-" + std::to_string(::getpid()) + "-" + name);
  persistence::new_file file(made);
  file.write(text);
  file.finish();
  try {
    or_unreadable([&] { target_->put(made, name); });
  } catch (...) {
    std::error_code ignored;
    fs::remove(made, ignored);
    throw;
  }
}

std::string store::get_text(const std::string& name) const {
  const auto file = or_unreadable([&] { return target_->get(name); });
  const auto fd = persistence::open_file(file.file(), O_RDONLY);
  return persistence::read_at(fd, file.file(), longest_text, 0);
}

std::string store::get_text_unless_frozen(const std::string& name) const try {
  return get_text(name);
} catch (const frozen_file&) {
  return {};
}

bool store::has(const std::string& name) const {
  const auto names = file_names();
  return std::find(names.begin(), names.end(), name) != names.end();
}

std::optional<test_record> store::last_test_record() const {
  if (!has(test_record_name)) return {};
  return read_test_record();
}

std::optional<test_record> store::read_test_record() const { return parse_test_record(get_text(test_record_name)); }

void store::store_test_record(const test_record& p) { put_text(test_record_name, to_json(p)); }

// ---- removing

void store::set_pinned(const std::string& base_name, bool pinned) {
  if (pinned)
    put_text(base_name + pin_suffix, "Retention does not remove the backup " + base_name + ".\n");
  else
    remove_file(base_name + pin_suffix);
  // Only a pin that the listing shows has any effect.
  if (!pinned || std::ranges::contains(file_names_with(base_name + pin_suffix), base_name + pin_suffix)) return;
  refuse_upload(base_name + pin_suffix);
}

std::vector<manifest> store::prune(const retention& rule, std::int64_t now_ms, std::optional<series_id> series) {
  const auto all = list(series);
  const auto plan = plan_retention(all, rule, now_ms);
  const auto& old = plan.expired;
  for (const auto& m : old) {
    remove_file(described_by(m));  // first: without it there is no backup
    remove_file(m.file_name());
    known_.erase(described_by(m));
  }
  if (!old.empty() && !all.problems.empty())
    for (const auto& name : orphaned_manifests(file_names(), old.back()))
      if (!plan.spared.contains(series_of(name))) remove_file(name);
  for (const auto& piece : plan.unneeded_log) remove(piece);
  // An upload after the newest backup may be in progress.
  const auto is_left_over = [&](const std::string& name, std::string_view start) {
    if (all.bases.empty() || plan.spared.contains(series_of(name))) return false;
    return plan.ended.contains(series_of(name)) || name < start;
  };
  const auto newest = all.bases.empty() ? "" : all.bases.back().name;
  for (const auto& name : all.unfinished) {
    if (!is_left_over(name, newest)) continue;
    remove_file(name);
    const auto published_meanwhile = fs::path(name).replace_extension(".json").string();
    if (has(published_meanwhile)) remove_file(published_meanwhile);
  }
  for (const auto& claim : all.claims)
    if (is_left_over(claim, plain_name_of(newest))) remove_file(claim);
  for (const auto ended : plan.ended) {
    if (all.timelines.at(ended).has_lease) remove_file(lease_name(ended));
    if (all.timelines.at(ended).retired) remove_file(retirement_name(ended));
  }
  for (const auto& name : all.corrupted)
    if (!has(name)) mark_corrupted(name, false);
  target_->remove_unfinished();
  return old;
}

}  // namespace troupe::backup
