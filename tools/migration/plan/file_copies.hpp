#pragma once
/// The key stores, JAAS files and keytabs that the service gets a copy of. It must need nothing in ZooKeeper's folders, because a
/// purge of ZooKeeper's package deletes them. Other files that it can read stay where they are, because a job may renew them there.

#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tools/migration/plan/machine_facts.hpp"
#include "tools/migration/plan/node_conf_draft.hpp"

namespace troupe::migration {

class file_copies {
 public:
  file_copies() = default;
  /// Decides which files of the draft are copied, and changes nothing. `config` is the loaded draft.
  file_copies(const plan_input&, const node_conf_draft&, const node_config& config);

  /// The draft, with the paths that the copies have in `directory`.
  node_conf_draft applied_to(node_conf_draft, const std::filesystem::path& directory) const;
  /// The content of each copy, by its path in `directory`.
  std::map<std::filesystem::path, std::string> contents_in(const std::filesystem::path& directory) const;
  /// The name of each copy, by the path of its original.
  const std::map<std::filesystem::path, std::string>& names() const { return names_; }
  std::vector<std::string> steps(const file_lookups&) const;

 private:
  std::string with_copied_keytabs(std::string text, const std::filesystem::path& directory) const;

  std::map<std::filesystem::path, std::string> names_;
  std::map<std::filesystem::path, std::string> contents_;  ///< by the path of the original
  std::vector<std::filesystem::path> keytabs_;             ///< that are copied
  std::set<std::filesystem::path> jaas_files_;
};

/// Replaces one path with another wherever it ends a quoted value of a JAAS file.
std::string with_replaced_path(std::string text, const std::filesystem::path& from, const std::filesystem::path& to);

}  // namespace troupe::migration
