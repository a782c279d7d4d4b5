#pragma once
/// Whether a candidate must withdraw from an election.
///
/// A node votes for the best candidate that it is connected to. In a partial partition that candidate may be unable to reach a quorum,
/// and would keep those votes from a candidate that can. Once all such candidates have withdrawn, the best remaining one gets the votes
/// of all its peers. In a fully connected majority, the node with the newest history never withdraws.

#include <map>

#include "cluster/members/membership.hpp"
#include "cluster/zab/messages.hpp"

namespace troupe::zab {

/// The connected nodes that take part in elections, with what each has last said about itself.
using election_peers = std::map<node_id, std::optional<election_sender>>;

/// `candidacy`: the candidate's vote for itself. `copied`: it runs on a copy of its data, and so needs every voter.
bool must_withdraw(const notification& candidacy, bool copied, const election_peers&, const membership&);

}  // namespace troupe::zab
