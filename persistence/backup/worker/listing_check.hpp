#pragma once
/// Finds out what the repository holds, and which timeline is this ensemble's.

#include "persistence/backup/ownership/admission.hpp"
#include "persistence/backup/repository/coverage.hpp"
#include "persistence/backup/repository/operation_test.hpp"
#include "persistence/backup/worker/lease.hpp"

namespace troupe::backup {

/// Two requests suffice if the listing is as expected. Otherwise the node has to be admitted again.
class listing_check final : public task {
 public:
  struct request {
    node_files node;
    zxid_t committed = 0;
    archive_state known{};
    std::uint32_t location = 0;
    bool may_write = true;
    std::optional<lineage> admitted{};  ///< nothing: `known` may be out of date
    bool thorough = false;              ///< the repository id and the manifests are read again in any case
    member_addresses addresses{};
    std::int64_t lease_ms = 0;  ///< the duration of a first lease; 0: the worker writes none
    bool tests_operations = false;
    std::string test_file{};    ///< of the worker's last test of the operations; empty: there was none
    std::string last_upload{};  ///< the newest log file that no listing has shown yet; empty: there is none
  };
  enum class finding : std::uint8_t { must_wait, node_lags, unchanged, admitted };
  struct result {
    finding found = finding::must_wait;
    contents listing{};
    std::optional<test_record> last_test{};
    std::optional<protection_verdict> protection{};  ///< nothing: not tested this time
    std::optional<operation_verdict> operations{};   ///< likewise
    std::string test_file{};
    // ---- unless the listing is unchanged
    admission admitted{};
    std::uint64_t repository_id = 0;
    bool can_read_newest = false;
    std::string key_id{};
  };

  explicit listing_check(request wanted) : request_(std::move(wanted)) {}
  const result& outcome() const { return result_; }

 private:
  bool step(task_host&) override;
  bool is_unchanged(store&);
  finding seek_admission(task_host&);
  finding enter_timeline(task_host&, std::optional<std::uint64_t> repository_id, bool may_adopt);
  void require_working_operations(task_host&);
  void repair(store&);

  request request_;
  result result_;
};

/// A gap in the log after the newest base backup.
std::optional<gap> open_gap_in(const contents&);
catalog catalog_of(const contents&, const coverage&, const archive_state& earlier);

}  // namespace troupe::backup
