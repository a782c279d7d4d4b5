#include "simulator/backups.hpp"

#include <cstdlib>
#include <limits>
#include <stdexcept>
#include <utility>
#include <vector>

#include "persistence/backup/keeper.hpp"
#include "persistence/backup/restoring.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "persistence/lmdb/read_only_medium.hpp"
#include "simulator/tree_hash.hpp"

namespace troupe::sim {

namespace {

namespace fs = std::filesystem;

/// In memory where the system has a directory there: each file is synced.
fs::path new_directory() {
  std::error_code ignored;
  const fs::path memory = "/dev/shm";
  const auto parent = fs::is_directory(memory, ignored) ? memory : fs::temp_directory_path();
  auto name = (parent / "troupe-simulated-backups-XXXXXX").string();
  if (::mkdtemp(name.data()) == nullptr) throw std::runtime_error(name + ": cannot be created");
  return name;
}

backup::store open_store(const fs::path& directory) {
  backup::target_options options;
  options.directory = directory;
  return {backup::open_directory(options), {}};
}

/// So that a seed of some seconds sees all of it, several times.
backup::keeper_settings random_settings(random_stream r) {
  backup::keeper_settings s;
  s.when.every_ms = r.between(300, 4000);
  s.when.every_transactions = r.one_in(2) ? r.between<std::uint64_t>(5, 100) : 0;
  s.when.log_every_ms = r.between(10, 500);
  s.when.prove_every_ms = r.between(1000, 10'000);
  s.keep = r.between<std::size_t>(1, 4);
  s.piece_bytes = r.between<std::size_t>(1, 5000);
  s.lag_patience_ms = std::numeric_limits<std::int64_t>::max();  // here a node that is cut off may have the turn
  s.pieces_to_merge = r.between<std::size_t>(2, 10);
  return s;
}

backup::keeper_surroundings surroundings_of(world& w, node& n) {
  backup::keeper_surroundings around;
  around.now_ms = [&w, &n] { return wall_start_ms + n.wall_offset_ms + w.now_ms(); };
  around.tell = [&w](const std::string& line) { w.trace([&] { return "  backups say: " + line; }); };
  around.committed = [&n] { return n.processor->database().zxid(); };
  around.log_failed = [](const std::string& why) { throw persistence::storage_error(why); };
  return around;
}

}  // namespace

/// The process beside one node. It ends with it.
class backups::worker {
 public:
  worker(world& w, node& n, const fs::path& directory)
      : node_(n),
        boot_(n.boot),
        store_(open_store(directory)),
        disk_(persistence::only_read(n.on_disk.medium())),
        keeper_(store_, {small_storage(n.id).directory, *disk_}, random_settings(w.chance_of("settings of backups")),
                surroundings_of(w, n)) {}

  bool lives() const { return node_.up && node_.boot == boot_; }
  bool can_work() const { return lives() && !node_.paused && !node_.stalled; }
  const node& beside() const { return node_; }
  zxid_t kept() const { return keeper_.now().kept; }
  /// Work takes no time here. So that it sees the node go on, it may begin with what the node knew `behind` transactions ago.
  void work(std::uint32_t behind) {
    const auto now = node_.processor->database().zxid();
    keeper_.work(counter_of(now) > behind ? now - behind : now);
  }

