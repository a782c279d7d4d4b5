#include "client/core/failure.hpp"

#include <algorithm>
#include <iostream>
#include <iterator>
#include <utility>

#include "schema/actor_error.hpp"

namespace troupe::client {

namespace {

struct explanation {
  std::int32_t code;
  std::string_view name, reason;
};
constexpr std::int32_t number(zk::err e) { return static_cast<std::int32_t>(e); }

constexpr std::int32_t not_authenticated = -124;
constexpr std::int32_t ephemeral_on_local_session = -120;

/// Names as in ZooKeeper's KeeperException; `cancelled` and `not_applied` are ours alone.
constexpr explanation explanations[] = {
    {number(zk::err::system_error), "SYSTEMERROR", "the request failed at the node; see the server log"},
    {number(zk::err::runtime_inconsistency), "RUNTIMEINCONSISTENCY",
     "another operation of the same transaction failed"},
    {code::connection_loss, "CONNECTIONLOSS",
     "the connection was lost while the request was in flight: it may have been done"},
    {number(zk::err::marshalling_error), "MARSHALLINGERROR", "the request cannot be read"},
    {number(zk::err::unimplemented), "UNIMPLEMENTED", "the node does not support this request"},
    {code::deadline_passed, "OPERATIONTIMEOUT",
     "the deadline passed before the request could be sent; nothing was done"},
    {number(zk::err::bad_arguments), "BADARGUMENTS", "the arguments are not valid"},
    {code::closed, "INVALIDSTATE", "the client is closed"},
    {number(zk::err::no_node), "NONODE", "there is no such znode"},
    {number(zk::err::no_auth), "NOAUTH", "permission denied by the ACL"},
    {number(zk::err::bad_version), "BADVERSION", "the version of the znode does not match"},
    {number(zk::err::no_children_for_ephemerals), "NOCHILDRENFOREPHEMERALS", "an ephemeral znode cannot have children"},
    {number(zk::err::node_exists), "NODEEXISTS", "the znode exists"},
    {number(zk::err::not_empty), "NOTEMPTY", "the znode has children"},
    {number(zk::err::session_expired), "SESSIONEXPIRED", "the session has expired"},
    {number(zk::err::invalid_acl), "INVALIDACL",
     "the ACL is empty or not valid; acl_of_creator() needs a login, and acl_of_parent() needs a parent whose ACL "
     "gives somebody CREATE"},
    {number(zk::err::auth_failed), "AUTHFAILED", "the node does not accept these credentials"},
    {number(zk::err::session_moved), "SESSIONMOVED", "the session has moved to another node"},
    {number(zk::err::not_read_only), "NOTREADONLY", "the node is read-only and refuses writes"},
    {ephemeral_on_local_session, "EPHEMERALONLOCALSESSION",
     "a local session cannot create ephemeral znodes: set upgrade-local-sessions on the node, or disable "
     "options::local_session"},
    {number(zk::err::no_watcher), "NOWATCHER", "there is no such watch"},
    {number(zk::err::request_timeout), "REQUESTTIMEOUT", "the request timed out at the node"},
    {not_authenticated, "SESSIONCLOSEDREQUIRESASLAUTH",
     "the node serves only clients that have authenticated (enforce-auth-schemes): give options::auth, "
     "options::sasl or a certificate"},
    {number(zk::err::quota_exceeded), "QUOTAEXCEEDED", "the request exceeds a quota or limit"},
    {code::cancelled, "CANCELLED", "the request was cancelled; nothing was done"},
    {code::not_applied, "NOTAPPLIED", "the write was interrupted, and was not applied"},
    {code::too_many, "THROTTLEDOP", "too many requests are outstanding; nothing was done"},
};

const explanation* explain(std::int32_t code) {
  const auto* found = std::find_if(std::begin(explanations), std::end(explanations),
                                   [code](const explanation& e) { return e.code == code; });
  return found == std::end(explanations) ? nullptr : found;
}

std::string reason_for(std::int32_t code, const std::string& path) {
  if (code == number(zk::err::bad_arguments) && !path.empty()) {
    if (path.front() != '/') return "a path must begin with '/'";
    if (path.find("//") != path.npos) return "a path must not contain an empty name ('//')";
    if (path.size() > 1 && path.back() == '/') return "a path must not end with '/'";
  }
  const auto* known = explain(code);
  return known != nullptr ? std::string(known->reason) : "error " + std::to_string(code);
}

/// "create /hello: the znode exists"
std::string sentence(const std::string& operation, const std::string& path, const std::string& reason, bool own) {
  const bool said_by_handler = own && (operation == "call" || operation == "ask");
  if (operation.empty() || said_by_handler) return reason;
  return operation + (path.empty() ? "" : " " + path) + ": " + reason;
}

}  // namespace

failure::failure(std::int32_t code, std::string operation, std::string path, std::string reason)
    : std::runtime_error(sentence(operation, path, reason.empty() ? reason_for(code, path) : reason, !reason.empty())),
      code_(code),
      operation_(std::move(operation)),
      path_(std::move(path)),
      reason_(reason.empty() ? reason_for(code, path_) : std::move(reason)) {}

std::string_view failure::name() const {
  if (code_ > 0) return "APPLICATIONERROR";
  const auto* known = explain(code_);
  return known != nullptr ? known->name : "UNKNOWN";
}

bool failure::may_have_been_done() const {
  if (code_ == code::connection_loss) return true;
  return operation_ == "ask" && (code_ > 0 || wire::may_have_reached_actor(static_cast<zk::err>(code_), reason_));
}

std::int32_t failure::actor_code() const {
  if (operation_ == "ask" && code_ > 0) return code_;
  return operation_ == "ask" && is(zk::err::system_error) ? wire::actor_code_of(reason_) : 0;
}

void say_on_stderr(std::string_view line) {
  std::cerr << "troupe client: " + std::string(line) + "\n";  // one write, whoever else writes
}

}  // namespace troupe::client
