"""The matrix of peer connections, in `troupe status --json` and in the console."""

import json
import re

import console
import harness
from slow_proxy import put_proxy_between
from waiting import wait_for_equal

# The state, whether there is a round trip, and whether there is a problem.
UP = ("up", True, False)
DOWN = ("down", False, True)


class ConnectionMatrix(console.ConsoleTest):
    settings = {"ballast": "false"}

    def connections(self):
        """(from, to) -> the entry of `peer_connections`."""
        status = json.loads(harness.run("status", "--json", "--dir=" + self.ensemble.directory)[1])
        return {(node["id"], one["node"]): one for node in status["nodes"] for one in node["peer_connections"] or []}

    def matrix_in_status(self):
        return {pair: (one["state"], bool(one["round_trip_us"]), bool(one["problem"])) for pair, one in self.connections().items()}

    def matrix_in_console(self):
        return [[re.sub(r"^[\d.,]+\s[µm]?s$", "time", cell) for cell in row] for row in self.rows("#peer-connections")]

    def see_between_1_and_2(self, in_status, in_console):
        """All other connections are up."""
        wait_for_equal(self.matrix_in_status, {(1, 2): in_status, (1, 3): UP,
                                               (2, 1): in_status, (2, 3): UP,
                                               (3, 1): UP, (3, 2): UP})
        wait_for_equal(self.matrix_in_console, [["From node 1", "–", in_console, "time"],
                                                ["From node 2", in_console, "–", "time"],
                                                ["From node 3", "time", "time", "–"]])

    def test_a_connection_is_shown_as_down_until_it_is_repaired_and_the_others_have_round_trips(self):
        self.ensemble.down()
        proxies = [put_proxy_between(self, *pair) for pair in ((1, 2), (2, 1))]
        for proxy in proxies:
            proxy.alter = lambda piece: b""  # An empty piece ends the connection.
        for node in (3, 2, 1):
            self.ensemble.restart(node)
        harness.wait_until(lambda: self.ensemble.mode(3), "node 3 serves")
        self.go("overview", 3)
        self.see_between_1_and_2(DOWN, "Down")
        headings = self.page.run("return [...document.querySelectorAll('#peer-connections thead th')].map((cell) => cell.textContent)")
        self.assertEqual(headings, ["Round trip", "To node 1", "To node 2", "To node 3"])
        self.see("no connection between nodes 1 and 2", "#findings")

        for proxy in proxies:
            proxy.alter = lambda piece: piece
        self.see_between_1_and_2(UP, "time")


if __name__ == "__main__":
    harness.main()