 private:
  node& node_;
  std::uint64_t boot_;
  backup::store store_;
  std::unique_ptr<persistence::medium> disk_;
  backup::keeper keeper_;
};

backups::backups(world& w, ensemble& e)
    : world_(w), nodes_(e), chance_(w.chance_of("backups")), directory_(new_directory()) {}

backups::~backups() {
  now_.reset();
  former_.reset();
  std::error_code ignored;
  fs::remove_all(directory_, ignored);
}

void backups::start() { tick(); }

void backups::tick() {
  if (over_) return;
  if (!now_ || !now_->lives() || chance_.one_in(20)) pass_on();
  if (now_ && now_->can_work()) work(*now_);
  if (former_ && former_->can_work()) work(*former_);
  former_.reset();
  world_.after(chance_.between(5000, 200'000), [this] { tick(); });
}

void backups::pass_on() {
  auto& next = nodes_.at(nodes_.any_node(chance_));
  if (!next.up) return;
  world_.count("backups taken over");
  if (chance_.one_in(2)) former_ = std::move(now_);
  now_ = std::make_unique<worker>(world_, next, directory_);
}

/// It may fail only by what damage has made of its node's disk.
void backups::work(worker& w) {
  try {
    w.work(over_ ? 0 : chance_.between<std::uint32_t>(0, 3));
    world_.count("work on backups");
    if (w.kept() > nodes_.watch().last_committed())
      breach("what is kept ends at " + persistence::zxid_text(w.kept()) + ", which is not committed");
  } catch (const persistence::storage_error& e) {
    world_.count("work on backups that failed");
    if (!w.beside().damaged) breach("node " + std::to_string(w.beside().id) + ": " + e.what());
  }
}

void backups::judge() {
  over_ = true;
  if (nodes_.watch().committed().empty()) return;
  finish();
  restore();
}

/// A base backup, if there is none yet or the log does not lead on; the log behind it.
void backups::finish() {
  constexpr int most_steps = 6;
  const auto last = nodes_.watch().last_committed();
  bool sound = false;
  for (const auto id : nodes_.ids()) {
    auto& n = nodes_.at(id);
    if (!n.up) continue;
    sound = sound || !n.damaged;
    worker one(world_, n, directory_);
    for (int i = 0; i < most_steps && one.kept() < last; ++i) work(one);
    if (one.kept() >= last) return;
  }
  if (sound) breach("no node can bring the backups up to " + persistence::zxid_text(last));
}

void backups::restore() {
  const auto wanted = moments();
  tree::database history;
  std::vector<tree::applied_change> changes;
  for (const auto& r : nodes_.watch().committed()) {
    persistence::apply_record(history, r, changes);
    if (wanted.contains(r.zxid)) compare(r.zxid, history);
  }
}

/// Some at random; and to where each base backup leads, which has to be something that was committed.
std::set<zxid_t> backups::moments() {
  constexpr int at_random = 3;
  const auto& committed = nodes_.watch().committed();
  std::set<zxid_t> all;
  for (const auto& r : committed) all.insert(r.zxid);
  std::set<zxid_t> out;
  for (int i = 0; i < at_random; ++i) out.insert(committed[chance_.draw(committed.size())].zxid);
  auto store = open_store(directory_);
  const auto kept = store.list();
  for (const auto& problem : kept.problems) breach(problem);
  for (const auto& m : kept.bases) {
    for (const auto end : {m.checkpoint, m.last, kept.end_of(m)}) {
      if (end != 0 && !all.contains(end))
        breach("the backup " + m.name + " leads to " + persistence::zxid_text(end) + ", which was never committed");
      out.insert(end);
    }
  }
  return out;
}

void backups::compare(zxid_t zxid, const tree::database& history) {
  auto store = open_store(directory_);
  const auto kept = store.list();
  const auto m = backup::choose(kept, {zxid, {}});
  if (!m) return world_.count("moment that no backup reaches");
  world_.count("moment restored");
  const auto moment = "the backup " + m->name + ", restored to " + persistence::zxid_text(zxid) + ", ";
  try {
    const auto restored = backup::restore(store, kept, *m, {zxid, {}});
    const auto& tree = restored->tree();
    if (tree.zxid() != zxid) return breach(moment + "ends at " + persistence::zxid_text(tree.zxid()));
    if (tree_hash(tree) != tree_hash(history)) breach(moment + "is another tree than that of the committed history");
  } catch (const persistence::storage_error& e) {
    breach(moment + "fails: " + e.what());
  }
}

}  // namespace troupe::sim
