#pragma once
/// How clients ask for linearizable reads within ZooKeeper's protocol.

#include <string_view>

namespace troupe {

/// An auth packet with this scheme sets an option of its connection. Clients repeat auth packets after each reconnect,
/// and a server that lacks the option answers AUTHFAILED, so the option is never lost silently.
inline constexpr std::string_view option_scheme = "troupe";
inline constexpr std::string_view linearizable_reads_option = "linearizable-reads";

/// The library sends a sync of this path before a linearizable read. A node that mirrors ZooKeeper refuses that sync,
/// because ZooKeeper's leader answers a sync without asking a quorum.
inline constexpr std::string_view confirmed_sync_path = "/zookeeper/linearizable";

}  // namespace troupe
