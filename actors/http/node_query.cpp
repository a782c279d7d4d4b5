#include "actors/http/node_query.hpp"

#include <chrono>
#include <optional>
#include <utility>

#include "actors/http/own_client.hpp"
#include "actors/io/scoped_actor.hpp"
#include "actors/messages.hpp"

namespace troupe::http {

admin::report query_node(const caf::actor& first, admin::query what, const std::string& path) {
  constexpr auto query_timeout = std::chrono::seconds(10);
  io::scoped_actor self(first.home_system());
  self->send(first, box(msg::report{.data = {what, path}, .reply_to = caf::actor_cast<caf::actor>(self.ptr())}));
  std::optional<admin::report> answer;
  self->receive([&](boxed<msg::report>& report) { answer = std::move(report->data); },
                caf::after(query_timeout) >> [] {});
  if (!answer) throw no_answer("the node did not answer within 10 seconds; it may be overloaded, so try again");
  return std::move(*answer);
}

}  // namespace troupe::http
