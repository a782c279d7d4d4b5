#include "tools/shell/session.hpp"

#include <map>
#include <thread>

#include "base/text.hpp"
#include "client/zkclient/four_letter_words.hpp"
#include "tools/shell/arguments.hpp"
#include "tools/shell/paths.hpp"

namespace troupe::tools::cli {

namespace {

constexpr std::chrono::milliseconds pause_between_tries{100};

/// As in ZooKeeper's KeeperException.
std::string name_of_code(zk::err code) {
  static const std::map<std::int32_t, const char*> names{
      {-1, "SystemError"},
      {-2, "RuntimeInconsistency"},
      {-3, "DataInconsistency"},
      {-4, "ConnectionLoss"},
      {-5, "MarshallingError"},
      {-6, "Unimplemented"},
      {-7, "OperationTimeout"},
      {-100, "APIError"},
      {-112, "Session expired"},
      {-113, "Invalid callback"},
      {-115, "AuthFailed"},
      {-118, "Session moved"},
      {-120, "Ephemeral node on local session"},
      {-121, "No such watcher"},
      {-123, "Reconfig is disabled"},
      {-124, "Session closed because client failed to authenticate"},
      {-127, "Op throttled due to high load"},
  };
  const auto found = names.find(static_cast<std::int32_t>(code));
  return found != names.end() ? found->second : zkclient::text_of(code);
}

std::string text_of_refusal(zk::err code, const std::string& path) {
  switch (code) {
    case zk::err::no_node:
      return "Node does not exist: " + path;
    case zk::err::no_children_for_ephemerals:
      return "Ephemerals cannot have children: " + path;
    case zk::err::node_exists:
      return "Node already exists: " + path;
    case zk::err::not_empty:
      return "Node not empty: " + path;
    case zk::err::not_read_only:
      return "Not a read-only call: " + path;
    case zk::err::invalid_acl:
      return "Acl is not valid : " + path;
    case zk::err::no_auth:
      return "Insufficient permission : " + path;
    case zk::err::bad_arguments:
      return "Arguments are not valid : " + path;
    case zk::err::bad_version:
      return "version No is not valid : " + path;
    case zk::err::quota_exceeded:
      return "Quota has exceeded : " + path;
    default:
      break;
  }
  if (code == zk::err::new_config_no_quorum)
    return "No quorum of new config is connected and up-to-date with the leader of last committed config - try "
           "invoking reconfiguration after new servers are connected and synced";
  if (code == zk::err::reconfig_in_progress)
    return "Another reconfiguration is in progress -- concurrent reconfigs not supported (yet)";
  return "KeeperErrorCode = " + name_of_code(code) + (path.empty() ? "" : " for " + path);
}

/// What may be asked again, since it changes nothing.
bool only_reads(zk::op op) {
  switch (op) {
    case zk::op::exists:
    case zk::op::get_data:
    case zk::op::get_acl:
    case zk::op::get_children:
    case zk::op::get_children2:
    case zk::op::get_ephemerals:
    case zk::op::get_all_children_number:
    case zk::op::sync:
    case zk::op::who_am_i:
    case zk::op::add_watch:
      return true;
    default:
      return false;
  }
}

/// "host" is "host:2181".
std::string with_ports(const std::string& servers) {
  std::string result;
  for (std::size_t at = 0; at <= servers.size();) {
    const auto end = std::min(servers.find(',', at), servers.size());
    const auto server = servers.substr(at, end - at);
    at = end + 1;
    if (server.empty()) continue;
    const auto name_end = server.find(']') == std::string::npos ? 0 : server.find(']');
    append_item(result, ",", server + (server.find(':', name_end) == std::string::npos ? ":2181" : ""));
  }
  return result;
}

}  // namespace

refusal::refusal(zk::err error, const std::string& where)
    : std::runtime_error(text_of_refusal(error, where)), code(error), path(where) {}

session::session(session_options options, listener to) : options_(std::move(options)), listener_(std::move(to)) {
  open(options_.servers);
}

void session::open(const std::string& servers) {
  if (servers.starts_with("dns-srv://"))
    throw command_error("'" + servers +
                        "': this shell looks up no SRV records; name the servers as HOST:PORT,HOST:PORT");
  close();
  if (options_.is_tls_implicit && servers != options_.servers) options_.tls = {};
  options_.servers = servers;
  const auto slash = servers.find('/');
  below_ = slash == std::string::npos ? "" : servers.substr(slash);
  if (!below_.empty()) check_path(below_);
  if (below_ == "/") below_.clear();
  closed_ = false;
}

void session::close() {
  const bool had_one = client_ != nullptr;
  client_.reset();
  if (had_one) listener_.on_state("Closed", "");
  ticket_ = {};
  set_watches.clear();
  closed_ = true;
}

std::string session::state() const {
  if (closed_) return "CLOSED";
  if (!client_) return "CONNECTING";
  return client_->read_only() ? "CONNECTEDREADONLY" : "CONNECTED";
}

std::chrono::milliseconds session::patience() const {
  if (options_.patient) return std::chrono::milliseconds(options_.timeout_ms);
  // An ensemble whose leader has died has another one long before a session ends.
  return std::chrono::milliseconds(ticket_.id == 0 ? 0 : options_.timeout_ms / 3);
}

client& session::connection() {
  if (closed_) throw not_connected();
  if (client_) return *client_;
  const auto end = std::chrono::steady_clock::now() + patience();
  for (;;) try {
      connect();
      return *client_;
    } catch (const connection_lost& lost) {
      if (std::chrono::steady_clock::now() >= end) {
        const bool was_closed = dynamic_cast<const zkclient::connection_closed*>(&lost) != nullptr;
        if (was_closed && ticket_.id == 0) zkclient::check_for_tls_ports(client_options_for_servers());
        throw;
      }
      if (listener_.interrupted && listener_.interrupted()) throw interrupted();
      std::this_thread::sleep_for(pause_between_tries);
    }
}

client_options session::client_options_for_servers() const {
  client_options to;
  to.servers = with_ports(options_.servers.substr(0, options_.servers.find('/')));
  to.identities = options_.identities;
  to.sasl = options_.sasl;
  to.tls = options_.tls;
  to.session_timeout_ms = options_.timeout_ms;
  to.read_only = options_.read_only;
  to.session = ticket_;
  to.interrupted = listener_.interrupted;
  return to;
}

void session::connect() {
  auto to = client_options_for_servers();
  to.on_event = [this](const watch_event& event) {
    set_watches.fired(event.type, event.path);
    auto mine = event;
    mine.path = here(event.path);
    if (listener_.on_event) listener_.on_event(mine);
  };
  const bool again = ticket_.id != 0;
  try {
    client_ = std::make_unique<client>(to);
  } catch (const session_ended&) {
    listener_.on_state("Expired",
                       "The session has ended: its ephemeral znodes and watches are gone. A new one begins.");
    ticket_ = {};
    set_watches.clear();
    to.session = {};
    client_ = std::make_unique<client>(to);
  }
  ticket_ = client_->session();
  listener_.on_state(client_->read_only() ? "ConnectedReadOnly" : "SyncConnected",
                     again ? "Connected again, to " + client_->server() : "");
  if (set_watches.empty()) return;
  client_->send(
      set_watches.request(), [this](jute::writer& out) { set_watches.write(out, ticket_.last_zxid); },
      [](zk::err, jute::reader&) {});
  client_->wait();
}

std::string session::ask(zk::op op, const std::string& path, const request& body) {
  for (bool again = false;; again = true) {
    zk::err error = zk::err::ok;
    std::string reply;
    connection();  // what fails here has not asked for anything yet
    try {
      send(op, body, [&](zk::err e, jute::reader& in) {
        error = e;
        reply = in.rest();
      });
      wait_for_all();
    } catch (const connection_lost& e) {
      if (!only_reads(op)) throw unknown_outcome(e.what());
      if (again) throw;
      continue;
    }
    if (error != zk::err::ok) throw refusal(error, path);
    return reply;
  }
}

void session::send(zk::op op, const request& body, client::answer then) {
  auto& to = connection();
  try {
    to.send(op, body, std::move(then));
  } catch (const std::exception&) {
    drop();
    throw;
  }
}

void session::wait_for_all() {
  if (!client_) return;
  try {
    client_->wait();
  } catch (const std::exception&) {
    drop();
    throw;
  }
}

void session::drop() {
  ticket_ = client_->session();
  client_->leave();
  client_.reset();
}

void session::add_identity(const client_options::identity& who) {
  if (!connection().add_identity(who)) {
    drop();  // the server has closed it
    throw refusal(zk::err::auth_failed, "");
  }
  options_.identities.push_back(who);
}

bool session::idle(std::chrono::milliseconds most, int other) {
  if (!client_ && ticket_.id == 0) throw not_connected();  // nothing to keep alive
  try {
    if (!client_) connect();
    return client_->idle(most, other);
  } catch (const connection_lost&) {
    if (client_) {
      drop();
      listener_.on_state("Disconnected", "");
    }
    throw;
  }
}

std::string session::on_server(const std::string& path) const {
  return path == "/" && !below_.empty() ? below_ : below_ + path;
}

std::string session::here(const std::string& path) const {
  if (below_.empty() || !path.starts_with(below_)) return path;
  return path.size() == below_.size() ? "/" : path.substr(below_.size());
}

}  // namespace troupe::tools::cli
