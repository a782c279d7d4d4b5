#pragma once
/// The words by which a refused peer connection says that the peer belongs to another ensemble. Nodes of all releases report the
/// problem of a connection as text, so the findings recognize these words.

#include <string_view>

namespace troupe::zab {

/// The problem begins with this.
inline constexpr std::string_view ensemble_mismatch = "ensemble id mismatch";
/// It contains this if the ensembles differ in their names or restore ids, and not only in their ensemble ids.
inline constexpr std::string_view peer_has_other_name = "belongs to ensemble '";
/// It ends with this if the peer's ensemble has not written its founding record.
inline constexpr std::string_view peer_has_not_served = ". That node has not served with this data";

}  // namespace troupe::zab
