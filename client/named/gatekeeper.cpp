#include "client/named/gatekeeper.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <set>

#include "client/errors.hpp"
#include "client/perform.hpp"
#include "schema/request_types.capnp.h"

namespace troupe::named {

class gatekeeper_actor;

/// The only message of the gatekeeper. No other process can send it.
struct gatekeeper_task {
  std::function<void(gatekeeper_actor&)> run;
};

}  // namespace troupe::named

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::named::gatekeeper_task)

namespace troupe::named {

class gatekeeper_actor final : public caf::event_based_actor {
 public:
  using on_verdict = std::function<void(const std::string& refusal)>;

  gatekeeper_actor(caf::actor_config& config, caf::actor client, std::function<void(const std::string&)> log)
      : event_based_actor(config), client_(std::move(client)), log_(std::move(log)) {}
  const char* name() const override { return "troupe gatekeeper"; }

  caf::behavior make_behavior() override {
    tick();
    return {[this](const gatekeeper_task& task) { task.run(*this); }};
  }

  void on_exit() override {
    for (const auto& caller : std::exchange(waiting_, {})) caller.then("the registry is stopping");
    client_ = nullptr;
  }

  admission& rules() { return rules_; }

  /// A process that this one has dialed is not held back, but it too loses the connection once its certificate is found revoked.
  void on_handshake(const std::shared_ptr<tls_peer>& peer) {
    if (!peer->has_dialed) return watch(peer);
    decide(peer, {}, [peer](const std::string& refusal) { refusal.empty() ? peer->admit() : peer->close(); });
  }

  /// An empty path stands for any path.
  void decide(const std::shared_ptr<tls_peer>& peer, const std::string& path, on_verdict then) {
    rules_.add_certificates(peer->identity);
    waiting_caller caller{peer, path, std::move(then), clock().now() + longest_wait};
    if (try_to_decide(caller, waiting_.size() >= max_waiting)) return;
    waiting_.push_back(std::move(caller));
    ask_ensemble();
  }

  /// A refused program dials again each second, so each line is logged once a minute.
  void log_once(const std::string& line) {
    if (logged_.size() < max_lines && logged_.insert(line).second) log_(line);
  }

 private:
  static constexpr std::chrono::seconds refresh_interval{1};
  static constexpr std::chrono::milliseconds retry_interval{50};  ///< while a caller waits
  static constexpr std::chrono::seconds longest_wait{2};          ///< less than the default `connect_timeout`
  static constexpr std::size_t ticks_per_log_line = 60;
  static constexpr std::size_t max_lines = 100;
  static constexpr std::size_t max_waiting = 10'000;

  struct waiting_caller {
    std::shared_ptr<tls_peer> peer;
    std::string path;
    on_verdict then;
    caf::actor_clock::time_point deadline;
  };
  /// The paths that each open connection was admitted to.
  using connection_map = std::map<std::weak_ptr<tls_peer>, std::set<std::string>, std::owner_less<>>;

  void watch(const std::shared_ptr<tls_peer>& peer) {
    rules_.add_certificates(peer->identity);
    connections_.try_emplace(peer);
  }

  bool try_to_decide(const waiting_caller& caller, bool is_due) {
    const auto& who = caller.peer->identity;
    const auto verdict = caller.path.empty() ? rules_.judge_connection(who) : rules_.judge_call(who, caller.path);
    if (!verdict.is_final && !is_due) return false;
    if (verdict.refusal.empty()) {
      watch(caller.peer);
      if (!caller.path.empty()) connections_.at(caller.peer).insert(caller.path);
    } else {
      log_once("refused " + describe(who) + ": " + verdict.refusal);
    }
    caller.then(verdict.refusal);
    return true;
  }

  static std::string describe(const peer_identity& who) { return "x509:" + who.subject + " at " + who.address; }

  void after(std::chrono::milliseconds delay, void (gatekeeper_actor::*step)()) {
    delayed_send(this, delay, gatekeeper_task{step});
  }

  void tick() {
    if (++ticks_ % ticks_per_log_line == 0) logged_.clear();
    decide_waiting();
    ask_ensemble();
    after(refresh_interval, &gatekeeper_actor::tick);
  }

  void ask_ensemble() {
    if (open_questions_ != 0) return;
    auto wanted = rules_.next_questions();
    for (const auto& path : wanted.paths) ask_for_acl(path);
    if (!wanted.certificates.empty()) ask_for_revocations(wanted.certificates);
  }

  void ask_for_acl(const std::string& path) {
    ++open_questions_;
    client::perform(this, client_, longest_wait, client::get_acl{path})
        .then(
            [this, path](const client::acl_of& reply) {
              rules_.on_acl(path, reply.acl);
              on_answer();
            },
            [this, path](const client::failure& error) {
              if (error.is(zk::err::no_auth)) rules_.on_acl(path, std::nullopt);
              on_answer();
            });
  }

