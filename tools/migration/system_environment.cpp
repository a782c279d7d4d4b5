#include "tools/migration/system_environment.hpp"

#include <algorithm>
#include <future>
#include <thread>
#include "tools/migration/survey.hpp"

namespace troupe::migration {

constexpr int status_timeout_s = 5;

constexpr std::size_t most_tail_bytes = std::size_t{256} << 20;

remote_nodes::remote_nodes(zkclient::client_options options) : options_(std::move(options)) {
  auto& identities = options_.identities;
  std::stable_partition(identities.begin(), identities.end(), [](const auto& one) { return one.scheme == "operator"; });
}

node_answer remote_nodes::ask(const std::string& address, mirror::order order) const {
  auto options = options_;
  options.servers = address;
  if (order.what == mirror::order::kind::status) {
    options.reply_timeout_s = status_timeout_s;
  } else if (!options.identities.empty()) {
    order.scheme = options.identities.front().scheme;
    order.secret = options.identities.front().credentials;
  }
  std::string frame;
  jute::writer(frame).buffer(mirror::encode(order));
  node_answer out;
  out.address = address;
  try {
    const auto reply = zkclient::client::ask_once(std::move(options), frame);
    if (auto answer = mirror::decode_answer(jute::reader(reply).buffer())) {
      out.status = std::move(answer->status);
      out.problem = std::move(answer->refusal);
    } else {
      out.problem = address + ": is not a Troupe node that mirrors ZooKeeper";
    }
  } catch (const zkclient::connection_lost& e) {
    out.problem = e.what();
  }
  return out;
}

bool remote_nodes::accepts_writes(const std::string& address) const try {
  zkclient::client_options options;
  options.servers = address;
  options.tls = options_.tls;
  options.reply_timeout_s = status_timeout_s;
  const zkclient::client session(std::move(options));
  return true;
} catch (const zkclient::connection_lost&) {
  return false;
}

std::vector<std::string> remote_nodes::addresses() const { return addresses_of(options_); }

std::vector<node_answer> remote_nodes::ask_each(const std::vector<addressed_order>& orders) const {
  std::vector<std::future<node_answer>> asked;
  asked.reserve(orders.size());
  for (const auto& one : orders)
    asked.push_back(std::async(std::launch::async, &remote_nodes::ask, this, one.address, one.order));
  std::vector<node_answer> answers;
  answers.reserve(asked.size());
  for (auto& answer : asked) answers.push_back(answer.get());
  return answers;
}

std::vector<server_report> remote_zookeeper::servers() {
  auto options = options_;
  options.reply_timeout_s = status_timeout_s;
  std::vector<server_report> reports;
  for (const auto& address : addresses_of(options)) reports.push_back(ask_server(options, address));
  return reports;
}

reconfig_state remote_zookeeper::probe() try {
  session_.emplace(options_);
  return probe_reconfig(*session_, read_members(*session_));
} catch (const zkclient::connection_lost& e) {
  session_.reset();
  throw unreachable(e.what());
}

reconfig_reply remote_zookeeper::reconfig(const std::string& members) try {
  auto& zookeeper = session_.value();
  std::string body;
  jute::writer out(body);
  out.null_buffer();  // joining
  out.null_buffer();  // leaving
  out.ustring(members);
  out.i64(read_members(zookeeper).version);
  const auto error = zookeeper.request(zk::op::reconfig, body).error;
  if (error == zk::err::ok) zookeeper.leave();
  return {error, zkclient::text_of(error)};
} catch (const zkclient::connection_lost& e) {
  session_.reset();
  throw unreachable(e.what());
}

void local_files::begin_reading() { stopped_.emplace(files_); }

std::vector<zookeeper::server_history> local_files::histories() { return zookeeper::rank_histories(files_); }

member_list local_files::members(std::vector<zookeeper::server_history>& ranked) {
  return members_in(zookeeper::read_newest(ranked).tree);
}

void local_files::confirm_stopped(const std::vector<endpoint>& addresses) { stopped_.value().confirm(addresses); }

std::vector<std::string> local_files::tail(const zookeeper::server_history& history, zxid_t after) {
  return zookeeper::read_tail(history, after, most_tail_bytes);
}

std::chrono::milliseconds system_timer::now() const {
  return std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now().time_since_epoch());
}

void system_timer::pause(std::chrono::milliseconds duration) { std::this_thread::sleep_for(duration); }

}  // namespace troupe::migration
