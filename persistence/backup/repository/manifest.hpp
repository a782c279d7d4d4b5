#pragma once
/// What is known of a base backup: NAME.json beside NAME.backup. It is written last, so that a backup without one is none.
/// Between base backups the log is archived: AFTER-LAST.log, with the transactions after the one zxid up to the other.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <stdexcept>
#include "cluster/members/history_identity.hpp"
#include "persistence/backup/repository/series.hpp"
#include "schema/epoch_chain.hpp"
#include "schema/ids.hpp"
#include "schema/levels.hpp"

namespace troupe::backup {

/// "ID=HOST:PORT" for each member of an ensemble. A standalone node has none.
using member_addresses = std::vector<std::string>;

/// An earlier series whose files, up to this transaction, are read together with those of a later series.
struct inherited_series {
  series_id series = 0;
  zxid_t last = 0;
};

struct manifest {
  std::string name;                             ///< "00000003-0000000300000abc": the epoch, the last zxid
  std::string source;                           ///< whose data they are: "node 1 of ensemble 'troupe'"
  std::string ensemble;                         ///< its name
  std::int64_t taken_ms = 0;                    ///< since 1970
  epoch_t epoch = 0;                            ///< that the node had accepted
  zxid_t checkpoint = 0, last = 0;              ///< it can be restored as of each transaction from the one to the other
  std::int64_t checkpoint_ms = 0, last_ms = 0;  ///< when these were made, by the leader's clock; 0: not known
  std::uint64_t rows = 0, records = 0;
  std::uint64_t digest = 0;     ///< of the rows (persistence/checkpoint/state_sum.hpp)
  std::uint64_t bytes = 0;      ///< of the file
  std::string sha256;           ///< of the file, as sha256sum prints it
  std::string key;              ///< which one encrypts it (secret::id); empty: none
  level_t level = first_level;  ///< of the rows: releases that know less can't read them
  /// The mark of the restore or recovery that founded the ensemble; empty: there was none.
  std::string timeline{};
  zab::history_identity history{};
  std::uint64_t instance = 0;  ///< of the data directory that was backed up; only in a backup without a history id
  epoch_chain epochs{};        ///< up to `last`; empty below feature level 7
  std::vector<inherited_series> parents{};  ///< oldest first
  member_addresses members{};

  std::string file_name() const { return name + ".backup"; }
};

/// A later release wrote the manifest. The backup may well be intact.
class newer_format : public std::runtime_error {
 public:
  using runtime_error::runtime_error;
};

std::string to_json(const manifest&);
/// Throws std::runtime_error with what is wrong.
manifest parse_manifest(std::string_view json);

std::string name_of(epoch_t, zxid_t last);

/// The last restore test that passed. It is stored as proof.json.
struct test_record {
  std::int64_t verified_ms = 0;
  std::string name;  ///< of the base backup
  zxid_t last = 0;   ///< the log was replayed up to it
  /// When `troupe backup verify` has failed since then; 0: it has not. This asks the ensemble for a restore test.
  std::int64_t failed_ms = 0;
};
std::string to_json(const test_record&);
/// Nothing: it is none.
std::optional<test_record> parse_test_record(std::string_view json);

/// A file of the log.
struct log_piece {
  zxid_t after = 0, last = 0;
  series_id series = 0;
  std::string name() const;
  bool operator==(const log_piece&) const = default;
};
/// Nothing: it is the name of something else.
std::optional<log_piece> parse_log_name(std::string_view file);

/// The pieces of one series that lead on from a zxid, in their order. Others, of a history that was left by a restoration, do not.
std::vector<log_piece> pieces_after(zxid_t, std::vector<log_piece>);

}  // namespace troupe::backup
