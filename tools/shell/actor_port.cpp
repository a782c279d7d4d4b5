#include "tools/shell/actor_port.hpp"

#include <cerrno>

#include "base/text.hpp"
#include "client/core/framing.hpp"
#include "cluster/tree/operator_login.hpp"
#include "schema/client.capnp.h"
#include "schema/endpoint.hpp"
#include "schema/flat_message.hpp"

namespace troupe::tools::cli {

namespace {

using troupe::client::frame_buffer;
using zkclient::socket_error;

constexpr int actor_port_connect_ms = 5'000;
constexpr std::size_t max_actor_reply_bytes = std::size_t{1} << 30;

/// Its methods throw socket_error.
class actor_port_session {
 public:
  actor_port_session(const endpoint& node, const client_options& options)
      : socket_(zkclient::connect_to(resolve_host(node.host, node.port), actor_port_connect_ms),
                {options.reply_timeout_s * std::int64_t{1000},
                 "no reply in " + std::to_string(options.reply_timeout_s) + " s", INT64_MAX, options.interrupted}) {
    options.tls.secure(socket_, node, zkclient::tls_use::session);
    open(options);
    log_in(node, options);
  }

  /// The size of a request includes its number and its operation.
  bool accepts(std::string_view body) const { return body.size() + 8 <= max_request_bytes_; }

  client::reply request(zk::op op, std::string_view body) {
    send_request(op, body);
    for (;;) {
      wire::flat_message message(receive());
      for (const auto item : checked(message, wire::ToClient::ITEMS).getItems())
        if (item.isResponse() && item.getResponse().getCall() == last_call_)
          return {static_cast<zk::err>(item.getResponse().getError()),
                  std::string(wire::view(item.getResponse().getBody()))};
    }
  }

  void close() try {
    request(zk::op::close_session, {});
  } catch (const socket_error&) {  // The session ends by its timeout.
  }

 private:
  void open(const client_options& options) {
    capnp::MallocMessageBuilder builder;
    auto hello = builder.initRoot<wire::FromClient>().initHello();
    hello.setTimeoutMs(options.session_timeout_ms);
    hello.setReadOnly(options.read_only);
    send(builder);
    wire::flat_message message(receive());
    max_request_bytes_ = checked(message, wire::ToClient::WELCOME).getWelcome().getMaxRequestBytes();
  }

  void log_in(const endpoint& node, const client_options& options) {
    zkclient::log_in(options.sasl, node.host, [&](const std::string& token) {
      std::string body;
      jute::writer(body).buffer(token);
      const auto reply = request(zk::op::sasl, body);
      if (reply.error != zk::err::ok)
        throw std::runtime_error(node.text() + ": the SASL login was refused; the server's log has the reason");
      return std::string(jute::reader(reply.body).buffer());
    });
    const auto authenticate = [&](std::string_view scheme, std::string_view secret) {
      std::string body;
      jute::writer out(body);
      out.i32(0);  // AuthPacket.type, unused
      out.ustring(scheme);
      out.buffer(secret);
      return request(zk::op::auth, body);
    };
    for (const auto& who : options.identities) {
      std::optional secret = who.credentials;
      if (who.scheme == tree::operator_scheme)
        secret =
            tree::operator_proof(who.credentials, authenticate(tree::challenge_scheme, tree::challenge_request).body);
      if (!secret) throw std::runtime_error(node.text() + tree::no_challenge_text);
      if (authenticate(who.scheme, *secret).error != zk::err::ok)
        throw std::runtime_error(node.text() + ": refuses an identity of scheme " + who.scheme);
    }
  }

  static wire::ToClient::Reader checked(wire::flat_message& message, wire::ToClient::Which expected) {
    const auto root = message.get<wire::ToClient>();
    if (root.isRefused()) throw socket_error(std::string(wire::view(root.getRefused().getWhy())));
    if (root.which() != expected) throw socket_error("sent an unexpected message");
    return root;
  }

  void send_request(zk::op op, std::string_view body) {
    capnp::MallocMessageBuilder builder;
    auto one = builder.initRoot<wire::FromClient>().initRequests(1)[0];
    one.setCall(++last_call_);
    one.setOp(static_cast<std::int32_t>(op));
    one.setBody(wire::as_data(body));
    send(builder);
  }

  void send(capnp::MessageBuilder& builder) {
    const auto message = wire::flatten(builder);
    const troupe::client::frame_header header{static_cast<std::uint32_t>(message.size()), troupe::client::frame_kind,
                                              0};
    socket_.send(std::string(reinterpret_cast<const char*>(&header), sizeof header).append(message.view()));
  }

  shared_bytes receive() {
    for (std::span<const std::uint64_t> frame;;) {
      const auto result = input_.next(frame);
      if (result == frame_buffer::result::frame)
        return shared_bytes::copy_of({reinterpret_cast<const char*>(frame.data()), frame.size_bytes()});
      if (result == frame_buffer::result::malformed) throw socket_error("is not an actor port");
      const auto space = input_.prepare();
      const auto size = socket_.receive(space.data(), space.size());
      if (size == 0) throw socket_error("closed the connection");
      input_.add(size);
    }
  }

  zkclient::connection socket_;
  frame_buffer input_{max_actor_reply_bytes};
  std::size_t max_request_bytes_ = 0;
  std::int32_t last_call_ = 0;
};

}  // namespace

client::reply request_at_actor_port(const client_options& options, zk::op op, std::string_view body) {
  std::string problems;
  for (const auto& server : split_list(options.servers)) {
    const auto node = parse_endpoint(server);
    if (!node) throw std::runtime_error("'" + server + "' is not HOST:PORT");
    bool was_sent = false;
    try {
      actor_port_session connected(*node, options);
      if (!connected.accepts(body)) {
        connected.close();
        throw std::runtime_error(server + ": the request exceeds the node's max-request-size");
      }
      was_sent = true;
      auto reply = connected.request(op, body);
      connected.close();
      return reply;
    } catch (const socket_error& error) {
      if (error.number == EINTR) throw interrupted();
      if (was_sent) throw unknown_outcome(server + ": " + error.what());
      append_item(problems, "; ", server + ": " + error.what());
    }
  }
  throw connection_lost(problems.empty() ? "no server was specified" : problems);
}

}  // namespace troupe::tools::cli
