#pragma once
/// A blocking client of ZooKeeper's protocol, which can send many requests before it waits for replies. It works with
/// every server of that protocol. An object is one connection; its session can continue on another connection.

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "client/zkclient/client_tls.hpp"
#include "client/zkclient/connection.hpp"
#include "client/zkclient/sasl_login.hpp"
#include "schema/jute.hpp"
#include "schema/zookeeper.hpp"

namespace troupe::zkclient {

/// The error of a server that enforces an authentication scheme with which the client has not logged in.
inline constexpr auto login_required = static_cast<zk::err>(-124);

/// The connection is gone, or there never was one. Of requests without an answer nobody knows whether they were carried out.
struct connection_lost : std::runtime_error {
  using std::runtime_error::runtime_error;
};
/// A server has accepted the connection and then closed it, as one without a quorum does.
struct connection_closed : connection_lost {
  using connection_lost::connection_lost;
};
/// A client without TLS has dialed a port that requires it.
struct tls_required : connection_lost {
  using connection_lost::connection_lost;
};
/// The servers have ended the session: its ephemeral znodes and watches are gone.
struct session_ended : std::runtime_error {
  using std::runtime_error::runtime_error;
};
/// `client_options::interrupted` said so while an answer was waited for.
struct interrupted : std::runtime_error {
  interrupted() : std::runtime_error("interrupted") {}
};

/// What a server says by itself.
struct watch_event {
  zk::event type{};
  std::string path;
  zxid_t zxid = -1;  ///< of the change; servers before ZooKeeper 3.9 do not tell
};

/// With it, another connection goes on with the session.
struct session_ticket {
  session_id id = 0;  ///< 0: a new session
  std::string password = std::string(16, '\0');
  zxid_t last_zxid = 0;
};

struct client_options {
  std::string servers;  ///< "host:port,host:port"; the first that serves is taken
  struct identity {
    std::string scheme, credentials;
  };
  std::vector<identity> identities;
  sasl_login sasl{};
  client_tls tls;
  int session_timeout_ms = 30'000;
  /// A live server replies before it would expire the session.
  int reply_timeout_s = 15;
  bool wait_for_close = true;  ///< the destructor waits until the server has closed the session
  bool read_only = false;      ///< servers that have lost their quorum will do
  session_ticket session;
  std::function<void(const watch_event&)> on_event;
  std::function<bool()> interrupted;  ///< asked when a signal came while an answer is waited for
};

class client {
 public:
  /// Throws std::runtime_error, here and later: what the connection said.
  explicit client(client_options);
  /// Uses a socket that is already connected. `options.servers` only names the server in errors.
  client(unique_fd socket, client_options options);
  ~client();  ///< ends the session, unless the connection is gone
  client(const client&) = delete;
  client& operator=(const client&) = delete;

  /// Sends a four-letter word, or other bytes that need no session, to the one server in `options.servers`. Returns all that
  /// the server sends before it closes the connection.
  static std::string ask_once(client_options options, std::string_view bytes);

  using answer = std::function<void(zk::err, jute::reader& body)>;
  /// Answers come in the order of the requests, during later calls of this and of `wait`; they must not send. If one throws,
  /// or the client is destroyed, the outstanding ones are never called.
  void send(zk::op, const std::function<void(jute::writer&)>& body, answer);
  void wait();  ///< until everything is answered

  struct reply {
    zk::err error = zk::err::ok;
    std::string body;
  };
  /// Sends one request and waits for its reply.
  reply request(zk::op, std::string_view body);
  /// Waits for the reply, so a return shows that the session is alive.
  void ping();

  /// For the rest of the connection, beside those it has. False: the server refuses it, and closes the connection.
  /// Throws if the scheme is "operator" and the server gives no challenge.
  bool add_identity(const client_options::identity&);
  /// Keeps the session alive for at most so long: until there was an event, a signal comes, or `other` can be read. Says whether
  /// it can.
  bool idle(std::chrono::milliseconds most, int other = -1);
  /// Leaves the session as it is, for another connection.
  void leave();

  const std::string& server() const { return server_; }
  const session_ticket& session() const { return options_.session; }
  const std::vector<client_options::identity>& initial_identities() const { return options_.identities; }
  bool read_only() const { return read_only_; }  ///< the server has lost its quorum

 private:
  using clock = std::chrono::steady_clock;

  void connect(const std::string& server);
  void adopt(unique_fd);
  reply authenticate(std::string_view scheme, std::string_view secret);
  void open_session();
  std::string exchange_sasl_token(const std::string&);
  void queue_request(std::int32_t xid, zk::op, const std::function<void(jute::writer&)>& body);
  void send_ping();
  void discard_connection();
  [[noreturn]] void lose(const std::string& why);
  [[noreturn]] void lose(const socket_error&);
  connection& connected();  ///< throws connection_lost
  void flush();
  void receive();
  bool has_frame() const;
  void ping_if_reply_is_late();
  std::string read_frame();
  void take_frame();

  client_options options_;
  std::optional<connection> socket_;
  std::string server_;
  std::string host_;
  bool read_only_ = false;
  std::string unsent_, received_;
  std::size_t taken_ = 0;  ///< of `received_`
  std::int32_t last_xid_ = 0;
  std::deque<answer> waiting_;
  std::deque<reply> identity_answers_;
  std::size_t unanswered_pings_ = 0;
  bool pinged_for_reply_ = false;  ///< for the oldest request in `waiting_`
  bool logged_in_ = false;
  bool lacks_login_ =
      false;  ///< the server has answered with login_required, and closes the connection for that reason
  bool had_event_ = false;
  clock::time_point last_sent_{}, last_heard_{};
};

/// What an error code means, and what to do about it, for messages.
std::string text_of(zk::err);

}  // namespace troupe::zkclient
