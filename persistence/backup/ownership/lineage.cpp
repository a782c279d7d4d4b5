#include "persistence/backup/ownership/lineage.hpp"

#include <algorithm>
#include "base/hex.hpp"
#include "persistence/backup/repository/sha256.hpp"

namespace troupe::backup {

namespace {

constexpr std::string_view previous_epoch_line = "\nafter epoch ";

}  // namespace

std::uint64_t derived_id(std::string_view text) {
  sha256 sum;
  sum.add(text);
  return std::max<std::uint64_t>(parse_hex_digits(sum.text().substr(0, 16)).value(), 1);
}

zab::history_identity repository_ancestor(std::uint64_t repository_id) {
  return {repository_id == 0 ? 0 : derived_id("repository " + std::to_string(repository_id))};
}

zab::history_identity parent_identity(const manifest& base, std::uint64_t repository_id) {
  return base.history.id != 0 ? base.history : repository_ancestor(repository_id).child(derived_id(base.sha256), 0);
}

std::string history_id_text(const zab::history_identity& history) {
  return history.id == 0 ? "unknown" : to_hex_digits(history.id, 16);
}

std::string to_label(const lineage& of, epoch_id previous) {
  auto label = of.history.id == 0 ? "" : of.history.text() + "\n" + of.mark.text();
  if (previous != 0) label.append(previous_epoch_line).append(to_hex_digits(previous));
  return label;
}

epoch_id previous_epoch_id(std::string_view label) {
  const auto line = label.find(previous_epoch_line);
  if (line == std::string_view::npos) return 0;
  return static_cast<epoch_id>(parse_hex_digits(label.substr(line + previous_epoch_line.size())).value_or(0));
}

lineage parse_label(std::string_view label) {
  label = label.substr(0, label.find(previous_epoch_line));
  if (label.empty()) return {};
  const auto end = label.find('\n');
  const auto history = zab::parse_history_identity(label.substr(0, end));
  if (!history || end == std::string_view::npos) throw std::runtime_error("the file has a malformed history id");
  return {*history, std::string(label.substr(end + 1))};
}

void require_log_of(const manifest& base, std::string_view label) {
  const auto log = parse_label(label);
  if (!conflicts(relate(lineage_of(base), log))) return;
  throw std::runtime_error("the file is of another ensemble (history " + history_id_text(log.history) +
                           ") than the backup " + base.name + " (history " + history_id_text(base.history) + ")");
}

}  // namespace troupe::backup
