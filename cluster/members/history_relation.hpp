#pragma once
/// How two histories are related. Peers, backups, restore and undelete all ask here. Pure.
///
/// Compare only what is committed. An uncommitted tail may still be truncated, so it is not a fork.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/log_record.hpp"
#include "cluster/members/history_identity.hpp"
#include "cluster/members/restore_id.hpp"
#include "schema/epoch_chain.hpp"

namespace troupe::zab {

/// What our history is to theirs.
enum class relation : std::uint8_t {
  same,
  ancestor,    ///< Theirs has all of ours, and more.
  descendant,  ///< Ours has all of theirs, and more.
  fork,        ///< Each has a transaction that the other lacks.
  foreign,     ///< Nothing shows a common origin.
  unknown,  ///< The shorter one ends below feature level 7, or before the oldest epoch that the longer one remembers.
};

/// No transaction log can hold both histories.
constexpr bool conflicts(relation found) { return found == relation::fork || found == relation::foreign; }

struct history {
  history_identity identity{};  ///< Only tells a fork from a foreign history.
  epoch_chain epochs{};
};

relation relate(const history& ours, const history& theirs);

/// The history that data belongs to, and the restore or recovery that began it.
struct lineage {
  history_identity history{};
  restore_id mark{};
};

/// By the ids alone, wherever the two end. `same`: they are of one timeline, which continues under a new history id when nodes found
/// an ensemble on standalone or restored data. `unknown`: only the marks differ.
relation relate(const lineage& ours, const lineage& theirs);

/// True if the two are equal, if one descends from the other, or if they have a common ancestor.
bool are_related(const history_identity&, const history_identity&);
/// The last transaction that both chains have; 0 if they show none.
zxid_t last_common_zxid(const epoch_chain&, const epoch_chain&);

/// Throws kj::Exception if the payload is not a transaction.
epoch_id epoch_id_of(const log_record&);

/// "ID:FIRST-LAST ID:FIRST-LAST", in hexadecimal, with at most 47 bytes for each span.
std::string epochs_text(const epoch_chain&);
/// Returns nothing unless the entire text is well-formed.
std::optional<epoch_chain> parse_epochs(std::string_view text);

}  // namespace troupe::zab
