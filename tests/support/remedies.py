"""What an operator does with `troupe status` in a scenario, where Troupe waits and ZooKeeper would not."""

import os
import subprocess
import threading

import harness
import scenario
import zoo_servers
from status_reads import wait_for_status

IS_TROUPE = scenario.SERVER is zoo_servers.Troupe


def wait_until_healthy(ensemble: zoo_servers.ZooServers) -> None:
    """Two voters are as healthy as they can be."""
    expected = {"no-fault-tolerance"} if len(ensemble.nodes) == 2 else set()
    wait_for_status("--server=" + ensemble.connect,
                    lambda status: {one["id"] for one in status["findings"] if one["severity"] != "info"} == expected,
                    "no warning is left")


def follow_first_remedy(test: scenario.Scenario, ensemble: zoo_servers.ZooServers, node: int, finding: str, text: str = "") -> None:
    follow_remedy(test, ensemble, node, finding, 0, text)


def follow_remedy(test: scenario.Scenario, ensemble: zoo_servers.ZooServers, node: int, finding: str, index: int, text: str) -> None:
    """Waits until the finding comes first on the node's machine, and pastes that remedy into a shell, which may become the node."""
    ensemble.wait_for(lambda: harness.four_letter_word(ensemble.address(node), "ruok"), "the node answers")
    status = wait_for_status(f"--zoo-cfg={ensemble.path(node, 'zoo.cfg')}",
                             lambda now: now["findings"] and now["findings"][0]["id"] == finding
                             and text in now["findings"][0]["remedies"][index]["text"], f"{finding} comes first")
    ensemble.path(node, "troupe").symlink_to(os.path.abspath(harness.EXECUTABLE))
    environment = dict(os.environ, PATH=f"{ensemble.path(node)}:{os.environ['PATH']}", TROUPE_AUTH=zoo_servers.SUPERUSER)
    threading.Thread(target=ensemble._processes[node].wait, daemon=True).start()  # The command waits even for a zombie.
    with open(ensemble.path(node, "log"), "ab") as log:
        shell = subprocess.Popen(["bash", "-c", status["findings"][0]["remedies"][index]["command"]], env=environment,
                                 stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    test.addCleanup(shell.wait)
    test.addCleanup(shell.kill)
