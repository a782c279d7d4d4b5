#pragma once
/// Lets an actor go on with long work after the I/O thread has read its sockets and run the other actors.

#include <caf/actor_cast.hpp>
#include <caf/atom.hpp>
#include <caf/send.hpp>
#include <utility>

#include "actors/io/io_thread.hpp"
#include "actors/io/pinned_actor.hpp"

namespace troupe::actors {

using turn_atom = caf::atom_constant<caf::atom("turn")>;

class next_turn {
 public:
  /// The actor receives one turn_atom, however often it asks before that.
  void ask(io::pinned_actor& self) {
    if (std::exchange(is_asked_, true)) return;
    auto* loop = dynamic_cast<io::io_thread*>(self.unit());
    if (loop == nullptr) return self.send(&self, turn_atom::value);
    loop->defer([handle = caf::actor_cast<caf::actor>(&self)] { caf::anon_send(handle, turn_atom::value); });
  }
  /// To be called for each turn_atom.
  void begin() { is_asked_ = false; }

 private:
  bool is_asked_ = false;
};

}  // namespace troupe::actors
