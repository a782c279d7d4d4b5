#pragma once
/// The file NAME.corrupted records that a restore test has found the file NAME corrupted, so that no list offers the moments that need it.
/// A restore still tries a marked file if it has no other, because the operator may have put it back. Earlier releases ignore the marks.

#include "persistence/backup/repository/coverage.hpp"
#include "persistence/backup/repository/store.hpp"

namespace troupe::backup {

/// Reads a base backup and its log without building a tree, and updates their marks. Returns the first problem, or an empty text.
std::string mark_corrupted_files(store&, const contents&, const manifest&);
/// Reads only the marked files, and removes the marks of those that are intact.
void recheck_marked_files(store&, const contents&);
/// For a base backup that has passed a restore test.
void clear_corruption_marks(store&, const contents&, const manifest&);
contents without_marked_files(contents);
/// As coverage_of, with the marked files counted as lost.
coverage intact_coverage_of(contents, zxid_t known_archived = 0);

}  // namespace troupe::backup
