"""The tables that `./dev bench` makes: rows of figures as cells, and how new ones compare with those in the pages."""
import pathlib
import re
import statistics

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/benchmarks.md"
DEVELOPERS_PAGE = pathlib.Path(__file__).resolve().with_name("results.md")
IN_THE_MANUAL = {"deployed", "zookeeper", "etcd", "linearizable", "failover"}
RECORDED = IN_THE_MANUAL | {"alone", "instructions"}  # The other groups are only printed.
NOISE = 0.15
NOISE_OF_COUNTS = 0.1
NOISE_OF_SHARES = 2  # percentage points
BUSY = 0.2  # of the machine; the kernel's work for its network is a tenth or more
MEASURES = ["p50 us", "p99 us", "server CPU s / 100 k", "resident MB"]
SIDES = {"zookeeper": ["Troupe", "ZooKeeper"], "alone": ["figure"], "backups": ["during", "without"], "growth": ["whole", "a tenth"],
         "tls": ["with TLS", "without"], "log-reads": ["during", "without"], "migration": ["figure"],
         "write-limit": ["Troupe", "the limit"], "stale-reads": ["Troupe", "ZooKeeper"], "linearizable": ["linearizable", "default"],
         "deployed": ["Troupe", "ZooKeeper"], "etcd": ["Troupe", "etcd"], "instructions": ["figure"],
         "failover": ["Troupe", "ZooKeeper"], "plugins": ["plug-in", "plain"]}


class Unreadable(Exception):
    """The file has no such table, or something else in its place."""


def page_of(group):
    return PAGE if group in IN_THE_MANUAL else DEVELOPERS_PAGE


def text_of(number):
    if number is None:
        return ""
    return format(number, ",.0f") if number >= 100 else format(number, ".3g")


def number_of(cell):
    try:
        return float(cell.replace(",", "").strip("*"))
    except ValueError:
        raise Unreadable("%r is not a number" % cell) from None


def without_size(name):
    return re.sub(r" [\d,]+$", "", name)


class Row:
    """`sides`: the runs of each, with `value` and perhaps `p50`, `p99`, `cpu`, `mb`."""

    def __init__(self, name, unit, sides):
        self.name, self.unit, self.sides = name, unit, sides

    def _median(self, side, key):
        known = [run[key] for run in side if run.get(key) is not None]
        return statistics.median(known) if known else None

    def compared(self):
        """What each run says to whoever compares: the ratio of the sides, pair by pair, which the machine's mood touches less than
        the figures; the figure itself if there is one side only."""
        if len(self.sides) == 1:
            return [run["value"] for run in self.sides[0]]
        return [ours["value"] / max(theirs["value"], 1e-9) for ours, theirs in zip(*self.sides)]

    def disturbed(self):
        """A sentence if the machine had other work to do, or ''. Who has many threads, such as ZooKeeper, suffers most from that."""
        others = max(self._median(side, "others") or 0 for side in self.sides)
        return "DISTURBED: other work took %.0f %% of the machine" % (100 * others) if others > BUSY else ""

    def cells(self):
        cells = [self.name, self.unit, *(text_of(self._median(side, "value")) for side in self.sides)]
        if len(self.sides) > 1:
            cells.append("**%s**" % text_of(statistics.median(self.compared())))
        for key in ("p50", "p99", "cpu", "mb"):
            cells.append(" / ".join(filter(None, (text_of(self._median(side, key)) for side in self.sides))))
        return cells

    def fell(self, committed):
        """A sentence if this is worse than the cells of the committed row by more than noise, or ''."""
        new = self.compared()
        middle = statistics.median(new)
        old = number_of(committed[4] if len(self.sides) > 1 else committed[2])
        change = middle / max(old, 1e-9) if self.unit.endswith("/s") else old / max(middle, 1e-9)
        noise = max(NOISE, (max(new) - min(new)) / max(middle, 1e-9))
        return "FELL by %.0f %%, noise is %.0f %%" % (100 - 100 * change, 100 * noise) if change < 1 - noise else ""

    def fell_behind_other(self) -> str:
        """Like `fell`, but compares with the second side, which is another build of Troupe."""
        other = self.sides[1]
        return self.fell(type(self)(self.name, self.unit, [other, other]).cells())


class ShareRow(Row):
    """Percentages of `reads`, where less is better. They have no ratio, because either side may be zero."""

    def cells(self):
        reads = " / ".join(text_of(self._median(side, "reads")) for side in self.sides)
        return [self.name, self.unit, *("%.1f" % self._median(side, "value") for side in self.sides), reads]

    def fell(self, committed):
        rise = self._median(self.sides[0], "value") - number_of(committed[2])
        return "WORSE by %.1f percentage points" % rise if rise > NOISE_OF_SHARES else ""


