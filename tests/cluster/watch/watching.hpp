#pragma once
/// Two clients of a commit processor and a watch notifier: one writes, the other watches.

#include "cluster/watch/watch_notifier.hpp"
#include "tests/cluster/commit/harness.hpp"

namespace troupe::test {

using lines = std::vector<std::string>;

enum mode : std::int32_t { persistent = 0, recursive = 1 };
enum watcher_type : std::int32_t { of_children = 1, of_data, of_any, of_persistent, of_recursive };

struct watching {
  ensemble e;
  watch::watch_notifier notifier;
  std::map<conn_id, lines> got;
  client writer{e};
  client c{e};

  watching() {
    e.on_stream = [this](node_id, stream_batch&& batch) { deliver(std::move(batch)); };
    writer.connect();
    c.connect();
    e.commit();
    got.clear();
  }

  void deliver(stream_batch&& batch) {
    delivery_batch out;
    notifier.step(std::move(batch), out);
    read(out);
    serve_log();
  }

  /// Plays the log writer, whose log begins behind `log_begins`.
  void serve_log() {
    for (auto wants = notifier.take_wants(); !wants.reads.empty(); wants = notifier.take_wants()) {
      watch::past_records h;
      h.what = wants.reads.front();
      if (h.what.after < log_begins) {
        h.too_old = true;
        h.base = log_begins;
      } else {
        for (auto& r : e.records)
          if (r.zxid > h.what.after && r.zxid <= h.what.upto && h.records.size() < 2) h.records.push_back(r);
      }
      REQUIRE_FALSE(e.at(ensemble::leader).add_acls(h));  // the node has seen every deletion
      delivery_batch out;
      notifier.on_past_records(std::move(h), out);
      read(out);
    }
  }
  zxid_t log_begins = 0;

  void read(const delivery_batch& out) {
    static const char* names[] = {"", "created", "deleted", "changed", "children"};
    for (auto& i : out.items) {
      if (!i.size) continue;
      jute::reader r(std::string_view(out.bytes).substr(i.at + 4, i.size - 4));
      auto xid = r.i32();
      r.i64();
      auto error = r.i32();
      if (xid != zk::xid_watch_event) {
        got[i.conn].push_back(error ? "error " + std::to_string(error) : "ok");
        continue;
      }
      auto type = r.i32();
      r.i32();
      got[i.conn].push_back(std::string(names[type]) + " " + std::string(r.ustring()));
    }
  }

  lines take(client& of) { return std::exchange(got[of.conn()], {}); }
  lines ask(op what, std::string_view body) {
    c.send(what, body);
    e.commit();
    return take(c);
  }
  /// The events that `c` gets of a write by another client.
  lines write(op what, std::string_view body) {
    writer.send(what, body);
    e.commit();
    return take(c);
  }
  lines create(std::string_view path) { return write(op::create, create_body(path)); }
  lines set(std::string_view path) { return write(op::set_data, set_body(path, "x")); }
  lines remove(std::string_view path) { return write(op::del, path_version(path)); }
};

}  // namespace troupe::test