  void ask_for_revocations(const std::vector<std::string>& certificates) {
    client::typed_call<wire::RevokedRequest, wire::RevokedReply> question("troupe.revoked", 1);
    auto list = question->initCertificates(static_cast<unsigned>(certificates.size()));
    for (unsigned i = 0; i < list.size(); ++i) list.set(i, certificates[i].c_str());
    ++open_questions_;
    client::perform(this, client_, longest_wait, question)
        .then(
            [this, certificates](const client::typed_reply<wire::RevokedReply>& reply) {
              const auto revoked = reply->getRevoked();
              for (unsigned i = 0; i < revoked.size() && i < certificates.size(); ++i)
                rules_.on_revocation(certificates[i], revoked[i]);
              on_answer();
            },
            [this, certificates](const client::failure& error) {
              if (error.is(zk::err::unimplemented)) on_node_without_revocations(certificates);
              on_answer();
            });
  }

  void on_node_without_revocations(const std::vector<std::string>& certificates) {
    for (const auto& certificate : certificates) rules_.on_no_revocation_list(certificate);
    log_once(
        "the nodes cannot report revoked certificates while they mirror ZooKeeper, so only the ACLs apply until the "
        "cut-over");
  }

  void on_answer() {
    if (--open_questions_ != 0) return;
    decide_waiting();
    check_connections();
    if (!waiting_.empty()) after(retry_interval, &gatekeeper_actor::retry);
  }

  void retry() {
    if (!waiting_.empty()) ask_ensemble();
  }

  void decide_waiting() {
    const auto now = clock().now();
    std::erase_if(waiting_,
                  [&](const waiting_caller& caller) { return try_to_decide(caller, caller.deadline <= now); });
  }

  /// CAF delivers whatever arrives on a connection, so only closing it ends a caller's access. The caller's proxies then dial again
  /// for the paths that it still may read.
  void check_connections() {
    std::vector<std::shared_ptr<tls_peer>> kept;
    std::erase_if(connections_, [&](const auto& connection) {
      const auto peer = connection.first.lock();
      if (!peer) return true;
      const auto refusal = refusal_of(*peer, connection.second);
      if (refusal.empty()) {
        kept.push_back(peer);
        return false;
      }
      log_once("disconnected " + describe(peer->identity) + ": " + refusal);
      peer->close();
      return true;
    });
    if (!rules_.has_too_many_certificates()) return;
    for (const auto& caller : waiting_) kept.push_back(caller.peer);
    std::vector<const peer_identity*> identities;
    identities.reserve(kept.size());
    for (const auto& peer : kept) identities.push_back(&peer->identity);
    rules_.keep_only_certificates_of(identities);
  }

  /// A path that is no longer offered closes no connection, because replies may still be on their way.
  std::string refusal_of(const tls_peer& peer, const std::set<std::string>& paths) const {
    auto verdict = rules_.judge_certificate(peer.identity);
    if (paths.empty() && peer.has_dialed && rules_.has_paths()) verdict = rules_.judge_connection(peer.identity);
    if (!verdict.is_final) return {};
    for (const auto& path : paths)
      if (verdict.refusal.empty() && rules_.has_path(path)) verdict = rules_.judge_call(peer.identity, path);
    return verdict.is_final ? verdict.refusal : std::string();
  }

  caf::actor client_;
  const std::function<void(const std::string&)> log_;
  admission rules_;
  connection_map connections_;
  std::vector<waiting_caller> waiting_;
  std::set<std::string> logged_;
  std::size_t open_questions_ = 0;
  std::size_t ticks_ = 0;
};

namespace {

void post_to_gatekeeper(const caf::actor& receiver, std::function<void(gatekeeper_actor&)> run) {
  if (receiver) caf::anon_send(receiver, gatekeeper_task{std::move(run)});
}

}  // namespace

gatekeeper::gatekeeper(caf::actor_system& system, caf::actor client, std::function<void(const std::string&)> log)
    : receiver_(system.spawn<gatekeeper_actor>(std::move(client), std::move(log))) {}

void gatekeeper::add_path(std::string path) const {
  post_to_gatekeeper(receiver_, [path = std::move(path)](gatekeeper_actor& self) { self.rules().add_path(path); });
}

void gatekeeper::remove_path(std::string path) const {
  post_to_gatekeeper(receiver_, [path = std::move(path)](gatekeeper_actor& self) { self.rules().remove_path(path); });
}

void gatekeeper::on_handshake(std::shared_ptr<tls_peer> peer) const {
  post_to_gatekeeper(receiver_, [peer = std::move(peer)](gatekeeper_actor& self) { self.on_handshake(peer); });
}

void gatekeeper::on_failed_handshake(std::string address, std::string why) const {
  post_to_gatekeeper(receiver_, [address = std::move(address), why = std::move(why)](gatekeeper_actor& self) {
    self.log_once("refused a caller at " + address + ": " + why);
  });
}

void gatekeeper::on_lookup(std::shared_ptr<tls_peer> peer, std::string path,
                           std::function<void(const std::string&)> then) const {
  post_to_gatekeeper(receiver_, [peer = std::move(peer), path = std::move(path),
                                 then = std::move(then)](gatekeeper_actor& self) { self.decide(peer, path, then); });
}

void gatekeeper::end() const {
  if (receiver_) caf::anon_send_exit(receiver_, caf::exit_reason::user_shutdown);
}

}  // namespace troupe::named