class FloorRow(Row):
    """Runs may have a `floor`: the least latency that their network and disks allow."""

    def cells(self):
        floor = self._median(self.sides[0], "floor")
        ratios = ["%.2f" % ((self._median(side, "p50") or 0) / floor) for side in self.sides if floor]
        return [*super().cells()[:1 - len(MEASURES)], " / ".join(ratios)]


class CountRow(Row):
    """Instructions for each request, with its system `calls`."""

    def cells(self):
        return [*super().cells()[:-len(MEASURES)], " / ".join(text_of(self._median(side, "calls")) for side in self.sides)]

    def fell(self, committed):
        rise = self._median(self.sides[0], "value") / number_of(committed[2]) - 1
        return "WORSE by %.0f %%" % (100 * rise) if rise > NOISE_OF_COUNTS else ""


def header(group, sides=None):
    sides = sides or SIDES[group]
    if group == "stale-reads":
        return ["write to read", "unit", *sides, "reads"]
    ratio = ["ratio"] if len(sides) > 1 else []
    measures = {"tls": [], "etcd": [], "failover": [], "migration": [], "backups": MEASURES[:1], "log-reads": MEASURES[:1], "instructions": ["system calls"],
                "write-limit": MEASURES[:3], "linearizable": MEASURES[:3], "deployed": ["p50 us", "p50 / floor"]}.get(group, MEASURES)
    return ["point", "unit", *sides, *ratio, *measures]


def line(cells):
    return "| %s |" % " | ".join(cells)


def _place(text, group):
    found = re.search(r"(<!-- \./dev bench: %s -->\n)(.*?)(?=<!-- end -->)" % group, text, re.S)
    if not found:
        raise Unreadable("there is no place for the table %r" % group)
    return found


def contents(text, group):
    return _place(text, group).group(2)


def table(head, rows):
    return "\n".join([line(head), "|" + "---|" * len(head), *map(line, rows)]) + "\n"


def replaced(text, group, new_table):
    place = _place(text, group)
    return text[:place.start(2)] + new_table + text[place.end(2):]


def read(text, group):
    """name -> cells"""
    lines = _place(text, group).group(2).strip().split("\n\n")[0].splitlines()
    rows = [[cell.strip() for cell in row.strip().strip("|").split("|")] for row in lines]
    if not rows:
        return {}
    if rows[0] != header(group):
        raise Unreadable("the table %r has other columns: %s" % (group, lines[0]))
    for row, source in zip(rows[2:], lines[2:]):
        if len(row) != len(rows[0]):
            raise Unreadable("a row of the table %r has other columns: %s" % (group, source))
        for cell in row[2:2 + len(SIDES[group]) + ("ratio" in rows[0])]:
            number_of(cell)
    return {row[0]: row for row in rows[2:]}


def setups(text: str, group: str) -> dict[str, str]:
    """name of a row -> its CPU and releases, as `servers.this_setup` names them"""
    found = dict.fromkeys(read(text, group), "an unknown CPU")
    for setup, names in re.findall(r"^Measured on (.*?)(?:: (`.*`))?\.$", _place(text, group).group(2), re.M):
        found.update(dict.fromkeys(re.findall("`(.*?)`", names) or found, setup))
    return found


def cpus(text, group):
    """name of a row -> the CPU that measured it"""
    return {name: setup.split(" with Troupe ")[0] for name, setup in setups(text, group).items()}


def caption(setup_of_row):
    """What `setups` reads. The first line is for most rows, and each further line names its rows."""
    names = {}
    for name, setup in setup_of_row.items():
        names.setdefault(setup, []).append("`%s`" % name)
    ordered = sorted(names, key=lambda setup: -len(names[setup]))
    lines = [*ordered[:1], *(setup + ": " + ", ".join(names[setup]) for setup in ordered[1:])]
    return "\n" + "".join("Measured on %s.\n" % one for one in lines)


def written(text, group, rows, order, setup):
    """The text with these rows, measured on `setup`, in their table. Other rows stay; `order` has the names of points."""
    try:
        kept = read(text, group)
    except Unreadable:
        kept = {}
    setup_of_row = setups(text, group) if kept else {}
    setup_of_row.update((row.name, setup) for row in rows)
    cells = {without_size(name): row for name, row in kept.items()}
    cells.update((without_size(row.name), row.cells()[:len(header(group))]) for row in rows)

    def position(name):
        point = re.split("[ :]", name)[0]
        return order.index(point) if point in order else len(order)

    ordered = [cells[name] for name in sorted(cells, key=position)]
    return replaced(text, group, table(header(group), ordered) + caption({row[0]: setup_of_row[row[0]] for row in ordered}))
