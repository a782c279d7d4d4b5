#include "cluster/members/history_relation.hpp"

#include <algorithm>
#include <sstream>

#include "base/hex.hpp"
#include "base/text.hpp"
#include "schema/flat_message.hpp"
#include "schema/records.capnp.h"

namespace troupe::zab {

namespace {

constexpr std::size_t epoch_id_digits = 8;

/// The last transaction of the shorter history decides, because it stands for everything before it.
relation relate_epochs(const epoch_chain& ours, const epoch_chain& theirs) {
  const auto end = std::min(ours.last(), theirs.last());
  const auto our_part = ours.up_to(end);
  const auto their_part = theirs.up_to(end);
  if (our_part.empty() || their_part.empty()) return relation::unknown;
  if (our_part.last() != their_part.last() || our_part.last_id() != their_part.last_id()) return relation::fork;
  if (our_part.last_id() == 0) return relation::unknown;
  if (ours.last() == theirs.last()) return relation::same;
  return ours.last() < theirs.last() ? relation::ancestor : relation::descendant;
}

}  // namespace

relation relate(const history& ours, const history& theirs) {
  const auto found = relate_epochs(ours.epochs, theirs.epochs);
  if (are_related(ours.identity, theirs.identity) || last_common_zxid(ours.epochs, theirs.epochs) != 0) return found;
  const bool ids_differ = ours.identity.id != 0 && theirs.identity.id != 0;
  return found == relation::fork || ids_differ ? relation::foreign : found;
}

relation relate(const lineage& ours, const lineage& theirs) {
  const auto& one = ours.history;
  const auto& other = theirs.history;
  const bool ids_differ = one.id != 0 && other.id != 0 && one.id != other.id;
  const bool may_continue = !ids_differ || one.descends_from(other.id) || other.descends_from(one.id);
  if (ours.mark == theirs.mark && may_continue) return relation::same;
  if (!ids_differ) return relation::unknown;
  return are_related(one, other) ? relation::fork : relation::foreign;
}

bool are_related(const history_identity& one, const history_identity& other) {
  const auto is_shared = [&](std::uint64_t id) { return id != 0 && (id == other.id || other.descends_from(id)); };
  return is_shared(one.id) || std::ranges::any_of(one.ancestors, is_shared, &ancestor::id);
}

zxid_t last_common_zxid(const epoch_chain& one, const epoch_chain& other) {
  zxid_t last = 0;
  for (const auto& ours : one.spans())
    for (const auto& theirs : other.spans())
      if (ours.id != 0 && ours.id == theirs.id && epoch_of(ours.last) == epoch_of(theirs.last))
        last = std::min(ours.last, theirs.last);
  return last;
}

epoch_id epoch_id_of(const log_record& record) {
  wire::flat_message message(record.payload);
  return message.get<wire::Transaction>().getEpochId();
}

std::string epochs_text(const epoch_chain& chain) {
  return joined(chain.spans(), " ", [](const epoch_span& span) {
    return to_hex_digits(span.id, epoch_id_digits) + ':' + to_hex(span.first) + '-' + to_hex(span.last);
  });
}

std::optional<epoch_chain> parse_epochs(std::string_view text) {
  epoch_chain chain;
  std::istringstream words{std::string(text)};
  for (std::string word; words >> word;) {
    const auto dash = word.find('-', epoch_id_digits);
    if (dash == std::string::npos || word[epoch_id_digits] != ':') return std::nullopt;
    const auto id = parse_hex_digits(word.substr(0, epoch_id_digits));
    const auto first = parse_hex(word.substr(epoch_id_digits + 1, dash - epoch_id_digits - 1));
    const auto last = parse_hex(word.substr(dash + 1));
    if (!id || !first || !last) return std::nullopt;
    const epoch_span next{static_cast<epoch_id>(*id), *first, *last};
    if (!chain.can_append(next)) return std::nullopt;
    chain.append(next);
  }
  return chain;
}

}  // namespace troupe::zab
