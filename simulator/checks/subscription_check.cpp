#include "simulator/checks/subscription_check.hpp"

#include <algorithm>
#include <limits>
#include <tuple>

#include "persistence/store/log_store.hpp"
#include "schema/expiring.hpp"
#include "simulator/history/model.hpp"

namespace troupe::sim {

namespace {

using persistence::zxid_text;
using troupe::client::changes;
using troupe::client::scope;
using troupe::client::state;

constexpr zxid_t nothing = std::numeric_limits<zxid_t>::max();

bool concerns(const told_subscription& s, const std::string& path) {
  if (s.where == scope::node) return path == s.path;
  if (s.where == scope::children) return history::parent_of(path) == s.path;
  return path == s.path || s.path == "/" || path.starts_with(s.path + "/");
}

bool readable(history::acl_pointer acl) { return history::allowed(acl, zk::perm::read, {}); }

auto fields(const changes::one& c) { return std::tie(c.type, c.path, c.data, c.version, c.ephemeral_owner); }
auto fields(const state::one& n) { return std::tie(n.path, n.data, n.czxid, n.mzxid, n.version, n.ephemeral_owner); }
template <class T>
bool same(const std::vector<T>& a, const std::vector<T>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), [](auto& x, auto& y) { return fields(x) == fields(y); });
}

/// Applies it, and gives what everybody may know of it.
std::vector<changes::one> play(const history::txn& t, history::model& m) {
  using kind = history::change::kind;
  std::vector<changes::one> out;
  for (auto& c : t.changes) {
    auto* before = m.find(c.path);
    auto acl = c.what == kind::create ? &c.acl : before ? before->acl : nullptr;
    bool told = readable(acl);
    m.apply(t, c);  // whether it was right to do so is judged elsewhere
    if (!told) continue;
    if (c.what == kind::create)
      out.push_back({zk::event::node_created, c.path, c.data, 0, shown_owner(c.ephemeral_owner)});
    if (c.what == kind::del) out.push_back({zk::event::node_deleted, c.path, {}, 0, 0});
    if (c.what == kind::set_data) out.push_back({zk::event::node_data_changed, c.path, c.data, c.version, 0});
  }
  m.finish(t);
  return out;
}

void collect(const history::model& m, const told_subscription& s, const std::string& path,
             std::vector<state::one>& out) {
  auto* n = m.find(path);
  if (!n) return;
  if (concerns(s, path) && readable(n->acl))
    out.push_back({path, s.with_data ? std::string(n->data) : "", n->czxid, n->mzxid, n->version, n->owner});
  if (path.size() >= s.path.size() && !readable(n->acl)) return;  // nobody could list its children
  for (auto name : n->children) {
    auto child = path == "/" ? std::string() : path;
    collect(m, s, child.append("/").append(name), out);
  }
}

/// Goes along with the log.
class follower {
 public:
  follower(const told_subscription& s, const read_history& access)
      : s_(s), access_(access), told_(s.since > 0 ? s.since : nothing) {}

  std::string pass(const history::txn& t, const std::vector<changes::one>& all, const history::model& after) {
    for (; at_ < s_.heard.size() && heard_zxid() < t.zxid; ++at_)
      if (auto fault = pass_answer(); !fault.empty()) return fault;
    if (auto* whole = next<state>()) {
      bool asked = s_.since == 0 && told_ == nothing;
      if (!asked && !whole->too_old) return "gets a state that it did not ask for, of " + zxid_text(whole->zxid);
      if (whole->zxid > t.zxid) return {};  // what comes before it is in it
      ++at_;
      told_ = t.zxid;
      return fault_of(*whole, after);
    }
    if (told_ >= t.zxid) return {};
    std::vector<changes::one> right;
    for (auto& c : all)
      if (concerns(s_, c.path)) {
        right.push_back(c);
        if (!s_.with_data) right.back().data.clear();
      }
    if (right.empty() || at_ == s_.heard.size()) return {};
    auto* got = next<changes>();
    if (got && got->zxid != t.zxid) got = nullptr;
    const auto window = at_ < s_.windows.size() ? s_.windows[at_] : decision_window{};
    const auto something_else = [&] { return "is told something else of " + zxid_text(t.zxid); };
    std::size_t matched = 0;
    for (const auto& change : right) {
      if (got && matched < got->list.size() && fields(got->list[matched]) == fields(change)) {
        if (!access_.may_send(s_.path, change.path, t.zxid, window))
          return "is told of " + change.path + " at " + zxid_text(t.zxid) + ", which plain reads would refuse";
        ++matched;
      } else if (!access_.may_withhold(s_.path, change.path, t.zxid, window)) {
        if (got) return something_else();
        return "is not told of " + zxid_text(t.zxid) + " before it hears of " + zxid_text(heard_zxid());
      }
    }
    if (!got) return {};
    ++at_;
    changed_ = t.zxid;
    return matched > 0 && matched == got->list.size() && got->time_ms == t.time_ms ? "" : something_else();
  }

  std::string finish() {
    for (; at_ < s_.heard.size(); ++at_)
      if (auto fault = pass_answer(); !fault.empty()) return fault;
    return {};
  }

 private:
  template <class T>
  const T* next() const {
    return at_ < s_.heard.size() ? std::get_if<T>(&s_.heard[at_]) : nullptr;
  }
  zxid_t heard_zxid() const {
    return std::visit([](auto& h) { return h.zxid; }, s_.heard[at_]);
  }

  /// Changes and states are taken at their own transaction: what is left of them has none.
  std::string pass_answer() {
    if (!next<told_subscription::answered>())
      return "is told of " + zxid_text(heard_zxid()) +
             ", which was not committed, does not concern it, or is not in its place";
    if (heard_zxid() < changed_)
      return "is answered with what was true at " + zxid_text(heard_zxid()) + " after it heard of " +
             zxid_text(changed_);
    if (told_ != nothing) return {};
    if (s_.since == 0) return "is answered before it is told the state";
    told_ = heard_zxid();
    return {};
  }

  std::string fault_of(const state& got, const history::model& m) const {
    std::vector<state::one> right;
    collect(m, s_, "/", right);
    auto list = got.list;
    for (auto* l : {&right, &list}) std::sort(l->begin(), l->end(), [](auto& a, auto& b) { return a.path < b.path; });
    return same(list, right) ? "" : "gets a wrong state at " + zxid_text(got.zxid);
  }

  const told_subscription& s_;
  const read_history& access_;
  zxid_t told_;         ///< where it begins, or began anew; `nothing`: it has not begun
  zxid_t changed_ = 0;  ///< the last change that it heard of: no answer behind it may be older
  std::size_t at_ = 0;
};

}  // namespace

std::string fault_of(const std::vector<const told_subscription*>& list, const std::vector<history::txn>& log) {
  const read_history access(log);
  std::vector<follower> followers;
  followers.reserve(list.size());
  for (auto* s : list) followers.emplace_back(*s, access);
  const history::base_state empty;
  history::model m(empty);
  std::string fault;
  auto failed = [&](std::size_t i, std::string what) {
    if (!what.empty()) fault = "a subscription to " + list[i]->path + " " + what;
    return !what.empty();
  };
  for (auto& t : log) {
    auto all = play(t, m);
    for (std::size_t i = 0; i < followers.size(); ++i)
      if (failed(i, followers[i].pass(t, all, m))) return fault;
  }
  for (std::size_t i = 0; i < followers.size(); ++i)
    if (failed(i, followers[i].finish())) return fault;
  return {};
}

}  // namespace troupe::sim
