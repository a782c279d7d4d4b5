"""The cases of `./dev bench features`. Each measures the features that it lists, and works without the other cases.

A feature's name begins with its subcommand, its HTTP route or its public header. The usual input is a tree of 20,000 znodes, unless a case
calls `site.count` for another."""
import contextlib
import functools
import json
import pathlib
import shutil
import sys
from collections.abc import Callable

import servers
from feature_site import Site, tree_lines
from servers import harness, zoo_servers

sys.path.append(str(servers.SOURCE / "tests/migration"))
from mirror_nodes import MirrorNodes  # noqa: E402

Case = Callable[[Site], None]
CASES: dict[tuple[str, ...], Case] = {}
NOT_TIMED = {
    "deploy": "it changes other machines through ssh",
    "apply": "it changes this machine's service, as root",
    "portable.hpp": "it declares the client of async.hpp, and has no code of its own",
}


def times(*features: str) -> Callable[[Case], Case]:
    return lambda case: CASES.setdefault(features, case)


def server(ensemble: harness.Servers) -> str:
    return "--server=" + ensemble.connect


def config(ensemble: harness.Ensemble, node: int = 1) -> str:
    return "--config-file=" + ensemble.path(node, "node.conf")


# ---- the shared node: commands that only read

def read_command(feature: str, words: str, site: Site) -> None:
    subcommand, *rest = words.split()
    site.troupe(feature, site.node, subcommand, *rest, server(site.node))


for name, line in {
    "cli ls": "cli ls /tree/queue", "cli ls -R": "cli ls -R /tree", "cli tree": "cli tree -n 1000000000 /tree",
    "cli find -name": "cli find /tree -name *7", "cli find -data": "cli find /tree -data abc", "cli find -open": "cli find /tree -open",
    "cli getAllChildrenNumber": "cli getAllChildrenNumber /tree", "export --server": "export --path=/tree",
    "status": "status", "why": "why", "top": "top", "member list": "member list",
}.items():
    times(name)(functools.partial(read_command, name, line))


# ---- the shared node: HTTP and the four-letter words

API = "/console/api/"
ADMIN_COMMANDS = """configuration connection_stat_reset connections dirs dump environment get_trace_mask hash initial_configuration is_read_only
    last_snapshot leader monitor observer_connection_stat_reset observers ruok server_stats snapshot stat_reset stats system_properties
    voting_view watch_summary watches watches_by_path zabstate""".split()

for name, query in {
    **dict.fromkeys(("/", "/healthz", "/readyz", "/metrics", "/status", "/top", "/commands"), ""), "/why": "?lately",
    **dict.fromkeys(("/commands/" + command for command in ADMIN_COMMANDS), ""), "/commands/set_trace_mask": "?traceMask=306",
    **dict.fromkeys((API + what for what in ("overview", "connections", "top", "history", "backups", "session")), ""),
    **dict.fromkeys((API + what for what in ("watchers", "znode", "changes", "subtrees")), "?path=/tree"),
    API + "children": "?path=/tree/queue&containing=7", API + "export": "?path=/tree/part",
}.items():
    times(name)(functools.partial(Site.http, route=name, query=query))


@times(API + "ephemerals")
def ephemerals(site: Site) -> None:
    site.http(API + "ephemerals", f"?session={json.loads(site.fetch('/commands/connections'))['connections'][0]['session_id']}")


@times(API + "create", API + "set", API + "set-acl", API + "delete")
def console_changes(site: Site) -> None:
    data = "x" * min(site.count(50_000), 1_000_000)
    site.http(API + "create", "?path=/edited", data)
    site.http(API + "set", "?path=/edited", data)
    readers = [{"scheme": "digest", "id": f"user{number}:hash", "permissions": "r"} for number in range(site.count(20))]
    site.http(API + "set-acl", "?path=/edited", json.dumps([{"scheme": "world", "id": "anyone", "permissions": "cdrwa"}, *readers]))
    site.node.tool("cli", server(site.node), "cp", "-r", "/tree/part", "/edited/part")
    top = json.loads(site.fetch(API + "znode?path=/edited"))
    site.http(API + "delete", f"?path=/edited&czxid={top['stat']['czxid']}&subtree_as_of={top['read_at']}", "")


