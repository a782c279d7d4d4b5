#include "cluster/commit/pipeline/recent_results.hpp"

#include <algorithm>
#include <utility>

#include "base/work.hpp"
#include "cluster/commit/results.hpp"
#include "schema/flat_message.hpp"
#include "schema/levels.hpp"
#include "schema/settlement.hpp"

namespace troupe::commit {

void recent_results::restart() {
  is_numbered_ = replica_.db().level() >= level_since("Transaction.call");
  known_since_ = replica_.zxid();
  results_.clear();
  sessions_.clear();
  bytes_ = 0;
}

void recent_results::fit_to_free_memory(std::size_t free_bytes) {
  constexpr std::size_t share_divisor = 16;
  limit_bytes_ = std::min(max_bytes_, free_bytes / share_divisor);
  while (bytes_ > limit_bytes_) drop_oldest();
}

void recent_results::on_applied(wire::Transaction::Reader transaction) {
  if (!is_numbered_) return restart();
  if (transaction.getCall() != 0) add(transaction);
  const auto& changes = replica_.applied();
  if (!changes.empty() && changes.back().what == tree::applied_change::kind::session_closed)
    sessions_.erase(changes.back().session);
}

void recent_results::add(wire::Transaction::Reader transaction) {
  const auto session = transaction.getSession();
  const auto previous = std::exchange(sessions_[session].last, first_ + results_.size());
  auto& reply = results_.emplace_back(session, replica_.zxid(), previous, transaction.getCall()).reply;
  if (const auto op = static_cast<zk::op>(transaction.getCallOp()); op == zk::op::call) {
    reply = wire::view(transaction.getResult());
  } else {
    jute::writer out(reply);
    write_result(out, op, replica_.applied());
  }
  bytes_ += sizeof(result) + reply.capacity();
  while (bytes_ > limit_bytes_) drop_oldest();
}

void recent_results::drop_oldest() {
  const auto& oldest = results_.front();
  if (const auto owner = sessions_.find(oldest.session); owner != sessions_.end())
    owner->second.dropped_up_to = oldest.zxid;
  bytes_ -= sizeof(result) + oldest.reply.capacity();
  results_.pop_front();
  ++first_;
}

std::optional<std::string> recent_results::list(session_id session, zxid_t since) const {
  const auto found = sessions_.find(session);
  const auto own = found == sessions_.end() ? session_results{} : found->second;
  if (since < known_since_ || since < own.dropped_up_to) return std::nullopt;
  std::string body;
  jute::writer out(body);
  for (auto number = own.last; number >= first_;) {
    const auto& one = results_[number - first_];
    if (one.zxid <= since) break;
    wire::write_applied_write(out, {one.call, one.zxid, one.reply});
    number = one.previous;
  }
  count_work(work_of_bytes(body.size()));
  return body;
}

}  // namespace troupe::commit
