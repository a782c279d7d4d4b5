"""The points of `./dev bench tls`, in the form of points.py. The sides are the two client ports of the same nodes, in turn."""
import servers


class BothPorts:
    """A fresh ensemble with 10,000 znodes and a secure port beside each plain one."""

    def __init__(self, machine):
        self.ensemble = machine.troupe(fresh=True)
        servers.zkload(self.ensemble, "--fill", 10_000)
        self.ensemble.enable_tls(for_peers=False)

    def fleet(self, secure, nodes, *words):
        """The last report of fleet_bench."""
        tls = self.ensemble.tls
        ports = tls.ports if secure else {node: self.ensemble.address(node)[1] for node in nodes}
        places = ["%d:%d" % (self.ensemble.pid(node), ports[node]) for node in nodes]
        files = {"TROUPE_TLS_CA": tls.ca, "TROUPE_TLS_CERTIFICATE": tls.of_clients}
        return servers.run("fleet_bench", *words, *places, environment=files if secure else {})[-1]


def reads(machine, how):
    """Many short pairs: the machine's moods differ by more than the sides."""
    ports = BothPorts(machine)
    every = ports.ensemble.nodes
    loads = {"32x1": (every, 32, 1),
             "32x32": (every, 32, 32),
             "32x32, paced": (every, 32, 32, "paced"),
             "32x32, one node": ([1], 32, 32)}
    rows = {}
    for name, load in loads.items():
        sides = ([], [])
        for _ in range(5 * how.runs):
            for side, secure in zip(sides, (True, False)):
                side.append({"value": ports.fleet(secure, *load)["cpu_us"]})
        rows["tls-reads: " + name] = ("us", sides)
    return rows


def come_back(machine, how):
    if how.nodes < 3:
        raise servers.Failure("killing a node needs at least 3 nodes; raise --nodes")
    count = how.size(10_000)
    back, longest = ([], []), ([], [])
    for _ in range(how.runs):
        for side, secure in enumerate((True, False)):
            ports = BothPorts(machine)
            report = ports.fleet(secure, ports.ensemble.nodes, count, 0, "resume", "kill", "together", "x25519")
            back[side].append({"value": report["back_s"]})
            longest[side].append({"value": report["longest_read_ms"]})
    machine.stop()
    return {"tls-return %s" % format(count, ","): ("s", back), "tls-return: bystander": ("ms", longest)}
