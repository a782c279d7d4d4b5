"""`./dev bench [OPTIONS] [POINT...]`: measures Troupe, and Apache ZooKeeper in turn with it, and compares with the tables of README.md.

It needs build/troupe (or what TROUPE names), zkload, echo_limit, fsync_limit, catch_up_bench and fleet_bench, which ./dev builds."""
import argparse
import pathlib
import signal
import sys

import isolation
import points
import servers
import tables

README = pathlib.Path(__file__).with_name("README.md")


class How(argparse.Namespace):
    """The options."""

    def size(self, whole):
        return max(1, int(whole * self.scale))


def arguments():
    everything = [point for group in points.GROUPS.values() for point in group]
    parser = argparse.ArgumentParser(
        prog="./dev bench", formatter_class=argparse.RawDescriptionHelpFormatter,
        description="Measures Troupe and Apache ZooKeeper in turn, and says what fell by more than noise since tests/bench/README.md.",
        epilog="\n".join("%-10s %s" % (group, " ".join(members)) for group, members in points.GROUPS.items()) +
        "\n\n./dev bench isolation --help: what a bystander notices of floods and faults")
    parser.add_argument("points", nargs="*", metavar="POINT", help="one of those below, or a group of them; without: zookeeper, alone")
    parser.add_argument("--write", action="store_true",
                        help="put the figures into the tables of tests/bench/README.md, but for those that other work has disturbed")
    parser.add_argument("--quick", action="store_true", help="a first look: one run of a second, a hundredth of the sizes")
    parser.add_argument("--runs", type=int, default=3, help="of each point; the median counts (3)")
    parser.add_argument("--seconds", type=float, default=5, help="of each run (5)")
    parser.add_argument("--scale", type=float, default=1, help="of all sizes: 0.1 for a tenth of the znodes, sessions, watches (1)")
    parser.add_argument("--nodes", type=int, default=3, help="of each ensemble (3)")
    parser.add_argument("--without-zookeeper", action="store_true", help="Troupe alone")
    how = parser.parse_args(namespace=How())
    wanted = []
    for name in how.points or ["zookeeper", "alone"]:
        if name not in everything and name not in points.GROUPS:
            parser.error("there is no point %s; there are: %s" % (name, " ".join([*points.GROUPS, *everything])))
        wanted += points.GROUPS.get(name, [name])
    how.points = list(dict.fromkeys(wanted))
    if how.write and (how.quick or how.without_zookeeper or how.nodes != 3):
        parser.error("--write takes what the tables say: no --quick, --nodes or --without-zookeeper")
    if how.quick:
        how.runs, how.seconds, how.scale = 1, min(how.seconds, 1), min(how.scale, 0.01)
    return how


def aligned(cells):
    """As wide as the cells of a table with so many columns."""
    widths = (27, 10, 11, 15, 15, 20, 11) if len(cells) == len(tables.header("alone")) else (27, 10, 11, 11, 8, 15, 15, 20, 11)
    return "  ".join(cell.strip("*").ljust(width) for cell, width in zip(cells, widths)).rstrip()


def show(row, committed):
    """The new figures above the committed ones. True if they fell; of figures that other work has disturbed nobody knows."""
    print(aligned(row.cells()))
    old = committed.get(row.name)
    if old:
        print(aligned(["  committed", *old[1:]]))
    disturbed = row.disturbed()
    fell = row.fell(old) if old and not disturbed else ""
    if disturbed or fell:
        print("  " + (disturbed or fell))
    sys.stdout.flush()
    return bool(fell)


def measure(how, group, names, committed):
    """(rows, what went wrong, names of rows that fell)"""
    rows, failed, fallen = [], [], []
    with servers.Machine(how.nodes, not how.without_zookeeper) as machine:
        for name in names:
            try:
                found = points.GROUPS[group][name](machine, how)
            except (servers.Failure, AssertionError, OSError) as e:
                failed.append("%s: %s" % (name, e))
                print(failed[-1], file=sys.stderr, flush=True)
                machine.stop()
                continue
            for title, (unit, sides) in found.items():
                rows.append(tables.Row(title, unit, sides))
                if show(rows[-1], committed):
                    fallen.append(title)
    return rows, failed, fallen


def committed_rows(group):
    try:
        return tables.read(README.read_text(), group)
    except tables.Unreadable as e:
        print("The committed figures can't be read: %s" % e, file=sys.stderr)
        return {}


def main():
    if sys.argv[1:2] == ["isolation"]:
        return isolation.main(sys.argv[2:])
    how = arguments()
    for number in (signal.SIGTERM, signal.SIGHUP):  # as Ctrl-C does: everything is ended and removed on the way out
        signal.signal(number, lambda got, _: sys.exit("ended by " + signal.Signals(got).name))
    failed, fallen = [], []
    for group, members in points.GROUPS.items():
        names = [name for name in members if name in how.points]
        if not names:
            continue
        if how.write:
            tables.written(README.read_text(), group, [], list(members))  # it has a place, or we say so before we measure
        alone = group == "zookeeper" and how.without_zookeeper
        print("\n" + aligned(tables.header("alone" if alone else group)))
        committed = committed_rows(group) if how.nodes == 3 else {}  # the tables are of three nodes
        rows, wrong, fell = measure(how, group, names, committed)
        failed += wrong
        fallen += fell
        good = [row for row in rows if not row.disturbed()]
        if how.write and good:
            README.write_text(tables.written(README.read_text(), group, good, list(members)))
    print("\nFell by more than noise: %s" % (", ".join(fallen) or "nothing"))
    if failed:
        sys.exit("Not measured: " + ", ".join(what.split(":")[0] for what in failed))


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        sys.exit("interrupted")
    except tables.Unreadable as e:
        sys.exit("%s: %s" % (README, e))
