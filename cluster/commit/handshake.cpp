#include "cluster/commit/handshake.hpp"

namespace troupe::commit {

std::optional<connect_request> decode_connect(std::string_view frame, bool of_actor_client) {
  jute::reader r(frame);
  connect_request c{zk::read_connect_request(r)};
  if (of_actor_client) c.may_be_local = r.ok() && !r.at_end() && r.boolean();
  if (!r.ok()) return {};  // ZooKeeper ignores further bytes, as in every other request
  return c;
}

void write_connect_response(jute::writer& w, session_id session, const session::password_bytes& password,
                            std::int32_t timeout_ms, bool with_read_only, bool read_only) {
  zk::write(w, zk::connect_response{.timeout_ms = session ? timeout_ms : 0,
                                    .session = session,
                                    .password = {password.data(), password.size()},
                                    .has_read_only = with_read_only,
                                    .read_only = read_only});
}

}  // namespace troupe::commit
