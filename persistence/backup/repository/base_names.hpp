#pragma once
/// The names of base backups. Pure.
///
/// A repository cannot replace a backup and its manifest in one step, so no writer may overwrite the usable backup of another. A writer
/// first puts the claim EPOCH-ZXID_TOKEN.claim, and then lists the repository; of two writers, at least one sees the other. A writer
/// that is alone takes the plain name EPOCH-ZXID. Any other takes EPOCH-ZXID_SUFFIX, which earlier releases may ignore. The claim is
/// removed after the manifest is written. Pruning removes the claims that failed writers have left.

#include "persistence/backup/repository/store.hpp"

namespace troupe::backup {

/// Anybody may have put other files into the repository, and a name ends up in the operator's shell commands, so only names of
/// exactly these forms are ever read or removed.
bool is_backup_name(std::string_view file, std::string_view extension);
/// The series and the EPOCH-ZXID with which the name of a backup, of its files or of a claim begins.
std::string_view plain_name_of(std::string_view name);
zxid_t last_zxid_in_name(std::string_view name);
/// The newest backup with this plain name, or null.
const manifest* find_same_moment(const contents&, std::string_view plain_name);

std::string claim_for(const manifest&);
/// `all` was listed after the claim was put.
std::string claimed_name(const std::string& claim, const contents& all);

}  // namespace troupe::backup
