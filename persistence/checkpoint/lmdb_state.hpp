#pragma once
/// The checkpoint in LMDB. DIR/state/data.mdb has a table for each of tree::table (key -> stored form, state_chunk.hpp)
/// and `checkpoint` with one entry, under 0 (checkpoint_record.hpp), which says what the rows amount to. Each write and
/// install brings that up to date; a load refuses rows that do not amount to it, and a checkpoint that lacks a row is not
/// given to a learner. A file of an older release has no sum: its rows are taken as they are, and the next write or
/// install adds it.
///
/// A checkpoint is one LMDB transaction. One that comes in parts, and an install, go to a second file that replaces the first. So a
/// crash leaves the former checkpoint or the new one. Meanwhile the former one can be read, and a `write` abandons an install.

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/progress.hpp"
#include "cluster/tree/slabs.hpp"
#include "persistence/checkpoint/checkpoint_record.hpp"
#include "persistence/store/medium.hpp"
#include "persistence/store/state_chunk.hpp"
#include "persistence/store/state_store.hpp"

namespace troupe::persistence {

inline std::size_t index_of(tree::table t) { return static_cast<std::size_t>(t); }

class sorted_rows;
class tree_loader;
struct znode_batch;

class lmdb_state : public state_store {
 public:
  lmdb_state(std::filesystem::path directory, std::size_t map_size_bytes, medium& = system_medium());

  zxid_t zxid() const override;
  bool installed() const { return installed_; }  ///< the checkpoint came by install_chunk and was not written since
  void write(const tree::state_delta&) override;
  bool make_room_for(const tree::state_delta&, std::size_t free_memory_bytes) override;
  void report_progress_to(const progress& of_writes) override { progress_ = of_writes; }
  std::unique_ptr<tree::database> load() override { return load(no_progress); }
  std::unique_ptr<tree::database> load(const progress& of_rows);
  std::uint64_t rows() const { return sum_ ? sum_->count : 0; }  ///< 0 if it does not say
  /// Reads only that row. Afterwards zxid() is that of the same checkpoint.
  epoch_chain epochs();
  zab::snap_chunk read_chunk(std::uint32_t index, std::size_t max_bytes) override;
  /// A chunk that is out of order or damaged abandons the install and throws storage_error, but leaves this usable: it
  /// is the giver's fault. Starting again with chunk 0 is allowed at any time.
  bool install_chunk(const zab::snap_chunk&) override;
  void abandon_install() override;
  std::size_t size_bytes() const override;
  std::size_t reusable_bytes() const override;
  std::optional<std::string> compact() override;
  std::size_t page_bytes() const override;
  std::size_t scrub(std::size_t max_bytes) override;
  /// Every row, verified, in the order in which a learner takes them; what is handed over is valid during the call. All in
  /// one transaction: a node may write its next checkpoint meanwhile. Returns the zxid.
  /// The rows are views that hold until `at_end` returns; after that a running node may write over them.
  zxid_t for_each_row(const std::function<void(const stored_entry&)>&, const std::function<void()>& at_end = {});

 private:
  struct place {  ///< where a chunk begins
    std::size_t table = 0;
    std::uint64_t key = 0;
    state_sum before;  ///< of the rows of all chunks before it
  };
  struct install {
    install(std::unique_ptr<table_replacement> replacement, zxid_t z) : rows(std::move(replacement)), zxid(z) {}
    std::unique_ptr<table_replacement> rows;
    zxid_t zxid;
    std::uint32_t next = 0;
    state_sum sum;
  };

  struct unfinished_checkpoint {
    std::unique_ptr<staged_tables> copy;
    std::optional<state_sum> sum;  ///< of the copy
    std::map<std::pair<tree::table, std::uint64_t>, std::string>
        collected;  ///< the parts, if there is no space for a copy

    tree::state_delta take_collected(zxid_t);
  };

  template <class F>
  auto guarded(F&& f);
  void write_unguarded(const tree::state_delta&);
  /// Merges the changes with the file into a new one. Returns the sum of its rows.
  state_sum rewrite(const sorted_rows& changes, zxid_t);
  state_sum write_rows(table_store&, const tree::state_delta&, const std::optional<state_sum>& before,
                       const progress& of_rows) const;
  /// Returns whether the parts go to a copy of the file, which is made as soon as the disk has space for it.
  bool stage_parts();
  void write_to_copy(const tree::state_delta&);
  /// Returns the sum of the rows after the last part.
  std::optional<state_sum> write_part(const tree::state_delta&);
  void read_checkpoint(table_txn&);
  /// Calls `visit` with every row in the order of the file, and then checks their sum. It does not verify each row.
  template <class F>
  void scan(table_txn&, F&& visit);
  static state_sum sum_of(table_txn&);
  /// Throws storage_error if there is a sum and `found` differs from it.
  void require_sum(const state_sum& found) const;
  // lmdb_state_loading.cpp
  struct serials;
  std::unique_ptr<tree::database> load_unguarded(const progress&);
  void load_table(tree_loader&, tree::table);
  void load_znodes(tree_loader&, const progress&);
  znode_batch read_znodes(const serials&, std::shared_ptr<tree::slabs>, std::vector<serials>& rest);
  std::string_view verified(tree::table, std::uint64_t key, std::string_view stored) const;
  void forget_places();

  std::unique_ptr<table_store> env_;
  zxid_t zxid_ = 0;
  bool installed_ = false;
  std::optional<state_sum> sum_;  ///< nothing: the file is of an older release, and was neither loaded nor written
  std::vector<place> places_;     ///< of the chunks read so far, so that several learners can be at different ones
  std::size_t places_max_bytes_ = 0;
  std::size_t scrubbed_table_ = 0;  ///< where scrub goes on
  std::uint64_t scrubbed_key_ = 0;
  std::optional<install> install_;  ///< after env_: ends before it
  std::optional<unfinished_checkpoint> unfinished_;
  std::optional<std::string> poisoned_;
  progress progress_ = no_progress;
};

}  // namespace troupe::persistence
