#include "persistence/log/client_writes.hpp"

#include <kj/exception.h>

#include <algorithm>
#include <array>

#include "cluster/zab/own_trees.hpp"

namespace troupe::persistence {

namespace {

constexpr std::size_t max_searched_bytes = std::size_t{16} << 20;

std::optional<zxid_t> last_client_write_after(log_store& log, zxid_t after) {
  // A read of a corrupt record would stop the log, although the peers may repair it.
  if (!log.damaged(after).empty()) return std::nullopt;
  constexpr std::size_t read_bytes = std::size_t{1} << 20;
  zxid_t found = 0;
  for (const auto last = log.state().last; after < last;) {
    const auto records = log.read(after, read_bytes).records;
    if (records.empty()) return last;
    found = std::max(found, zab::last_client_write(records));
    after = records.back().zxid;
  }
  return found;
}

}  // namespace

bool is_unwritten(const tree::database& db) {
  return std::ranges::all_of(std::array{"/", "/zookeeper", "/zookeeper/quota"}, [&](const char* path) {
    const auto* node = db.find(path);
    if (node == nullptr) return false;
    const auto stat = db.stat_of(*node);
    return stat.mzxid == 0 && stat.pzxid == 0 && stat.aversion == 0;
  });
}

std::optional<zxid_t> find_last_client_write(log_store& log, const tree::database& db) try {
  if (is_unwritten(db)) return last_client_write_after(log, db.zxid());
  zxid_t from = 0;
  for (const std::size_t records : {64U, 65'536U}) {
    from = std::max(log.state().base, log.last_but(records, max_searched_bytes));
    if (const auto found = last_client_write_after(log, from); found != 0) return found;
  }
  return from != 0 ? from : log.state().last;
} catch (const data_damage&) {
  return std::nullopt;
} catch (const kj::Exception&) {
  return std::nullopt;
}

}  // namespace troupe::persistence
