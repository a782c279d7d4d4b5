#include "cluster/members/members_file.hpp"

#include <algorithm>
#include <utility>

#include "base/crc32c.hpp"
#include "cluster/members/member_lines.hpp"

namespace troupe::members {

namespace {

/// It is stored, so a release that computed it differently would take every file for an edited one.
std::string fingerprint_of(const zab::membership& listed) {
  return std::to_string(persistence::crc32c(to_lines(listed.members))) + "\n";
}

bool includes_voters(const zab::membership& all, const zab::membership& some) {
  return std::ranges::all_of(some.members, [&](const zab::member& one) {
    const auto* other = all.find(one.id);
    return one.observer || (other && !other->observer && other->weight == one.weight && other->group == one.group);
  });
}

}  // namespace

bool could_be_same_address(const endpoint& a, const endpoint& b) {
  if (a.port == 0 || b.port == 0) return true;
  return a.port == b.port && (a.host == b.host || !zab::names_host(a) || !zab::names_host(b));
}

bool has_same_voters(const zab::membership& a, const zab::membership& b) {
  return includes_voters(a, b) && includes_voters(b, a);
}

bool has_same_members(const zab::membership& a, const zab::membership& b) {
  const auto is_in_both = [&](const zab::member& one) { return b.find(one.id) != nullptr; };
  return a.members.size() == b.members.size() && has_same_voters(a, b) && std::ranges::all_of(a.members, is_in_both);
}

edit_detector::edit_detector(node_id self, zab::membership listed, const std::optional<std::string>& stored)
    : file_{self}, fingerprint_(stored.value_or(fingerprint_of(listed))), stored_(stored) {
  on_reload(std::move(listed));
}

/// A list that is not followed has a fingerprint too, so that following the same list later is not an edit.
void edit_detector::on_reload(zab::membership listed) {
  const auto before = std::exchange(fingerprint_, fingerprint_of(listed));
  if (!listed.from_file) listed = {};
  file_.edited = !listed.members.empty() && (file_.edited || fingerprint_ != before);
  file_.listed = std::move(listed);
}

void edit_detector::on_membership(const zab::membership& now) {
  if (!file_.edited || !now.former.empty() || !has_same_members(file_.listed, now)) return;
  // The membership has client addresses only from its first change on.
  const auto* own = file_.listed.find(file_.node);
  file_.edited = now.version != 0 && !now.moved && own && own->clients != now.find(file_.node)->clients;
}

std::optional<std::string> edit_detector::take_fingerprint() {
  const auto current = file_.edited ? std::string() : fingerprint_;
  if (stored_ == current) return std::nullopt;
  stored_ = current;
  return stored_;
}

}  // namespace troupe::members
