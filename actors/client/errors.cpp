#include "actors/client/errors.hpp"

#include <algorithm>
#include <caf/exit_reason.hpp>
#include <caf/make_message.hpp>
#include <caf/message.hpp>
#include <caf/sec.hpp>
#include <iostream>
#include <iterator>
#include <utility>

namespace troupe::client {

namespace {

const auto category = caf::atom("zookeeper");

struct explanation {
  std::int32_t code;
  std::string_view name, reason;
};
constexpr std::int32_t number(zk::err e) { return static_cast<std::int32_t>(e); }

constexpr std::int32_t not_authenticated = -124;
constexpr std::int32_t ephemeral_on_local_session = -120;

/// Names as in ZooKeeper's KeeperException; `cancelled` is ours alone.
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
    {number(zk::err::invalid_acl), "INVALIDACL", "the ACL is not valid"},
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

/// Errors that CAF answers with in an actor's place.
failure failure_of_caf(const caf::error& e) {
  constexpr auto other = number(zk::err::system_error);
  if (!e) return {other, "no error"};
  if (e.category() == caf::atom("exit")) return {code::closed, "the receiving actor has exited"};
  if (e.category() != caf::atom("system")) return {other, to_string(e)};
  switch (static_cast<caf::sec>(e.code())) {
    case caf::sec::request_timeout:
      return {code::connection_loss,
              "CAF's request timed out, but the client may still send the request; use client::perform, which gives "
              "both the same deadline"};
    case caf::sec::request_receiver_down:
      return {code::closed, "the receiving actor has exited"};
    case caf::sec::unexpected_message:
    case caf::sec::unexpected_response:
      return {number(zk::err::bad_arguments),
              "the actor does not accept this message type, or replies with another type"};
    default:
      return {other, to_string(static_cast<caf::sec>(e.code()))};
  }
}

}  // namespace

failure::failure(std::int32_t code, std::string operation, std::string path, std::string reason)
    : std::runtime_error(sentence(operation, path, reason.empty() ? reason_for(code, path) : reason, !reason.empty())),
      code_(code),
      operation_(std::move(operation)),
      path_(std::move(path)),
      reason_(reason.empty() ? reason_for(code, path_) : std::move(reason)) {}

std::string_view failure::name() const {
  const auto* known = explain(code_);
  return known != nullptr ? known->name : "UNKNOWN";
}

failure failure_of(const caf::error& e) {
  const auto code = code_of(e);
  if (code == 0) return failure_of_caf(e);
  const auto& said = e.context();
  if (said.match_elements<std::string, std::string, std::string>())
    return {code, said.get_as<std::string>(1), said.get_as<std::string>(2), said.get_as<std::string>(0)};
  return {code, {}, {}, why_of(e)};
}

caf::error make_error(const failure& f) {
  return {static_cast<std::uint8_t>(-f.code()), category, caf::make_message(f.reason(), f.operation(), f.path())};
}

caf::error make_error(std::int32_t code, std::string why) {
  auto small = static_cast<std::uint8_t>(-code);  // all codes are from -127 to -1
  if (why.empty()) return {small, category};
  return {small, category, caf::make_message(std::move(why))};
}

std::int32_t code_of(const caf::error& e) {
  return e && e.category() == category ? -static_cast<std::int32_t>(e.code()) : 0;
}

std::string why_of(const caf::error& e) {
  if (code_of(e) == 0 || e.context().empty() || !e.context().match_element<std::string>(0)) return {};
  return e.context().get_as<std::string>(0);
}

void say_on_stderr(std::string_view line) {
  std::cerr << "troupe client: " + std::string(line) + "\n";  // one write, whoever else writes
}

}  // namespace troupe::client
