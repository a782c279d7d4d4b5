/// Sends a request to a custom actor.

#include "schema/actor_error.hpp"
#include "schema/client.capnp.h"
#include "schema/flat_message.hpp"
#include "tools/shell/actor_port.hpp"
#include "tools/shell/command.hpp"
#include "tools/shell/files.hpp"
#include "tools/shell/interruption.hpp"
#include "tools/shell/json_forms.hpp"

namespace troupe::tools::cli {

namespace {

std::string actor_ports_for(shell& in, const arguments& given) {
  if (given.has("s")) return given.value("s");
  const auto& session = in.current_session();
  const std::string key = session.options().tls.is_used() ? "secure-actor-port" : "actor-port";
  // After `connect`, the configuration may be that of another ensemble.
  if (!in.options().actor_ports || session.servers() != in.options().session.servers)
    throw command_error(
        "ask needs the address of a node's " + key,
        "Give it as `ask -s HOST:PORT`, or start the shell with --dir or --config-file and without --server");
  auto configured = in.options().actor_ports();
  if (configured.empty())
    throw command_error(
        "ask needs the node's " + key + ", which is disabled",
        "Set " + key + " and restart the node. The shell uses secure-actor-port if it uses TLS (--tls-ca)");
  return configured;
}

client::reply ask_actor(const session& from, const std::string& servers, const std::string& actor,
                        const std::string& message) {
  capnp::MallocMessageBuilder builder;
  auto question = builder.initRoot<wire::Ask>();
  question.setActor(actor.c_str());
  question.setMessage(wire::as_data(message));
  client_options to;
  to.servers = servers;
  to.identities = from.options().identities;
  to.sasl = from.options().sasl;
  to.tls = from.options().tls;
  to.read_only = from.options().read_only;
  to.interrupted = was_interrupted;
  try {
    return request_at_actor_port(to, zk::op::ask, wire::flatten(builder).view());
  } catch (const unknown_outcome& lost) {
    throw command_error(std::string("ConnectionLoss: ") + lost.what(), "The actor may have acted on the request");
  } catch (const connection_lost& lost) {
    throw command_error(
        std::string("ConnectionLoss: ") + lost.what(),
        "The request was not sent. It needs the actor-port of a node with a quorum, or with --tls-ca its "
        "secure-actor-port: `ask -s HOST:PORT` names another address");
  }
}

command_error failure_of_ask(const std::string& actor, const client::reply& reply) {
  const auto text = reply.body.empty() ? "actor '" + actor + "': " + zkclient::text_of(reply.error) : reply.body;
  if (reply.error == zk::err::no_node) return command_error(text, "`troupe status` lists the actors of each node");
  if (!wire::may_have_reached_actor(reply.error, reply.body)) return command_error(text);
  return command_error(text, "The actor may have acted on the request");
}

}  // namespace

void ask(shell& in, const arguments& given) {
  const auto& actor = given[0];
  std::string message;
  if (given.has("f")) {
    message = read_file(given.value("f"));
  } else if (given.count() > 1) {
    message = given[1];
  }
  if (given.count() > (given.has("f") ? 1U : 2U))
    throw command_error("ask takes one message", "Put a message that contains spaces in quotes");
  const auto reply = ask_actor(in.current_session(), actor_ports_for(in, given), actor, message);
  if (reply.error != zk::err::ok) throw failure_of_ask(actor, reply);
  if (!in.json()) return in.say(given.has("b") ? to_base64(reply.body) : reply.body);
  nlohmann::ordered_json value{{"actor", actor}};
  add_data(value, reply.body);
  in.say_json(value);
}

}  // namespace troupe::tools::cli
