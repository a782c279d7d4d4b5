/// The map under a limit of address space (`ulimit -v`). Sanitizers need more of it than any limit leaves, so it is told, not set.

#include <algorithm>

#include "fixture.hpp"
#include "persistence/checkpoint/lmdb_state.hpp"
#include "persistence/lmdb/lmdb_env.hpp"

using namespace troupe;
using namespace troupe::persistence;

namespace {

/// The system's, whose tables may have room for `limit` more bytes only, and say how much they were asked for.
struct narrow_medium final : medium {
  struct tables final : table_store {
    tables(std::unique_ptr<table_store> t, narrow_medium& m) : inner(std::move(t)), owner(m) {}
    std::unique_ptr<table_txn> begin(table_txn::mode m) override { return inner->begin(m); }
    const std::filesystem::path& file() const override { return inner->file(); }
    std::size_t used_bytes() const override { return inner->used_bytes(); }
    std::size_t file_bytes() const override { return inner->file_bytes(); }
    std::size_t reusable_bytes() override { return inner->reusable_bytes(); }
    void ensure_room(std::size_t bytes) override {
      owner.most_asked_for = std::max(owner.most_asked_for, bytes);
      if (bytes <= owner.limit) inner->ensure_room(bytes);
    }
    bool can_make_room(std::size_t bytes) const override { return bytes <= owner.limit; }
    void grow() override { inner->grow(); }
    void drop_resident() override { inner->drop_resident(); }
    void reopen() override { inner->reopen(); }
    std::unique_ptr<table_store> inner;
    narrow_medium& owner;
  };

  std::unique_ptr<persistence::file> open(const std::filesystem::path& name, mode m) override {
    return system_medium().open(name, m);
  }
  bool exists(const std::filesystem::path& name) const override { return system_medium().exists(name); }
  void sync_directory(const std::filesystem::path& name) override { system_medium().sync_directory(name); }
  std::unique_ptr<table_store> open_tables(const std::filesystem::path& directory, std::size_t map_size_bytes,
                                           const std::vector<const char*>& names) override {
    return std::make_unique<tables>(system_medium().open_tables(directory, map_size_bytes, names), *this);
  }
  void move(const std::filesystem::path& from, const std::filesystem::path& to) override {
    system_medium().move(from, to);
  }
  void replace(const std::filesystem::path& name, std::string_view content) override {
    system_medium().replace(name, content);
  }
  std::uint64_t fresh_id() override { return system_medium().fresh_id(); }

  std::size_t limit = std::size_t{64} << 20;
  std::size_t most_asked_for = 0;
};

}  // namespace

TEST_CASE("a checkpoint that is taken over makes do with the address space that there is") {
  scratch leader_directory;
  scratch learner_directory;
  lmdb_state leader(leader_directory.path, 1 << 24);
  tree::database tree;
  auto delta = tree.take_delta();
  delta.zxid = 7;
  leader.write(delta);
  narrow_medium narrow;
  lmdb_state learner(learner_directory.path, 1 << 24, narrow);
  CHECK(learner.install_chunk(leader.read_chunk(0, 1 << 20)));
  CHECK(learner.zxid() == 7);
  CHECK(narrow.most_asked_for == narrow.limit);
}

TEST_CASE("whether the map may grow is known before it does") {
  scratch directory;
  const lmdb_env tables(directory.path, 1 << 24, {"a"});
  CHECK(tables.can_make_room(1));
  CHECK(tables.can_make_room(std::size_t{1} << 30));
  CHECK_FALSE(tables.can_make_room(std::size_t{1} << 60));  // no processor has so much
}
