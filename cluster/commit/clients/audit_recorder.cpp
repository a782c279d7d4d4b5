#include "cluster/commit/clients/audit_recorder.hpp"

#include <array>
#include <string>
#include <utility>
#include <vector>

#include "cluster/commit/call.hpp"
#include "cluster/commit/operation.hpp"
#include "cluster/commit/operation_table.hpp"

namespace troupe::commit {

namespace {

/// Indexed by the flags of a create.
constexpr std::array<std::string_view, 7> znode_types{
    "persistent", "ephemeral",           "persistent_sequential",         "ephemeral_sequential",
    "container",  "persistent_with_ttl", "persistent_sequential_with_ttl"};

std::string_view audit_name(zk::op op) { return about(op).audit.name; }

audited audit_entry_of(const operation& request, std::string_view path) {
  audited entry{.operation = audit_name(request.op), .path = std::string(path)};
  const auto type = static_cast<std::size_t>(request.flags);
  if (entry.operation == "create" && type < znode_types.size()) entry.znode_type = znode_types[type];
  if (request.op == zk::op::set_acl) entry.acl = request.acl;
  if (request.op == zk::op::set_acl && request.open_acl) entry.acl = zk::acl_list{{zk::perm::all, {"world", "anyone"}}};
  return entry;
}

/// For a create, the path that the znode really got, with its sequence number. Consumes `applied` up to that create, so
/// that each part of a multi finds its own change.
std::string_view resulting_path(const operation& request, audit_recorder::changes& applied) {
  if (audit_name(request.op) != "create") return request.path;
  while (!applied.empty()) {
    const auto& change = applied.front();
    applied = applied.subspan(1);
    const bool is_create = audit_name(static_cast<zk::op>(change.op)) == "create";
    if (is_create && change.path.starts_with(request.path)) return change.path;
  }
  return request.path;
}

/// The reply to a failed multi has no error in its header, only in the results of its parts.
zk::err first_error_of_multi(std::string_view results) {
  jute::reader in(results);
  while (in.ok()) {
    in.i32();
    const bool done = in.boolean();
    const auto error = static_cast<zk::err>(in.i32());
    if (done) break;
    if (error != zk::err::ok) return error;
    in.i32();
  }
  return zk::err::runtime_inconsistency;
}

}  // namespace

void audit_recorder::add_write(const connection& client, const waiting& request, zk::err error,
                               std::string_view reply_body, changes applied, effects& fx) {
  const auto add = [&](audited entry) {
    entry.session = client.session;
    entry.who = request.creds;
    entry.error = error;
    fx.audit.push_back(std::move(entry));
  };
  const auto add_without_path = [&] { add({.operation = audit_name(request.op)}); };
  if (request.op == zk::op::call || calls(request.op, request.request)) {
    const auto call = decode_call(request.op, request.request);
    return add({.operation = "call", .path = std::string(call_root).append(call.name)});
  }
  if (request.op == zk::op::multi) {
    if (error == zk::err::ok && !reply_body.empty()) error = first_error_of_multi(reply_body);
    std::vector<operation> parts;
    if (error != zk::err::ok || !decode_multi(request.request, parts)) return add_without_path();
    for (const auto& part : parts)
      if (!is_check(part.op)) add(audit_entry_of(part, resulting_path(part, applied)));
    return;
  }
  if (request.op == zk::op::reconfig || request.op == zk::op::hand_over || request.op == zk::op::raise_level)
    return add_without_path();
  if (about(request.op).by != service::change || is_check(request.op)) return;
  operation single;
  jute::reader body(request.request);
  if (!decode(request.op, body, single)) return add_without_path();
  add(audit_entry_of(single, resulting_path(single, applied)));
}

void audit_recorder::add_deleted_ephemerals(session_id session, changes applied, effects& fx) {
  if (applied.empty() || applied.front().op != static_cast<std::int32_t>(zk::op::close_session)) return;
  for (const auto& change : applied)
    if (change.what == tree::applied_change::kind::deleted)
      fx.audit.push_back(
          {.operation = "ephemeralZNodeDeleteOnSessionClose", .session = session, .path = std::string(change.path)});
}

void audit_recorder::record_refusal(const connection& client, const credentials_pointer& who, zk::op op,
                                    std::string_view body, zk::err error, effects& fx) const {
  if (!enabled_) return;
  audited entry{.operation = audit_name(op), .session = client.session, .who = who, .error = error};
  if (about(op).audit.has_path) entry.path = jute::reader(body).ustring();
  fx.audit.push_back(std::move(entry));
}

void audit_recorder::record_login(const connection& client, std::string_view scheme, bool succeeded,
                                  effects& fx) const {
  if (!enabled_) return;
  fx.audit.push_back({.operation = "addAuth",
                      .session = client.session,
                      .who = client.creds,
                      .scheme = std::string(scheme),
                      .error = succeeded ? zk::err::ok : zk::err::auth_failed});
}

}  // namespace troupe::commit
