#pragma once
/// What went wrong with a request, as one type for all programs: thrown by blocking_client, told to actors by `failure_of`.
///
///     self->request(client, 5s, client::create{"/hello", "world"})
///         .then([](const client::created&) { ... },
///               [](const caf::error& e) { std::cerr << client::failure_of(e).what(); });   // create /hello: the znode exists

#include <caf/error.hpp>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>

#include "actors/client/core/values.hpp"

namespace troupe::client {

class failure : public std::runtime_error {
 public:
  /// `why` is all there is to say.
  failure(std::int32_t code, const std::string& why) : std::runtime_error(why), code_(code), reason_(why) {}
  /// Without a reason it has the code's own.
  failure(std::int32_t code, std::string operation, std::string path, std::string reason);

  std::int32_t code() const { return code_; }                  ///< a zk::err or a client::code; never 0
  std::string_view name() const;                               ///< ZooKeeper's: "NODEEXISTS"
  const std::string& operation() const { return operation_; }  ///< the request's name: "create"; empty: unknown
  const std::string& path() const { return path_; }            ///< empty: it has none, or it is unknown
  const std::string& reason() const { return reason_; }        ///< "the znode exists"
  bool is(zk::err e) const { return code_ == static_cast<std::int32_t>(e); }
  /// It is a write that may have been done, or may yet be. Otherwise nothing was done.
  bool may_have_been_done() const { return code_ == code::connection_loss; }

 private:
  std::int32_t code_;
  std::string operation_, path_, reason_;
};

/// Of any error that an actor of Troupe answers with, or CAF in its place.
failure failure_of(const caf::error&);
caf::error make_error(const failure&);

/// The code of an error of ours (zk::err or client::code); 0 if it is not one, but CAF's own. `failure_of` knows these too.
std::int32_t code_of(const caf::error&);
/// Its reason, if it has one of its own. `failure_of(e).what()` is a whole sentence.
std::string why_of(const caf::error&);
caf::error make_error(std::int32_t code, std::string why = {});

/// For people, and for clients that were told nothing else: a line on stderr.
void say_on_stderr(std::string_view line);

}  // namespace troupe::client
