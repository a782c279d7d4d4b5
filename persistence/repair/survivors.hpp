#pragma once
/// What is left of an ensemble whose quorum is lost for good: the data directories of stopped nodes, whole or damaged, as far as
/// they can be read; and the tree that they hold together. Nothing is written to them.

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/progress.hpp"
#include "cluster/members/history_identity.hpp"
#include "cluster/tree/database.hpp"
#include "persistence/store/medium.hpp"
#include "persistence/store/state_store.hpp"
#include "schema/ids.hpp"

namespace troupe::persistence {

struct survivor {
  std::filesystem::path directory;
  std::string owner;                 ///< "node 1 of ensemble 'troupe'"
  std::vector<std::string> trouble;  ///< what can't be read; empty: all is whole
  bool has_checkpoint = false, has_log = false;
  zxid_t checkpoint = 0;
  zxid_t first = 0, last = 0;  ///< of the log: it begins behind `first`
  epoch_t current_epoch = 0, accepted_epoch = 0;
  std::int64_t last_ms = 0;  ///< the time of `last`; 0: unknown
  zab::history_identity history;
  std::uint64_t ensemble_id = 0;  ///< 0: the nodes of its ensemble have not agreed on an id
  epoch_chain epochs;             ///< of what is readable and known to be committed
};

class survivors {
 public:
  /// Throws storage_error if one of them is no data directory, or is in use. `progress` does not throw.
  explicit survivors(const std::vector<std::filesystem::path>&, const progress& = no_progress);
  /// For directories that the caller has checked, and on which no node can start meanwhile.
  survivors(const std::vector<std::filesystem::path>&, const std::function<medium&(const std::filesystem::path&)>&,
            const progress&);
  ~survivors();
  survivors(const survivors&) = delete;
  survivors& operator=(const survivors&) = delete;

  const std::vector<survivor>& list() const;
  /// Whose log is the newest, as an election compares them. Throws storage_error if none can be read.
  const survivor& newest() const;

  struct result {
    std::unique_ptr<tree::database> tree;
    std::vector<std::string> notes;  ///< what was taken from where, what is missing
    std::int64_t time_ms = 0;        ///< of the last transaction; 0: the checkpoint has it
    zxid_t lost_from = 0;  ///< from here on the newest log can't be read in any of them; 0: all of it could be
    std::size_t base = 0;  ///< the index of the directory whose checkpoint the tree began with
  };
  /// The tree at the end of the newest log: its damaged records, and a damaged checkpoint, are taken from the others.
  /// Throws storage_error if there is no checkpoint to begin with.
  result rebuild(const progress& = no_progress) const;
  /// Writes that tree to `into`, which is empty. A result can be written only once.
  void write(result&, state_store& into, const progress& = no_progress) const;
  /// Frees the tree of the last checkpoint that was checked, which `rebuild` would use instead of loading it again.
  void release_tree() const;
  /// Allows the directories to be replaced. Their open files stay readable.
  void unlock();

 private:
  struct opened;
  /// A part of one directory's log.
  struct stretch {
    std::size_t index;
    zxid_t last;
    bool leads_to_newer_log;
  };
  /// From the newest log that continues a tree at this transaction.
  std::optional<stretch> next_stretch(zxid_t after, bool is_committed, const std::vector<bool>& used_up) const;
  void add(const std::filesystem::path&, medium&, std::shared_ptr<void> lock, const progress&);

  std::vector<survivor> list_;
  std::vector<std::unique_ptr<opened>> opened_;  ///< in the order of the list
};

}  // namespace troupe::persistence
