#pragma once
/// What a program's actors and a client actor say to each other. Requests (values.hpp) are answered by the reply that
/// stands under them, or by a caf::error, of which errors.hpp makes a `failure`. All are plain values and are handed over within
/// the process.
///
///     client::perform(self, client, 5s, client::create{"/a", "data"})             // perform.hpp
///         .then([](const client::created& c) { use(c.path); }, [](const client::failure& f) { std::cerr << f.what(); });
///
/// Order        Requests of one sender are carried out and answered in the order in which they were sent. Those after an
///              upsert, ensure_path or update wait for its last step.
/// Connections  When a connection breaks, the next node says which of the writes in flight were applied. The others are sent
///              again, or end with `not_applied`; if no node knows, they end with `connection_loss` (docs/api.md). Reads are
///              asked again. What comes while there is no connection waits for the next one. A node that loses its leader keeps
///              the connection, and what is on its way, for a tenth of the session's timeout: an election costs one slow answer.
/// Sessions     When the session expires, writes that wait are answered with SESSIONEXPIRED, so that nothing meant for
///              the old session happens in the new one; reads go on.
/// Back-pressure  Past the client's bounds (options, connections.hpp) a request is answered at once with `too_many`: ask
///              again when replies have come. `close` is taken all the same.
/// Deadlines    A request that has not gone out by its deadline does not go out (`deadline_passed`); of one that has, a
///              write is answered with connection_loss, a read with deadline_passed. The default is in the client's
///              options; limited<R> gives a request one of its own. The client does not hear of the time that CAF's own
///              `request` is given: what waits for a node is done later, though the asker has given up. `perform` has one time
///              for both.
/// Batches      Two messages for each request cost more than the request: who asks for much at once sends a `batch`, and gets
///              one `batch_result`. Every request in it goes its own way otherwise, with its own result or error.
/// Cancelling   A request that has not gone out yet is dropped when the asker sends `cancel` with the tag that it gave the
///              request by limited<R>. What has gone out cannot be called back, nor can `close`.
/// Stopping     A write is made even if its sender has ended; only reads are dropped then. `close` waits for the earlier writes
///              until its own deadline. The client logs each write that fails after its sender has ended, or because the client stops.

#include <caf/actor.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/error.hpp>

#include "client/core/values.hpp"
#include "client/errors.hpp"

namespace troupe::client {

/// `who` gets session_event: the present state at once, then every change. A subscriber that ends is forgotten.
struct watch_session {
  caf::actor who;
};  ///< answered by session_event

/// What there is to tell up to where the subscription begins, a state say, comes to `who` before the answer comes to whoever
/// asked.
struct subscribe {
  std::string path{};
  scope where = scope::subtree;
  zxid_t since = -1;  ///< > 0: everything after it; 0: the current state, then everything; -1: from now on
  bool with_data = true;
  caf::actor who{};  ///< gets `changes`, `state`, `subscription_ended`. One that ends takes its subscriptions with it
};  ///< answered by subscribed

/// Is answered when all writes that the client has received before, from any sender, have their results, or else at its deadline.
struct await_writes {};
struct writes_awaited {
  std::size_t unfinished = 0;  ///< They had no result at the deadline. The client goes on with them.
  std::size_t failed = 0;      ///< They have failed meanwhile, because no node has answered them.
};

}  // namespace troupe::client

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::create)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::created)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::set_data)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::set_acl)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::changed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::remove)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::done)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::check)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::multi)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::multi_result)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::get_data)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::data)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::exists)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::existing)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::get_children)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::children)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::get_acl)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::acl_of)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::count_descendants)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::descendants)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::get_ephemerals)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::ephemerals)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::multi_read)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::multi_read_result)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::who_am_i)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::identities)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::sync)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::add_auth)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::close)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::session_event)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::watch_session)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::subscribe)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::subscribed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::unsubscribe)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::changes)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::subscription_ended)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::call)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::ask)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::reply)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::batch)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::batch_result)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::cancel)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::cancelled)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::upsert)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::ensure_path)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::update)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::await_writes)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::writes_awaited)

namespace caf {
template <class R>
struct allowed_unsafe_message_type<troupe::client::limited<R>> : std::true_type {};
template <class R>
struct allowed_unsafe_message_type<troupe::client::linearizable<R>> : std::true_type {};
}  // namespace caf
