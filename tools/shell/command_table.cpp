#include <strings.h>

#include <algorithm>
#include <array>
#include <cstdint>

#include "tools/shell/command.hpp"

namespace troupe::tools::cli {

namespace {

using enum command_kind;

// clang-format off
constexpr std::array table{
    command{"addWatch", "[-m mode] path # optional mode is one of [PERSISTENT, PERSISTENT_RECURSIVE] - default is PERSISTENT_RECURSIVE",
            "m:", 1, 1, reads, "Adds a persistent watch on a znode, by default including its descendants.", add_watch},
    command{"addauth", "scheme auth", "", 1, 2, changes, "Adds an identity, such as: addauth digest USER:PASSWORD", add_auth},
    command{"ask", "[-b] [-f file] [-s host:port] actor [message]", "b f: s:", 1, 2, changes,
            "Sends a message to a custom actor, and prints its answer. -b: in base64; -f: the message is in a file; "
"-s: the actor port.", ask},
    command{"close", "", "", 0, 0, reads, "Closes the session; connect starts a new session.", close},
    command{"config", "[-c] [-w] [-s]", "c w s", 0, 0, reads, "Prints the membership of the ensemble. -c: as a connect string.", config},
    command{"connect", "host:port", "", 0, 1, changes, "Starts a session with these servers.", connect},
    command{"cp", "[-r] from to", "r", 2, 2, changes, "Copies a znode with its ACL; -r: with its descendants.", copy},
    command{"create", "[-s] [-e] [-c] [-t ttl] [-p] [-f file] path [data] [acl]", "s e c t: p f:", 1, 3, changes,
            "Creates a znode. -e: ephemeral; -s: sequential; -c: container; -t: with a TTL in ms; -p: with its parents; -f: with the data of a file.", create},
    command{"delete", "[-v version] path", "v:", 1, 2, changes, "Deletes a znode that has no children.", delete_one},
    command{"deleteall", "path [-b batch size]", "b:", 1, 1, changes, "Deletes a znode and its descendants, without confirmation.", delete_all},
    command{"delquota", "[-n|-b|-N|-B] path", "n b N B", 1, 1, changes, "Removes quotas.", delete_quota},
    command{"edit", "path", "", 1, 1, changes, "Opens the data in $EDITOR, and saves it unless another client has changed it.", edit},
    command{"exit", "", "", 0, 0, reads, "Exits the shell.", quit},
    command{"find", "[path] [-name pattern] [-data text] [-ephemeral] [-owner session] [-larger bytes] [-open] [-depth levels]",
            "name: data: ephemeral owner: larger: open depth:", 0, 1, reads,
            "Prints the paths of the znodes that match all conditions. -open: gives everybody a permission that an ancestor withholds.", find},
    command{"get", "[-s] [-w] [-b] [-x] [-o file] path", "s w b x o:", 1, 2, reads,
            "Prints the data of a znode. -s: with Stat; -w: sets a watch; -b: in base64; -x: as a hex dump; -o: into a file.", get},
    command{"getAcl", "[-s] path", "s", 1, 1, reads, "Prints the ACL of a znode.", get_acl},
    command{"getAllChildrenNumber", "path", "", 1, 1, reads, "Counts the descendants of a znode.", get_all_children_number},
    command{"getEphemerals", "path", "", 0, 1, reads, "Lists the ephemeral znodes of this session.", get_ephemerals},
    command{"help", "[command]", "", 0, 1, reads, "Lists all commands, or describes one command.", help},
    command{"history", "", "", 0, 0, reads, "Lists recent commands, with their numbers for redo.", history},
    command{"listquota", "path", "", 1, 1, reads, "Prints the quotas of a path and their usage.", list_quota},
    command{"ls", "[-s] [-w] [-R] path", "s w R ?", 1, 2, reads, "Lists the children of a znode. -s: with Stat; -w: sets a watch; -R: recursively.", ls},
    command{"ls2", "path [watch]", "", 1, 2, reads, "Same as ls -s.", ls2},
    command{"printwatches", "on|off", "", 0, 1, reads, "Turns the printing of watch events on or off.", print_watches},
    command{"quit", "", "", 0, 0, reads, "Exits the shell.", quit},
    command{"reconfig", "[-s] [-v version] [[-file path] | [-members serverID=host:port1:port2;port3[,...]*]] | "
            "[-add serverId=host:port1:port2;port3[,...]]* [-remove serverId[,...]*]",
            "s v: file: members: add: remove:", 0, 0, changes, "Changes the membership of the ensemble.", reconfig},
    command{"redo", "cmdno", "", 1, 1, changes, "Runs a line of history again.", redo},
    command{"removewatches", "path [-c|-d|-a] [-l]", "c d p r a l", 1, 1, reads,
            "Removes watches. -c: child watches; -d: data watches; -p, -r: persistent and recursive watches.", remove_watches},
    command{"rm", "[-r] [-f] path...", "r f", 1, SIZE_MAX, changes, "Deletes znodes; -r: with their descendants, after confirmation; -f: without confirmation.", rm},
    command{"rmr", "path", "", 1, 1, changes, "Same as deleteall.", rmr},
    command{"set", "[-s] [-v version] [-b] [-f file] path data", "s v: b f:", 1, 3, changes,
            "Sets the data of a znode. -v: only at this version; -b: from base64; -f: from a file.", set},
    command{"setAcl", "[-s] [-v version] [-R] path acl", "s v: R", 2, 2, changes, "Sets the ACL of a znode, such as: setAcl /a world:anyone:r", set_acl},
    command{"setquota", "-n|-b|-N|-B val path", "n: b: N: B:", 1, 1, changes,
            "Sets a quota on the znodes (-n) or bytes (-b) of a subtree. -N, -B: a hard quota.", set_quota},
    command{"stat", "[-w] path", "w", 1, 2, reads, "Prints the versions, times and sizes of a znode.", stat_of},
    command{"sync", "path", "", 1, 1, reads, "Waits until the server has caught up with the leader, so that the next read is current.", sync},
    command{"tree", "[-L levels] [-n most] [path]", "L: n:", 0, 1, reads, "Draws a subtree. -L: maximum depth; -n: maximum number of children per znode (default: 100).", tree},
    command{"version", "", "", 0, 0, reads, "Prints the version of this shell.", version},
    command{"watch", "[-r] [-n changes] [-t seconds] path", "r n: t:", 1, 1, reads,
            "Prints each change with the new data, until Ctrl-C, -n changes or -t seconds. -r: including descendants.", watch},
    command{"whoami", "", "", 0, 0, reads, "Prints the identities of this session.", who_am_i},
};
// clang-format on

}  // namespace

std::span<const command> commands() { return table; }

const command* find_command(const std::string& name) {
  const auto found = std::find_if(table.begin(), table.end(),
                                  [&](const command& c) { return ::strcasecmp(c.name, name.c_str()) == 0; });
  return found == table.end() ? nullptr : &*found;
}

}  // namespace troupe::tools::cli
