#pragma once
/// A simulated client of the library that pipelines writes to a znode of its own. The data of each write is its number, so the
/// committed log shows what has become of it. The checker of histories knows only calls that end with their connection, so this client
/// judges its outcomes by itself.

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "simulator/clients/library_client.hpp"

namespace troupe::sim {

class writer final : public library_client {
 public:
  using number = troupe::client::ticket;

  writer(world&, ensemble&, history::history&, history::client_id, std::int32_t timeout_ms = 0);

  /// Without `works`, it only connects, and a script tells it what to write.
  void start(bool works);
  void stop_working() { working_ = false; }
  bool has_finished(std::string* why) const;
  /// `op` is create2 or set_data. The library treats a write of the kind `write_once` as it treats the call of a plug-in.
  number write(zk::op, troupe::client::kind = troupe::client::kind::write, std::int64_t deadline_ms = 0);
  /// Nothing while the write is open.
  std::optional<std::int32_t> code_of(number write) const { return writes_.at(write).code; }
  /// Compares the outcomes with the log of the history, which must be complete, and marks its transactions there.
  void judge();

 private:
  struct record {
    zk::op op = zk::op::set_data;
    std::optional<std::int32_t> code{};
    zxid_t zxid = 0;
    zxid_t zxid_in_stat = 0;
    bool is_stopped = false;  ///< It was open when an earlier write ended as unknown or as not applied.
    bool was_sent = false;
    bool has_lost_connection = false;  ///< It was open and had been sent when a connection ended.
  };

  void work();
  void ask();
  void breach(number write, const std::string& what) const;
  void on_sending(std::string_view frame) override;
  void session_is(troupe::client::session_event) override;
  void answer(troupe::client::ticket, const troupe::client::outcome&) override;
  void tell(troupe::client::changes&&) override {}
  void tell(troupe::client::state&&) override {}
  void tell(troupe::client::subscription_ended&&) override {}

  const std::string path_ = "/writer" + std::to_string(id_);
  std::vector<record> writes_;
  std::set<session_id> sessions_;
  bool working_ = false;
  number last_success_ = 0;
};

}  // namespace troupe::sim
