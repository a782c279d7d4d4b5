"""Seeded sequences of procedures in every style of address, while a client writes. WALK_SEEDS=FIRST-LAST walks those instead."""

import itertools
import os
import random
import re
import shutil
import signal
import threading

from kazoo.exceptions import KazooException

import harness
from address_styles import STYLES, StyledScenario
from lone_starts import LoneStartScenario
from remedies import IS_TROUPE
from scenario import HIGHEST_ID, DiskSnapshot

PROCEDURES = ("replace_machine", "change_observers", "change_voters", "wipe", "seed_from_peer", "push_wrong_files",
              "replace_by_reload", "lend_id", "boot_unused")


class Writer(threading.Thread):
    def __init__(self, client):
        super().__init__(daemon=True)
        self.client, self.acknowledged, self.stopped = client, [], threading.Event()
        client.create("/writes")
        self.start()

    def run(self):
        while not self.stopped.wait(0.05):
            try:
                self.acknowledged.append(self.client.create("/writes/", sequence=True).rpartition("/")[2])
            except KazooException:
                pass

    def wait_for_write(self, when):
        before = len(self.acknowledged) + 1  # One write may be in flight.
        harness.wait_until(lambda: len(self.acknowledged) > before, f"a write succeeds {when}", 2 * harness.PATIENCE_S)