def four_letter_word(word: str, site: Site) -> None:
    with site.measured("word " + word, site.node):
        answer = harness.four_letter_word(site.node.address(1), word, harness.PATIENCE_S)
        if not answer or "is not executed" in answer:
            raise servers.Failure(answer or "no answer to " + word)


for name in "mntr", "cons", "dump", "wchc", "wchp":
    times("word " + name)(functools.partial(four_letter_word, name))


# ---- the shared node: the client library, in feature_bench.cpp

def library(feature: str, usual: int, site: Site, node: servers.Troupe | None = None) -> None:
    node = node or site.node
    with site.measured(feature, node) as meter:
        site.run(servers.PROGRAMS / "feature_bench", feature, node.actor_ports(), site.count(usual), meter=meter)


for name, count in {
    "async.hpp requests": 5000, "blocking.hpp": 1000, "client.hpp": 5000, "typed.hpp": 100,
    "recipes.hpp queue": 200, "recipes.hpp counter": 100, "recipes.hpp lock": 20,
    "recipes.hpp election": 20, "recipes.hpp membership": 10, "recipes.hpp barrier": 10, "named.hpp": 2000,
    "plugin_testing.hpp": 10_000, "testing.hpp": 1,
}.items():
    times(name)(functools.partial(library, name, count))


@times("async.hpp subscribe", "recipes.hpp cache")
def first_state(site: Site) -> None:
    """The tree has half the usual size, because the first state of a subscription is limited to 32 MiB."""
    lines = site.new_folder() / "lines"
    lines.write_text("".join(tree_lines("/tree", site.count(10_000), site.seed)))
    with site.ensemble(top=None) as node:
        site.run(harness.EXECUTABLE, "import", lines, server(node))
        library("async.hpp subscribe", 10_000, site, node)
        library("recipes.hpp cache", 10_000, site, node)


def plugin(feature: str, actors: str, site: Site) -> None:
    with site.ensemble(settings={"plugins": f'["{servers.PROGRAMS}/feature_plugin.so"]', "actors": actors}, top=None) as node:
        library(feature, 5000, site, node)


for name, line in {"plugin.hpp": "[]", "view.hpp": '[{name = "counting", type = "bench.view"}]',
                   "node_actor.hpp": '[{name = "counting", type = "bench.reader", callers = "world:anyone"}]'}.items():
    times(name)(functools.partial(plugin, name, line))


@times("/commands/shed_connections")
def shed_connections(site: Site) -> None:
    """It is the last case on the shared node, because it ends idle clients."""
    site.http("/commands/shed_connections", body='{"percentage": 50}')


# ---- ensembles for one case

@times("import", "import (unchanged)", "import --server --into")
def imports(site: Site) -> None:
    lines = site.lines
    with site.ensemble(top=None) as node:
        site.troupe("import", node, "import", lines, server(node))
        site.troupe("import (unchanged)", node, "import", lines, server(node))
        # The bystander's session would count as a write, which this import refuses.
        site.troupe("import --server --into", node, "import", server(node), f"--into={site.new_folder()}", serves=False)


@times("cli cp -r", "cli setAcl -R", "cli deleteall", "cli < script")
def shell_changes(site: Site) -> None:
    script = site.new_folder() / "script"
    script.write_text("get /tree\n" * site.count(1000))
    with site.ensemble(top="/tree/part") as node:
        site.troupe("cli cp -r", node, "cli", server(node), "cp", "-r", "/tree/part", "/copy")
        site.troupe("cli setAcl -R", node, "cli", server(node), "setAcl", "-R", "/copy", "ip:127.0.0.1:cdrwa")
        site.troupe("cli deleteall", node, "cli", server(node), "deleteall", "/copy")
        site.troupe("cli < script", node, "cli", server(node), script=script)


@times("limit set", "limit list", "limit remove")
def limits(site: Site) -> None:
    with site.ensemble() as node:
        for subcommand, *words in ("set", "/tree", "--watches=1000000"), ("list",), ("remove", "/tree"):
            site.troupe("limit " + subcommand, node, "limit", subcommand, *words, server(node), "--auth=" + zoo_servers.SUPERUSER)


