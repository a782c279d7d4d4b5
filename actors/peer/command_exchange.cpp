#include "actors/peer/command_exchange.hpp"

#include <kj/exception.h>

#include <algorithm>

#include "actors/peer/secret.hpp"
#include "schema/flat_message.hpp"
#include "schema/orders.capnp.h"

namespace troupe::peer {

command_exchange::command_exchange(std::vector<std::string> secrets, bool is_command)
    : secrets_(std::move(secrets)), is_command_(is_command), own_challenge_(draw_challenge()) {}

shared_bytes command_exchange::challenge() const { return shared_bytes::copy_of(own_challenge_); }

void command_exchange::take_challenge(const shared_bytes& frame) {
  if (frame.size() != challenge_bytes) throw std::runtime_error("malformed challenge");
  other_challenge_ = frame.view();
}

/// No node has the id 0, so a proof between peers is of no use here.
std::string command_exchange::proof(const std::string& secret, bool by_command, std::string_view body) const {
  const auto challenges = is_command_ ? own_challenge_ + other_challenge_ : other_challenge_ + own_challenge_;
  return prove(secret, {by_command, 0, 0, challenges, body});
}

shared_bytes command_exchange::seal(std::string_view body) const {
  capnp::MallocMessageBuilder message;
  auto frame = message.initRoot<wire::CommandFrame>();
  frame.setBody(wire::as_data(body));
  auto proofs = frame.initProofs(static_cast<unsigned>(secrets_.size()));
  for (unsigned index = 0; index < proofs.size(); ++index)
    proofs.set(index, wire::as_data(proof(secrets_[index], is_command_, body)));
  return wire::flatten(message);
}

std::string command_exchange::open(const shared_bytes& frame) const try {
  wire::flat_message message(frame);
  const auto sealed = message.get<wire::CommandFrame>();
  if (is_command_ && sealed.hasDenial()) throw command_denied(sealed.getDenial().cStr());
  const auto body = wire::view(sealed.getBody());
  bool is_proven = secrets_.empty();
  for (const auto& secret : secrets_) {
    const auto expected = proof(secret, !is_command_, body);
    for (const auto given : sealed.getProofs()) is_proven |= is_equal(wire::view(given), expected);
  }
  if (!is_proven) throw command_denied("the command and the node have different secrets (peer-secret)");
  return std::string(body);
} catch (const kj::Exception&) {
  throw std::runtime_error("malformed frame");
}

command_exchange exchange_of_node(const options& own) {
  auto secrets = own.more_secrets;
  if (!own.secret.empty()) secrets.push_back(own.secret);
  return {std::move(secrets), false};
}

void require_member_certificate(const options& own, const handshake& state) {
  if (!state.is_certificate_for || !own.verifies_names || !own.secret.empty()) return;
  const auto is_named = [&](const member& one) { return state.is_certificate_for(one.host); };
  if (std::ranges::none_of(own.members, is_named) && std::ranges::none_of(own.configured, is_named))
    throw command_denied("the certificate of the command is not that of a member (peer-tls-certificate)");
}

shared_bytes denial_frame(const command_denied& why) {
  capnp::MallocMessageBuilder message;
  message.initRoot<wire::CommandFrame>().setDenial(why.what());
  return wire::flatten(message);
}

}  // namespace troupe::peer
