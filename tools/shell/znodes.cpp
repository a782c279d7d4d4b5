#include "tools/shell/znodes.hpp"

#include <algorithm>
#include <format>
#include <utility>

#include "client/zkclient/permissions.hpp"
#include "schema/parent_acl.hpp"
#include "tools/shell/arguments.hpp"
#include "tools/shell/paths.hpp"

namespace troupe::tools::cli {

namespace {

namespace requests = zkclient::requests;

template <class Value>
Value value_or_refusal(session& to, const std::string& path, const zkclient::typed_request<Value>& request) {
  const auto reply = to.ask(request.op, path, [&](jute::writer& out) { out.out().append(request.body); });
  jute::reader in(reply);
  return request.decode(in);
}

children sorted_children(zkclient::znode_children found, zk::err error = zk::err::ok) {
  std::sort(found.names.begin(), found.names.end());
  return {std::move(found.names), found.stat, error};
}

znode to_znode(const zkclient::znode_data& found) { return {found.data.value_or(""), !found.data, found.stat}; }

zkclient::typed_reply<zkclient::znode_children> list_in_pages(session& from, const std::string& path) {
  return zkclient::list_in_pages(from, from.on_server(path), [&] { from.wait_for_all(); });
}

zkclient::znode_children list_of_any_size(session& from, const std::string& path) {
  try {
    return value_or_refusal(from, path, requests::get_children(from.on_server(path)));
  } catch (const refusal& e) {
    if (e.code != zk::err::system_error) throw;
    auto reply = list_in_pages(from, path);
    if (reply.error != zk::err::ok) throw;
    return std::move(reply.value);
  }
}

/// Pipelines one write for each path. `request_for` gets the path's index.
template <class MakeRequest>
void write_each(session& to, const std::vector<std::string>& paths, MakeRequest request_for) {
  std::vector<zk::err> errors;
  to.connection();  // A failure to connect leaves no outcome unknown.
  try {
    for (std::size_t i = 0; i < paths.size(); ++i)
      send_request(to, request_for(i), [&](zk::err error, const auto&) { errors.push_back(error); });
    to.wait_for_all();
  } catch (const connection_lost& lost) {
    throw unknown_outcome(lost.what());
  }
  for (std::size_t i = 0; i < paths.size(); ++i)
    if (errors[i] != zk::err::ok) throw refusal(errors[i], paths[i]);
}

/// The request for the top goes alone, because a single read is repeated after a lost connection.
class session_source final : public zkclient::znode_source {
 public:
  session_source(session& from, std::string top) : session_(from), top_(std::move(top)) {}

  void get_children(const std::string& path, zkclient::on_reply<zkclient::znode_children> done) override {
    if (path == top_) return done(zk::err::ok, list_of_any_size(session_, path));
    send_request(session_, requests::get_children(session_.on_server(path)),
                 [this, path, done](zk::err error, zkclient::znode_children found) {
                   if (error != zk::err::system_error) return done(error, std::move(found));
                   refused_lists_.emplace_back(path, done);
                 });
  }
  void get_data(const std::string& path, zkclient::on_reply<zkclient::znode_data> done) override {
    send_request(session_, requests::get_data(session_.on_server(path)), std::move(done));
  }
  void get_acl(const std::string& path, zkclient::on_reply<zk::acl_list> done) override {
    send_request(session_, requests::get_acl(session_.on_server(path)),
                 [done](zk::err error, const zkclient::znode_acl& found) { done(error, found.acl); });
  }
  void wait() override {
    session_.wait_for_all();
    for (const auto& [path, done] : std::exchange(refused_lists_, {})) {
      auto reply = list_in_pages(session_, path);
      done(reply.error, std::move(reply.value));
    }
  }

