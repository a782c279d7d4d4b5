"""What reads of the log do to the writes beside them."""
import os
import shutil
import statistics
import time
import types

import servers
import turns

RATE = 400
QUIET_S = 0.5
WHOLE_LOG = {"log-retain": 10_000_000}


def beside(name, ensemble, how, catch_up, prepare=None):
    times = []

    def take_turn(works):
        if not works:
            time.sleep(times[-1] if times else QUIET_S)
            return
        began = time.monotonic()
        catch_up()
        times.append(time.monotonic() - began)

    found = turns.Writes(ensemble, RATE)
    for _ in range(how.runs):
        found.add(take_turn, 8 * how.seconds, prepare)
    print("%s: catches up in %.2f s" % (name, statistics.median(times)))
    return {name: found.row(name)}


def subscriber(machine, how):
    """It catches up at the leader with a million transactions. Two concern it, so that the node works and it does not."""
    ensemble = machine.troupe(fresh=True, settings=WHOLE_LOG)

    def create(path):
        ensemble.tool("cli", "--server=" + ensemble.connect, "create", path)
        return ensemble.created_at(path)

    since = create("/quiet")
    servers.zkload(ensemble, "--fill", how.size(1_000_000), "--clients", 8, "--depth", 128)
    last = create("/quiet/last")
    leader = ensemble.wait_for_leader()
    port = "127.0.0.1:" + ensemble.setting(leader, "actor-port")

    def catch_up():
        servers.run("catch_up_bench", port, "/quiet", 1, since, last)

    def drop_cached():
        with open(ensemble.path(leader, "data/log/data.mdb"), "rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    rows = beside("subscriber", ensemble, how, catch_up) | beside("subscriber: cold log", ensemble, how, catch_up, drop_cached)
    machine.stop()
    return rows


def learner(machine, how):
    """A follower catches up with a million transactions, each time from the same copy of its data. The others take the writes."""
    ensemble = machine.troupe(fresh=True, settings=WHOLE_LOG)
    behind = ensemble.followers()[0]
    data, copy = ensemble.path(behind, "data"), ensemble.path(behind, "copy")
    ensemble.kill(behind)
    shutil.copytree(data, copy)
    others = [node for node in ensemble.nodes if node != behind]
    serving = types.SimpleNamespace(directory=ensemble.directory, pids=lambda: [ensemble.pid(node) for node in others],
                                    connect=",".join("%s:%d" % ensemble.address(node) for node in others))
    servers.zkload(serving, "--fill", how.size(1_000_000), "--clients", 8, "--depth", 128)

    def put_back():
        if ensemble.runs(behind):
            ensemble.kill(behind)
            shutil.rmtree(data)
            shutil.copytree(copy, data)
            os.sync()

    def catch_up():
        ensemble.restart(behind)
        servers.harness.wait_until(lambda: ensemble.mode(behind), "the follower serves")

    row = beside("learner", serving, how, catch_up, put_back)
    for side in row["learner"][1]:
        del side[0]["others"]  # the follower is among them
    machine.stop()
    return row
