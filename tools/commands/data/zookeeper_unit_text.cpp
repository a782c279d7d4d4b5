#include "tools/commands/data/zookeeper_unit_text.hpp"

#include <filesystem>
#include <set>

#include "actors/config/zookeeper_folders.hpp"
#include "actors/config/zookeeper_unit.hpp"
#include "base/text.hpp"
#include "cluster/status/commands.hpp"

namespace troupe::tools {

namespace {

constexpr auto local_units_dir = "/etc/systemd/system";

std::string unit_word(const std::string& unit) {
  return status::shell_word(std::filesystem::path(unit).stem().string());
}

/// A mask is a link at the place of that file.
bool can_be_masked(const std::string& unit) {
  std::error_code ignored;
  return !std::filesystem::is_regular_file(std::filesystem::path(local_units_dir) / unit, ignored);
}

/// A drop-in cannot remove a dependency, so this edits the file. A package's file is copied first, because updates replace it.
std::string remove_dependency_line(const std::filesystem::path& file, const std::string& unit) {
  std::string pattern = "(=|\\s)";
  for (const char letter : unit)
    pattern += letter == '.' || letter == '\\' ? std::string{'\\', letter} : std::string{letter};
  pattern += "(\\s|$)";
  const auto script = "/^\\s*(Requires|Requisite|BindsTo|PartOf|Wants)\\s*=/ s/" + pattern +
                      "/\\1/; /^\\[Unit\\]/a After=troupe.service";
  const bool is_drop_in = file.extension() == ".conf";
  auto edited = file;
  std::string copy;
  if (!is_within(file, local_units_dir)) {
    edited = local_units_dir / (is_drop_in ? file.parent_path().filename() / file.filename() : file.filename());
    copy =
        "install -D -m 644 " + status::shell_word(file.string()) + " " + status::shell_word(edited.string()) + " && ";
  }
  return copy + "sed -E -i --follow-symlinks " + status::shell_word(script) + " " +
         status::shell_word(edited.string()) + " && systemctl daemon-reload";
}

}  // namespace

std::string stop_zookeeper_line(const std::string& unit) {
  return std::string("systemctl ") + (can_be_masked(unit) ? "mask" : "disable") + " --now " + unit_word(unit);
}

/// For a unit that systemd generates from an init script, `enable --now` starts nothing. Such a unit also counts as active after
/// its server has exited, so `start` is not enough.
std::string start_zookeeper_line(const std::string& unit) {
  const auto name = unit_word(unit);
  return "systemctl unmask " + name + " && systemctl enable " + name + " && systemctl restart " + name;
}

std::string dependent_units_text(const std::string& unit) {
  std::set<std::string> names;
  std::string lines;
  for (const auto& dependent : unit_files().dependents_of(unit, !can_be_masked(unit))) {
    names.insert(dependent.name);
    lines += "\n  " + remove_dependency_line(dependent.file, unit);
  }
  if (names.empty()) return {};
  return "these units depend on " + unit + ": " + joined(names, ", ") +
         ". systemd would stop them together with ZooKeeper, or start ZooKeeper again for them. Remove that dependency "
         "first, also from the automation that writes these files. Run these lines. They restart no service:" +
         lines;
}

}  // namespace troupe::tools
