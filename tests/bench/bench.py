"""`./dev bench [OPTIONS] [POINT...]`: measures Troupe, and Apache ZooKeeper in turn with it, and compares with docs/benchmarks.md.

It needs build/troupe (or what TROUPE names) and the programs of this folder that ./dev builds."""
import argparse
import os
import shutil
import signal
import sys

import chart
import features
import isolation
import points
import recovery
import servers
import tables
import workloads

BESIDE_ZOOKEEPER = ("deployed", "zookeeper", "stale-reads", "failover")  # the groups whose second side --against and --without-zookeeper replace
COMPARABLE = (*BESIDE_ZOOKEEPER, "instructions")  # the groups that work with --against


class How(argparse.Namespace):
    """The options."""

    def size(self, whole):
        return max(1, int(whole * self.scale))


def arguments():
    everything = [point for group in points.GROUPS.values() for point in group]
    parser = argparse.ArgumentParser(
        prog="./dev bench", formatter_class=argparse.RawDescriptionHelpFormatter,
        description="Measures Troupe and Apache ZooKeeper %s in turn, and reports regressions against docs/benchmarks.md.\n"
                    "ZOOKEEPER_VERSION in the environment names another release." % servers.ZOOKEEPER_VERSION,
        epilog="\n".join("%-13s %s" % (group, " ".join(members)) for group, members in points.SELECTIONS.items()) +
        "\n\n./dev bench isolation --help: one client's latency during floods and faults"
        "\n./dev bench features --help: every subcommand, HTTP route and C++ interface at two sizes"
        "\n./dev bench recovery --help: restarts, joins, backups and restores of large trees"
        "\n./dev bench workloads --help: models of eight applications, with limited memory and bandwidth")
    parser.add_argument("points", nargs="*", metavar="POINT", help="a point or a group from the list below (headline fill alone failover instructions)")
    parser.add_argument("--write", action="store_true",
                        help="update the tables that docs/benchmarks.md and tests/bench/results.md have; rows that other work disturbed are skipped")
    parser.add_argument("--quick", action="store_true", help="a first look: one run of a second, a hundredth of the sizes")
    parser.add_argument("--runs", type=int, default=3, help="runs of each point; the median counts (3)")
    parser.add_argument("--seconds", type=float, default=5, help="duration of each run (5)")
    parser.add_argument("--scale", type=float, default=1, help="factor for all sizes: 0.1 for a tenth of the znodes, sessions, watches (1)")
    parser.add_argument("--nodes", type=int, default=3, help="nodes in each ensemble (3)")
    parser.add_argument("--without-zookeeper", action="store_true", help="do not start ZooKeeper")
    parser.add_argument("--against", metavar="EXECUTABLE", type=os.path.abspath,
                        help="measure another troupe executable in ZooKeeper's place (groups %s)" % ", ".join(COMPARABLE))
    how = parser.parse_args(namespace=How())
    default = [name for name in (*points.SELECTIONS["headline"], "fill", "alone", "failover", "instructions")
               if how.nodes > 1 or name not in ("stale-reads", "failover")]
    wanted = []
    for name in how.points or (("zookeeper", "stale-reads", "instructions") if how.against else default):
        if name not in everything and name not in points.SELECTIONS:
            parser.error("there is no point %s; there are: %s" % (name, " ".join(dict.fromkeys([*points.SELECTIONS, *everything]))))
        wanted += points.SELECTIONS.get(name, [name])
    how.points = list(dict.fromkeys(wanted))
    if how.write and (how.quick or how.without_zookeeper or how.against or how.nodes != 3):
        parser.error("--write cannot be combined with --quick, --nodes, --against or --without-zookeeper")
    if how.against:
        if not shutil.which(how.against):
            parser.error("--against: %s is not an executable file" % how.against)
        comparable = [name for group in COMPARABLE for name in points.GROUPS[group]]
        if not set(how.points) <= set(comparable):
            parser.error("--against works only with these points: " + " ".join(comparable))
    if how.quick:
        how.runs, how.seconds, how.scale = 1, min(how.seconds, 1), min(how.scale, 0.01)
    return how


def header_of(how, group):
    if group in COMPARABLE and how.against:
        return tables.header(group, ["Troupe", "the other"])
    if group in BESIDE_ZOOKEEPER and how.without_zookeeper:
        return tables.header(group, ["Troupe"])
    return tables.header(group)


