#include "persistence/backup/repository/corrupted_files.hpp"

#include <algorithm>

#include "persistence/backup/repository/log_sequence.hpp"
#include "persistence/backup/repository/test_findings.hpp"

namespace troupe::backup {

namespace {

/// Empty if `read` finds no corruption.
std::string corruption_in(const std::function<void()>& read) try {
  read();
  return {};
} catch (const corrupted_file& e) {
  return e.what();
}

bool any_file(const std::string& /*name*/) { return true; }

/// `is_intact` has the files that have been read, by name. They are not read again.
std::string update_marks(store& repository, const contents& all, const manifest& base,
                         const std::function<bool(const std::string&)>& is_wanted,
                         std::map<std::string, bool>& is_intact) {
  std::string first_problem;
  if (!repository.can_read(base)) return first_problem;
  const auto is_due = [&](const std::string& name) { return is_wanted(name) && !is_intact.contains(name); };
  const auto record = [&](const std::string& name, const std::string& problem) {
    if (first_problem.empty()) first_problem = problem;
    if (problem.empty() == all.corrupted.contains(name)) repository.mark_corrupted(name, !problem.empty());
    is_intact[name] = problem.empty();
  };
  const auto corruption_of = [&](const log_piece& file) {
    const auto read_through = [&](container_reader& parts) { read_log_of(base, parts); };
    return corruption_in([&] { repository.open(file).read(read_through, no_progress); });
  };
  if (is_due(base.file_name()))
    record(base.file_name(), corruption_in([&] { repository.open(base).check_sum(base, no_progress); }));
  // Files may overlap, and those that take the place of a corrupted file have to be read too.
  for (auto log = all.log;;) {
    auto due = pieces_after(base.last, log);
    std::erase_if(due, [&](const log_piece& file) { return !is_due(file.name()); });
    repository.read_ahead(due);
    for (const auto& file : due) {
      auto problem = corruption_of(file);
      // Commands that run at once may have mixed up their files. A second download runs alone.
      if (!problem.empty() && !repository.gentle()) problem = corruption_of(file);
      record(file.name(), problem);
    }
    const auto is_corrupted = [&](const log_piece& file) {
      const auto found = is_intact.find(file.name());
      return found != is_intact.end() && !found->second;
    };
    if (std::erase_if(log, is_corrupted) == 0) return first_problem;
  }
}

}  // namespace

std::string mark_corrupted_files(store& repository, const contents& all, const manifest& base) {
  std::map<std::string, bool> is_intact;
  return update_marks(repository, all, base, any_file, is_intact);
}

void mark_corrupted_files(store& repository, const contents& all, const manifest& base, test_findings& findings) {
  update_marks(repository, all, base, any_file, findings.is_intact[test_findings::owner_of(base)]);
}

void recheck_marked_files(store& repository, const contents& all) {
  const auto is_marked = [&](const std::string& name) { return all.corrupted.contains(name); };
  std::map<std::string, bool> is_intact;
  for (const auto& base : all.bases) update_marks(repository, all, base, is_marked, is_intact);
}

void clear_corruption_marks(store& repository, const contents& all, const manifest& base) {
  if (all.corrupted.contains(base.file_name())) repository.mark_corrupted(base.file_name(), false);
  for (const auto& file : pieces_after(base.last, all.log))
    if (all.corrupted.contains(file.name())) repository.mark_corrupted(file.name(), false);
}

contents without_marked_files(contents all) {
  for (auto* bases : {&all.bases, &all.other_bases})
    std::erase_if(*bases, [&](const manifest& base) { return all.corrupted.contains(base.file_name()); });
  std::erase_if(all.log, [&](const log_piece& file) { return all.corrupted.contains(file.name()); });
  return all;
}

coverage intact_coverage_of(contents all, zxid_t known_archived) {
  if (!all.corrupted.empty()) known_archived = std::max(known_archived, all.last_listed());
  return coverage_of(without_marked_files(std::move(all)), known_archived);
}

}  // namespace troupe::backup
