#include "persistence/backup/operations/verify_all.hpp"

namespace troupe::backup {

repository_verdict verify_all(environment& env, const std::filesystem::path& data, const progress& told,
                              const std::function<bool()>& was_cancelled) {
  const auto all = env.repository().list_readable();
  // The test of the newest backup explains why there is none.
  if (all.bases.empty() && all.problems.empty()) return {{run_restore_test(env, data, {}, told, was_cancelled)}, {}};
  repository_verdict result{{}, all.problems};
  const auto bases = all.every_base();
  for (const auto& base : bases) {
    try {
      result.intact.push_back(run_restore_test(env, data, base.name, told, was_cancelled));
    } catch (const std::runtime_error& e) {
      if (was_cancelled()) throw;
      if (!env.repository().has(base.name + ".json") && base.name != bases.back().name)
        env.warn("the backup " + base.name + " was pruned during the test");
      else
        result.failures.push_back(base.name + ": " + e.what());
    }
  }
  return result;
}

}  // namespace troupe::backup
