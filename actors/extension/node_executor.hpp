#pragma once
/// How a node runs request types: those that ship in place, by the processor time that they take, all others guarded; and
/// what it cost, for the operator.

#include "actors/admin/node_stats.hpp"
#include "actors/extension/guarded_executor.hpp"

namespace troupe::actors {

class node_executor final : public extension::batch_executor {
 public:
  /// Gives `stats` an entry for each name. Both arguments must outlive it.
  node_executor(caf::actor_system&, const extension::registry&, node_stats&);
  /// Only for the built-in types.
  extension::outcome run(const extension::registered&, std::string_view request, extension::request_context&) override;
  void run_batch(const extension::call& first, const extension::continuation&) override;
  /// Lines about failures of one type come at most once in this time.
  static constexpr std::uint64_t quiet_us = 1'000'000;
  std::size_t stuck() const { return guarded_.stuck(); }

 private:
  extension::in_place_executor in_place_;
  guarded_executor guarded_;
  void count(const extension::call&, const extension::outcome&, std::uint64_t began_us);
  void log_failure(const extension::registered&, const extension::outcome&, const extension::request_context&,
                   std::uint64_t now_us);

  struct failures {
    std::uint64_t told_us = 0;  ///< when the log had the last line
    std::uint64_t untold = 0;
  };
  std::vector<request_type_stats*> stats_;  ///< by registered::position
  std::vector<failures> failures_;          ///< the same
};

}  // namespace troupe::actors
