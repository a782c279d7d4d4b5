#pragma once
/// A tree in memory on which a unit test calls request types and asks views. A node's own code runs both, so ACLs, versions, sequence
/// numbers, ephemerals, rollbacks and the limits of a type are those of a node. Only the time limit does not apply.
///
/// Every member acts for the current session, which at first has only the identity ip:127.0.0.1, and throws client::failure as a client does.
/// One thread at a time may use a tree.

#include <map>
#include <memory>

#include "actors/extension/plugin_registry.hpp"
#include "client/core/typed_call.hpp"

namespace troupe::testing {

class memory_tree {
 public:
  memory_tree();
  /// Adds the request types and the types of views of a plug-in, and ignores its other actors: `memory_tree tree(troupe_plugin)`.
  explicit memory_tree(void (*plugin)(plugin_registry&));
  ~memory_tree();

  void add(std::shared_ptr<extension::request_type>);

  client::reply call(const client::call&);
  template <class Request, class Reply>
  client::typed_reply<Reply> call(const client::typed_call<Request, Reply>& typed) {
    return client::typed_reply<Reply>(call(typed.encoded()));
  }

  /// As an entry of the key `actors`: makes a view, and loads it from the present tree. It replaces a view of that name, as a restart of
  /// the node would. Passes on what the view's constructor or `load` throws. The test must link to troupe::troupe.
  void start_view(const std::string& name, const std::string& type, std::map<std::string, std::string> options = {});
  /// Fails with SYSTEMERROR if the view has thrown in `apply` since its start.
  client::reply ask(const std::string& actor, std::string message);
  template <class Question>
  client::typed_answer<typename Question::Reply> ask(const client::typed_ask<Question>& typed) {
    auto question = typed.encoded();
    return client::typed_answer<typename Question::Reply>(ask(question.actor, std::move(question.message)));
  }

  // These are the members of extension::request_context. Each is a transaction of its own.
  std::optional<extension::znode> get(std::string_view path);
  bool exists(std::string_view path);
  std::vector<std::string> children(std::string_view path);
  std::string create(std::string_view path, std::string_view data, extension::create_mode = {},
                     const zk::acl_list& = {});
  void set_data(std::string_view path, std::string_view data, std::int32_t version = -1);
  void remove(std::string_view path, std::int32_t version = -1);
  void set_acl(std::string_view path, const zk::acl_list&, std::int32_t version = -1);
  /// Creates the znode and its ancestors, if they are missing.
  void ensure_path(std::string_view path);

  session_id session() const;
  /// The new session becomes the current one. An identity is as in an ACL, such as {"x509", "CN=app"}.
  /// Unless one has the scheme ip, the session also gets ip:127.0.0.1.
  session_id open_session(tree::credentials identities = {});
  void use_session(session_id);
  /// Deletes the session's ephemerals. If it was the current one, a new session without a login takes its place.
  void close_session(session_id);

  /// Sets what `now_ms()` returns to handlers. The time begins at 0, and does not pass by itself.
  void set_time_ms(std::int64_t);

 private:
  class state;
  std::unique_ptr<state> state_;
};

}  // namespace troupe::testing
