"""What a base backup does to the writes beside it. The backup's process works and is stopped in turns."""
import os
import pathlib
import signal
import time

import servers
import turns

TURN_S = 0.25
RATES = (400, 10_000)


def start_backups(ensemble, store):
    """Schedules one base backup after the other, and returns the id of the process that takes them."""
    store.mkdir()
    ensemble.tool("backup", "init", "--repository=%s" % store)
    ensemble.tool("backup", "now", "--repository=%s" % store, "--data=" + ensemble.path(1, "data"))
    ensemble.tool("backup", "verify", "--repository=%s" % store)  # so that no trial is due
    ensemble.down()
    for node in ensemble.nodes:
        ensemble.configure(node, {"backup": '{to = "%s", every = 1s, keep = 100}' % store})
    ensemble.up()
    [worker] = servers.harness.wait_until(lambda: servers.harness.processes_of(ensemble.directory, "serve"), "the backup process runs")
    return worker


def backup(machine, how):
    """Steady writes beside a million znodes, through one whole base backup at least."""
    ensemble = machine.troupe(fresh=True)
    servers.zkload(ensemble, "--fill", how.size(1_000_000), "--clients", 8, "--depth", 128)
    store = pathlib.Path(ensemble.directory, "backups")
    worker = start_backups(ensemble, store)

    def take_turn(works):
        os.kill(worker, signal.SIGCONT if works else signal.SIGSTOP)
        time.sleep(TURN_S)

    rows = {}
    for rate in RATES:
        name = "backup: %s writes/s" % format(rate, ",")
        before = set(store.glob("*.backup"))
        found = turns.Writes(ensemble, rate)
        while set(store.glob("*.backup")) == before or found.loads < 2 * how.runs:
            try:
                found.add(take_turn, 12 * how.seconds)
            finally:
                os.kill(worker, signal.SIGCONT)
        rows[name] = found.row(name)
    machine.stop()
    return rows
