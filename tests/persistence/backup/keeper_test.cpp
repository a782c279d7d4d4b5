// What goes on at a node while its base backup is being taken.

#include "persistence/backup/keeper.hpp"

#include "persistence/backup/restoring.hpp"
#include "persistence/storage.hpp"
#include "schema/flat_message.hpp"
#include "tests/persistence/fixture.hpp"

namespace troupe::backup {
namespace {

struct kept_node {
  persistence::scratch data, backups;
  persistence::storage node =
      persistence::open_storage({.directory = data.path, .journal_bytes = 1 << 20, .ballast = false});
  store kept{directory_of(backups.path), {}};
  std::uint32_t counter = 0;
  std::int64_t now_ms = 1'000'000;

  static std::unique_ptr<target> directory_of(const std::filesystem::path& path) {
    target_options options;
    options.directory = path;
    return open_target(options);
  }

  /// With a checkpoint of several parts, and a record behind it.
  kept_node() {
    persistence::establish(*node.log, 1);
    for (int i = 0; i < 10; ++i) create();
    node.state->write(node.database->take_delta());
    create();
  }

  zxid_t last() const { return make_zxid(1, counter); }

  void create() {
    capnp::MallocMessageBuilder message;
    auto transaction = message.initRoot<wire::Transaction>();
    auto change = transaction.initChanges(1)[0];
    change.setPath("/" + std::to_string(++counter));
    change.initCreate().initData(100'000);
    std::vector<tree::applied_change> applied;
    node.database->apply(last(), transaction.asReader(), applied);
    persistence::write(*node.log, {zab::append_records{{{last(), wire::flatten(message)}}}});
  }
};

TEST_CASE_FIXTURE(kept_node, "a base backup is whole though the node trims its log meanwhile") {
  const auto begun_at = last();
  const auto taken = kept.take(data.path, begun_at, now_ms, [&](std::uint64_t, std::uint64_t) {
    create();
    node.log->trim(last());
    node.log->write({});
  });
  CHECK(verify(kept, kept.list(), taken).last == begun_at);
}

TEST_CASE_FIXTURE(kept_node,
                  "the log is kept during a base backup, which takes its time until the ensemble is far ahead") {
  kept.take(data.path, last(), now_ms, no_progress);
  create();
  keeper_settings settings;
  settings.when = {.every_ms = 60'000, .log_every_ms = 1'000, .prove_every_ms = 60'000};
  settings.hurry_after = 3;
  now_ms += settings.when.every_ms;
  int rests = 0;
  keeper_surroundings around{[&] { return now_ms; }, [](const std::string&) {}};
  around.rest = [&](bool hurried) { rests += hurried ? 0 : 1; };
  around.committed = [&] {
    create();
    now_ms += settings.when.log_every_ms;
    return last();
  };
  keeper(kept, data.path, settings, around).work(last());
  const auto all = kept.list();
  REQUIRE(all.bases.size() == 2);
  CHECK(all.bases.back().last < last());
  for (const auto& base : all.bases) CHECK(verify(kept, all, base).last == last());
  CHECK(rests == 2);
}

}  // namespace
}  // namespace troupe::backup