 private:
  session& session_;
  std::string top_;
  std::vector<std::pair<std::string, zkclient::on_reply<zkclient::znode_children>>> refused_lists_;
};

}  // namespace

std::string znodes::checked(const std::string& path) const {
  check_path(path);
  return session_.on_server(path);
}

void znodes::visit(const std::string& top, const std::function<void(const walked_znode&)>& visitor,
                   std::size_t max_level, bool reads_acls) {
  check_path(top);
  session_source source(session_, top);
  zkclient::subtree_walk walk(top, {.enters_zookeeper = true,
                                    .max_level = max_level,
                                    .reads_data = false,
                                    .reads_acl = reads_acls,
                                    .is_ordered = true});
  while (!walk.is_done())
    for (const auto& found : walk.next_batch(source)) visitor(found);
}

std::vector<std::string> znodes::subtree_paths(const std::string& top) {
  std::vector<std::string> paths;
  visit(top, [&](const walked_znode& at) {
    if (at.error != zk::err::ok) throw refusal(at.error, at.line.path);
    paths.push_back(at.line.path);
  });
  return paths;
}

znode znodes::get(const std::string& path, bool watch) {
  const auto found = value_or_refusal(session_, path, requests::get_data(checked(path), watch));
  if (watch) session_.set_watches.add(watches::kind::data, session_.on_server(path));
  return to_znode(found);
}

std::optional<zk::stat> znodes::exists(const std::string& path, bool watch) {
  const auto remember = [&](watches::kind what) {
    if (watch) session_.set_watches.add(what, session_.on_server(path));
  };
  try {
    const auto stat = value_or_refusal(session_, path, requests::exists(checked(path), watch));
    remember(watches::kind::data);
    return stat;
  } catch (const refusal& e) {
    if (e.code != zk::err::no_node) throw;
    remember(watches::kind::exists);
    return {};
  }
}

children znodes::list(const std::string& path, bool watch) {
  check_path(path);
  if (!watch) return sorted_children(list_of_any_size(session_, path));
  auto found = value_or_refusal(session_, path, requests::get_children(session_.on_server(path), true));
  session_.set_watches.add(watches::kind::children, session_.on_server(path));
  return sorted_children(std::move(found));
}

std::vector<children> znodes::list_all(const std::vector<std::string>& paths) {
  std::vector<children> found;
  for (const auto& path : paths)
    send_request(session_, requests::get_children(session_.on_server(path)),
                 [&](zk::err error, zkclient::znode_children reply) {
                   found.push_back(sorted_children(std::move(reply), error));
                 });
  session_.wait_for_all();
  for (std::size_t i = 0; i < paths.size(); ++i) {
    if (found[i].error != zk::err::system_error) continue;
    auto reply = list_in_pages(session_, paths[i]);
    found[i] = sorted_children(std::move(reply.value), reply.error);
  }
  return found;
}

std::vector<std::pair<zk::err, znode>> znodes::get_all(const std::vector<std::string>& paths) {
  std::vector<std::pair<zk::err, znode>> found;
  for (const auto& path : paths)
    send_request(session_, requests::get_data(session_.on_server(path)),
                 [&](zk::err error, const zkclient::znode_data& reply) { found.emplace_back(error, to_znode(reply)); });
  session_.wait_for_all();
  return found;
}

std::vector<std::pair<zk::err, zk::acl_list>> znodes::acl_all(const std::vector<std::string>& paths) {
  std::vector<std::pair<zk::err, zk::acl_list>> found;
  for (const auto& path : paths)
    send_request(session_, requests::get_acl(session_.on_server(path)),
                 [&](zk::err error, zkclient::znode_acl reply) { found.emplace_back(error, std::move(reply.acl)); });
  session_.wait_for_all();
  return found;
}

std::vector<std::pair<zk::err, zk::stat>> znodes::stat_all(const std::vector<std::string>& paths) {
  std::vector<std::pair<zk::err, zk::stat>> found;
  for (const auto& path : paths)
    send_request(session_, requests::exists(session_.on_server(path)),
                 [&](zk::err error, const zk::stat& stat) { found.emplace_back(error, stat); });
  session_.wait_for_all();
  return found;
}

std::vector<zk::err> znodes::remove_each(const std::vector<std::string>& paths) {
  std::vector<zk::err> errors;
  for (const auto& path : paths)
    send_request(session_, requests::remove(session_.on_server(path), -1),
                 [&](zk::err error, const auto&) { errors.push_back(error); });
  session_.wait_for_all();
  return errors;
}

children znodes::list_some(const std::string& path) {
  try {
    return {value_or_refusal(session_, path, requests::unordered_page(checked(path))).names, {}};
  } catch (const refusal&) {
    // ZooKeeper and access rules refuse pages with different codes.
    return std::move(list_all({path}).front());
  }
}

std::pair<zk::acl_list, zk::stat> znodes::acl(const std::string& path) {
  auto found = value_or_refusal(session_, path, requests::get_acl(checked(path)));
  return {std::move(found.acl), found.stat};
}

zk::acl_list znodes::inherited_acl(const std::string& path, const zk::acl_list& named) {
  const auto parent = parent_of(path);
  zk::acl_list of_parent;
  try {
    of_parent = acl(parent).first;
  } catch (const refusal& e) {
    if (e.code != zk::err::no_auth) throw;
    return parent_acl_request();  // The session may have CREATE without READ.
  }
  if (may_copy_parent_acl(session_.on_server(path), of_parent)) return zkclient::acl_for_child(std::move(of_parent));
  if (!named.empty()) return named;
  if (exists(path)) throw refusal(zk::err::node_exists, path);
  throw command_error(
      std::format("{} needs its own ACL, because the ACL of {} gives nobody CREATE permission", path, parent),
      "as a superuser, name an ACL, as in: create -p PATH DATA x509:CN=app:cdrwa");
}

std::string znodes::create(const creation& wanted) {
  check_path(wanted.path, wanted.sequential);
  auto on_server = wanted;
  on_server.path = session_.on_server(wanted.path);
  return session_.here(value_or_refusal(session_, wanted.path, requests::create(on_server)));
}

zk::stat znodes::set(const std::string& path, std::string_view data, std::int32_t version) {
  return value_or_refusal(session_, path, requests::set_data(checked(path), data, version));
}

zk::stat znodes::set_acl(const std::string& path, const zk::acl_list& acl, std::int32_t version) {
  return value_or_refusal(session_, path, requests::set_acl(checked(path), acl, version));
}

void znodes::remove(const std::string& path, std::int32_t version) {
  value_or_refusal(session_, path, requests::remove(checked(path), version));
}

void znodes::create_each(std::vector<creation> wanted) {
  std::vector<std::string> paths;
  paths.reserve(wanted.size());
  for (auto& one : wanted) paths.push_back(std::exchange(one.path, checked(one.path)));
  write_each(session_, paths, [&](std::size_t i) { return requests::create(wanted[i]); });
}

void znodes::set_acl_of_each(const std::vector<std::string>& paths, const zk::acl_list& acl, std::int32_t version) {
  write_each(session_, paths,
             [&](std::size_t i) { return requests::set_acl(session_.on_server(paths[i]), acl, version); });
}

std::optional<refusal> znodes::remove_all(const std::vector<std::string>& paths) {
  std::vector<zkclient::multi_part> parts;
  parts.reserve(paths.size());
  for (const auto& path : paths) parts.push_back(requests::remove(session_.on_server(path), -1).as_part());
  const auto outcome = value_or_refusal(session_, "", requests::multi(parts));
  if (outcome.error == zk::err::ok) return {};
  return refusal(outcome.error, paths.at(outcome.failed_part));
}

znode znodes::configuration(bool watch) {
  const std::string path = "/zookeeper/config";
  const auto found = value_or_refusal(session_, path, requests::get_data(path, watch));
  if (watch) session_.set_watches.add(watches::kind::data, path);
  return to_znode(found);
}

void znodes::sync(const std::string& path) { value_or_refusal(session_, path, requests::sync(checked(path))); }

std::int32_t znodes::count_below(const std::string& path) {
  return value_or_refusal(session_, path, requests::count_descendants(checked(path)));
}

std::vector<std::string> znodes::ephemerals(const std::string& prefix) {
  auto found = value_or_refusal(session_, prefix, requests::get_ephemerals(checked(prefix)));
  for (auto& path : found) path = session_.here(path);
  return found;
}

std::vector<zk::id> znodes::who_am_i() { return value_or_refusal(session_, "", requests::who_am_i()); }

void znodes::add_watch(const std::string& path, bool recursive) {
  value_or_refusal(session_, path, requests::add_watch(checked(path), recursive));
  session_.set_watches.add(recursive ? watches::kind::recursive : watches::kind::persistent, session_.on_server(path));
}

void znodes::remove_watches(const std::string& path, std::int32_t type) {
  value_or_refusal(session_, path, requests::remove_watches(checked(path), type));
}

znode znodes::reconfigure(const std::string& joining, const std::string& leaving, const std::string& members,
                          std::int64_t version) {
  return to_znode(value_or_refusal(session_, "", requests::reconfig(joining, leaving, members, version)));
}

}  // namespace troupe::tools::cli
