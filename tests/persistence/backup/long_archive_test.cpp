// How often the readers of a long log archive ask the repository, and what they report.

#include "persistence/backup/operations/manual_restore_test.hpp"
#include "persistence/directory/directory_state.hpp"
#include "persistence/directory/small_files.hpp"
#include "tests/persistence/backup/kept_node.hpp"
#include "tests/persistence/backup/test_environment.hpp"

namespace troupe::backup {
namespace {

struct repository_requests {
  std::map<std::string, int> gets;
  int listings = 0;
  std::function<void(const std::string&)> before_get = [](const std::string&) {};
};

class counting_target final : public target {
 public:
  counting_target(std::unique_ptr<target> files, repository_requests& to) : files_(std::move(files)), counted_(to) {}
  const std::filesystem::path& scratch() const override { return files_->scratch(); }
  void put(const std::filesystem::path& made, const std::string& name) override { files_->put(made, name); }
  fetched get(const std::string& name) const override {
    ++counted_.gets[name];
    counted_.before_get(name);
    return files_->get(name);
  }
  std::vector<std::string> list() const override {
    ++counted_.listings;
    return files_->list();
  }
  void remove(const std::string& name) override { files_->remove(name); }
  std::string place(const std::string& name) const override { return name; }

 private:
  std::unique_ptr<target> files_;
  repository_requests& counted_;
};

void create_path(kept_node& in, const std::string& path) {
  capnp::MallocMessageBuilder message;
  auto transaction = message.initRoot<wire::Transaction>();
  transaction.setTimeMs(in.now_ms);
  auto change = transaction.initChanges(1)[0];
  change.setPath(path);
  change.initCreate();
  ++in.counter;
  in.commit(message);
}

struct long_archive : kept_node {
  repository_requests requests;
  store counted{std::make_unique<counting_target>(directory_of(backups.path), requests), {}};
  test_environment env{counted, now_ms};
  std::vector<manifest> bases;
  std::vector<log_piece> files;

