#include "tools/migration/system_environment.hpp"

#include <algorithm>
#include <cerrno>
#include <future>
#include <thread>

#include "base/text.hpp"
#include "client/zkclient/four_letter_words.hpp"
#include "client/zkclient/requests.hpp"
#include "cluster/tree/operator_login.hpp"

namespace troupe::migration {

constexpr int status_timeout_s = 5;

/// Applications watch the children of their own znodes, and may rely on their sequence numbers.
constexpr auto probe_path = "/zookeeper/cut-over-probe";

constexpr std::size_t most_tail_bytes = std::size_t{256} << 20;

namespace {

/// Sends the order with the first identity of the options, and returns the answer without its length. `send` makes one
/// connection for the frame that it gets. The answer is empty if the login needs a challenge, and the server gives none.
template <class Order, class Send>
std::string send_as_superuser(Order order, const zkclient::client_options& options, Send send) {
  const auto send_with = [&](std::string_view scheme, std::string_view secret) {
    order.scheme = scheme;
    order.secret = secret;
    std::string frame;
    jute::writer(frame).buffer(encode(order));
    const auto reply = send(frame);
    return std::string(jute::reader(reply).buffer());
  };
  if (options.identities.empty()) return send_with("", "");
  const auto& who = options.identities.front();
  if (who.scheme != tree::operator_scheme) return send_with(who.scheme, who.credentials);
  const auto proof = tree::operator_proof(who.credentials, send_with(tree::challenge_scheme, tree::challenge_request));
  return proof ? send_with(who.scheme, *proof) : std::string();
}

}  // namespace

remote_nodes::remote_nodes(zkclient::client_options options) : options_(std::move(options)) {
  auto& identities = options_.identities;
  std::stable_partition(identities.begin(), identities.end(), [](const auto& one) { return one.scheme == "operator"; });
}

node_answer remote_nodes::ask(const std::string& address, mirror::order order) const {
  auto options = options_for(address);
  if (order.what == mirror::order::kind::status) options.reply_timeout_s = status_timeout_s;
  if (!order.needs_superuser()) options.identities.clear();
  node_answer out;
  out.address = address;
  try {
    const auto reply = send_as_superuser(std::move(order), options, [&](const std::string& frame) {
      return zkclient::client::ask_once(options, frame);
    });
    if (auto answer = mirror::decode_answer(reply)) {
      out.status = std::move(answer->status);
      out.problem = std::move(answer->refusal);
    } else {
      out.problem = address + ": is not a Troupe node that mirrors ZooKeeper";
    }
  } catch (const zkclient::connection_lost& e) {
    out.problem = e.what();
  }
  return out;
}

zkclient::client_options remote_nodes::options_for(const std::string& address) const {
  auto options = options_;
  options.servers = address;
  return options;
}

std::string remote_nodes::try_write(const std::string& address) const try {
  auto options = options_for(address);
  options.reply_timeout_s = status_timeout_s;
  zkclient::client connection(std::move(options));
  zkclient::typed_client session(connection);
  auto result = zk::err::ok;
  session.create_and_remove(probe_path, 1, [&](zk::err error) { result = error; });
  session.wait();
  return result == zk::err::ok ? "" : address + " refuses a create: " + zkclient::text_of(result);
} catch (const std::runtime_error& e) {
  return e.what();
}

std::string remote_nodes::try_login(const std::string& address) const try {
  auto options = options_for(address);
  options.reply_timeout_s = status_timeout_s;
  zkclient::client connection(std::move(options));
  zkclient::typed_client session(connection);
  auto result = zk::err::ok;
  session.get_data(probe_path, [&](zk::err error, const auto&) { result = error; });
  session.wait();
  if (result == zk::err::ok) return std::string(probe_path) + " exists, and must be deleted";
  return result == zk::err::no_node ? "" : zkclient::text_of(result);
} catch (const zkclient::connection_lost& e) {
  throw unreachable(e.what());
} catch (const zkclient::session_ended& e) {
  throw unreachable(e.what());
} catch (const std::runtime_error& e) {
  return e.what();
}

bool remote_nodes::has_login_for(const std::string& scheme) const {
  const auto suffices = [&](const auto& one) { return one.scheme == scheme || one.scheme == "operator"; };
  if (std::ranges::any_of(options_.identities, suffices)) return true;
  if (scheme == "sasl") return !options_.sasl.user.empty() || options_.sasl.kerberos.has_value();
  return scheme == "x509" && options_.tls.has_session_certificate();
}

std::vector<std::string> remote_nodes::addresses() const { return split_list(options_.servers); }

std::vector<node_answer> remote_nodes::ask_each(const std::vector<addressed_order>& orders) const {
  std::vector<std::future<node_answer>> asked;
  asked.reserve(orders.size());
  for (const auto& one : orders)
    asked.push_back(std::async(std::launch::async, &remote_nodes::ask, this, one.address, one.order));
  std::vector<node_answer> answers;
  answers.reserve(asked.size());
  for (auto& answer : asked) answers.push_back(answer.get());
  return answers;
}

std::vector<std::string> remote_ports::addresses() const { return split_list(options_.servers); }

std::string remote_ports::ask_word(const std::string& address, std::string_view word) try {
  auto options = options_;
  options.servers = address;
  return zkclient::client::ask_once(std::move(options), word);
} catch (const zkclient::connection_lost& e) {
  throw unreachable(e.what());
}

zkclient::client& remote_ports::connection() { return connection_ ? *connection_ : connection_.emplace(options_); }

zkclient::znode_client& remote_ports::session() { return session_ ? *session_ : session_.emplace(connection()); }

anonymous_access remote_ports::try_anonymous_client() {
  zkclient::client_options options;
  options.servers = connection().server();
  options.tls.authorities = options_.tls.authorities;
  return try_client(std::move(options));
}

zk::err remote_ports::reconfig(const std::string& members, std::int64_t version) {
  return zkclient::call(connection(), zkclient::requests::reconfig("", "", members, version)).error;
}

std::vector<server_report> remote_zookeeper::servers() {
  auto options = options_;
  options.reply_timeout_s = status_timeout_s;
  remote_ports ports(std::move(options));
  return survey_servers(ports);
}

reconfig_state remote_zookeeper::probe() try {
  auto& ports = probed_.emplace(options_);
  return probe_reconfig(ports, read_members(ports.session()));
} catch (const zkclient::connection_lost& e) {
  probed_.reset();
  throw unreachable(e.what());
}

std::string remote_zookeeper::probed_server() { return probed_.value().connection().server(); }

session_id remote_zookeeper::probed_session() { return probed_.value().connection().session().id; }

member_list remote_zookeeper::config() try {
  return read_members(probed_.value().session());
} catch (const zkclient::connection_lost& e) {
  probed_.reset();
  throw unreachable(e.what());
}

zk::err remote_zookeeper::reconfig(const std::string& members, std::int64_t version) try {
  const auto error = probed_.value().reconfig(members, version);
  if (error == zk::err::ok) probed_->connection().leave();
  return error;
} catch (const zkclient::connection_lost& e) {
  probed_.reset();
  throw unreachable(e.what());
}

std::string remote_way_back::exchange(const std::string& address, const std::string& request) const {
  constexpr std::size_t max_answer_bytes = std::size_t{64} << 20;
  const auto where = parse_endpoint(address);
  if (!where) throw unreachable("'" + address + "' is not HOST:PORT");
  const zkclient::word_port port{*where, nodes_.options_for(address).tls};
  auto result = zkclient::exchange_word(port, request, status_timeout_s * 1'000, max_answer_bytes);
  if (!result.answer) throw unreachable(address + ": " + result.problem);
  if (result.answer->empty()) throw unreachable(address + ": closed the connection without an answer");
  return std::move(*result.answer);
}

commit::way_back_answer remote_way_back::ask_node(const std::string& address, commit::way_back_order order) {
  const auto reply = send_as_superuser(std::move(order), nodes_.options_for(address),
                                       [&](const std::string& frame) { return exchange(address, frame); });
  auto answer = commit::decode_way_back_answer(reply);
  if (!answer) throw unreachable(address + ": does not know this command");
  return std::move(*answer);
}

server_report remote_way_back::ask_successor(const std::string& address) try {
  return parse_srvr(address, exchange(address, "srvr"));
} catch (const unreachable& e) {
  server_report silent;
  silent.address = address;
  silent.problem = e.what();
  return silent;
}

port_state remote_way_back::probe_port(const endpoint& where) {
  const auto host = resolve_host(where.host, where.port);
  port_state state{port_state::kind::unknown, host.error};
  std::optional<port_state> doubt;
  for (const auto& address : host.addresses) {
    try {
      zkclient::connect_to({{address}, {}}, std::int64_t{status_timeout_s} * 1'000);
      return {port_state::kind::listens};
    } catch (const zkclient::socket_error& e) {
      state.error = e.what();
      // A name may also have an address of a family that this machine does not use.
      const bool is_unusable = e.number == EAFNOSUPPORT || e.number == EADDRNOTAVAIL || e.number == ENETUNREACH;
      if (e.number == ECONNREFUSED)
        state.is = port_state::kind::closed;
      else if (!is_unusable)
        doubt = port_state{port_state::kind::unknown, e.what()};
    }
  }
  return doubt.value_or(state);
}

std::vector<server_report> remote_way_back::ask_zookeeper(const std::string& servers) {
  zkclient::client_options options;
  options.servers = servers;
  options.tls = zookeeper_tls_;
  options.reply_timeout_s = 1;
  remote_ports ports(std::move(options));
  return survey_servers(ports);
}

void local_files::begin_reading() { stopped_.emplace(files_); }

std::vector<zookeeper::server_history> local_files::histories() { return zookeeper::rank_histories(files_); }

member_list local_files::members(std::vector<zookeeper::server_history>& ranked) {
  return members_in(zookeeper::read_newest(ranked).tree);
}

void local_files::confirm_stopped(const std::vector<endpoint>& addresses) { stopped_.value().confirm(addresses); }

std::vector<std::string> local_files::tail(const zookeeper::server_history& history, zxid_t after) {
  return zookeeper::read_tail(history, after, most_tail_bytes);
}

std::chrono::milliseconds system_timer::now() const {
  return std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now().time_since_epoch());
}

void system_timer::pause(std::chrono::milliseconds duration) { std::this_thread::sleep_for(duration); }

}  // namespace troupe::migration
