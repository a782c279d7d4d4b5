#include <strings.h>

#include <algorithm>
#include <array>

#include "tools/shell/command.hpp"

namespace troupe::tools::cli {

namespace {

// clang-format off
constexpr std::array table{
    command{"addWatch", "[-m mode] path # optional mode is one of [PERSISTENT, PERSISTENT_RECURSIVE] - default is PERSISTENT_RECURSIVE",
            "m:", 1, "Tells of every change of a znode, and of all below it.", add_watch},
    command{"addauth", "scheme auth", "", 1, "Adds an identity, such as: addauth digest USER:PASSWORD", add_auth},
    command{"close", "", "", 0, "Ends the session; connect begins another one.", close},
    command{"config", "[-c] [-w] [-s]", "c w s", 0, "Who belongs to the ensemble. -c: as a connect string.", config},
    command{"connect", "host:port", "", 0, "Begins a session with these servers.", connect},
    command{"cp", "[-r] from to", "r", 2, "Copies a znode with its ACL; -r: with all below it.", copy},
    command{"create", "[-s] [-e] [-c] [-t ttl] [-p] [-f file] path [data] [acl]", "s e c t: p f:", 1,
            "Creates a znode. -e: it ends with the session; -s: with a number behind its name; -c: a container; -t: for so many ms; "
            "-p: with its parents; -f: data of a file.", create},
    command{"delete", "[-v version] path", "v:", 1, "Deletes a znode that has no children.", delete_one},
    command{"deleteall", "path [-b batch size]", "b:", 1, "Deletes a znode and all below it, and asks nobody.", delete_all},
    command{"delquota", "[-n|-b|-N|-B] path", "n b N B", 1, "Takes quotas away.", delete_quota},
    command{"edit", "path", "", 1, "Opens the data in $EDITOR, and sets them unless somebody else did meanwhile.", edit},
    command{"exit", "", "", 0, "Ends the shell.", quit},
    command{"find", "[path] [-name pattern] [-data text] [-ephemeral] [-owner session] [-larger bytes] [-depth levels]",
            "name: data: ephemeral owner: larger: depth:", 0, "Paths of the znodes that have all of this.", find},
    command{"get", "[-s] [-w] [-b] [-x] [-o file] path", "s w b x o:", 1,
            "Data. -s: with Stat; -w: tells of the next change; -b: in base64; -x: as a hex dump; -o: into a file.", get},
    command{"getAcl", "[-s] path", "s", 1, "Who may do what.", get_acl},
    command{"getAllChildrenNumber", "path", "", 1, "How many znodes are below one.", get_all_children_number},
    command{"getEphemerals", "path", "", 0, "Ephemeral znodes of this session.", get_ephemerals},
    command{"help", "[command]", "", 0, "All commands, or one of them.", help},
    command{"history", "", "", 0, "The last lines, with their numbers for redo.", history},
    command{"listquota", "path", "", 1, "Quotas, and what is used of them.", list_quota},
    command{"ls", "[-s] [-w] [-R] path", "s w R ?", 1, "Children. -s: with Stat; -w: tells of the next change; -R: of all levels.", ls},
    command{"ls2", "path [watch]", "", 1, "As ls -s.", ls2},
    command{"printwatches", "on|off", "", 0, "Whether changes are told.", print_watches},
    command{"quit", "", "", 0, "Ends the shell.", quit},
    command{"reconfig", "[-s] [-v version] [[-file path] | [-members serverID=host:port1:port2;port3[,...]*]] | "
            "[-add serverId=host:port1:port2;port3[,...]]* [-remove serverId[,...]*]",
            "s v: file: members: add: remove:", 0, "Changes who belongs to the ensemble.", reconfig},
    command{"redo", "cmdno", "", 1, "Runs a line of history again.", redo},
    command{"removewatches", "path [-c|-d|-a] [-l]", "c d p r a l", 1,
            "Ends watches. -c: of children; -d: of data; -p, -r: those of addWatch.", remove_watches},
    command{"rm", "[-r] [-f] path...", "r f", 1, "Deletes znodes; -r: with all below them, after a question; -f: without one.", rm},
    command{"rmr", "path", "", 1, "As deleteall.", rmr},
    command{"set", "[-s] [-v version] [-b] [-f file] path data", "s v: b f:", 1,
            "Sets data. -v: only if they have this version; -b: they are given in base64; -f: they are in a file.", set},
    command{"setAcl", "[-s] [-v version] [-R] path acl", "s v: R", 2, "Sets who may do what, such as: setAcl /a world:anyone:r", set_acl},
    command{"setquota", "-n|-b|-N|-B val path", "n: b: N: B:", 1,
            "Bounds znodes (-n) or bytes (-b) from a path on. -N, -B: more than that is refused.", set_quota},
    command{"stat", "[-w] path", "w", 1, "Versions, times and sizes.", stat_of},
    command{"sync", "path", "", 1, "What is read next is as new as what anybody has read.", sync},
    command{"tree", "[-L levels] [-n most] [path]", "L: n:", 0, "A picture of all below; of each znode at most so many children (100).", tree},
    command{"version", "", "", 0, "Of this shell.", version},
    command{"watch", "[-r] [-n changes] [-t seconds] path", "r n: t:", 1,
            "Tells each change with the new data, until Ctrl-C, -n changes or -t seconds. -r: of all below, too.", watch},
    command{"whoami", "", "", 0, "The identities of this session.", who_am_i},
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
