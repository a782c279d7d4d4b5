/// How a simulated client logs in by SASL DIGEST-MD5. Like Java's, it asks nothing else until that is over.

#include "cluster/tree/digest_md5.hpp"
#include "schema/jute.hpp"
#include "simulator/clients/client.hpp"

namespace troupe::sim {

void client::send_token(std::string_view token) {
  login_.xid = next_xid_++;
  std::string frame;
  jute::writer w(frame);
  w.i32(login_.xid);
  w.i32(static_cast<std::int32_t>(zk::op::sasl));
  w.buffer(token);
  ports_.send(conn_, std::move(frame));
  sent_us_ = world_.now_us();
}

void client::on_token(zk::err error, std::string_view body) {
  jute::reader r(body);
  const auto token = r.buffer();
  if (!r.done()) world_.breach("protocol", "an answer of SASL is malformed");
  login_.xid = 0;
  if (login_.call == 0) return respond(token);
  auto& e = record(history::entry::kind::reply);
  e.call = std::exchange(login_.call, 0);
  e.got.error = error;
  if (error != zk::err::ok) {
    world_.count("refused: wrong password");
    ports_.close(conn_);
    return connection_over();
  }
  if (token != login_.proof) world_.breach("protocol", "a node does not prove that it knows the password of SASL");
  world_.count("logged in by SASL");
  begin_service();
}

void client::respond(std::string_view challenge) {
  const bool mistyped = working_ && chance_.one_in(8);
  const auto response = tree::respond_by_digest_md5(challenge, user_->name, mistyped ? "mistyped" : user_->password,
                                                    "nonce" + std::to_string(connections_));
  if (!response) return world_.breach("protocol", "a challenge of SASL is malformed");
  login_.proof = response->proof;
  login_.call = next_call();
  auto& e = record(history::entry::kind::call);
  e.call = login_.call;
  e.asked.op = zk::op::auth;
  e.asked.path = "sasl";
  e.asked.data = user_->name;
  if (mistyped) e.asked.flags = history::request::wrong_password;
  send_token(response->token);
}

}  // namespace troupe::sim
