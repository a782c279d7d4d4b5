#include "persistence/backup/worker/base_backup.hpp"

#include "persistence/backup/ownership/repository_id.hpp"
#include "persistence/backup/repository/fresh_checkpoint.hpp"

namespace troupe::backup {

bool base_backup::step(task_host& host) {
  auto& repository = host.repository();
  require_repository_id(repository, request_.repository_id);
  if (phase_ == phase::copy) {
    await_fresh_checkpoint(request_.node, [&] { repository.step_done(); });
    if (node_log(request_.node).is_replaced()) return true;
    copy(host);
    phase_ = phase::upload;
    return false;
  }
  if (phase_ == phase::upload) {
    repository.upload_base(prepared_, list_own_repository(repository), request_.replace);
    phase_ = phase::publish;
    return false;
  }
  const auto all = list_own_repository(repository);  // The upload may have taken minutes.
  // Once a later backup is listed, `prune` takes our file for abandoned.
  const auto& own = prepared_.described;
  if (!all.bases.empty() && own.name < all.bases.back().name && !repository.has(own.file_name())) return true;
  result_.listing = publish(repository, prepared_, request_.admitted, request_.writer);
  const auto& taken = result_.taken.emplace(prepared_.described);
  log(severity::info, "base backup " + taken.name + ", " + std::to_string(taken.bytes) + " bytes in " +
                          std::to_string(host.now_ms() - result_.begun_ms) + " ms");
  return true;
}

void base_backup::copy(task_host& host) {
  result_.begun_ms = host.now_ms();
  const auto check_space = [&](std::uint64_t, std::uint64_t) { require_disk_space(host, 0, "a backup"); };
  check_space(0, 0);  // The first check of a step opens the transaction log, which must not be open twice.
  prepared_ = host.repository().prepare_base(request_.node, request_.committed, result_.begun_ms, check_space,
                                             request_.admitted.series);
}

contents base_backup::list_own_repository(store& repository) const {
  repository.forget_manifests();
  return list_as_owner(repository, request_.admitted, request_.writer.writer);
}

bool pruning::step(task_host& host) {
  auto& repository = host.repository();
  const auto& rule = request_.rule;
  if (request_.checks_survivor) {
    const auto all = repository.list(request_.series);
    if (all.bases.empty()) return true;
    if (request_.downloads) require_disk_space(host, all.bases.back().bytes, "checking the retained backup");
    require_intact_survivor(repository, all, plan_retention(all, rule, host.now_ms()));
  }
  for (const auto& old : repository.prune(rule, host.now_ms(), request_.series))
    log(severity::info, "removed the backup " + old.name);
  return true;
}

}  // namespace troupe::backup
