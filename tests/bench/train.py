"""train.py: the training run of `./dev optimize`. It loads three nodes of the instrumented executable $TROUPE, which write their
profiles when they exit."""
import signal
import sys

import servers
from load_points import LOADS

TIMED_LOADS = [*LOADS.values(), "--mix create=20,delete=20,children=10,exists=40,sync=10 --keys 1000 --depth 4", "--ephemeral-churn"]
COUNTED_LOADS = ["--watch-fanout 5000 --rounds 5", "--fill 100000 --depth 32"]


def stop_nodes(ensemble: servers.Troupe) -> None:
    for node in ensemble.nodes:
        ensemble.signal(node, signal.SIGTERM)
    servers.harness.wait_until(lambda: not any(map(ensemble.runs, ensemble.nodes)), "the nodes have stopped")


def main() -> None:
    if sys.argv[1:]:
        sys.exit(__doc__)
    with servers.Machine(3, with_zookeeper=False) as machine:
        ensemble = machine.troupe()
        for number, load in enumerate([load + " --seconds 3 --warmup 0" for load in TIMED_LOADS] + COUNTED_LOADS):
            print("zkload", load, flush=True)
            servers.zkload(ensemble, *load.split(), "--base", "/training-%d" % number)
        stop_nodes(ensemble)
        # A restart trains the loading of the checkpoint.
        ensemble.start_all()
        ensemble.wait_for_all()
        stop_nodes(ensemble)


if __name__ == "__main__":
    main()
