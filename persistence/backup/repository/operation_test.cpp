#include "persistence/backup/repository/operation_test.hpp"

#include <algorithm>

#include "base/hex.hpp"

namespace troupe::backup {

namespace {

constexpr std::string_view test_file_prefix = "write-test-";
constexpr std::size_t test_file_digits = 16;

/// Other names must never reach a command, because the shell would interpret them.
bool is_abandoned_test_file(const std::string& name, std::int64_t now_ms) {
  constexpr std::int64_t day_ms = 86'400'000;
  return name.starts_with(test_file_prefix) && name.size() == operation_test_file(0, 0).size() &&
         name.find_first_not_of("0123456789abcdef", test_file_prefix.size()) == std::string::npos &&
         name < operation_test_file(std::max<std::int64_t>(now_ms - day_ms, 0), 0);
}

}  // namespace

std::string operation_verdict::text() const {
  const std::string subject = "the repository's operation ";
  switch (faulty) {
    case operation::none:
      break;
    case operation::write:
      return subject + "`put` does not work: a new file cannot be written; check that command or permission";
    case operation::read:
      return subject + "`get` does not return the file that `put` has just written; check both commands or permissions";
    case operation::list:
      return subject +
             "`list` does not work: it omits a new file, so a restore would miss transactions; make it list all "
             "files, without a limit";
    case operation::overwrite:
      return subject +
             "`put` does not overwrite a file, so the lease cannot show that this ensemble "
             "runs; let `put` replace existing files";
    case operation::remove:
      return subject +
             "`remove` does not work, so old backups stay, and the repository grows; check that command or permission";
  }
  return {};
}

std::string operation_test_file(std::int64_t now_ms, std::uint64_t random) {
  return std::string(test_file_prefix) + to_hex_digits(static_cast<std::uint64_t>(now_ms), test_file_digits) +
         to_hex_digits(random, test_file_digits);
}

operation_verdict test_operations(store& repository, const std::string& file, std::int64_t now_ms) {
  const std::string first = "Troupe tests the repository's operations with this file.\n";
  const auto second = first + std::to_string(now_ms) + "\n";
  // A repository that does not remove files still has the file of this writer's last test.
  const bool is_left_over = repository.has(file);
  operation_verdict verdict;
  const auto attempt = [&](operation tried, const auto& works) {
    try {
      if (works()) return;
      if (verdict.faulty == operation::none) verdict = {tried};
    } catch (const persistence::storage_error& e) {
      if (verdict.faulty == operation::none) verdict = {tried, e.what()};
    }
  };
  if (!is_left_over) {
    attempt(operation::write, [&] {
      repository.put_text(file, first);
      return true;
    });
    if (verdict.prevents_backups()) return verdict;
    attempt(operation::read, [&] { return repository.get_text(file) == first; });
  }
  auto names = repository.file_names();
  attempt(operation::list, [&] {
    return std::ranges::contains(names, file) || std::ranges::contains(repository.file_names_with(file), file);
  });
  attempt(operation::overwrite, [&] {
    repository.put_text(file, second);
    return repository.get_text(file) == second;
  });
  attempt(operation::remove, [&] {
    repository.remove_file(file);
    return !repository.has(file) || !repository.can_download(file);  // The listing may lag.
  });
  if (verdict.faulty != operation::none) return verdict;
  for (const auto& name : names)
    if (name != file && is_abandoned_test_file(name, now_ms)) repository.remove_file(name);
  return verdict;
}

}  // namespace troupe::backup
