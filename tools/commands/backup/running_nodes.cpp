#include "tools/commands/backup/running_nodes.hpp"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <future>
#include <system_error>

#include "actors/config/credentials.hpp"
#include "actors/io/socket.hpp"
#include "actors/io/tls_stream.hpp"
#include "actors/peer/command_exchange.hpp"
#include "persistence/directory/pause.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/progress_bar.hpp"

namespace troupe::tools {

namespace {

/// A blocking connection. Failures throw std::runtime_error.
class peer_port_connection {
 public:
  peer_port_connection(const endpoint& to, std::int64_t timeout_ms) : timeout_ms_(static_cast<int>(timeout_ms)) {
    auto found = resolve_host(to.host, to.port);
    for (const auto& address : found.addresses) {
      const int error = connect_to(address);
      if (error == 0) return;
      found.error = std::generic_category().message(error);
    }
    throw std::runtime_error(found.error);
  }

  const io::tls_stream& secure(SSL_CTX& context) {
    using step = io::tls_stream::progress;
    tls_ = std::make_unique<io::tls_stream>(context, socket_.get(), io::tls_stream::side::dials);
    for (auto next = tls_->shake_hands(); next != step::done; next = tls_->shake_hands()) {
      if (next == step::failed) fail_tls();
      await(next == step::wants_read ? POLLIN : POLLOUT);
    }
    return *tls_;
  }

  shared_bytes round_trip(shared_bytes frame) {
    peer::frame_writer out;
    out.push(peer::kind::command, std::move(frame));
    while (!out.empty()) {
      await(POLLOUT);
      if (out.flush([this](const iovec* parts, std::size_t count) { return send(parts, count); }) < 0) fail_closed();
    }
    for (;;) {
      peer::kind what{};
      shared_bytes body;
      const auto found = in_.next(peer::max_command_frame, what, body);
      if (found == peer::frame_reader::result::frame && what == peer::kind::command) return body;
      if (found != peer::frame_reader::result::incomplete) throw std::runtime_error("it is not a peer port");
      receive();
    }
  }

 private:
  [[noreturn]] static void fail_closed() { throw std::runtime_error("the connection was closed"); }

  [[noreturn]] void fail_tls() const {
    if (!tls_->was_answered() || tls_->was_closed()) fail_closed();
    throw peer::command_denied(tls_->trouble());
  }

  bool becomes_ready(short events, int timeout_ms) const {
    pollfd watched{socket_.get(), events, 0};
    return ::poll(&watched, 1, timeout_ms) > 0;
  }

  void await(short events) const {
    if (!becomes_ready(events, timeout_ms_)) throw std::runtime_error("no answer within peer-timeout");
  }

  /// Returns an errno. Lost machines delay every recovery by this wait, which by default still allows for one lost SYN.
  int connect_to(const socket_address& address) {
    socket_.reset(::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (!socket_ || (::connect(socket_.get(), address.get(), address.size) != 0 && errno != EINPROGRESS)) return errno;
    if (!becomes_ready(POLLOUT, timeout_ms_ / 2)) return ETIMEDOUT;
    io::no_delay(socket_.get());
    int error = 0;
    socklen_t size = sizeof error;
    ::getsockopt(socket_.get(), SOL_SOCKET, SO_ERROR, &error, &size);
    return error;
  }

  std::int64_t send(const iovec* parts, std::size_t count) {
    return tls_ ? tls_->write(parts, count) : ::send(socket_.get(), parts->iov_base, parts->iov_len, MSG_NOSIGNAL);
  }

  void receive() {
    const auto [data, size] = in_.prepare();
    const auto received = tls_ ? tls_->read(data, size) : ::recv(socket_.get(), data, size, 0);
    if (received > 0) return in_.add(static_cast<std::size_t>(received));
    if (received < 0 && (errno == EAGAIN || errno == EINTR)) return await(POLLIN);
    if (received < 0 && tls_ && errno == EPROTO) fail_tls();
    fail_closed();
  }

  int timeout_ms_;
  unique_fd socket_;
  std::unique_ptr<io::tls_stream> tls_;
  peer::frame_reader in_;
};

}  // namespace

running_nodes::running_nodes(node_config file) : file_(std::move(file)), secrets_(link_secrets_of(file_)) {
  if (!file_.link_tls.certificate.empty()) tls_ = tls::load(file_.link_tls, tls::other_end::node).context;
}

running_nodes::answer running_nodes::ask(const call& one, bool with_tls) const try {
  peer_port_connection connection(one.address, file_.link_timeout_ms);
  if (with_tls) {
    const auto& secured = connection.secure(*tls_);
    if (file_.link_verifies_names && one.order.to != file_.id && !secured.is_for(one.address.host))
      return {.problem = "its certificate is for " + secured.names_of_other_end()};
  }
  peer::command_exchange talk(secrets_, true);
  talk.take_challenge(connection.round_trip(talk.challenge()));
  auto state = orders::decode_state(talk.open(connection.round_trip(talk.seal(encode(one.order)))));
  if (state.id == one.order.to && state.ensemble == file_.ensemble) return {std::move(state)};
  return {.problem = "node " + std::to_string(state.id) + " of ensemble '" + state.ensemble + "' has that address"};
} catch (const peer::command_denied& e) {
  return {.problem = e.what(), .denied = true};
} catch (const std::runtime_error& e) {
  return {.problem = e.what()};
}

std::vector<running_nodes::answer> running_nodes::exchange(const std::vector<call>& calls) {
  const auto ask_either_way = [this](const call& one) {
    auto first = ask(one, tls_ != nullptr);
    return first.state || first.denied || !tls_ || file_.link_tls_required ? first : ask(one, false);
  };
  std::vector<std::future<answer>> running;
  running.reserve(calls.size());
  for (const auto& one : calls) running.push_back(std::async(std::launch::async, ask_either_way, one));
  std::vector<answer> answers;
  answers.reserve(calls.size());
  for (auto& one : running) answers.push_back(one.get());
  return answers;
}

backup::local_node running_nodes::here() const {
  return {file_.id, file_.data_dir, file_.membership(), file_.peer_address};
}

bool running_nodes::runs_here() const { return persistence::is_used_by_node(file_.data_dir); }

void running_nodes::while_paused(const std::function<void(const backup::ordered_directory&)>& work) {
  const auto replace = [this](const backup::ordered_directory::writer& write) {
    return with_progress("restoring", [&](const auto& told) {
      return backup::on_this_machine(file_.data_dir, {}, told).replace(write);
    });
  };
  const persistence::paused_node paused(file_.data_dir);
  work({file_.data_dir, file_.membership(), replace});
}

void require_owner_rights(const node_config& config) {
  if (::access(config.data_dir.c_str(), R_OK | W_OK | X_OK) != 0 && errno == EACCES)
    throw usage_error(
        config.data_dir.string() +
        ": permission denied. This needs the rights of a superuser: run it as root or as the node's user");
}

}  // namespace troupe::tools