def aligned(cells, header):
    widths = [42 if "p50 / floor" in header else 32, *(max(len(title), 15 if title in tables.MEASURES else 10) for title in header[1:])]
    return "  ".join(cell.strip("*").ljust(width) for cell, width in zip(cells, widths)).rstrip()


def show(row, committed, header, against_other):
    """Prints the new figures above the committed ones. True if they are worse, unless other work disturbed them."""
    print(aligned(row.cells(), header))
    old = committed.get(row.name)
    if old:
        print(aligned(["  committed", *(old[1:] if len(old) == len(header) else old[1:3])], header))
    disturbed = row.disturbed()
    fell = row.fell(old) if old and not disturbed else ""
    if against_other and not disturbed:
        fell = row.fell_behind_other()
    if disturbed or fell:
        print("  " + (disturbed or fell))
    sys.stdout.flush()
    return bool(fell)


def measure(how, group, names, committed):
    """(rows, what went wrong, names of rows that fell)"""
    rows, failed, fallen = [], [], []
    with servers.Machine(how.nodes, not how.without_zookeeper, how.against) as machine:
        for name in names:
            try:
                found = points.GROUPS[group][name](machine, how)
            except (servers.Failure, AssertionError, OSError) as e:
                failed.append("%s: %s" % (name, e))
                print(failed[-1], file=sys.stderr, flush=True)
                machine.stop()
                continue
            for title, (unit, sides) in found.items():
                kind = {"stale-reads": tables.ShareRow, "deployed": tables.FloorRow, "instructions": tables.CountRow}.get(group, tables.Row)
                rows.append(kind(title, unit, sides))
                if show(rows[-1], committed, header_of(how, group), how.against and len(sides) > 1):
                    fallen.append(title)
    return rows, failed, fallen


def committed_rows(group):
    """Only those from this kind of CPU: a slower machine is not a regression. Counts do not depend on the speed."""
    if group not in tables.RECORDED:
        return {}
    try:
        page = tables.page_of(group).read_text()
        if group == "instructions":
            return tables.read(page, group)
        cpus = tables.cpus(page, group)
        for other in sorted(set(cpus.values()) - {servers.this_cpu()}):
            print("  (committed rows from %s are not compared)" % other)
        return {name: cells for name, cells in tables.read(page, group).items() if cpus[name] == servers.this_cpu()}
    except tables.Unreadable as e:
        print("The committed figures can't be read: %s" % e, file=sys.stderr)
        return {}


def write(group, rows):
    page = tables.page_of(group)
    setup = servers.this_setup(with_zookeeper="ZooKeeper" in tables.SIDES[group])
    page.write_text(tables.written(page.read_text(), group, rows, list(points.GROUPS[group]), setup))
    tables.PAGE.with_suffix(".svg").write_text(chart.svg(tables.PAGE.read_text()))


def main():
    if sys.argv[1:2] == ["isolation"]:
        return isolation.main(sys.argv[2:])
    for number in (signal.SIGTERM, signal.SIGHUP):  # as Ctrl-C does: everything is ended and removed on the way out
        signal.signal(number, lambda got, _: sys.exit("ended by " + signal.Signals(got).name))
    if sys.argv[1:2] == ["workloads"]:
        return workloads.main(sys.argv[2:])
    if sys.argv[1:2] == ["recovery"]:
        return recovery.main(sys.argv[2:])
    if sys.argv[1:2] == ["features"]:
        return features.main(sys.argv[2:])
    how = arguments()
    print("Measuring on %s." % servers.this_cpu())
    failed, fallen = [], []
    for group, members in points.GROUPS.items():
        names = [name for name in members if name in how.points]
        if not names:
            continue
        writes = how.write and group in tables.RECORDED
        if writes:
            tables.replaced(tables.page_of(group).read_text(), group, "")  # fails before the measurement if the table has no place
        header = header_of(how, group)
        print("\n" + aligned(header, header))
        committed = committed_rows(group) if how.nodes == 3 and not how.against else {}  # the tables are of three nodes
        rows, wrong, fell = measure(how, group, names, committed)
        failed += wrong
        fallen += fell
        good = [row for row in rows if not row.disturbed()]
        if writes and good:
            write(group, good)
    print("\nFell by more than noise: %s" % (", ".join(fallen) or "nothing"))
    if failed:
        sys.exit("Not measured: " + ", ".join(what.split(":")[0] for what in failed))


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        sys.exit("interrupted")
    except tables.Unreadable as e:
        sys.exit("%s or %s: %s" % (tables.PAGE, tables.DEVELOPERS_PAGE, e))
