#include "cluster/commit/roll_call.hpp"

#include <algorithm>

namespace troupe::commit {

namespace {

level_t allows(const release_level& r) { return r.highest == 0 ? r.known : std::min(r.known, r.highest); }

}  // namespace

roll_call::roll_call(node_id self, release_level own, const std::vector<node_id>& members) {
  members_.push_back({self, true, own});
  for (auto id : members)
    if (id != self) members_.push_back({id, false, {}});
}

void roll_call::set_members(const std::vector<node_id>& ids) {
  auto known = std::move(members_);
  known.insert(known.end(), others_.begin(), others_.end());
  members_ = {known.front()};
  others_.clear();
  for (auto id : ids)
    if (id != members_.front().id) members_.push_back({id, false, {}});
  for (std::size_t i = 1; i < known.size(); ++i)
    if (known[i].here) came(known[i].id, known[i].says);
}

void roll_call::came(node_id id, release_level says) {
  for (auto& m : members_)
    if (m.id == id) {
      m.here = true;
      m.says = says;
      return;
    }
  left(id);
  others_.push_back({id, true, says});
}

void roll_call::left(node_id id) {
  for (auto& m : members_)
    if (m.id == id) m.here = false;
  std::erase_if(others_, [&](auto& m) { return m.id == id; });
}

level_t roll_call::allowed() const {
  auto least = members_.front().says.known;
  for (auto& m : members_) least = std::min(least, m.here ? allows(m.says) : first_level);
  return least;
}

level_t roll_call::allowed_by_present() const {
  auto least = members_.front().says.known;
  for (auto& m : members_)
    if (m.here) least = std::min(least, allows(m.says));
  return least;
}

std::string roll_call::obstacle(level_t wanted) const {
  std::string out;
  for (auto& m : members_) {
    if (m.here && allows(m.says) >= wanted) continue;
    out += (out.empty() ? "node " : ", node ") + std::to_string(m.id);
    if (!m.here)
      out += " is not connected";
    else if (m.says.known < wanted)
      out += " runs a release that supports only feature level " + std::to_string(m.says.known);
    else
      out += " has max-feature-level " + std::to_string(m.says.highest);
  }
  return out;
}

level_offer roll_call::offer() const {
  level_t highest = first_level;
  for (const auto& one : members_) highest = std::max(highest, one.says.known);
  return {allowed(), obstacle(highest)};
}

}  // namespace troupe::commit
