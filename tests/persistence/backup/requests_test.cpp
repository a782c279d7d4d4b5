// Which requests the worker sends to its repository, and what it makes of a listing that lags.

#include <map>

#include "persistence/backup/repository/restoring.hpp"
#include "persistence/backup/worker/after_stop.hpp"
#include "tests/persistence/backup/kept_node.hpp"

namespace troupe::backup {
namespace {

struct remote_store {
  std::int64_t lag_ms = 0;                       ///< a new file is listed only after so long
  std::map<std::string, std::int64_t> put_ms{};  ///< of each file's first upload
  int listings = 0;
  int requests = 0;
};

class remote_target final : public target {
 public:
  remote_target(std::unique_ptr<target> files, remote_store& state, std::int64_t& now_ms)
      : files_(std::move(files)), state_(state), now_ms_(now_ms) {}

  const std::filesystem::path& scratch() const override { return files_->scratch(); }
  std::string place(const std::string& name) const override { return name; }
  void put(const std::filesystem::path& made, const std::string& name) override {
    state_.put_ms.try_emplace(name, now_ms_);
    request().put(made, name);
  }
  fetched get(const std::string& name) const override { return request().get(name); }
  std::vector<std::string> list() const override {
    ++state_.listings;
    auto names = request().list();
    std::erase_if(names, [&](const std::string& name) {
      return state_.put_ms.contains(name) && now_ms_ - state_.put_ms.at(name) < state_.lag_ms;
    });
    return names;
  }
  void wait_for_listing() const override { now_ms_ += 1000; }
  void remove(const std::string& name) override { request().remove(name); }

 private:
  target& request() const {
    ++state_.requests;
    return *files_;
  }

  std::unique_ptr<target> files_;
  remote_store& state_;
  std::int64_t& now_ms_;
};

struct remote_repository : kept_node {
  remote_store remote;
  store distant{std::make_unique<remote_target>(directory_of(backups.path), remote, now_ms), {}};
  driven_worker running{distant, data.path, merging_settings(), around};

  worker_settings merging_settings() {
    settings.pieces_to_merge = 30;
    return settings;
  }
  void archive(int files) {
    for (; files != 0; --files) {
      now_ms += settings.when.log_every_ms;
      create();
      running.work(last());
    }
  }
  /// Returns the recovery point.
  zxid_t archive_after_stop(std::int64_t started_ms) {
    remote.requests = 0;
    remote.listings = 0;
    const auto order = order_after_stop(running.state(), last(), started_ms);
    driven_worker stopping(distant, data.path, settings, around, order.known);
    stopping.order = order;
    for (int step = 0; step < 10 && !stopping.machine.has_ended(); ++step) {
      try {
        stopping.work(last());
      } catch (const backup_error&) {
        continue;  // The worker tries again by itself.
      }
    }
    return stopping.state().archived;
  }
};

TEST_CASE_FIXTURE(remote_repository, "an upload of the log advances the recovery point without a listing") {
  archive(4);
  remote.listings = 0;
  archive(24);
  CHECK(running.state().archived == last());
  CHECK(remote.listings == 2);  // The listing check runs every 12 intervals.
}

TEST_CASE_FIXTURE(remote_repository, "a listing that lags by two seconds fails no backup, no merge and no check") {
  remote.lag_ms = 2000;
  archive(40);
  CHECK(running.state().failures == 0);
  CHECK(running.state().problem.empty());
  CHECK(running.state().archived == last());
  const auto all = kept.list();
  REQUIRE(all.bases.size() == 1);
  CHECK(all.log.size() < 30);
  CHECK(verify(kept, all, all.bases.back()).last == last());
}

TEST_CASE_FIXTURE(remote_repository, "a listing that never shows the uploads is reported by the next check") {
  archive(4);
  remote.put_ms.clear();
  remote.lag_ms = INT64_MAX;
  CHECK_THROWS_WITH(archive(13), doctest::Contains("`list` does not work"));
  CHECK_FALSE(running.state().restorable());
  CHECK_THROWS_WITH(archive(1), doctest::Contains("`list` does not work"));
  remote.lag_ms = 0;
  archive(2);
  CHECK(running.state().archived == last());
}

TEST_CASE_FIXTURE(remote_repository, "a node that stops lists the repository only if its record may be out of date") {
  auto started_ms = now_ms;
  archive(4);
  create();
  SUBCASE("a recent listing check suffices") {
    CHECK(archive_after_stop(started_ms) == last());
    CHECK(remote.requests == 3);
  }
  SUBCASE("one from before the node's start does not") {
    started_ms = ++now_ms;
    CHECK(archive_after_stop(started_ms) == last());
    CHECK(remote.listings != 0);
  }
  SUBCASE("nor does one that is overdue") {
    now_ms += 2 * idle_interval_ms;
    CHECK(archive_after_stop(started_ms) == last());
    CHECK(remote.listings != 0);
  }
  const auto all = kept.list();
  CHECK(verify(kept, all, all.bases.back()).last == last());
}

TEST_CASE_FIXTURE(remote_repository, "a node that stops writes nothing to a mount point without its mount") {
  const auto started_ms = now_ms;
  archive(4);
  create();
  for (const auto& name : kept.file_names())
    if (!name.starts_with('.')) kept.remove_file(name);
  CHECK(archive_after_stop(started_ms) < last());
  CHECK_FALSE(is_repository(kept.file_names()));
}

}  // namespace
}  // namespace troupe::backup
