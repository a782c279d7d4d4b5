#pragma once
/// The files of a standalone node, and a backup repository.

#include <fcntl.h>

#include "persistence/backup/operations/maintenance.hpp"
#include "persistence/directory/storage.hpp"
#include "persistence/store/file_io.hpp"
#include "schema/flat_message.hpp"
#include "tests/persistence/backup/driven_worker.hpp"
#include "tests/persistence/fixture.hpp"

namespace troupe::backup {

/// A real node and its backup worker are two processes. In one process, each LMDB environment takes itself for the only user
/// of the files, and since LMDB 0.9.31 destroys their mutexes when it closes. This lock shows it that there is another user.
inline unique_fd share_lmdb_files(const std::filesystem::path& directory) {
  unique_fd file(::open((directory / "lock.mdb").c_str(), O_RDONLY | O_CLOEXEC));
  struct flock first_byte{};
  first_byte.l_type = F_RDLCK;
  first_byte.l_len = 1;
  REQUIRE(::fcntl(file.get(), F_OFD_SETLK, &first_byte) == 0);
  return file;
}

struct kept_node {
  persistence::scratch data, backups;
  persistence::storage node = persistence::open_storage(
      {.directory = data.path, .journal_bytes = 1 << 20, .ballast = false, .standalone = true});
  unique_fd shared_log = share_lmdb_files(data.path / "log");
  unique_fd shared_state = share_lmdb_files(data.path / "state");
  store kept{directory_of(backups.path), {}};
  epoch_t leading = 1;
  std::uint32_t counter = 0;
  std::int64_t now_ms = 1'000'000'000;
  worker_settings settings{.when = {.every_ms = 3'600'000, .log_every_ms = 1'000, .verify_every_ms = 3'600'000},
                           .longest_retry_ms = 0,
                           .renews_lease = false};
  test_machine around{[this] { return now_ms; }};

  static std::unique_ptr<target> directory_of(const std::filesystem::path& path) {
    target_options options;
    options.directory = path;
    return open_target(options);
  }

  /// With a checkpoint of several parts, and a record behind it.
  kept_node() {
    initialize_repository(kept, persistence::system_medium().fresh_id());
    persistence::establish(*node.log, 1);
    for (int i = 0; i < 10; ++i) create();
    node.state->write(node.database->take_delta());
    create();
  }

  zxid_t last() const { return make_zxid(leading, counter); }

  void create() {
    capnp::MallocMessageBuilder message;
    auto transaction = message.initRoot<wire::Transaction>();
    transaction.setTimeMs(now_ms);
    auto change = transaction.initChanges(1)[0];
    change.setPath("/" + std::to_string(++counter));
    change.initCreate().initData(100'000);
    commit(message);
  }

  /// As the last one.
  void commit(capnp::MessageBuilder& message) {
    std::vector<tree::applied_change> applied;
    node.database->apply(last(), message.getRoot<wire::Transaction>().asReader(), applied);
    persistence::write(*node.log, {zab::append_records{{{last(), wire::flatten(message)}}}});
  }

  /// The node goes on, and trims what no store has.
  void lose_log() {
    create();
    create();
    node.state->write(node.database->take_delta());
    node.log->trim(last());
    create();
    while (node.log->trim_pending()) node.log->write({});
  }

  /// From now on there is something new for the log whenever the worker asks, so many times.
  void keep_writing(std::uint32_t times = 1000) {
    around.committed = [this, end = counter + times] {
      if (counter < end) create();
      now_ms += settings.when.log_every_ms;
      return last();
    };
  }

  void record_proof() { kept.store_test_record({now_ms, kept.list().bases.back().name, 0}); }

  /// A base backup that is proven, and two pieces of the log.
  void fill_store() {
    kept.take(data.path, last(), now_ms);
    record_proof();
    driven_worker k(kept, data.path, settings, around);
    for (int i = 0; i < 2; ++i) {
      now_ms += settings.when.log_every_ms;
      create();
      k.work(last());
    }
  }

  /// The same files as `kept`. What stands before a command finds their directory in $store.
  store by_commands(const std::string& before_put, const std::string& before_get) const {
    const auto begin = "store=" + backups.path.string() + "; ";
    target_options options;
    options.scratch = data.path;
    options.patience_ms = 20'000;
    options.commands = {begin + before_put + "cp %p $store/%f", begin + before_get + "cp $store/%f %p",
                        begin + "ls $store", begin + "rm -f $store/%f"};
    return {open_target(options), {}};
  }

  /// As in a repository that `backup now` of an earlier release has created.
  void remove_repository_id() { kept.remove_file(repository_id_name); }

  void cut_off(const std::string& name) const { std::filesystem::resize_file(backups.path / name, 20); }
};

}  // namespace troupe::backup
