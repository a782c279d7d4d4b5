#include "cluster/commit/results.hpp"

#include "cluster/commit/operation.hpp"
#include "cluster/commit/operation_table.hpp"

namespace troupe::commit {

namespace {

void write_one(jute::writer& w, const tree::applied_change& c) {
  if (auto write = about(static_cast<zk::op>(c.op)).result) write(w, c);
}

}  // namespace

void write_path(jute::writer& w, const tree::applied_change& c) { w.ustring(c.path); }

void write_path_and_stat(jute::writer& w, const tree::applied_change& c) {
  w.ustring(c.path);
  zk::write(w, c.st);
}

void write_stat(jute::writer& w, const tree::applied_change& c) { zk::write(w, c.st); }

void write_nothing(jute::writer&, const tree::applied_change&) {}

void write_result(jute::writer& w, zk::op request, std::span<const tree::applied_change> changes) {
  if (request != zk::op::multi) {
    if (!changes.empty()) write_one(w, changes.front());
    return;
  }
  for (auto& c : changes) {
    if (c.op == static_cast<std::int32_t>(without_result)) continue;
    write_multi_header(w, c.op, false, 0);
    write_one(w, c);
  }
  write_multi_header(w, -1, true, -1);
}

}  // namespace troupe::commit