@times("raise-feature-level")
def feature_level(site: Site) -> None:
    with site.ensemble(settings={"max-feature-level": 9}) as node:
        node.down()
        node.configure(1, {"max-feature-level": None})
        node.restart(1)
        node.wait_for_all()
        site.troupe("raise-feature-level", node, "raise-feature-level", config(node), "--auth=" + zoo_servers.SUPERUSER)


@times("down", "up", "node", "log", "tree", "diff", "check", "export --data", "export --zookeeper", "import --zookeeper", "migrate in")
def stopped_node(site: Site) -> None:
    with site.ensemble() as node:
        offline = functools.partial(site.troupe, serves=False)
        data, folder = node.data(1), site.new_folder()
        offline("down", node, "down", "--dir=" + node.directory)
        for subcommand in "log", "tree", "check":
            offline(subcommand, None, subcommand, "--data=" + data)
        offline("diff", None, "diff", data, shutil.copytree(data, folder / "copy"))
        offline("export --data", None, "export", "--data=" + data)
        offline("export --zookeeper", None, "export", "--data=" + data, f"--zookeeper={folder}/zookeeper")
        offline("import --zookeeper", None, "import", f"--zookeeper={folder}/zookeeper", f"--into={folder}/imported", "--without-log",
                "--rehearsal")
        (folder / "zoo.cfg").write_text(f"dataDir={folder}/zookeeper\nclientPort={harness.free_ports(1)}\nadmin.enableServer=false\n")
        offline("migrate in", None, "migrate", "in", f"--zoo-cfg={folder}/zoo.cfg", "--no-service", "--no-other-properties",
                "--accept-gaps", "--yes")
        offline("up", node, "up", "--dir=" + node.directory)
        node.down()
        with site.measured("node", node, serves=False):
            node.restart(1)
            node.wait_for_all()


def with_backups(repository: pathlib.Path) -> dict[str, object]:
    return {"backup": f'{{to = "{repository}", archive-every = 100ms, keep = 1000}}'}


def wait_for_first_backup(repository: pathlib.Path) -> None:
    """The node takes and verifies it unasked, which would count for the next command."""
    harness.wait_until((repository / "proof.json").exists, "the first backup is verified")


@times("backup now", "backup verify", "tree --repository", "log --repository", "undelete", "restore")
def backup_of_a_tree(site: Site) -> None:
    repository = site.new_folder()
    place = f"--repository={repository}"
    with site.ensemble(settings=with_backups(repository)) as node:
        wait_for_first_backup(repository)
        site.troupe("backup now", node, "backup", "now", config(node))
        node.tool("cli", server(node), "deleteall", "/tree/part")
        site.troupe("undelete", node, "undelete", "/tree/part", config(node), "--yes")
    site.troupe("backup verify", None, "backup", "verify", place)
    site.troupe("tree --repository", None, "tree", place)
    site.troupe("log --repository", None, "log", place)
    site.troupe("restore", None, "restore", place, "--drill", f"--into={site.new_folder()}")


@times("backup list", "backup verify --all", "backup pin", "backup unpin", "backup prune", "backup init")
def many_backups(site: Site) -> None:
    """The input is the number of base backups. The tree stays small, and the same number of writes follows each backup."""
    repository, writes = site.new_folder(), site.new_folder() / "lines"
    with site.ensemble(settings=with_backups(repository), top=None) as node:
        wait_for_first_backup(repository)
        for number in range(site.count(3)):
            writes.write_text("".join(f'{{"path": "/n{i}", "data": "{number}"}}\n' for i in range(1000)))
            site.run(harness.EXECUTABLE, "import", writes, server(node))
            node.tool("backup", "now", config(node))
        node.down()
        for subcommand, *words in ("list",), ("verify", "--all"):
            site.troupe(" ".join(("backup", subcommand, *words)), None, "backup", subcommand, *words, f"--repository={repository}")
        newest = max(repository.glob("*.backup")).stem
        for subcommand in "pin", "unpin":
            site.troupe(f"backup {subcommand}", None, "backup", subcommand, newest, f"--repository={repository}")
        site.troupe("backup prune", None, "backup", "prune", "--keep=1", f"--repository={repository}")
        site.troupe("backup init", None, "backup", "init", config(node), '--set=backup={to="%s"}' % site.new_folder())


