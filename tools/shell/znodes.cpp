#include "tools/shell/znodes.hpp"

#include <algorithm>

#include "schema/zookeeper_records.hpp"
#include "tools/shell/paths.hpp"

namespace troupe::tools::cli {

namespace {

std::vector<std::string> read_names(jute::reader& in) {
  std::vector<std::string> names;
  const auto count = in.count(4);
  names.reserve(count);
  for (std::size_t i = 0; i < count; ++i) names.emplace_back(in.ustring());
  return names;
}

children read_children(jute::reader& in) {
  children found;
  found.names = read_names(in);
  std::sort(found.names.begin(), found.names.end());
  found.stat = zk::read_stat(in);
  return found;
}

znode read_znode(jute::reader& in) {
  znode found;
  found.data = in.buffer(&found.null);
  found.stat = zk::read_stat(in);
  return found;
}

void nothing(jute::writer&) {}

const zk::acl_list open_to_all{{zk::perm::all, {"world", "anyone"}}};

}  // namespace

std::string znodes::ask(zk::op op, const std::string& path, const session::request& behind_the_path) {
  check_path(path);
  return session_.ask(op, path, [&](jute::writer& out) {
    out.ustring(session_.on_server(path));
    behind_the_path(out);
  });
}

znode znodes::get(const std::string& path, bool watch) {
  const auto reply = ask(zk::op::get_data, path, [&](jute::writer& out) { out.boolean(watch); });
  if (watch) session_.set_watches.add(watches::kind::data, session_.on_server(path));
  jute::reader in(reply);
  return read_znode(in);
}

std::optional<zk::stat> znodes::exists(const std::string& path, bool watch) {
  const auto remember = [&](watches::kind what) {
    if (watch) session_.set_watches.add(what, session_.on_server(path));
  };
  try {
    const auto reply = ask(zk::op::exists, path, [&](jute::writer& out) { out.boolean(watch); });
    remember(watches::kind::data);
    jute::reader in(reply);
    return zk::read_stat(in);
  } catch (const refusal& e) {
    if (e.code != zk::err::no_node) throw;
    remember(watches::kind::exists);
    return {};
  }
}

children znodes::list(const std::string& path, bool watch) {
  const auto reply = ask(zk::op::get_children2, path, [&](jute::writer& out) { out.boolean(watch); });
  if (watch) session_.set_watches.add(watches::kind::children, session_.on_server(path));
  jute::reader in(reply);
  return read_children(in);
}

std::vector<children> znodes::list_all(const std::vector<std::string>& paths) {
  std::vector<children> found(paths.size());
  for (std::size_t i = 0; i < paths.size(); ++i)
    session_.send(
        zk::op::get_children2,
        [&](jute::writer& out) {
          out.ustring(session_.on_server(paths[i]));
          out.boolean(false);
        },
        [&found, i](zk::err error, jute::reader& in) {
          if (error == zk::err::ok) found[i] = read_children(in);
          found[i].error = error;
        });
  session_.wait_for_all();
  return found;
}

std::vector<std::pair<zk::err, znode>> znodes::get_all(const std::vector<std::string>& paths) {
  std::vector<std::pair<zk::err, znode>> found(paths.size());
  for (std::size_t i = 0; i < paths.size(); ++i)
    session_.send(
        zk::op::get_data,
        [&](jute::writer& out) {
          out.ustring(session_.on_server(paths[i]));
          out.boolean(false);
        },
        [&found, i](zk::err error, jute::reader& in) {
          found[i].first = error;
          if (error == zk::err::ok) found[i].second = read_znode(in);
        });
  session_.wait_for_all();
  return found;
}

std::pair<zk::acl_list, zk::stat> znodes::acl(const std::string& path) {
  const auto reply = ask(zk::op::get_acl, path, nothing);
  jute::reader in(reply);
  auto list = zk::read_acl(in);
  return {std::move(list), zk::read_stat(in)};
}

std::string znodes::create(const creation& wanted) {
  check_path(wanted.path, wanted.sequential);
  const std::int32_t flags = wanted.container ? 4
                             : wanted.ttl_ms  ? (wanted.sequential ? 6 : 5)
                                              : (wanted.ephemeral ? 1 : 0) + (wanted.sequential ? 2 : 0);
  const auto op = wanted.container ? zk::op::create_container : wanted.ttl_ms ? zk::op::create_ttl : zk::op::create;
  const auto reply = session_.ask(op, wanted.path, [&](jute::writer& out) {
    out.ustring(session_.on_server(wanted.path));
    if (wanted.data) {
      out.buffer(*wanted.data);
    } else {
      out.null_buffer();
    }
    zk::write(out, wanted.acl.empty() ? open_to_all : wanted.acl);
    out.i32(flags);
    if (wanted.ttl_ms) out.i64(*wanted.ttl_ms);
  });
  jute::reader in(reply);
  return session_.here(std::string(in.ustring()));
}

zk::stat znodes::set(const std::string& path, std::string_view data, std::int32_t version) {
  const auto reply = ask(zk::op::set_data, path, [&](jute::writer& out) {
    out.buffer(data);
    out.i32(version);
  });
  jute::reader in(reply);
  return zk::read_stat(in);
}

zk::stat znodes::set_acl(const std::string& path, const zk::acl_list& acl, std::int32_t version) {
  const auto reply = ask(zk::op::set_acl, path, [&](jute::writer& out) {
    zk::write(out, acl);
    out.i32(version);
  });
  jute::reader in(reply);
  return zk::read_stat(in);
}

void znodes::remove(const std::string& path, std::int32_t version) {
  ask(zk::op::del, path, [&](jute::writer& out) { out.i32(version); });
}

std::optional<refusal> znodes::remove_all(const std::vector<std::string>& paths) {
  const auto header = [](jute::writer& out, zk::op op, bool done) {
    out.i32(static_cast<std::int32_t>(op));
    out.boolean(done);
    out.i32(-1);
  };
  const auto reply = session_.ask(zk::op::multi, "", [&](jute::writer& out) {
    for (const auto& path : paths) {
      header(out, zk::op::del, false);
      out.ustring(session_.on_server(path));
      out.i32(-1);
    }
    header(out, zk::op::error, true);
  });
  // Of those that were not carried out, one has a reason of its own; the others were all right, or came behind it.
  jute::reader in(reply);
  for (const auto& path : paths) {
    const auto type = static_cast<zk::op>(in.i32());
    in.boolean();
    in.i32();
    if (type != zk::op::error) continue;
    const auto error = static_cast<zk::err>(in.i32());
    if (error != zk::err::ok && error != zk::err::runtime_inconsistency) return refusal(error, path);
  }
  return {};
}

znode znodes::configuration(bool watch) {
  const std::string path = "/zookeeper/config";
  const auto reply = session_.ask(zk::op::get_data, path, [&](jute::writer& out) {
    out.ustring(path);
    out.boolean(watch);
  });
  if (watch) session_.set_watches.add(watches::kind::data, path);
  jute::reader in(reply);
  return read_znode(in);
}

void znodes::sync(const std::string& path) { ask(zk::op::sync, path, nothing); }

std::int32_t znodes::count_below(const std::string& path) {
  const auto reply = ask(zk::op::get_all_children_number, path, nothing);
  return jute::reader(reply).i32();
}

std::vector<std::string> znodes::ephemerals(const std::string& prefix) {
  const auto reply = ask(zk::op::get_ephemerals, prefix, nothing);
  jute::reader in(reply);
  auto found = read_names(in);
  for (auto& path : found) path = session_.here(path);
  return found;
}

std::vector<std::pair<std::string, std::string>> znodes::who_am_i() {
  const auto reply = session_.ask(zk::op::who_am_i, "", nothing);
  jute::reader in(reply);
  std::vector<std::pair<std::string, std::string>> found;
  for (auto left = in.count(8); left > 0; --left) {
    std::string scheme(in.ustring());
    found.emplace_back(std::move(scheme), in.ustring());
  }
  return found;
}

void znodes::add_watch(const std::string& path, bool recursive) {
  ask(zk::op::add_watch, path, [&](jute::writer& out) { out.i32(recursive ? 1 : 0); });
  session_.set_watches.add(recursive ? watches::kind::recursive : watches::kind::persistent, session_.on_server(path));
}

void znodes::remove_watches(const std::string& path, std::int32_t type) {
  ask(zk::op::remove_watches, path, [&](jute::writer& out) { out.i32(type); });
}

znode znodes::reconfigure(const std::string& joining, const std::string& leaving, const std::string& members,
                          std::int64_t version) {
  const auto reply = session_.ask(zk::op::reconfig, "", [&](jute::writer& out) {
    for (const auto* servers : {&joining, &leaving, &members}) {
      if (servers->empty()) {
        out.null_buffer();
      } else {
        out.ustring(*servers);
      }
    }
    out.i64(version);
  });
  jute::reader in(reply);
  return read_znode(in);
}

}  // namespace troupe::tools::cli
