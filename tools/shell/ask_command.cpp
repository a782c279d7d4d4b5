/// Sends a request to a custom actor.

#include "schema/actor_error.hpp"
#include "schema/client.capnp.h"
#include "schema/flat_message.hpp"
#include "tools/shell/command.hpp"
#include "tools/shell/files.hpp"
#include "tools/shell/json_forms.hpp"

namespace troupe::tools::cli {

namespace {

client::reply ask_actor(session& to, const std::string& actor, const std::string& message) {
  capnp::MallocMessageBuilder builder;
  auto question = builder.initRoot<wire::Ask>();
  question.setActor(actor.c_str());
  question.setMessage(wire::as_data(message));
  const auto body = wire::flatten(builder);
  client::reply reply;
  to.connection();  // A failure here leaves no doubt about the outcome.
  try {
    to.send(
        zk::op::ask, [&](jute::writer& out) { out.out().append(body.view()); },
        [&](zk::err error, jute::reader& in) {
          reply = {error, std::string(in.rest())};
        });
    to.wait_for_all();
  } catch (const connection_lost& lost) {
    throw unknown_outcome(lost.what());
  }
  return reply;
}

command_error failure_of_ask(const std::string& actor, const client::reply& reply) {
  if (reply.error == zk::err::unimplemented && reply.body.empty())
    return command_error("This server does not accept `ask` on its client port", "It needs Troupe 0.8 or later");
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
  const auto reply = ask_actor(in.current_session(), actor, message);
  if (reply.error != zk::err::ok) throw failure_of_ask(actor, reply);
  if (!in.json()) return in.say(given.has("b") ? to_base64(reply.body) : reply.body);
  nlohmann::ordered_json value{{"actor", actor}};
  add_data(value, reply.body);
  in.say_json(value);
}

}  // namespace troupe::tools::cli