@times("backup retire")
def two_timelines(site: Site) -> None:
    repository = site.new_folder()
    harness.new_repository(repository)
    for _ in range(2):
        with site.ensemble() as node:
            node.tool("backup", "now", config(node), f'--set=backup={{to = "{repository}"}}')
    site.troupe("backup retire", None, "backup", "retire", "original", f"--repository={repository}")


@times("transfer-leader", "member check", "member remove", "member add", "member promote", "member address", "member sync",
       "migrate back", "recover")
def three_nodes(site: Site) -> None:
    with site.ensemble(3) as nodes:
        def change(subcommand: str, *words: object) -> None:
            site.troupe(subcommand, nodes, *subcommand.split(), *words, config(nodes), "--auth=" + zoo_servers.SUPERUSER)
            nodes.wait_for_all([1, 2])

        nodes.tool("transfer-leader", "--node=2", config(nodes), "--auth=" + zoo_servers.SUPERUSER)
        nodes.wait_for_all()
        change("transfer-leader", "--node=1")
        address = json.loads(nodes.tool("member", "list", "--json", config(nodes)))["members"][2]["address"]
        site.troupe("member check", nodes, "member", "check", config(nodes, 3), server(nodes))
        change("member remove", 3)
        change("member add", 3, address, "--observer")
        change("member promote", 3)
        change("member sync")
        change("member address", 3, f"127.0.0.1:{harness.free_ports(1)}")
        nodes.wait_for_all()
        change("migrate back", f"--into={site.new_folder()}/back", f"--zookeeper=127.0.0.1:{harness.free_ports(1)}", "--no-wait", "--yes")
        nodes.tool("migrate", "back", "--cancel", "--yes", config(nodes), "--auth=" + zoo_servers.SUPERUSER)
        for node in 2, 3:
            nodes.kill(node)
        nodes.wait_for(lambda: not nodes.leader(), "node 1 has lost its quorum")
        site.troupe("recover", nodes, "recover", config(nodes), "--yes", serves=False)


@times("migrate check", "migrate status", "migrate verify", "migrate recopy", "migrate cutover")
def live_migration(site: Site) -> None:
    """The tree is /tree/part, which keeps ZooKeeper's part of the run short. ZooKeeper's own CPU time and memory do not count."""
    if not zoo_servers.installed:
        raise servers.Failure("a live migration needs Debian's package zookeeper")
    with contextlib.closing(zoo_servers.ZooKeeper("reconfigEnabled=true\n")) as zookeeper:
        zookeeper.up()
        site.run(harness.EXECUTABLE, "import", site.lines, "--path=/tree/part", server(zookeeper))
        source = ["--zookeeper=" + zookeeper.connect, "--zookeeper-auth=" + zoo_servers.SUPERUSER]
        site.troupe("migrate check", None, "migrate", "check", source[0])
        with contextlib.closing(MirrorNodes(zookeeper, {"ballast": "false"})) as nodes:
            nodes.start()
            nodes.wait_until_ready()
            target = [server(nodes), "--auth=" + zoo_servers.SUPERUSER]
            site.troupe("migrate status", nodes, "migrate", "status", *target)
            site.troupe("migrate verify", nodes, "migrate", "verify", *target, *source)
            nodes.kill(3)
            site.troupe("migrate recopy", nodes, "migrate", "recopy", config(nodes, 3))
            nodes.start(3)
            nodes.wait_until_ready()
            site.troupe("migrate cutover", nodes, "migrate", "cutover", *target, *source, f"--unused-port={harness.free_ports(1)}")


# ---- without an ensemble

@times("init")
def init(site: Site) -> None:
    site.troupe("init", None, "init", f"--dir={site.new_folder()}/files", *(f"host{number}" for number in range(site.count(3))))


@times("certs")
def certs(site: Site) -> None:
    site.troupe("certs", None, "certs", f"--dir={site.new_folder()}", *(f"client{number}" for number in range(site.count(10))))


@times("simulate")
def simulate(site: Site) -> None:
    """Seeds differ in their work, so a mark of this row means little."""
    site.troupe("simulate", None, "simulate", f"--seeds=1..{site.count(2)}")