class Walks(StyledScenario, LoneStartScenario):
    def walk(self, seed, steps, first=()):
        self.chance = random.Random(seed)
        self.servers = ensemble = self.styled(STYLES[seed % len(STYLES)])
        self.writer = Writer(self.client(ensemble))
        self.addCleanup(self.writer.stopped.set)
        for procedure in [*first, *self.chance.choices(PROCEDURES, k=steps)]:
            print(f"seed {seed}, {ensemble.style}: {procedure}", flush=True)
            getattr(self, procedure)()
            self.assert_at_rest(ensemble)
            minority = self.chance.sample(self.voters(), (len(self.voters()) - 1) // 2)
            ensemble.kill(*minority)
            self.writer.wait_for_write(f"without nodes {minority}")
            ensemble.up()
        self.writer.stopped.set()
        acknowledged = set(self.writer.acknowledged)
        for node in ensemble.nodes:
            client = self.client(ensemble, node)
            client.sync("/writes")
            self.assertEqual(acknowledged - set(client.get_children("/writes")), set())

    def voters(self):
        return [node for node in self.servers.nodes if node not in self.servers.observers]

    def roll(self, nodes, may_pause=False):
        """A pause that lasts as long as a node is down never ends here, so no time is measured."""
        ensemble = self.servers
        dropped = set(ensemble.nodes) - set(nodes)
        running = sorted(filter(ensemble.runs, nodes), key=lambda node: ensemble.mode(node) == "leader")
        ensemble.nodes = sorted(nodes)
        self.writer.client.set_hosts(ensemble.connect)
        # ZooKeeper may stay without a leader during a restart if a server does not list itself by its public address.
        if may_pause or (not IS_TROUPE and ensemble.style in ("private", "wildcard")):
            self.roll_out(ensemble, ensemble.nodes)
        else:
            ensemble.reset_configuration()
            ensemble.start()
            for node in running:
                ensemble.wait_for(lambda: all(map(ensemble.mode, self.voters())), "all voters serve")
                ensemble.stop(node)
                self.writer.wait_for_write(f"while node {node} restarts")
                ensemble.start(node)
        self.wait_for_members(ensemble)
        for node in dropped:
            self.erase(node)

    def erase(self, node):
        self.servers.kill(node)
        shutil.rmtree(self.servers.data(node))

    def free_id(self):
        return min(set(range(1, HIGHEST_ID + 1)) - set(self.servers.nodes))

    def replace_machine(self):
        """ZooKeeper's servers call a lower id back at the address in their outdated files."""
        node = self.chance.choice(self.voters()) if IS_TROUPE else max(self.voters())
        self.erase(node)
        self.servers.moved[node] = self.new_network().format(node)
        self.roll(self.servers.nodes)

    def replace_by_reload(self):
        if not IS_TROUPE:  # ZooKeeper has no reload.
            return self.replace_machine()
        ensemble = self.servers
        node = self.chance.choice(self.voters())
        self.erase(node)
        ensemble.moved[node] = self.new_network().format(node)
        ensemble.reset_configuration()
        self.writer.client.set_hosts(ensemble.connect)
        ensemble.signal(signal.SIGHUP)
        ensemble.start(node)

    def lend_id(self):
        """An empty machine that no other file names serves under the id of a stopped voter, and keeps running when that is back."""
        ensemble = self.servers
        node = max(self.voters())
        stray = self.machines()
        stray.nodes, stray.observers = list(ensemble.nodes), set(ensemble.observers)
        stray.moved = {other: ensemble.address(other)[0] for other in ensemble.nodes if other != node}
        stray.reset_configuration(node)
        ensemble.stop(node)
        stray.start(node)
        if len(self.voters()) % 2 == 1:  # Otherwise Troupe does not admit it.
            ensemble.wait_for(lambda: stray.mode(node), "the stray has joined")
        ensemble.up()
        stray.kill(node)

    def boot_unused(self):
        """A rebuilt machine boots alone, in another network, before it gets its file."""
        ensemble = self.servers
        node = self.chance.choice(self.voters())
        self.erase(node)
        home = ensemble.address(node)[0]
        ensemble.moved[node] = self.new_network().format(node)
        ensemble.reset_configuration(node)
        self.chance.choice([self.boot_listed_alone, self.boot_listed_alone, self.boot_standalone])(ensemble, node, use=None)
        ensemble.moved[node] = home
        ensemble.reset_configuration(node)
        ensemble.up(node)

    def change_observers(self):
        voters = self.voters()
        self.servers.observers = set() if self.servers.observers else {self.free_id()}
        self.roll([*voters, *self.servers.observers])

    def change_voters(self):
        node = self.free_id() if len(self.voters()) == 3 else self.chance.choice(self.voters())
        self.roll(set(self.servers.nodes) ^ {node}, may_pause=not IS_TROUPE)

    def wipe(self):
        node = self.chance.choice(self.servers.nodes)
        self.erase(node)
        self.servers.reset_configuration(node)
        self.servers.up(node)

    def seed_from_peer(self):
        node, source = self.chance.sample(self.servers.nodes, 2)
        self.servers.kill(node)
        DiskSnapshot(self.servers, source).copy_to(self.servers, node)
        self.servers.reset_configuration(node)
        self.servers.up(node)

    def push_wrong_files(self):
        """Nobody applies them. One node gets its file back and restarts, so that the others have to connect to it again."""
        ensemble = self.servers
        mistakes = [lambda text: re.sub(r"(?<=[=;])[\w.-]+:", "127.3.0.1:", text),
                    lambda text: text.rpartition("server.")[0],
                    lambda text: text + "server.9=127."]
        for node, mistake in zip(self.chance.sample(ensemble.nodes, len(ensemble.nodes)), itertools.cycle(mistakes)):
            file = ensemble.path(node, "zoo.cfg")
            file.write_text(mistake(file.read_text()))
        self.assert_at_rest(ensemble)
        self.wait_for_members(ensemble)
        node = self.chance.choice(ensemble.followers())
        ensemble.reset_configuration(node)
        ensemble.rolling_restart(node)
        self.writer.wait_for_write("under wrong files")
        ensemble.reset_configuration()


def add_walk(seed, steps, *first):
    setattr(Walks, f"test_seed_{seed}_with_{STYLES[seed % len(STYLES)]}", lambda self: self.walk(seed, steps, first))


if seeds := os.environ.get("WALK_SEEDS"):
    first_seed, last_seed = map(int, seeds.split("-"))
    for one in range(first_seed, last_seed + 1):
        add_walk(one, 5)
else:
    add_walk(0, 0, "push_wrong_files", "replace_machine")
    add_walk(1, 0, "lend_id", "replace_by_reload", "boot_unused")
    add_walk(2, 0, "change_voters")
    add_walk(3, 1, "change_observers")
    add_walk(4, 1, "change_observers")

if __name__ == "__main__":
    harness.main()
