#include "cluster/commit/ensemble_setup.hpp"

#include <algorithm>
#include <utility>

namespace troupe::commit {

namespace {

constexpr std::int64_t level_warning_every_ms = 10'000;

}  // namespace

ensemble_setup::ensemble_setup(setup_settings settings)
    : settings_(std::move(settings)),
      releases_(settings_.self, settings_.release, settings_.members),
      is_standalone_(settings_.is_standalone) {}

void ensemble_setup::on_peer(node_id peer, bool is_connected, release_level release) {
  if (is_connected)
    releases_.came(peer, release);
  else
    releases_.left(peer);
}

void ensemble_setup::on_members(const zab::membership& now, std::uint64_t random_id) {
  members_version_ = now.version;
  is_standalone_ = now.members.size() == 1 && now.find(settings_.self) != nullptr;
  // The identity is stored with the members, and a node without a peer port has none.
  const bool lacks_identity = now.identity.id == 0 && settings_.has_peer_port;
  proposed_id_ = lacks_identity ? std::max<std::uint64_t>(random_id, 1) : 0;
  std::vector<node_id> ids;
  ids.reserve(now.members.size());
  for (const auto& member : now.members) ids.push_back(member.id);
  releases_.set_members(ids);
}

/// Every peer knows the base level, so max-feature-level does not hold the ensemble below it.
level_t ensemble_setup::allowed_level() const { return std::max(base_level, releases_.allowed_by_present()); }

ensemble_setup::level_change ensemble_setup::on_level(level_t level) {
  if (level == level_) return level_change::none;
  if (!supports(level)) return level_change::unsupported;
  const auto before = std::exchange(level_, level);
  return before != 0 && level > before ? level_change::raised : level_change::adopted;
}

std::optional<std::string> ensemble_setup::on_refused_request(level_t wanted, level_t current, std::int64_t now_ms) {
  if (now_ms < next_warning_ms_) return std::nullopt;
  next_warning_ms_ = now_ms + level_warning_every_ms;
  const auto why = releases_.obstacle(wanted);
  return "a request was refused (UNIMPLEMENTED): it needs feature level " + std::to_string(wanted) +
         ", and the ensemble is at " + std::to_string(current) + ": " +
         (why.empty() ? "run `troupe raise-feature-level`" : why);
}

void ensemble_setup::inherit(zab::history_identity parent, std::uint8_t wanted_voters) {
  parent_ = std::move(parent);
  wanted_voters_ = wanted_voters;
}

zab::ensemble_identity ensemble_setup::identity(zxid_t applied, std::int64_t wall_ms) const {
  // A node that runs standalone on a copy of a member's data may be that member with a wrong configuration file. Its identity is
  // marked as automatic, so that it yields to the real ensemble like a self-bootstrapped node.
  const bool is_automatic = settings_.is_lone_clone || (!settings_.marked_new && applied == 0);
  zab::ensemble_identity out{.id = proposed_id_, .created_ms = wall_ms, .automatic = is_automatic};
  if (applied != 0) out.ancestors = parent_.child(out.id, applied).ancestors;
  out.wanted_voters = wanted_voters_;
  return out;
}

}  // namespace troupe::commit
