"""The tables of README.md that `./dev bench` makes: rows of figures as cells, and how new ones compare with those in the file."""
import re
import statistics

NOISE = 0.15
BUSY = 0.2  # of the machine; the kernel's work for its network is a tenth or more
MEASURES = ["p50 us", "p99 us", "server CPU s / 100 k", "resident MB"]
SIDES = {"zookeeper": ["Troupe", "ZooKeeper"], "alone": ["figure"], "backups": ["during", "without"], "growth": ["whole", "a tenth"],
         "tls": ["with TLS", "without"], "log-reads": ["during", "without"], "migration": ["figure"]}


class Unreadable(Exception):
    """The file has no such table, or something else in its place."""


def text_of(number):
    if number is None:
        return ""
    return format(number, ",.0f") if number >= 100 else format(number, ".3g")


def number_of(cell):
    try:
        return float(cell.replace(",", "").strip("*"))
    except ValueError:
        raise Unreadable("%r is no figure" % cell) from None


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


def header(group):
    sides = SIDES[group]
    ratio = ["ratio"] if len(sides) > 1 else []
    measures = {"tls": [], "migration": [], "backups": MEASURES[:1], "log-reads": MEASURES[:1]}.get(group, MEASURES)
    return ["point", "unit", *sides, *ratio, *measures]


def line(cells):
    return "| %s |" % " | ".join(cells)


def _place(text, group):
    found = re.search(r"(<!-- \./dev bench: %s -->\n)(.*?)(?=<!-- end -->)" % group, text, re.S)
    if not found:
        raise Unreadable("there is no place for the table %r" % group)
    return found


def table(head, rows):
    return "\n".join([line(head), "|" + "---|" * len(head), *map(line, rows)]) + "\n"


def replaced(text, group, new_table):
    place = _place(text, group)
    return text[:place.start(2)] + new_table + text[place.end(2):]


def read(text, group):
    """name -> cells"""
    lines = _place(text, group).group(2).strip().splitlines()
    rows = [[cell.strip() for cell in row.strip().strip("|").split("|")] for row in lines]
    if not rows:
        return {}
    if rows[0] != header(group):
        raise Unreadable("the table %r has other columns: %s" % (group, lines[0]))
    for row, source in zip(rows[2:], lines[2:]):
        if len(row) != len(rows[0]):
            raise Unreadable("a row of the table %r has other columns: %s" % (group, source))
        for cell in row[2:2 + len(SIDES[group]) + (len(SIDES[group]) > 1)]:
            number_of(cell)
    return {row[0]: row for row in rows[2:]}


def written(text, group, rows, order):
    """The text with these rows in their table. Those of points that were not measured stay; `order` has the names of points."""
    try:
        kept = read(text, group)
    except Unreadable:
        kept = {}
    cells = {without_size(name): row for name, row in kept.items()}
    cells.update((without_size(row.name), row.cells()[:len(header(group))]) for row in rows)

    def position(name):
        point = re.split("[ :]", name)[0]
        return order.index(point) if point in order else len(order)

    return replaced(text, group, table(header(group), [cells[name] for name in sorted(cells, key=position)]))
