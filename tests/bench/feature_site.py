"""What the cases of `./dev bench features` work with: a tree from a seed, ensembles that hold it, and measured commands."""
import contextlib
import functools
import http.client
import json
import os
import pathlib
import random
import subprocess
import tempfile
import threading
from collections.abc import Iterator

import servers
from feature_meter import Figures, Meter
from servers import harness, zoo_servers
import raw_client  # `servers` has put its folder on the path.

TIMEOUT_S = 300
MAX_DEPTH = 24
SETTINGS = {"ballast": "false", "max-session-timeout": "1h", "four-letter-words": '["*"]', "super-digest": f'"{zoo_servers.SUPER_DIGEST}"'}
SECOND_ACL = [{"scheme": "world", "id": "anyone", "perms": "cdrwa"}, {"scheme": "ip", "id": "127.0.0.1", "perms": "r"}]


def tree_lines(top: str, znodes: int, seed: int) -> Iterator[str]:
    """JSON lines for `troupe import`. The seed gives the shares of a queue, of random branches and of chains, and the size of the data."""
    draw = random.Random(seed)
    shares = [draw.uniform(1, 4), draw.uniform(1, 4), draw.uniform(0, 1)]
    mean_bytes = draw.uniform(50, 150)
    branches = [top]
    for number in range(znodes):
        kind, = draw.choices(("queue", "branch", "chain"), shares)
        if kind == "queue":
            path = f"{top}/queue/item-{number:010}"
        else:
            parent = branches[-1] if kind == "chain" else branches[draw.randrange(len(branches) // 10 + 1)]
            path = f"{parent if parent.count('/') < MAX_DEPTH else top}/n{number:x}"
            branches.append(path)
        data = draw.randbytes(int(draw.expovariate(2 / mean_bytes))).hex()
        yield json.dumps({"path": path, "data": data, **({"acl": SECOND_ACL} if draw.random() < 0.05 else {})}) + "\n"


class Site:
    """One size for the executable that `harness.EXECUTABLE` names. /tree has `znodes` znodes, and /tree/part a tenth of them."""

    def __init__(self, scale: float, seed: int) -> None:
        self.scale, self.seed = scale, seed
        self.znodes = self.count(20_000)
        self.figures: dict[str, Figures] = {}
        self._resources = contextlib.ExitStack()

    def close(self) -> None:
        self._resources.close()

    def count(self, usual: int) -> int:
        return max(1, round(usual * self.scale))

    def new_folder(self) -> pathlib.Path:
        return pathlib.Path(self._resources.enter_context(tempfile.TemporaryDirectory()))

    @functools.cached_property
    def lines(self) -> pathlib.Path:
        file = self.new_folder() / "tree.jsonl"
        part = self.znodes // 10
        with open(file, "w") as out:
            out.writelines(tree_lines("/tree", self.znodes - part, self.seed))
            out.writelines(tree_lines("/tree/part", part, self.seed))
        return file

    @contextlib.contextmanager
    def ensemble(self, nodes: int = 1, settings: dict[str, object] | None = None, top: str | None = "/tree") -> Iterator[servers.Troupe]:
        """A new ensemble with the znodes below `top`."""
        with contextlib.closing(servers.Troupe(nodes, {**SETTINGS, **(settings or {})})) as ensemble:
            if top:
                self.run(harness.EXECUTABLE, "import", self.lines, "--path=" + top, "--server=" + ensemble.connect)
            yield ensemble

    @functools.cached_property
    def node(self) -> servers.Troupe:
        """The cases share it, so they leave /tree as it is. It has idle clients, each with 100 watches and 10 ephemeral znodes."""
        node = self._resources.enter_context(self.ensemble())
        for number in range(self.count(100)):
            client = self._resources.enter_context(raw_client.RawClient(node.address(1)))
            client.connect(timeout_ms=3_600_000)
            watched = ["/tree", *(f"/watched/{number}/{i}" for i in range(99))]
            xids = [client.send_request(raw_client.EXISTS, raw_client.path_and_watch(path, True)) for path in watched]
            xids += [client.send_request(raw_client.CREATE, raw_client.create_body(f"/client-{number}-{i}", flags=1)) for i in range(10)]
            for xid in xids:
                client.reply(xid)
        return node

    # ---- measurements

    @contextlib.contextmanager
    def measured(self, feature: str, ensemble: harness.Ensemble | None, serves: bool = True) -> Iterator[Meter]:
        with Meter(ensemble, with_bystander=serves) as meter:
            yield meter
        self.figures[feature] = meter.figures

    def run(self, *words: object, meter: Meter | None = None, script: pathlib.Path | None = None, code: int = 0) -> None:
        with open(script or os.devnull) as source, tempfile.TemporaryFile() as errors:
            with subprocess.Popen(list(map(str, words)), stdin=source, stdout=subprocess.DEVNULL, stderr=errors,
                                  env={**os.environ, "TROUPE": harness.EXECUTABLE}) as command:
                timeout = threading.Timer(TIMEOUT_S, command.kill)
                timeout.start()
                try:
                    if meter:
                        meter.command = command.pid
                    _, status, usage = os.wait4(command.pid, 0)
                    command.returncode = os.waitstatus_to_exitcode(status)
                finally:
                    timeout.cancel()
                    command.kill()
            if meter:
                meter.figures.cpu_ms += 1000 * (usage.ru_utime + usage.ru_stime)
            if command.returncode != code:
                errors.seek(0)
                raise servers.Failure(f"{' '.join(command.args)}: exit code {command.returncode}\n{errors.read(2000).decode(errors='replace')}")

    def troupe(self, feature: str, ensemble: harness.Ensemble | None, *words: object, serves: bool = True, **options: object) -> None:
        with self.measured(feature, ensemble, serves) as meter:
            self.run(harness.EXECUTABLE, *words, meter=meter, **options)

    def fetch(self, target: str, body: str | None = None) -> bytes:
        """From the shared node, as its superuser. With a body, the method is POST."""
        port = int(self.node.setting(1, "http-port"))
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT_S)) as web:
            web.request("GET" if body is None else "POST", target, body, {"Authorization": "digest " + zoo_servers.SUPERUSER})
            response = web.getresponse()
            content = response.read()
        if response.status != 200:
            raise servers.Failure(f"{target}: status {response.status}\n{content[:2000].decode(errors='replace')}")
        return content

    def http(self, route: str, query: str = "", body: str | None = None) -> None:
        with self.measured(route, self.node):
            self.fetch(route + query, body)
