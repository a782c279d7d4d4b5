/// What links bring.

#include <spdlog/spdlog.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>

#include "actors/peer/peer_links.hpp"

namespace troupe::peer {

namespace {

bool is_expected_frame(const link& l, kind what) {
  if (what == kind::command) return l.state == link::phase::accepted && !l.command_answered;
  if (what == kind::check) return l.state == link::phase::accepted && !l.command;
  if (l.state == link::phase::up) return what != kind::hello && what != kind::proof;
  return !l.command && what == (l.state == link::phase::proving ? kind::proof : kind::hello);
}

bool begins_with_check(const link& l) {
  header first;
  return ::recv(l.fd.get(), &first, sizeof first, MSG_PEEK) == sizeof first && first.size % 8 == 0 &&
         first.what == static_cast<std::uint16_t>(kind::check);
}

}  // namespace

void peer_links::on_link_ready(link& l, std::uint32_t events) {
  if (l.state == link::phase::connecting) return on_connected(l);
  // A restart check without TLS must get its refusal, because a closed connection would only count as unchecked.
  if (l.state == link::phase::accepted && !l.secured && begins_with_check(l)) l.without_tls = true;
  if (!is_readable(l)) return;
  if (events & (EPOLLIN | EPOLLHUP | EPOLLERR)) receive(l);
  if (l.state != link::phase::gone && (events & EPOLLOUT)) flush(l);
}

void peer_links::on_connected(link& l) {
  int error = 0;
  socklen_t size = sizeof error;
  ::getsockopt(l.fd.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  const bool open = l.without_tls || !options_.certificates;
  if (error != 0) return drop(l, std::strerror(error), false, cause_of_errno(error));
  open ? say_hello(l) : secure(l);
}

void peer_links::say_hello(link& l) {
  l.state = link::phase::answering;
  l.out.push(kind::hello, rules_.first_hello(l.greeting));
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
  // With TLS 1.3, the dialer learns only from the answer to its Hello that its certificate was refused.
  const bool is_refused = n < 0 && errno == EPROTO && l.state == link::phase::answering;
  if (is_refused) return drop(l, l.why(), false, status::connection_cause::credentials);
  if (n < 0) return drop(l, l.why());
  if (n == 0) return drop(l, "the peer closed the connection", true);
  l.in.add(static_cast<std::size_t>(n));
  l.heard_ms = loop_.now_ms();
  stats_.link_bytes_received += static_cast<std::uint64_t>(n);
  const char* wrong = nullptr;
  msg::peer_frames for_election;
  msg::peer_frames for_broadcast;
  for (;;) {
    kind what{};
    shared_bytes body;
    auto up = l.state == link::phase::up;
    const auto limit_before_up = l.command ? max_command_frame : options_.max_hello;
    auto r = l.in.next(up ? options_.max_frame : limit_before_up, what, body);
    if (r == frame_reader::result::incomplete) break;
    l.told_ms = l.heard_ms;
    if (r == frame_reader::result::frame && what == kind::heartbeat && l.state == link::phase::answering)
      return drop(l, "it is still starting", true, status::connection_cause::refused);
    if (r == frame_reader::result::malformed || !is_expected_frame(l, what) ||
        (what == kind::heartbeat && !body.empty())) {
      wrong = "the peer sent a malformed frame";
      break;
    }
    if (!up) {
      if (!continue_handshake(l, what, body)) return;
    } else if (what == kind::election) {
      for_election.list.push_back({l.peer, msg::channel::election, std::move(body)});
    } else if (what == kind::zab) {
      for_broadcast.list.push_back({l.peer, msg::channel::zab, std::move(body)});
    } else if (what == kind::backup) {
      // A copy, because the backup actor may be slow to release the receive buffer.
      to_.backup.send(msg::peer_frames{{{l.peer, msg::channel::backup, shared_bytes::copy_of(body.view())}}});
    } else if (what == kind::mirror) {
      to_.mirror.send(msg::peer_frames{{{l.peer, msg::channel::mirror, shared_bytes::copy_of(body.view())}}});
    } else if (what == kind::status) {
      to_.status.send(msg::peer_frames{{{l.peer, msg::channel::status, std::move(body)}}});
    }
  }
  if (!for_election.list.empty()) to_.election.send(std::move(for_election));
  if (!for_broadcast.list.empty()) to_.broadcast.send(std::move(for_broadcast));
  if (wrong) return drop(l, wrong);
  if (l.state != link::phase::up || l.heard_ms - l.told_ms < options_.heartbeat_ms) return;
  l.told_ms = l.heard_ms;
  to_.broadcast.send(msg::receiving{l.peer});
}

bool peer_links::continue_command(link& l, const shared_bytes& body) try {
  if (!on_command_) throw std::runtime_error("this node takes no orders");
  if (l.command) {
    require_member_certificate(options_, l.greeting);
    l.out.push(kind::command,
               l.command->seal(on_command_(l.command->open(body), l.greeting.peer_address, options_, view_)));
    l.command_answered = true;
  } else {
    l.command = std::make_unique<command_exchange>(exchange_of_node(options_));
    l.command->take_challenge(body);
    l.out.push(kind::command, l.command->challenge());
  }
  flush(l);  // An accepted order ends this actor.
  return l.state != link::phase::gone;
} catch (const command_denied& e) {
  l.out.push(kind::command, denial_frame(e));
  l.flush();
  drop(l, e.what());
  return false;
} catch (const std::runtime_error& e) {
  drop(l, e.what());
  return false;
}

void peer_links::answer_check(link& l, const shared_bytes& body) {
  const bool lacks_tls = !l.secured && options_.certificates && options_.tls_required;
  const auto answer =
      lacks_tls ? handshake_step::frame{kind::check, make_refusal("its peers must use TLS (peer-tls-certificate)")}
                : rules_.answer_check(l.greeting, body, loop_.now_ms());
  l.out.push(answer.what, answer.body);
  l.flush();
  l.command_answered = true;
  drop(l, {});
}

bool peer_links::continue_handshake(link& l, kind what, const shared_bytes& body) {
  if (what == kind::command) return continue_command(l, body);
  if (what == kind::check) {
    answer_check(l, body);
    return false;
  }
  const auto step = what == kind::hello ? rules_.on_hello(l.greeting, body, loop_.now_ms())
                                        : rules_.on_proof(l.greeting, body, loop_.now_ms());
  const auto& said = l.greeting.said;
  if (said.we_too_old) to_.commit.send(msg::peer_release{said.from, false, said.says, said.ensemble, said.clients});
  if (step.reply) l.out.push(step.reply->what, step.reply->body);
  if (step.result == handshake_step::outcome::refused) {
    if (step.reply) l.flush();
    if (rules_.is_fenced_by(l.greeting, loop_.now_ms()))
      to_.supervisor.send(msg::fatal{
          .why =
              fmt::format("fenced: node {} was recovered into a new ensemble, so this node stops serving", said.from),
          .restarts = true});
    drop(l, step.error, false, said.cause);
    // A peer that doubts our address calls back, and that call can overtake its refusal.
    const auto dialed = l.greeting.dialed;
    if (dialed == 0 || peers_[dialed].up != nullptr) return false;
    stats_.contacts.set_problem(dialed, step.error, said.cause, said.expects_us_at);
    if (said.expects_us_at.port != 0) to_.port_mover.send(msg::expected_address{said.expects_us_at});
    return false;
  }
  touch(l);
  if (step.result == handshake_step::outcome::accepted)
    establish(l);
  else
    l.state = link::phase::proving;
  return true;
}

}  // namespace troupe::peer
