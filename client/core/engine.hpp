#pragma once
/// One complete client without a thread and without CAF: typed requests in, completions and events out. The client actor and the
/// asynchronous client each host one engine.
///
/// One thread at a time may call an engine. Completions and the host are called from within the engine, and must not call it.

#include <memory>
#include <vector>

#include "client/core/chroot.hpp"
#include "client/core/codec.hpp"
#include "client/core/completion.hpp"
#include "client/core/reply_types.hpp"
#include "client/core/transport.hpp"

namespace troupe::client {

class engine_listener {
 public:
  virtual void on_session(const session_event&) = 0;
  virtual void on_event(std::int64_t subscription, event&&) = 0;
  /// The subscription has failed, ended or been unsubscribed. No event of it follows.
  virtual void on_unsubscribed(std::int64_t subscription) = 0;

 protected:
  ~engine_listener() = default;
};

class engine final : outside {
 public:
  static constexpr std::int64_t tick_ms = 20;

  /// The listener may be null.
  engine(checked_options, poller&, engine_listener*);

  // ---- from the event loop
  void start() { machine_.start(loop_.now_ms()); }
  void on_tick(std::int64_t now_ms);
  void on_ready(int fd, std::uint32_t events);
  void on_resolved(std::size_t node, const host_addresses&);
  void before_wait();
  /// Fails all requests and closes the socket. The session lives on until its timeout.
  void abandon();

  // ---- requests; a deadline of 0 is that of the options
  template <class Request>
  void submit(const Request& request, std::int64_t deadline_ms, completion_ptr<reply_to<Request>> then) {
    admit(request, add_pending({&engine::complete<reply_to<Request>>, std::move(then)}), deadline_ms);
  }
  void submit(const batch&, std::int64_t deadline_ms, completion_ptr<batch_result>);
  /// Returns the number of the subscription, or 0 if the request has already failed.
  std::int64_t subscribe(const std::string& path, scope, zxid_t since, bool with_data, std::int64_t deadline_ms,
                         completion_ptr<subscribed>);
  /// Unsubscribes without a reply, even at the limit of requests.
  void drop_subscription(std::int64_t subscription);
  /// Returns how many requests had not been sent yet.
  std::size_t cancel(const void* sender, std::uint64_t tag);

  session_event session() const { return machine_.session(); }
  bool closed() const { return machine_.closed(); }
  std::string_view why_closed() const { return machine_.why_closed(); }
  const options& settings() const { return settings_.given; }

 private:
  class pending_batch;
  struct pending {
    void (engine::*complete)(const pending&, const outcome&) = nullptr;
    std::shared_ptr<completion> then{};
    std::size_t part = 0;  ///< the position in a batch
  };

  ticket add_pending(pending&&);
  pending take_pending(ticket);
  /// True if the client is closed or at its limits. The request has then failed.
  bool refuse(ticket, bool ignores_limits);

  template <class Request>
  void admit(const Request& request, ticket who, std::int64_t deadline_ms) {
    if (refuse(who, std::is_same_v<Request, close>)) return;
    begin(request, who, deadline_ms);
    transport_.on_request();
  }
  template <class Request>
  void begin(const Request& request, ticket who, std::int64_t deadline_ms) {
    machine_.ask(loop_.now_ms(), who, kind_of(request), op_of(request), deadline_ms, encoder_of(request));
  }
  template <class Read>
  void begin(const linearizable<Read>& read, ticket who, std::int64_t deadline_ms) {
    machine_.read_linearizable(loop_.now_ms(), who, op_of(read.request), deadline_ms, encoder_of(read.request));
  }
  void begin(const unsubscribe&, ticket, std::int64_t deadline_ms);
  void begin(const add_auth&, ticket, std::int64_t deadline_ms);
  void begin(const close&, ticket, std::int64_t deadline_ms);

  template <class Request>
  auto encoder_of(const Request& request) const {
    return [this, &request](jute::writer& out) {
      constexpr bool creates = std::is_same_v<Request, create> || std::is_same_v<Request, multi>;
      constexpr bool reaches_plugin = std::is_same_v<Request, call> || std::is_same_v<Request, ask>;
      const bool adds_root = root_ && (!reaches_plugin || settings().chroot_in_calls);
      if (!adds_root && (!creates || settings().default_acl.empty())) return encode_translated(out, request);
      auto translated = request;
      if (adds_root) root_.add_to(translated);
      if constexpr (creates) add_default_acl(translated);
      encode_translated(out, translated);
    };
  }
  template <class Request>
  void encode_translated(jute::writer& out, const Request& request) const {
    if constexpr (std::is_same_v<Request, call>)
      encode(out, request, settings().default_acl);
    else
      encode(out, request);
  }
  void add_default_acl(create&) const;
  void add_default_acl(multi&) const;

  /// False if the request has failed, or its reply is malformed.
  template <class Reply>
  bool read_reply(const outcome& result, Reply& value) const {
    const bool is_absent =
        std::is_same_v<Reply, existing> && result.code == static_cast<std::int32_t>(zk::err::no_node);
    if ((result.code != 0 && !is_absent) || !decode(result, value)) return false;
    if (root_) root_.remove_from(value);
    return true;
  }
  template <class Reply>
  void complete(const pending& request, const outcome& result) {
    Reply value;
    if (!read_reply(result, value)) return request.then->fail(failure_in(result));
    static_cast<completion_of<Reply>&>(*request.then).succeed(std::move(value));
  }
  template <class Reply>
  void complete_part(const pending&, const outcome&);
  failure failure_in(const outcome&) const;

  void look_for_quorum();

  // ---- outside
  void dial(std::size_t node) override { transport_.dial(node); }
  void hang_up() override { transport_.hang_up(); }
  void output_waits() override { transport_.output_waits(); }
  void answer(ticket, const outcome&) override;
  bool wanted(ticket) override;
  void session_is(session_event) override;
  void tell(changes&&) override;
  void tell(state&&) override;
  void tell(subscription_ended&&) override;
  void note(std::string_view) override;
  template <class Event>
  void publish(Event);

  const checked_options settings_;
  const chroot root_;
  poller& loop_;
  engine_listener* const listener_;
  machine machine_;
  transport transport_;
  std::vector<pending> pending_;  ///< by ticket
  std::vector<ticket> free_tickets_;
  bool read_only_ = false;
  std::unique_ptr<engine> probe_;  ///< looks for a quorum while this client is read-only
};

}  // namespace troupe::client
