#include "persistence/backup/operations/node_orders.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "persistence/backup/operations/recovery.hpp"
#include "persistence/directory/set_aside.hpp"
#include "persistence/directory/small_files.hpp"

namespace troupe::backup {

namespace {

void require_planned_data(const surviving_data& found, const orders::position& planned) {
  const auto& own = found.directories.front();
  if (own.trouble.empty() && (own.last != planned.last || own.current_epoch != planned.epoch))
    throw std::runtime_error("its data has changed since the plan was made");
  if (found.zxid < planned.last)
    throw std::runtime_error("its data is corrupt after " + to_hex(found.zxid) +
                             ". Stop that node, and recover without it or with `troupe recover --data`");
}

void require_planned_archive(const archived_data& found, const orders::position& planned) {
  if (found.zxid != planned.last)
    throw std::runtime_error("the repository now ends at " + to_hex(found.zxid) + " instead of " +
                             to_hex(planned.last) + "; if it grows, the other nodes still serve");
  if (conflicts(zab::relate({planned.history, planned.epochs}, {found.origin.history, found.epochs})))
    throw invalid_request(
        "the repository is of another timeline than the nodes; choose --use=repository or --use=data");
}

/// Returns the first zxid of the new history.
zxid_t found_in(const std::filesystem::path& staged, environment& env, const orders::order& given,
                const std::filesystem::path& data, const progress& told) {
  const bool from_repository = given.target.last != 0;
  recovery_request request{.data = {},
                           .into = {staged},
                           .choice = from_repository ? recovery_choice::repository : recovery_choice::data,
                           .ignore_lease = true};
  if (!from_repository) request.data = {given.expected.set_aside.empty() ? data : data / given.expected.set_aside};
  recovery operation(env, request);
  operation.survey(persistence::part_of(told, 0, 2));
  auto plan = operation.plan();
  if (from_repository)
    require_planned_archive(operation.archive(), given.target);
  else
    require_planned_data(operation.data(), given.expected);
  plan.accepted_epoch = std::max(plan.accepted_epoch, given.first_epoch);
  operation.execute(plan, persistence::part_of(told, 1, 2));
  return make_zxid(plan.epoch, 1);
}

}  // namespace

ordered_directory on_this_machine(const std::filesystem::path& data, zab::membership listed, const progress& told) {
  const auto replace = [data, told](const ordered_directory::writer& write) {
    return persistence::replace_data(
        data, [&](const std::filesystem::path& staged) { write(staged, persistence::system_medium(), told); });
  };
  return {data, std::move(listed), replace};
}

void carry_out(environment& env, const orders::order& given, const ordered_directory& directory) {
  directory.replace([&](const std::filesystem::path& staged, persistence::medium& on, const progress& told) {
    if (given.what == orders::verb::found) {
      const auto origin = found_in(staged, env, given, directory.path, told);
      // A directory that names its members would otherwise pass for one that has served together with them.
      if (given.members.voters() > 1) persistence::write_origin(staged, {origin, true}, on);
    } else {
      persistence::write_mark(staged, given.target.mark, on);
      persistence::write_history_file(staged, given.target.history, on);
      inherit_repository(env, {directory.path}, false).record_in(env, staged);
    }
    record_order(given, staged, directory.listed, on);
  });
}

void rehearse_following(environment& env, const std::filesystem::path& data) {
  const auto stage_only = [&](const ordered_directory::writer& write) {
    persistence::rehearse_replacement(
        data, [&](const std::filesystem::path& staged) { write(staged, persistence::system_medium(), no_progress); });
    return std::filesystem::path();
  };
  carry_out(env, {.what = orders::verb::follow}, {data, {}, stage_only});
}

void record_order(const orders::order& given, const std::filesystem::path& data, const zab::membership& listed,
                  persistence::medium& on) {
  if (!given.members.members.empty()) persistence::write_known_members(data, given.members, listed, on);
  on.replace(data / persistence::last_order_file, orders::encode(given));
}

orders::order read_last_order(const std::filesystem::path& data, persistence::medium& on) try {
  const auto bytes = *persistence::read_directory(data, on).last_order;
  return bytes ? orders::decode_order(*bytes) : orders::order{};
} catch (const std::runtime_error&) {
  return {};
}

orders::order locate_last_order(const std::filesystem::path& data, persistence::volume& on) {
  // The start is about to set the order aside, together with the data that the order has led to.
  if (on.exists(data / persistence::resync_file)) return {};
  auto done = read_last_order(data, on);
  auto& earlier = done.expected;
  if (earlier.last == 0) return done;
  if (earlier.set_aside.empty()) earlier.set_aside = persistence::last_set_aside(data, on).filename().string();
  if (earlier.set_aside.empty() || !on.exists(data / earlier.set_aside)) earlier = {};
  return done;
}

}  // namespace troupe::backup
