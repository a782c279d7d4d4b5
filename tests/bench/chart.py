"""The chart of docs/benchmarks.md, drawn from that page's table of Troupe and ZooKeeper."""
import html

import tables

LABELS = {
    "get-32x1": ("Reads", "32 sessions, 1 in flight"),
    "get-32x32": ("Pipelined reads", "32 sessions, 32 in flight"),
    "set-1x1": ("Sequential writes", "1 session, 1 in flight"),
    "set-32x1": ("Writes", "32 sessions, 1 in flight"),
    "set-32x32": ("Pipelined writes", "32 sessions, 32 in flight"),
    "mixed-32x32": ("90 % reads, 10 % writes", "32 sessions, 32 in flight"),
    "create-1k-32x32": ("Creates of 1 KB", "32 sessions, 32 in flight"),
}
COLORS = ("#1f6feb", "#a8b1bb")
MUTED = 'font-size="12" fill="#57606a"'
WIDTH = 760
MARGIN = 20
BARS_LEFT = 210
BARS_TOP = 76
BAR_WIDTH = 450
BAR_HEIGHT = 16
ROW_HEIGHT = 50


def label(x, y, content, style=""):
    return '<text x="%.0f" y="%d" %s>%s</text>' % (x, y, style, html.escape(content))


def bar(x, y, width, color):
    return '<rect x="%d" y="%d" width="%.0f" height="%d" rx="2" fill="%s"/>' % (x, y, width, BAR_HEIGHT, color)


def pair_of_bars(top, name, figures):
    title, detail = LABELS[name]
    yield label(MARGIN, top + 13, title)
    yield label(MARGIN, top + 30, detail, MUTED)
    largest = max(1, *map(tables.number_of, figures))
    for side, figure in enumerate(figures):
        width = BAR_WIDTH * tables.number_of(figure) / largest
        y = top + side * (BAR_HEIGHT + 2)
        yield bar(BARS_LEFT, y, width, COLORS[side])
        yield label(BARS_LEFT + width + 6, y + 13, figure)


def svg(page):
    rows = {name: cells[2:4] for name, cells in tables.read(page, "zookeeper").items() if name in LABELS}
    cpus = sorted({cpu for name, cpu in tables.cpus(page, "zookeeper").items() if name in rows})
    height = BARS_TOP + len(rows) * ROW_HEIGHT + 24
    parts = ['<svg xmlns="http://www.w3.org/2000/svg" width="{0}" height="{1}" viewBox="0 0 {0} {1}" '
             'font-family="sans-serif" font-size="14" fill="#1f2328">'.format(WIDTH, height),
             '<rect width="100%" height="100%" fill="white"/>',
             label(MARGIN, 32, "Operations per second, three nodes", 'font-size="18" font-weight="bold"'),
             label(MARGIN, 52, "Each pair of bars has its own scale.", MUTED)]
    for x, name, color in zip((530, 625), tables.SIDES["zookeeper"], COLORS):
        parts += [bar(x, 19, BAR_HEIGHT, color), label(x + 22, 32, name)]
    for index, (name, figures) in enumerate(rows.items()):
        parts += pair_of_bars(BARS_TOP + index * ROW_HEIGHT, name, figures)
    parts.append(label(MARGIN, height - 14, "Servers and clients share %s." % " or ".join(cpus), MUTED))
    return "\n".join([*parts, "</svg>\n"])