  void archive(const std::string& path) {
    create_path(*this, path);
    files.push_back(kept.add_log(last() - 1, {node_log(data.path).record_at(last()).value()}, {}));
  }
  /// Each base backup is followed by so many log files.
  void add_bases(int count, int files_each) {
    for (int base = 0; base < count; ++base) {
      node.state->write(node.database->take_delta());
      bases.push_back(kept.take(data.path, last(), now_ms));
      for (int file = 0; file < files_each; ++file) archive("/n" + std::to_string(counter));
    }
  }
  repository_verdict verify_every_base() {
    return verify_all(env, {}, no_progress, [] { return false; });
  }
  int max_gets_of_a_log_file(const std::string& except = "") {
    int max = 0;
    for (const auto& file : files)
      if (file.name() != except) max = std::max(max, requests.gets[file.name()]);
    return max;
  }
  zxid_t restore_from(store& from) { return restore(from, from.list(), bases.front(), {})->tree().zxid(); }
  std::size_t count_records_in(store& from) {
    std::size_t count = 0;
    for_each_record(from, from.list(), bases.front().last + 1, [&](const log_record&) { return ++count != 0; });
    return count;
  }
};

TEST_CASE_FIXTURE(long_archive, "verify --all reads a log file at most three times, however many backups precede it") {
  add_bases(10, 3);
  const auto result = verify_every_base();
  CHECK(result.failures.empty());
  REQUIRE(result.intact.size() == bases.size());
  for (std::size_t i = 0; i < bases.size(); ++i) {
    const auto& found = result.intact[i].found;
    CHECK(result.intact[i].name == bases[i].name);
    CHECK(found.last == last());
    CHECK(found.znodes == node.database->node_count());
    CHECK(found.compared_with == (i == 0 ? "" : bases[i - 1].name));
  }
  CHECK(max_gets_of_a_log_file() <= 3);
  CHECK(requests.listings <= 5);
}

TEST_CASE_FIXTURE(long_archive,
                  "backups that share a checkpoint are compared with one restore of the previous backup") {
  add_bases(2, 1);
  for (int i = 0; i < 3; ++i) {
    kept.take(data.path, last(), now_ms);
    archive("/more" + std::to_string(i));
  }
  const auto result = verify_every_base();
  REQUIRE(result.intact.size() == 5);
  CHECK(result.intact[2].found.compared_with == bases[0].name);
  CHECK(requests.gets[bases[0].file_name()] == 2);
}

TEST_CASE_FIXTURE(long_archive, "verify --all fails each backup that needs a corrupted log file, and stays linear") {
  add_bases(10, 3);
  const auto bad = files[25];  // after the ninth backup
  cut_off(bad.name());
  const auto result = verify_every_base();
  CHECK(result.intact.size() == 1);
  REQUIRE(result.failures.size() == 9);
  for (std::size_t i = 0; i < result.failures.size(); ++i) {
    CHECK(result.failures[i].starts_with(bases[i].name + ": " + bad.name()));
    CHECK(
        result.failures[i].ends_with("--backup=" + bases[i].name + " --to-zxid=" + persistence::zxid_text(bad.after)));
  }
  CHECK(kept.list().corrupted == std::set{bad.name()});
  CHECK(max_gets_of_a_log_file(bad.name()) <= 4);
}

TEST_CASE_FIXTURE(long_archive,
                  "verify --all replays the whole log onto a backup whose tree differs from the next one") {
  kept_node other;
  persistence::write_history_file(other.data.path, *persistence::read_directory(data.path).history);
  create_path(other, "/other");
  const auto odd = kept.take(other.data.path, other.last(), now_ms);
  create_path(*this, "/own");
  archive("/a");
  add_bases(1, 3);
  archive("/own/child");
  const auto result = verify_every_base();
  REQUIRE(result.failures.size() == 2);
  CHECK(result.failures[0].starts_with(odd.name + ": " + files.back().name()));
  CHECK(result.failures[1].find("lead to different trees") != std::string::npos);
}

TEST_CASE_FIXTURE(long_archive, "one failed download fails only one backup of verify --all") {
  add_bases(4, 3);
  requests.before_get = [&](const std::string& name) {
    if (name == files.back().name() && requests.gets[name] == 1) throw persistence::storage_error("outage");
  };
  const auto result = verify_every_base();
  CHECK(result.failures.size() == 1);
  REQUIRE(result.intact.size() == 3);
  for (const auto& one : result.intact) CHECK(one.found.last == last());
}

TEST_CASE_FIXTURE(long_archive, "pruning during verify --all fails no backup") {
  add_bases(4, 3);
  requests.before_get = [&](const std::string& name) {
    if (name == bases.back().file_name()) kept.prune({.keep = 2}, now_ms);
  };
  const auto result = verify_every_base();
  CHECK(result.failures.empty());
  CHECK(result.intact.size() == 2);
  CHECK(env.warnings.find(bases[0].name + " was pruned") != std::string::npos);
}

TEST_CASE_FIXTURE(long_archive, "a file that was merged since the listing is read once, in place of all its parts") {
  add_bases(1, 8);
  log_piece merged;
  requests.before_get = [&](const std::string& name) {
    if (name == files[2].name()) merged = kept.merge({files.begin() + 1, files.end() - 2});
  };
  SUBCASE("by a restore") { CHECK(restore_from(counted) == last()); }
  SUBCASE("by a search") { CHECK(count_records_in(counted) == files.size()); }
  CHECK(requests.gets[merged.name()] == 1);
}

TEST_CASE_FIXTURE(long_archive, "a search of the log refuses a file with the content of another") {
  add_bases(1, 3);
  std::filesystem::copy_file(backups.path / files[1].name(), backups.path / files[0].name(),
                             std::filesystem::copy_options::overwrite_existing);
  CHECK_THROWS_AS(count_records_in(kept), corrupted_file);
}

TEST_CASE_FIXTURE(long_archive, "eight get commands run at once, and may use one name for a temporary file") {
  add_bases(1, 12);
  auto remote =
      by_commands("",
                  "case %f in *.log) cp $store/%f temporary; echo >> $store/started; "
                  "until [ $(wc -l < $store/started) -ge 8 ]; do sleep 0.01; done; exec mv temporary %p;; esac; ");
  SUBCASE("for a restore") { CHECK(restore_from(remote) == last()); }
  SUBCASE("for a search") { CHECK(count_records_in(remote) == files.size()); }
  CHECK(std::filesystem::file_size(backups.path / "started") == files.size());
}

TEST_CASE_FIXTURE(long_archive,
                  "a get command that takes a lock serves a restore, and is not killed while it has the lock") {
  add_bases(1, 12);
  // The first log file to get the lock keeps it until another command has been refused.
  auto remote = by_commands("",
                            "mkdir $store/lock || { touch $store/refused; exit 1; }; trap 'rmdir $store/lock' EXIT; "
                            "case %f in *.log) until [ -e $store/refused ]; do sleep 0.01; done;; esac; ");
  CHECK(restore_from(remote) == last());
  CHECK_FALSE(std::filesystem::exists(backups.path / "lock"));
}

TEST_CASE_FIXTURE(long_archive,
                  "of several get commands that fail, the error names the first one that the restore needs") {
  add_bases(1, 6);
  auto remote = by_commands(
      "", "case %f in " + files[2].name() + "|" + files[4].name() + ") echo no such object >&2; exit 3;; esac; ");
  const auto expected = "get of " + files[2].name() + ": the command failed with exit code 3: no such object";
  CHECK_THROWS_WITH(restore_from(remote), doctest::Contains(expected.c_str()));
  CHECK(restore(remote, remote.list(), bases.front(), {.zxid = files[1].last})->tree().zxid() == files[1].last);
}

}  // namespace
}  // namespace troupe::backup
