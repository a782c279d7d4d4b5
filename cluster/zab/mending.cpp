#include "cluster/zab/mending.hpp"

#include <algorithm>

#include "base/text.hpp"

namespace troupe::zab {

namespace {

constexpr std::int64_t tell_every_ms = 60'000;
constexpr std::size_t most_named = 5;

std::string text_of(const std::set<zxid_t>& zxids) {
  std::string out;
  std::size_t named = 0;
  for (auto zxid : zxids) {
    if (named++ == most_named) return out + " and " + std::to_string(zxids.size() - most_named) + " more";
    append_item(out, ", ", std::to_string(epoch_of(zxid)) + "." + std::to_string(counter_of(zxid)));
  }
  return out;
}

}  // namespace

void mending::ask(node_id peer, effects& fx) const {
  records_wanted question;
  for (auto zxid : wanted_) {
    if (question.zxids.size() == most_records_wanted) break;
    question.zxids.push_back(zxid);
  }
  self_.send(peer, 0, std::move(question), fx);
}

void mending::on_found(node_id from, records_found found, std::int64_t now_ms, effects& fx) {
  log_records ours;
  for (auto& record : found.records)
    if (wanted_.erase(record.zxid) != 0) ours.push_back(std::move(record));
  auto& told = without_[from];
  told.serving = found.serving;
  told.whole = found.whole;
  told.missing = {found.missing.begin(), found.missing.end()};
  if (!ours.empty()) {
    fx.log.push_back(
        "node " + std::to_string(from) + " had " + std::to_string(ours.size()) +
        " of the corrupt records of the transaction log; still missing: " + std::to_string(wanted_.size()));
    written_ = self_.log.persist(mend_records{std::move(ours)}, now_ms, fx);
    if (!wanted_.empty()) ask(from, fx);
  }
  consider(now_ms, fx);
}

/// Every node that is here was asked. If one of them lacks nothing that we want, its records are on their way.
void mending::consider(std::int64_t now_ms, effects& fx) {
  if (wanted_.empty() || written_ != 0) return;
  bool others_serve = false, others_are_whole = !self_.ensemble().quorum({self_.id()});
  std::set<zxid_t> nowhere = wanted_;
  for (auto& member : self_.ensemble().members) {
    if (member.id == self_.id()) continue;
    if (!self_.links.test(member.id)) {
      others_are_whole &= !self_.ensemble().votes(member.id);
      continue;
    }
    auto told = without_.find(member.id);
    if (told == without_.end()) return;
    others_serve |= told->second.serving;
    others_are_whole &= told->second.whole || !self_.ensemble().votes(member.id);
    std::erase_if(nowhere, [&](zxid_t zxid) { return !told->second.missing.contains(zxid); });
  }
  if (nowhere.empty()) return;
  if (others_serve || others_are_whole) {
    fx.fatal =
        "records " + text_of(nowhere) + " of the transaction log are corrupt, and the intact peers have trimmed them";
    fx.set_aside = true;
    return;
  }
  if (told_ms_ != 0 && now_ms - told_ms_ < tell_every_ms) return;
  told_ms_ = now_ms;
  fx.log.push_back(describe());
}

std::string mending::describe() const {
  auto out = "this node has no vote: records " + text_of(wanted_) + " of its transaction log are corrupt";
  for (auto& [id, told] : without_)
    out += "; node " + std::to_string(id) + " lacks " + (told.missing.empty() ? "none" : text_of(told.missing));
  return out + "; start a node that has these records, or run `troupe recover` if there is none";
}

void mending::on_durable(effects& fx) {
  if (written_ == 0 || !self_.durable(written_)) return;
  written_ = 0;
  if (!wanted_.empty()) return;
  fx.log.push_back("the transaction log is repaired: this node votes again");
  fx.look = true;
}

void mending::tick(std::int64_t now_ms, effects& fx) {
  if (wanted_.empty() || now_ms - asked_ms_ < self_.settings.ping_ms) return;
  asked_ms_ = now_ms;
  for (auto& member : self_.ensemble().members)
    if (member.id != self_.id() && self_.links.test(member.id)) ask(member.id, fx);
}

}  // namespace troupe::zab
