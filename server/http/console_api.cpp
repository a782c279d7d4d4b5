#include "server/http/console_api.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <format>
#include <limits>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>
#include <vector>

#include "base/base64.hpp"
#include "base/hex.hpp"
#include "base/nesting.hpp"
#include "base/printable.hpp"
#include "base/text.hpp"
#include "client/zkclient/requests.hpp"
#include "cluster/commit/connection.hpp"
#include "cluster/tree/path.hpp"
#include "schema/parent_acl.hpp"
#include "schema/zookeeper_records.hpp"
#include "server/http/backups_json.hpp"
#include "server/http/history_recorder.hpp"
#include "server/http/node_query.hpp"
#include "server/http/path_problem.hpp"
#include "server/http/recent_changes.hpp"
#include "server/http/request.hpp"
#include "server/http/subtree_deletion.hpp"
#include "server/http/subtree_reads.hpp"
#include "server/http/top_json.hpp"

namespace troupe::http {

namespace {

namespace requests = zkclient::requests;
using zkclient::typed_reply;
using json = nlohmann::ordered_json;

constexpr std::int64_t most_children = 1'000;  ///< of one page
constexpr std::int64_t most_searched =
    100'000;  ///< names that are looked through: other clients wait for 10 ms meanwhile
constexpr std::int32_t any_version = -1;

console_answer answer_with(const json& value, int status = 200) {
  return {status, printable_json(value.dump(-1, ' ', false, json::error_handler_t::replace))};
}

console_answer failure(int status, const std::string& why) { return answer_with({{"error", why}}, status); }

/// The page adds the remedy, which is a password or a certificate.
console_answer lack_of_identity(const std::string& why) {
  return answer_with({{"error", why}, {"needs_identity", true}}, 403);
}

console_answer invalid_path(const std::string& path, const std::string& problem) {
  return failure(400, std::format("'{}' is not a valid path: {}", path, problem));
}

/// In the words of somebody who looks at a page.
console_answer refusal(zk::err error, const std::string& path) {
  if (error == commit::not_authenticated)
    return lack_of_identity("this ensemble requires authentication (enforce-auth-schemes)");
  switch (error) {
    case zk::err::not_read_only:
      return failure(503, "this node has no leader, so it is read-only; the overview shows the reason");
    case zk::err::system_error:
      return failure(507, "the ensemble refuses writes, usually for lack of disk space or memory; see the overview");
    case zk::err::no_node:
      return failure(404, "there is no znode " + path);
    case zk::err::no_auth:
      return lack_of_identity("permission denied for " + path);
    case zk::err::bad_version:
      return failure(409, path + " was changed by another client: refresh it");
    case zk::err::node_exists:
      return failure(409, path + " already exists");
    case zk::err::not_empty:
      return failure(409, path + " has children: try again, or delete the subtree with deleteall in troupe cli");
    case zk::err::no_children_for_ephemerals:
      return failure(409, "an ephemeral znode cannot have children");
    case zk::err::bad_arguments:
      if (const auto problem = path_problem(path); !problem.empty()) return invalid_path(path, problem);
      return failure(400, path + " is reserved for the ensemble itself, so the console cannot make this change");
    case zk::err::invalid_acl:
      return failure(400,
                     "the ACL is not valid: it needs an entry, a digest id is user:hash, an ip id is an address or a "
                     "network, and the scheme auth needs you to be signed in");
    case zk::err::quota_exceeded:
      return failure(409, "a quota or a limit is reached");
    case zk::err::operation_timeout:
      return failure(503, "the node is too busy for the request for " + path + ": try again");
    default:
      return failure(502, "the node refused the request: " + zkclient::text_of(error));
  }
}

/// The parent decides whether a znode can be created or deleted, so these refusals name the parent.
console_answer refusal_of_write(zk::op op, zk::err error, const std::string& path) {
  const auto parent = tree::parent_of(path);
  const bool creates = op == zk::op::create;
  if (creates && error == zk::err::no_node)
    return failure(404,
                   std::format("there is no znode {}, which would be the parent of {}: create it first", parent, path));
  if (creates && error == zk::err::no_children_for_ephemerals)
    return failure(409, std::format("{} is ephemeral, so it cannot have children", parent));
  if ((creates || op == zk::op::del) && error == zk::err::no_auth) {
    return lack_of_identity(std::format("permission denied for {}: you lack the permission {} on its parent {}", path,
                                        creates ? "Create" : "Delete", parent));
  }
  return refusal(error, path);
}

/// 64-bit numbers are text: a browser would round them.
json stat_of(const zk::stat& stat) {
  return {{"czxid", to_hex(stat.czxid)},
          {"mzxid", to_hex(stat.mzxid)},
          {"ctime_ms", stat.ctime},
          {"mtime_ms", stat.mtime},
          {"version", stat.version},
          {"cversion", stat.cversion},
          {"aversion", stat.aversion},
          {"ephemeral_owner", stat.ephemeral_owner == 0 ? json(nullptr) : json(to_hex(stat.ephemeral_owner))},
          {"data_length", stat.data_length},
          {"num_children", stat.num_children},
          {"pzxid", to_hex(stat.pzxid)}};
}

json acl_of(const zk::acl_list& acl) {
  json list = json::array();
  for (const auto& one : acl)
    list.push_back(
        {{"scheme", one.who.scheme}, {"id", one.who.name}, {"permissions", zk::permissions_text(one.perms)}});
  return list;
}

/// The inverse of acl_of. Nothing: the text has another form.
std::optional<zk::acl_list> parse_acl(const std::string& text) {
  if (is_nested_too_deeply(text)) return std::nullopt;
  const auto list = nlohmann::json::parse(text, nullptr, false);
  if (!list.is_array()) return std::nullopt;
  zk::acl_list acl;
  acl.reserve(list.size());
  for (const auto& entry : list) {
    const auto has_text = [&](const char* key) { return entry.contains(key) && entry.at(key).is_string(); };
    if (!has_text("scheme") || !has_text("id") || !has_text("permissions")) return std::nullopt;
    std::int32_t permissions = 0;
    for (const char letter : entry.at("permissions").get_ref<const std::string&>()) {
      const auto bit = zk::parse_permission(letter);
      if (!bit) return std::nullopt;
      permissions |= *bit;
    }
    acl.push_back({permissions, {entry.at("scheme").get<std::string>(), entry.at("id").get<std::string>()}});
  }
  return acl;
}

const char* words_for(past_change::kind what) {
  switch (what) {
    case past_change::kind::created:
      return "created";
    case past_change::kind::deleted:
      return "deleted";
    case past_change::kind::data_changed:
      return "changed";
    case past_change::kind::acl_changed:
      return "ACL changed";
  }
  std::unreachable();
}

/// By the request type troupe.list, which costs what is taken, not what is there.
console_answer listed(own_client& client, const std::string& path, const std::string& prefix, const std::string& after,
                      std::int64_t limit) {
  const json question = {{"path", path}, {"prefix", prefix}, {"after", after}, {"limit", limit}, {"withStat", true}};
  auto reply = call_request_type(client, "troupe.list", question.dump());
  if (reply.error != zk::err::ok) return refusal(reply.error, path);
  return {200, std::move(reply.body)};
}

/// The same answer, of names with this text anywhere in them.
console_answer searched(own_client& client, const std::string& path, const std::string& containing,
                        const std::string& after, std::int64_t limit) {
  const auto all = call(client, requests::get_children(path));
  if (all.error != zk::err::ok) return refusal(all.error, path);
  std::vector<std::string_view> found;
  for (const auto& name : all.value.names)
    if (name.find(containing) != name.npos) found.push_back(name);
  std::sort(found.begin(), found.end());
  json items = json::array();
  auto next = after.empty() ? found.begin() : std::upper_bound(found.begin(), found.end(), std::string_view(after));
  for (; next != found.end() && static_cast<std::int64_t>(items.size()) < limit; ++next) {
    const auto child = call(client, requests::exists((path == "/" ? path : path + "/") + std::string(*next)));
    if (child.error != zk::err::ok) continue;  // it has gone meanwhile
    const auto& stat = child.value;
    items.push_back({{"name", *next},
                     {"ephemeralOwner", stat.ephemeral_owner == 0 ? "0" : to_hex(stat.ephemeral_owner)},
                     {"children", std::to_string(stat.num_children)}});
  }
  return answer_with(
      {{"items", std::move(items)}, {"more", next != found.end()}, {"total", std::to_string(found.size())}});
}

console_answer outcome_of(zk::op op, zk::err error, const std::string& path) {
  return error == zk::err::ok ? answer_with({{"done", true}}) : refusal_of_write(op, error, path);
}

/// A znode that is created again begins with the same versions, so only `czxid` tells whether it is the one that the page shows.
console_answer change_znode(own_client& client, const std::string& path, std::optional<zxid_t> czxid,
                            const zkclient::multi_part& write) {
  auto replaced = failure(409, path + " was deleted and created again by another client: refresh it");
  if (czxid && write.op != zk::op::set_acl) {
    const auto reply = call(client, requests::multi({check_czxid(path, *czxid), write}));
    const auto error = reply.error != zk::err::ok ? reply.error : reply.value.error;
    if (error == zk::err::ok || reply.value.failed_part != 0) return outcome_of(write.op, error, path);
    return error == zk::err::bad_version ? replaced : refusal(error, path);
  }
  if (czxid) {  // A multi cannot hold setACL, so the leader makes the check just before it.
    const auto check = check_czxid(path, *czxid);
    const auto error = client.request(check.op, check.body).error;
    if (error != zk::err::ok) return error == zk::err::bad_version ? replaced : refusal(error, path);
  }
  return outcome_of(write.op, client.request(write.op, write.body).error, path);
}

console_answer unknown_outcome() {
  return failure(504, "the ensemble has not answered, so the change may or may not have taken effect: refresh to see");
}

/// The write may have reached the leader, so a lost reply must not look like a refusal.
console_answer send_write(signed_in& sessions, const identity& who,
                          const std::function<console_answer(own_client&)>& write) {
  console_answer answer;
  bool is_sent = false;
  try {
    sessions.with(who, [&](own_client& client) {
      is_sent = true;
      answer = write(client);
    });
  } catch (const no_answer&) {
    if (!is_sent) throw;
    return unknown_outcome();
  }
  return answer;
}

console_answer remove_subtree(signed_in& sessions, const identity& who, const znode_version& top, zxid_t as_of) try {
  const auto done = delete_subtree(sessions, who, top, as_of);
  if (done.too_large) {
    return failure(413, fmt::format("{} is too large for the console, which deletes up to {} znodes: use deleteall in "
                                    "troupe cli",
                                    top.path, max_deleted_znodes));
  }
  if (done.error == zk::err::ok) return answer_with({{"done", true}, {"deleted", done.deleted}});
  const bool is_overtaken = done.error == zk::err::bad_version || done.error == zk::err::not_empty;
  auto refused =
      is_overtaken
          ? failure(409,
                    done.failed_path + " was created or changed by another client meanwhile: refresh, and try again")
          : refusal_of_write(done.failed_to_delete ? zk::op::del : zk::op::get_data, done.error, done.failed_path);
  auto answer = json::parse(refused.json);
  answer["deleted"] = done.deleted;
  return answer_with(answer, refused.status);
} catch (const no_answer&) {
  return unknown_outcome();
}

}  // namespace

std::optional<console_answer> console_api::read(const console_request& request, const console_context& context) {
  if (request.what == "overview") {
    auto all = overview_of(context);
    all["certificate"] = request.who.certificate;
    return answer_with(all);
  }
  if (request.what == "connections") return answer_with(clients_of(context));
  if (request.what == "ephemerals") return answer_with(ephemerals_of(context, request.parameter("session")));
  if (request.what == "top") return top(request.who, context);
  if (request.what == "session") return session(request);
  if (request.what == "watchers") return watchers(request, context);
  if (request.what == "children") return children(request);
  if (request.what == "znode") return znode(request);
  if (request.what == "changes") return changes(request, context);
  if (request.what == "history") return answer_with(context.history.to_json(request.parameter("range")));
  if (request.what == "backups") return answer_with(backups_json(context.node.stats));
  if (request.what == "export") return export_lines(request);
  if (request.what == "subtrees") return subtrees(request);
  return std::nullopt;
}

/// Those that begin with `prefix`, or have `containing` anywhere in their names; where there are too many names for that, it is a
/// prefix too, and the answer says `beginning`. The list is at least as new as `pzxid`, by which the page notices that it is outdated.
console_answer console_api::children(const console_request& request) {
  const auto path = request.parameter("path"), containing = request.parameter("containing");
  const auto limit =
      std::clamp<std::int64_t>(parse_integer<std::int64_t>(request.parameter("limit")).value_or(100), 1, most_children);
  const auto after = request.parameter("after");
  console_answer answer;
  sessions_->with(request.who, [&](own_client& client) {
    const auto parent = call(client, requests::exists(path));
    if (parent.error != zk::err::ok) {
      answer = refusal(parent.error, path);
      return;
    }
    const bool is_search = !containing.empty();
    const bool is_too_wide = is_search && parent.value.num_children > most_searched;
    answer = is_search && !is_too_wide
                 ? searched(client, path, containing, after, limit)
                 : listed(client, path, is_search ? containing : request.parameter("prefix"), after, limit);
    if (answer.status != 200) return;
    auto page = json::parse(answer.json);
    if (is_too_wide) page["beginning"] = true;
    page["pzxid"] = to_hex(parent.value.pzxid);
    answer = answer_with(page);
  });
  return answer;
}

console_answer console_api::znode(const console_request& request) {
  const auto path = request.parameter("path");
  typed_reply<zk::stat> stat;
  typed_reply<zkclient::znode_data> data;
  typed_reply<zkclient::znode_acl> acl;
  typed_reply<std::int32_t> descendants;
  zxid_t read_at = 0;
  sessions_->with(request.who, [&](own_client& client) {
    stat = call(client, requests::exists(path));
    if (stat.error == commit::not_authenticated) return;  // which also ends the connection
    data = call(client, requests::get_data(path));
    read_at = client.session().last_zxid;
    acl = call(client, requests::get_acl(path));
    if (data.value.stat.num_children > 0) descendants = call(client, requests::count_descendants(path));
  });
  if (stat.error == commit::not_authenticated) return refusal(stat.error, path);
  // Whoever may not read it may still see who may.
  if (data.error != zk::err::ok && data.error != zk::err::no_auth) return refusal(data.error, path);
  json answer = {{"path", path}};
  if (data.error == zk::err::ok) {
    answer["data"] = to_base64(data.value.data.value_or(""));
    answer["is_null"] = !data.value.data;
    answer["stat"] = stat_of(data.value.stat);
    answer["descendants"] = descendants.value;
    answer["read_at"] = to_hex(read_at);
  } else {
    answer["hidden"] = true;
    if (stat.error == zk::err::ok) answer["stat"] = stat_of(stat.value);
  }
  if (acl.error == zk::err::ok) answer["acl"] = acl_of(acl.value.acl);
  return answer_with(answer);
}

/// To those who may read the znode. With `existence`, and for a znode that is gone, the answer has only who created and deleted the path.
/// That goes to those who may read the parent, whose own changes would tell them. Earlier data and the names of children are shown only if
/// they were written under the ACL that has just admitted the caller. That ACL says nothing about an earlier or later znode at the same path.
console_answer console_api::changes(const console_request& request, const console_context& context) {
  const auto path = request.parameter("path");
  bool only_existence = request.parameter("existence") == "true";
  std::string admitting = path;
  typed_reply<zkclient::znode_data> reply;
  zxid_t read_at = 0;
  sessions_->with(request.who, [&](own_client& client) {
    if (!only_existence) reply = call(client, requests::get_data(path));
    only_existence = only_existence || (reply.error == zk::err::no_node && path.starts_with('/'));
    if (only_existence) {
      admitting = tree::parent_of(path);
      reply = call(client, requests::get_data(admitting));
    }
    read_at = client.session().last_zxid;
  });
  if (reply.error != zk::err::ok) return refusal(reply.error, admitting);
  const auto& stat = reply.value.stat;
  const auto scope = only_existence ? change_scope::existence : change_scope::znode_and_children;
  const auto found = changes_of(path, scope, read_at, context.log_writer, context.node.stats);
  // An incomplete scan may have missed a change of the ACL.
  bool same_acl = !only_existence && (stat.aversion == 0 || found.until >= read_at);
  json list = json::array();
  for (const auto& change : found.list) {
    if (change.zxid < stat.czxid || change.zxid > read_at) continue;
    if (change.path != path && !same_acl) continue;
    list.push_back({{"at_ms", change.time_ms},
                    {"zxid", to_hex(change.zxid)},
                    {"session", change.session == 0 ? json(nullptr) : json(to_hex(change.session))},
                    {"node", change.origin},
                    {"what", words_for(change.what)},
                    {"path", change.path},
                    {"version", change.version}});
    if (change.path != path) continue;
    if (change.data && same_acl && change.zxid <= stat.mzxid) {
      list.back()["value"] = to_base64(*change.data);
      list.back()["is_null"] = change.is_null;
    }
    if (change.what != past_change::kind::data_changed) same_acl = false;
  }
  return answer_with({{"changes", std::move(list)},
                      {"since", to_hex(found.since)},
                      {"parent_is_newer", only_existence && stat.czxid > found.since}});
}

/// For whom this node's HTTP port has opened a session. As in `top`, only a superuser learns the names of other callers.
console_answer console_api::session(const console_request& request) {
  const auto id = parse_session_id(request.parameter("session"));
  const auto found = id ? sessions_->users().find(*id) : std::nullopt;
  if (!found) return answer_with(json::object());
  const bool is_own = found->fingerprint == session_user::of(request.who).fingerprint;
  if (!found->is_anonymous() && !is_own && !sessions_->is_superuser(request.who))
    return answer_with({{"address", found->address}, {"hidden", true}});
  return answer_with({{"address", found->address}, {"user", found->user}, {"certificate", found->certificate}});
}

console_answer console_api::export_lines(const console_request& request) {
  const auto path = request.parameter("path");
  const auto max_bytes = std::min(max_exported_bytes, fitting_request_bytes_());
  const auto found = export_subtree(*sessions_, request.who, path, max_bytes);
  if (found.masked_acl) {
    return lack_of_identity(found.failed_path + ": its complete ACL cannot be read without ADMIN permission");
  }
  if (found.error != zk::err::ok) return refusal(found.error, found.failed_path);
  if (found.too_large) {
    return failure(413, fmt::format("{} is too large for the console, which exports up to {} znodes and {} MiB: use "
                                    "troupe export",
                                    path, max_exported_znodes, max_bytes >> 20));
  }
  return answer_with({{"lines", found.lines}, {"znodes", found.znodes}, {"ephemerals", found.ephemerals}});
}

console_answer console_api::subtrees(const console_request& request) {
  const auto path = request.parameter("path");
  subtree_sizes found;
  sessions_->with(request.who, [&](own_client& client) { found = largest_subtrees(client, path); });
  if (found.error != zk::err::ok) return refusal(found.error, path);
  json list = json::array();
  for (const auto& one : found.largest) list.push_back({{"path", one.path}, {"znodes", one.znodes}});
  return answer_with({{"znodes", found.znodes},
                      {"children", found.children},
                      {"examined", found.examined},
                      {"unreadable", found.unreadable},
                      {"subtrees", std::move(list)}});
}

console_answer console_api::top(const identity& who, const console_context& context) {
  const auto& stats = context.node.stats;
  return answer_with(
      top_json(context.config.id, *stats.tenants.get(), stats.tls.clients(), sessions_->is_superuser(who)));
}

/// If the node demands a login or a certificate, only a caller who may read the znode learns who watches it.
console_answer console_api::watchers(const console_request& request, const console_context& context) {
  const auto path = request.parameter("path");
  if (context.node.config.hides_paths) {
    auto error = zk::err::ok;
    sessions_->with(request.who, [&](own_client& client) { error = call(client, requests::exists(path)).error; });
    if (error != zk::err::ok) return refusal(error, path);
  }
  const auto found = query_node(context.commit, admin::query::watchers, path).watchers;
  json list = json::array();
  for (const auto& watcher : found.listed)
    list.push_back({{"session", to_hex(watcher.session)}, {"kind", watcher.kind}, {"path", watcher.path}});
  return answer_with({{"count", found.count}, {"watchers", std::move(list)}});
}

std::optional<console_answer> console_api::change(const console_request& request) {
  const auto path = request.parameter("path");
  // What is no version must not pass for any version.
  const auto seen = request.parameter("version");
  const auto number =
      seen.empty() ? any_version : parse_integer<std::int64_t>(seen).value_or(std::numeric_limits<std::int64_t>::max());
  if (!std::in_range<std::int32_t>(number)) return failure(400, "the version must be a number, not '" + seen + "'");
  const auto version = static_cast<std::int32_t>(number);
  std::optional<zxid_t> czxid;
  if (const auto text = request.parameter("czxid"); !text.empty()) {
    czxid = parse_hex(text);
    if (!czxid) return failure(400, "the czxid must be a number such as 0x100000002, not '" + text + "'");
  }
  const auto write = [&](const auto& wanted) {
    return send_write(*sessions_, request.who,
                      [&](own_client& client) { return change_znode(client, path, czxid, wanted.as_part()); });
  };
  if (request.what == "create") {
    const bool is_sequential = request.parameter("sequential") == "true";
    if (const auto problem = path_problem(path, is_sequential); !problem.empty()) return invalid_path(path, problem);
    return send_write(*sessions_, request.who, [&](own_client& client) {
      const auto reply = call(
          client, requests::create(
                      {.path = path, .data = request.body, .acl = parent_acl_request(), .sequential = is_sequential}));
      if (reply.error == zk::err::invalid_acl)
        return failure(400, path +
                                " needs its own ACL, because the ACL of its parent gives nobody CREATE permission: "
                                "run `create PATH DATA ACL` in troupe cli");
      return reply.error == zk::err::ok ? answer_with({{"done", true}, {"path", reply.value}})
                                        : refusal_of_write(zk::op::create, reply.error, path);
    });
  }
  if (request.what == "set") {
    const bool is_null = request.body.empty() && request.parameter("is_null") == "true";
    return write(is_null ? requests::set_data(path, std::nullopt, version)
                         : requests::set_data(path, request.body, version));
  }
  if (request.what == "set-acl") {
    const auto acl = parse_acl(request.body);
    if (!acl)
      return failure(400, R"(the body must be a list such as [{"scheme":"world","id":"anyone","permissions":"r"}])");
    return write(requests::set_acl(path, *acl, version));
  }
  if (request.what == "delete") {
    const auto text = request.parameter("subtree_as_of");
    if (text.empty()) return write(requests::remove(path, version));
    const auto as_of = parse_hex(text);
    if (!as_of || !czxid) return failure(400, "subtree_as_of and czxid must both be numbers such as 0x100000002");
    return remove_subtree(*sessions_, request.who, {path, *czxid, version}, static_cast<zxid_t>(*as_of));
  }
  return std::nullopt;
}

}  // namespace troupe::http
