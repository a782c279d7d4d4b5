"""Makes pictures of the console. It starts an ensemble with backups, puts it under load, and kills its leader once.

    TROUPE=build/release/troupe build/venv/bin/python3 -B tests/ensemble/screenshots.py [--all=DIR] [--seconds=600]

It writes docs/console.png. With --all it writes every page to DIR instead: light, dark and narrow. The manual's picture uses the font
of Debian's package fonts-inter.
"""

import argparse
import json
import math
import pathlib
import random
import tempfile
import threading
import time

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException

import browser
import harness

CONFIG = "/apps/checkout/config"
LOOKS = {"light": (1440, 900, False), "dark": (1440, 900, True), "narrow": (390, 844, False)}
EDIT = "const code = document.querySelector('.CodeMirror').CodeMirror; code.setValue(code.getValue().replace(%s))"
# The address, a selector that matches when the page is complete, and steps: the label of a button, or a script.
VIEWS = {
    "overview": ("overview", "canvas[aria-label]", ["10 min"]),
    "tree": ("tree" + CONFIG, "#acl", []),
    "history": ("tree" + CONFIG, "#history", ["History"]),
    "editor": ("tree" + CONFIG, ".invalid", ["Edit", EDIT % "'32,', '64'"]),
    "diff": ("tree" + CONFIG, ".diff", ["Edit", EDIT % "'32', '64'", "Review changes"]),
    "acl": ("tree" + CONFIG, ".acl-entry", ["Edit ACL", "Add entry"]),
    "lock": ("tree/locks/billing", "#queue", []),
    "deleted": ("tree/apps/legacy", ".command", []),
    "clients": ("clients", "#top-paths table", []),
    "backups": ("backups", ".timeline", []),
    "events": ("events", ".events", []),
}


def start_ensemble(repository):
    return harness.Ensemble(3, {"ensemble": '"production"', "backup": '{to = "%s", every = 4min, verify-every = 3min}' % repository})


def populate(ensemble):
    """Returns a client of each node."""
    clients = [KazooClient(hosts=ensemble.host(node), timeout=40, connection_retry={"max_tries": -1, "max_delay": 1}) for node in ensemble.nodes]
    for client in clients:
        client.start()
    first = clients[0]
    first.create(CONFIG, makepath=True)
    for pool in (8, 16, 32):
        config = {"database": {"host": "db1.internal", "pool": pool, "tls": True}, "features": ["gift-cards", "one-click"], "timeout_ms": 2500}
        first.set(CONFIG, json.dumps(config, indent=2).encode())
    for parent, count in (("/brokers/topics", 420), ("/jobs/queue", 900), ("/services/search", 60), ("/apps/legacy", 2)):
        first.ensure_path(parent)
        some = first.transaction()
        for i in range(count):
            some.create("%s/item-%04d" % (parent, i), b"x" * 200)
        some.commit()
    first.delete("/apps/legacy", recursive=True)
    for i, client in enumerate(clients):
        client.create("/locks/billing/lock-", b"worker-%d" % i, ephemeral=True, sequence=True, makepath=True)
    return clients


def load(ensemble, clients, seconds, fail_over=True):
    began = time.monotonic()
    while (now := time.monotonic() - began) < seconds:
        if fail_over and now > 0.6 * seconds:
            fail_over = False
            leader = ensemble.wait_for_leader()
            ensemble.kill(leader)
            threading.Timer(seconds / 30, ensemble.restart, [leader]).start()
        for i, client in enumerate(clients):
            if not client.connected:
                continue
            try:
                for _ in range(round((12 - 3 * i) * (1.2 + 0.4 * math.sin(now / 50 + i) + 0.1 * random.random()))):
                    client.get_async(random.choice((CONFIG, CONFIG, "/services/search", "/brokers/topics")))
                for _ in range(3 - i):
                    client.create_async("/jobs/queue/job-", b"x" * 200, sequence=True)
            except KazooException:
                pass  # its node has just been killed
        time.sleep(0.5 - time.monotonic() % 0.5)


def photograph(page, address, view, look, file, height=None):
    """Without `height`, the picture has the whole page."""
    where, complete, steps = VIEWS[view]
    width, window_height, dark = LOOKS[look]
    page.emulate(width, height or window_height, dark)
    page.open("about:blank")
    page.open("%s/#/%s" % (address, where))
    for step in steps:
        if ";" in step:
            page.run(step)
        else:
            page.click(step)
    page.wait_for("return document.querySelector(%r) && document.querySelector('#health .badge') && !document.body.innerText.includes('Loading')"
                  % complete, view + " is complete")
    if view == "overview":
        page.wait_for("return Chart.getChart(document.querySelector('canvas')).data.datasets[0].data.length === 300", "the period is plotted")
    if height is None and not page.run("return document.querySelector('dialog')"):
        page.emulate(width, page.run("return document.documentElement.scrollHeight"), dark)
    page.screenshot(file)
    page.close_dialogs()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--all", type=pathlib.Path, metavar="DIR")
    parser.add_argument("--seconds", type=int, default=600, help="of load; the shortest plots span 600")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="backups-") as repository:
        ensemble = start_ensemble(repository)
        try:
            unharmed = ensemble.followers()[0]  # it has the complete history
            clients = populate(ensemble)
            load(ensemble, clients, options.seconds)
            address = "http://127.0.0.1:" + ensemble.setting(unharmed, "http-port")
            # The pictures show current traffic too.
            threading.Thread(target=load, args=(ensemble, clients, math.inf, False), daemon=True).start()
            page = browser.Browser()
            try:
                if options.all is None:
                    photograph(page, address, "overview", "light", harness.SOURCE / "docs/console.png", height=930)
                else:
                    options.all.mkdir(parents=True, exist_ok=True)
                    for view in VIEWS:
                        for look in LOOKS:
                            photograph(page, address, view, look, options.all / ("%s-%s.png" % (view, look)))
            finally:
                page.close()
        finally:
            ensemble.close()


if __name__ == "__main__":
    main()
