#include "tools/operations/status/node_question.hpp"

#include "base/base64.hpp"
#include "cluster/status/codec.hpp"
#include "tools/operations/status/node_words.hpp"

namespace troupe::operations {

namespace {

using optional_status = std::optional<status::ensemble_status>;

optional_status decode_fetched(const std::optional<std::string>& text) {
  const auto bytes = text ? from_base64(*text) : std::nullopt;
  if (!bytes || bytes->empty()) return std::nullopt;
  try {
    auto fetched = status::decode_status(shared_bytes::copy_of(*bytes));
    if (fetched.view.report_of(fetched.view.self) != nullptr) return fetched;
  } catch (const std::exception&) {
    // Whatever listens at this port is not a node.
  }
  return std::nullopt;
}

/// The command shows the node's certificate files to the client port, so broken files make that port seem silent. A node that hangs
/// leaves its last status behind too, but that status is older than the timeout of the port.
optional_status current_local_status(node_access& access, const named_node& node) {
  constexpr std::int64_t max_age_ms = 900;
  auto local = node.read_local_status ? decode_fetched(node.read_local_status()) : std::nullopt;
  return local && access.now_ms() - local->view.now_ms <= max_age_ms ? local : std::nullopt;
}

}  // namespace

status::node_answer ask_node(node_access& access, const named_node& node, bool wants_restart_checks) {
  using enum status::process_state;
  status::node_answer answer{.id = node.id, .deployed = node.deployed, .disk = node.disk};
  const bool is_stopped = node.pid == 0U;
  const auto srvr = !is_stopped && node.port.port != 0 ? access.ask(node.port, "srvr") : std::nullopt;
  const bool port_answers = srvr.has_value();
  // ZooKeeper would count the unknown word `diag` as a malformed request.
  const bool is_zookeeper = srvr && is_of_zookeeper(*srvr);
  if (!port_answers && !node.start_progress.empty()) {
    answer.client_address = node.client_address;
    answer.process = starting;
    answer.problem = "it is " + node.start_progress;
    return answer;
  }
  auto local = port_answers || is_stopped ? std::nullopt : current_local_status(access, node);
  if (node.pid) {
    answer.client_address = node.client_address;
    answer.process = is_stopped ? stopped : port_answers || local ? answers : hangs;
    answer.problem = is_stopped ? "it is not running" : "its process does not answer";
    if (!port_answers && !local) return answer;
  } else {
    answer.problem = "its client port " + node.port.text() + " does not answer";
  }
  // A request for restart checks takes the way that the status has come.
  const auto takes_request = [&] {
    return wants_restart_checks && answer.status && answer.status->view.report_of(answer.status->view.self)->restart;
  };
  const auto diag = port_answers && !is_zookeeper ? access.ask(node.port, "diag") : std::nullopt;
  if (diag) {
    answer.status = decode_fetched(diag);
    if (takes_request()) access.ask(node.port, "rchk");
  }
  // Its `four-letter-words` may lack `diag`, or its only client port may need a certificate.
  if (!answer.status && node.http.where.port != 0) {
    answer.status = decode_fetched(access.get_status(node.http));
    if (takes_request()) access.request_restart_check(node.http);
  }
  if (!answer.status && (port_answers || local) && node.read_local_status) {
    answer.status = local ? std::move(local) : decode_fetched(node.read_local_status());
    if (takes_request() && node.request_local_check) node.request_local_check();
  }
  // Another node may have taken the port.
  if (answer.status && node.pid && answer.status->view.report_of(answer.status->view.self)->deployed.pid != node.pid)
    answer.status.reset();
  if (answer.status) {
    answer.id = answer.status->view.self;
  } else if (is_zookeeper) {
    answer.problem = "ZooKeeper serves at " + node.port.text();
    answer.is_zookeeper = true;
  } else {
    answer.withholds_status = diag && diag->contains("not in the whitelist");
  }
  return answer;
}

}  // namespace troupe::operations
