"""Measures how long writes pause while `troupe migrate in` replaces three ZooKeeper servers on this machine.

Run as: TROUPE=build/troupe build/venv/bin/python3 -B tests/migration/pause_of_writes.py [--znodes=200000]"""

import argparse
import threading
import time

import clients
import harness
from migration_in import MigratingMachines

BATCH = 500


def fill(client, znodes):
    for begin in range(0, znodes, BATCH):
        batch = client.transaction()
        batch.create(f"/{begin}")
        for number in range(1, min(BATCH, znodes - begin)):
            batch.create(f"/{begin}/znode-{number}", bytes(100))
        assert not any(isinstance(result, Exception) for result in batch.commit())


def measure(znodes, position):
    """Returns the longest time between two acknowledged writes for each machine in turn, in seconds."""
    machines = MigratingMachines(3)
    machines.memory_mib = 768
    stopped = threading.Event()
    client = None
    try:
        machines.up()
        client = clients.connect(machines.connect)
        fill(client, znodes)
        lock = client.create("/lock", ephemeral=True)
        times = []

        def write():
            while not stopped.wait(0.01):
                result = client.set_async(lock, b"")
                result.rawlink(lambda done: done.successful() and times.append(time.monotonic()))
                # After a reconnect, a single write has been seen to wait for kazoo's next ping, so another one follows.
                result.wait(0.2)

        threading.Thread(target=write, daemon=True).start()
        pauses = []
        for node in machines.order_with_leader_at(position):
            machines.wait_for(lambda: times, "a write")
            first = len(times) - 1
            machines.migrate_in(node)
            machines.wait_for(lambda: harness.four_letter_word(machines.address(node), "srvr"), "the node answers")
            started = len(times)
            machines.wait_for(lambda: len(times) > started + 100, "writes go on")
            pauses.append(max(later - earlier for earlier, later in zip(times[first:], times[first + 1:])))
        machines.up()
        return pauses
    finally:
        stopped.set()
        if client:
            harness.close_client(client)
        machines.close()


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--znodes", type=int, default=200_000, help="of 100 bytes each")
    znodes = parser.parse_args().znodes
    for position, name in enumerate(("first", "second", "last")):
        pauses = ", ".join(f"{pause:.1f} s" for pause in measure(znodes, position))
        print(f"{znodes} znodes, the leader {name}: the longest pause at each machine is {pauses}", flush=True)


if __name__ == "__main__":
    main()
