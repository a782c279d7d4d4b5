/// What links bring.

#include <spdlog/spdlog.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>

#include "actors/peer/admission.hpp"
#include "actors/peer/hello.hpp"
#include "actors/peer/peer_links.hpp"
#include "actors/peer/secret.hpp"

namespace troupe::peer {

namespace {

/// Where the other end of this link finds us. Not from the list of members: that has another node's address for a wrong id.
std::string own_address(const link& l, std::uint16_t port) {
  sockaddr_storage here{};
  socklen_t size = sizeof here;
  ::getsockname(l.fd.get(), reinterpret_cast<sockaddr*>(&here), &size);
  return endpoint{io::name_of(here).address, port}.text();
}

std::string claimed_twice(node_id id, const std::string& one, const std::string& other) {
  return fmt::format("{} and {} both claim to be node {}: give each node its own `id`", one, other, id);
}

}  // namespace

void peer_links::on_link_ready(link& l, std::uint32_t events) {
  if (l.state == link::phase::connecting) return on_connected(l);
  if (!is_readable(l)) return;
  if (events & (EPOLLIN | EPOLLHUP | EPOLLERR)) receive(l);
  if (l.state != link::phase::gone && (events & EPOLLOUT)) flush(l);
}

void peer_links::on_connected(link& l) {
  int error = 0;
  socklen_t size = sizeof error;
  ::getsockopt(l.fd.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  const bool open = !begins_with_tls(l);
  if (error) return drop(l, std::strerror(error));
  open ? say_hello(l) : secure(l);
}

void peer_links::say_hello(link& l) {
  l.state = link::phase::answering;
  if (!options_.secret.empty()) l.challenge = draw_challenge();
  l.out.push(kind::hello, make_hello(options_, l.peer, level_, {l.challenge, {}}));
  touch(l);
}

void peer_links::receive(link& l) {
  do receive_some(l);
  while (l.secured && l.state != link::phase::gone && l.secured->has_more());
}

void peer_links::receive_some(link& l) {
  auto [data, size] = l.in.prepare();
  auto n = l.receive(data, size);
  if (n < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR)) return;
  if (n < 0) return drop(l, l.why());
  if (n == 0) return drop(l, "the peer closed the connection", true);
  l.in.add(static_cast<std::size_t>(n));
  l.heard_ms = loop_.now_ms();
  stats_.link_bytes_received += static_cast<std::uint64_t>(n);
  const char* wrong = nullptr;
  for (;;) {
    kind what{};
    shared_bytes body;
    auto up = l.state == link::phase::up;
    auto r = l.in.next(up ? options_.max_frame : options_.max_hello, what, body);
    if (r == frame_reader::result::incomplete) break;
    l.told_ms = l.heard_ms;
    const bool of_handshake = what == kind::hello || what == kind::proof;
    const bool expected = up ? !of_handshake : what == (l.state == link::phase::proving ? kind::proof : kind::hello);
    if (r == frame_reader::result::malformed || !expected || (what == kind::heartbeat && !body.empty())) {
      wrong = "the peer sent a malformed frame";
      break;
    }
    if (!up) {
      if (!(what == kind::hello ? take_hello(l, body) : take_proof(l, body))) return;
    } else if (what == kind::election) {
      for_election_.push_back({l.peer, msg::channel::election, std::move(body)});
    } else if (what == kind::zab) {
      for_broadcast_.push_back({l.peer, msg::channel::zab, std::move(body)});
    } else if (what == kind::backup && backup_) {
      // A copy, because the backup actor may be slow to release the receive buffer.
      std::vector<msg::peer_frame> heartbeat{{l.peer, msg::channel::backup, shared_bytes::copy_of(body.view())}};
      hand_on(heartbeat, backup_);
    } else if (what == kind::mirror && mirror_) {
      std::vector<msg::peer_frame> seal{{l.peer, msg::channel::mirror, shared_bytes::copy_of(body.view())}};
      hand_on(seal, mirror_);
    } else if (what == kind::status && status_) {
      std::vector<msg::peer_frame> report{{l.peer, msg::channel::status, std::move(body)}};
      hand_on(report, status_);
    }
  }
  hand_on(for_election_, election_);
  hand_on(for_broadcast_, broadcast_);
  if (wrong) return drop(l, wrong);
  if (l.state == link::phase::up && l.heard_ms - l.told_ms >= options_.heartbeat_ms)
    l.told_ms = l.heard_ms, send(broadcast_, box(msg::receiving{l.peer}));
}

/// False if the link is gone.
bool peer_links::take_hello(link& l, const shared_bytes& body) {
  if (stats_.zxid != 0) options_.fresh = false;
  auto said = check_hello(options_, body, level_);
  auto from = said.from;
  auto& error = said.error;
  bool accepted = l.state == link::phase::accepted;
  if (said.wrong_id && from == options_.self) error = claimed_twice(from, l.address, own_address(l, listener_.port));
  if (error.empty()) error = wrong_with_instance(l, said);
  if (error.empty() && !accepted && from != l.peer)
    error = fmt::format("expected node {}, but node {} answered: correct `members` on this node or `id` on that node",
                        l.peer, from);
  if (error.empty()) error = wrong_with_certificate(l, from);
  if (error.empty()) error = wrong_with_secret(l, said);
  if (error.empty() && !accepted && said.we_are_retired) {
    error = "the ensemble has retired the data directory of this node";
    send(broadcast_, box(msg::retired{}));
  }
  if (said.we_too_old) tell_release(from, false, said);
  const bool has_secret = !options_.secret.empty() && !said.secret.challenge.empty();
  secret_words ours;
  if (accepted && has_secret && !said.wrong_id) {
    ours.challenge = l.challenge = draw_challenge();
    ours.proof = prove(options_.secret, {false, options_.self, from, said.secret.challenge, ours.challenge});
  }
  if (!error.empty()) {
    // It finds in our Hello why; and one without data, whom it is to join.
    if (accepted && said.refusal_is_answered()) {
      l.out.push(kind::hello, answer_hello(options_, said, level_, ours));
      l.flush();
    }
    drop(l, error);
    return false;
  }
  if (accepted) {
    l.out.push(kind::hello, answer_hello(options_, said, level_, ours));
    touch(l);
    if (has_secret) {
      l.state = link::phase::proving;
      l.said = std::move(said);
      return true;
    }
  } else if (has_secret) {
    const auto proof = prove(options_.secret, {true, options_.self, from, said.secret.challenge, l.challenge});
    l.out.push(kind::proof, make_proof(proof)), touch(l);
  }
  welcome(l, said);
  return true;
}

/// Empty: no other node has a better claim to the peer's id.
std::string peer_links::wrong_with_instance(const link& l, const hello_result& said) {
  auto* known = find(said.from);
  if (!known) return {};
  if (known->duplicates.bars(options_, said))
    return fmt::format(
        "a second node with the id {} has run beside the member: give it its own `id`. If it is meant to replace the "
        "member, stop the member and restart that node",
        said.from);
  const bool peer_dialled = l.state != link::phase::answering;
  if (!known->up || replaces_connection(options_, said, known->up->instance, peer_dialled)) return {};
  if (said.instance != known->up->instance) known->duplicates.on_refused(options_, said, loop_.now_ms());
  return fmt::format("node {} is already connected; if this recurs, {}", said.from,
                     claimed_twice(said.from, known->up->address, l.address));
}

/// Empty: nothing, as far as its Hello can tell.
std::string peer_links::wrong_with_secret(const link& l, const hello_result& said) const {
  const auto& [challenge, proof] = said.secret;
  if (options_.secret.empty()) return {};
  if (challenge.empty())
    return options_.secret_required
               ? fmt::format("node {} has no secret, but this node requires one (peer-secret)", said.from)
               : "";
  if (challenge.size() != challenge_bytes) return "sent a challenge of the wrong length";
  if (l.state == link::phase::accepted) return {};  // its proof is to come
  const auto expected = prove(options_.secret, {false, said.from, options_.self, l.challenge, challenge});
  return is_equal(proof, expected) ? "" : another_secret(said.from);
}

std::string peer_links::another_secret(node_id from) {
  return fmt::format("node {} has a different secret than this node (peer-secret)", from);
}

/// False if the link is gone.
bool peer_links::take_proof(link& l, const shared_bytes& body) {
  const auto said = std::move(l.said);
  const auto expected = prove(options_.secret, {true, said.from, options_.self, l.challenge, said.secret.challenge});
  if (!is_equal(read_proof(options_, body), expected)) {
    drop(l, another_secret(said.from));
    return false;
  }
  // Another instance may have connected since the Hello.
  const auto* known = find(said.from);
  const bool is_contested = known && known->up && known->up->instance != said.instance;
  if (const auto error = is_contested ? wrong_with_instance(l, said) : ""; !error.empty()) {
    drop(l, error);
    return false;
  }
  welcome(l, said);
  return true;
}

void peer_links::welcome(link& l, const hello_result& said) {
  if (join_history(options_, said)) leave_other_peers(l);
  l.instance = said.instance;
  l.level = said.says.known;
  if (!find(said.from)) {
    auto& newcomer = peers_.emplace_back();
    newcomer.who.id = said.from;
    newcomer.stranger = true;
    spdlog::warn(fmt::format("node {} ({}) is not a member of the ensemble: it replicates the data, but has no vote",
                             said.from, l.address));
  }
  stats_.others.set_handshake(said.from, said.says.known, said.clients);
  find(said.from)->duplicates.on_connected();
  establish(l, said.from);
  tell_release(said.from, true, said);
}

void peer_links::leave_other_peers(const link& kept) {
  std::vector<link*> others;
  for (const auto& one : links_)
    if (one.get() != &kept) others.push_back(one.get());
  for (auto* one : others) drop(*one, "this node has no data, and joins a restored ensemble", true);
  send(broadcast_, box(msg::joined_history{}));
}

void peer_links::hand_on(std::vector<msg::peer_frame>& list, const caf::actor& to) {
  if (list.empty()) return;
  send(to, box(msg::peer_frames{std::move(list)}));
  list = {};
}

}  // namespace troupe::peer
