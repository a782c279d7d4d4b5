"""Runs the published test jars of other projects, unchanged, against a server process.

Every test runs on Troupe. One that fails runs on ZooKeeper through the same shim, and if it passes there, twice more on Troupe, as
Curator's own build repeats its tests. A test that still fails is a difference, and must be listed in differences.txt.
A listed test is not repeated. A later attempt of the suite runs only the classes that have not passed.
"""

import collections
import concurrent.futures
import json
import os
import pathlib
import re
import subprocess
import tempfile
import zipfile

import harness
import packages
import servers
import zoo_servers
from application import JAVA_FLAGS, LOG4J
from results import FAILED, SURVIVED, Attempt

JUNIT = ("org.junit.jupiter:junit-jupiter:6.1.3", "org.junit.platform:junit-platform-launcher:6.1.3")
MOCKITO = "org.mockito:mockito-core:5.25.0"
JAVA = ("java", *JAVA_FLAGS)
SHIM = ("shim/RunTests.java", "shim/ExternalServer.java")
CURATOR_VERSION = "5.9.0"
CURATOR_CLASSES_WITHOUT_TESTS = (".TestEventOrdering", ".TestInterProcessMutexBase", ".TestCleanState", ".TestQueueItem")
CLASSES_AT_ONCE = 4  # The tests mostly wait.
CLASS_DEADLINE_S = 1800
MAX_FAILURES_ON_BOTH = 12  # Up to 9 tests of a suite always fail through the shim, and a busy machine adds a few.
PASSED, REPEATED, FAILS_ON_BOTH, DIFFERS = "passed", "passed when repeated", "fail on both", "differ"
# The subclasses of ClientBase that test a client against one server, and do not reach into the server's classes.
ZOOKEEPER_CLASSES = """GetAllChildrenNumberTest GetEphemeralsTest RemoveWatchesCmdTest SaslAuthTest ZKUtilTest ZooKeeperTest
test.ACLRootTest test.AsyncOpsTest test.AuthTest test.BufferSizeTest test.ChrootAsyncTest test.ChrootClientTest test.ChrootTest
test.ClientRetryTest test.ClientTest test.CreateModeTest test.CreateTest test.DigestAuthDisabledTest test.DisconnectedWatcherTest
test.FourLetterWordsTest test.GetChildren2Test test.MaxCnxnsTest test.MultiAsyncTransactionTest test.MultiOperationTest test.NullDataTest
test.PersistentRecursiveWatcherTest test.PersistentWatcherACLTest test.PersistentWatcherTest test.SaslAuthFailDesignatedClientTest
test.SaslAuthFailTest test.SaslAuthRequiredFailNoSASLTest test.SaslAuthRequiredFailWrongSASLTest test.SaslAuthRequiredTest
test.SaslSuperUserTest test.SessionInvalidationTest test.SessionTimeoutTest test.StatTest test.SyncCallTest test.WatcherFuncTest
test.WatcherTest""".split()


def _curator():
    jars = (f"org.apache.curator:curator-{name}:{CURATOR_VERSION}{kind}" for name in ("client", "framework", "recipes") for kind in ("", ":tests"))
    libraries = packages.maven(*JUNIT, *jars, f"org.apache.curator:curator-test:{CURATOR_VERSION}", "org.assertj:assertj-core:3.27.7",
                               "org.awaitility:awaitility:4.4.1", "org.apache.commons:commons-math:2.2", MOCKITO,
                               "com.fasterxml.jackson.dataformat:jackson-dataformat-yaml:2.23.1", "org.slf4j:slf4j-reload4j:2.0.20")
    files = (file for jar in libraries.split(":") if jar.endswith("-tests.jar") for file in zipfile.ZipFile(jar).namelist())
    classes = [file.removesuffix(".class").replace("/", ".") for file in files if re.search(r"/(Test\w+|\w+Tests?)\.class$", file)]
    classes = [name for name in classes if not name.endswith(CURATOR_CLASSES_WITHOUT_TESTS)]
    return packages.javac(libraries, *SHIM, "shim/ZooKeeperServerEmbeddedAdapter.java"), sorted(classes)


def _zookeeper():
    libraries = packages.maven(*JUNIT, f"org.apache.zookeeper:zookeeper:{zoo_servers.ZOOKEEPER_VERSION}:tests", "org.hamcrest:hamcrest:3.0",
                               MOCKITO, "junit:junit:4.13.2") + ":" + zoo_servers.zookeeper_classpath()
    return (packages.javac(libraries, *SHIM, "shim/ExternalFactory.java", "shim/JMXEnv.java"),
            ["org.apache.zookeeper." + name for name in ZOOKEEPER_CLASSES])


SUITES = {"curator_tests": _curator, "zookeeper_tests": _zookeeper}
FLAGS = {"curator_tests": [],
         "zookeeper_tests": ["-Dzookeeper.serverCnxnFactory=shim.ExternalFactory", "-Dbuild.test.dir=.",
                             "-Dzookeeper.DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU="]}


def _short_name(test):
    """CLASS.METHOD, for JUnit's unique id."""
    return ".".join(re.findall(r"\[class:[\w.]*\.(\w+)", test) + re.findall(r"\[(?:method|test-template):(\w+)", test))


def _failures(results):
    return {test: message for test, (status, message) in results.items() if status == "FAILED"}


def _is_listed(test: str) -> bool:
    return _short_name(test) in re.findall(r"(?m)^[\w.]+", (packages.SOURCES.parent / "differences.txt").read_text())


def _unlisted_differences(verdicts: dict[str, str]) -> list[str]:
    return sorted({_short_name(test) for test, verdict in verdicts.items() if verdict == DIFFERS and not _is_listed(test)})


class Suite:
    def __init__(self, name, logs, check_inputs):
        self.check_inputs = check_inputs
        self.name = name
        self.classpath, self.classes = SUITES[name]()
        self.logs = logs
        self.commands = {"troupe": [os.path.abspath(harness.EXECUTABLE), "node", "--zoo-cfg={}", "--set=ballast=false"],
                         "zookeeper": servers.zookeeper_command("{}")}

    def run_tests(self, server, tests):
        """Status and message by test. The namespaces keep the servers on loopback, and end them with the JVM."""
        log_name = self.logs / f"{_short_name(tests[0]).split('.')[0]}-{server}.log"
        with tempfile.TemporaryDirectory(prefix="suite-") as directory, open(log_name, "ab") as log:
            pathlib.Path(directory, "log4j.properties").write_text(LOG4J)
            subprocess.run(["timeout", "--signal=KILL", str(CLASS_DEADLINE_S), "unshare", "--net", "--pid", "--mount-proc", "--kill-child",
                            "sh", "-c", 'ip link set lo up && "$@"', "-", *JAVA, "-ea", "-Xmx512m", f"-Djava.io.tmpdir={directory}",
                            "-Djunit.jupiter.execution.timeout.default=240s", *FLAGS[self.name], "shim.RunTests", "results", *tests],
                           cwd=directory, stdin=subprocess.DEVNULL, stdout=log, stderr=log, check=True,
                           env=dict(os.environ, CLASSPATH=f".:{self.classpath}", SERVER_COMMAND="\n".join(self.commands[server])))
            lines = (line.split("\t") for line in pathlib.Path(directory, "results").read_text().splitlines())
        return {test: (status, message) for status, test, message in lines if status != "ABORTED"}

    def run_class(self, name):
        """The verdict by test."""
        whole = f"[engine:junit-jupiter]/[class:{name}]"
        try:
            results = self.run_tests("troupe", [whole])
            failed = _failures(results)
            on_both = _failures(self.run_tests("zookeeper", list(failed))) if failed else {}
            different = failed.keys() - on_both.keys()
            for _ in range(2):
                if unlisted := {test for test in different if not _is_listed(test)}:
                    repeated = self.run_tests("troupe", sorted(unlisted))
                    different -= repeated.keys() - _failures(repeated).keys()
        except subprocess.CalledProcessError as error:
            results = different = failed = {whole: f"the JVM has ended with code {error.returncode}"}
            on_both = {}
        verdicts = {test: DIFFERS if test in different else FAILS_ON_BOTH if test in on_both else REPEATED if test in failed else PASSED
                    for test in results}
        lines = [f"    {_short_name(test)}: {verdicts[test]}: {failed[test][:200]}" for test in failed]
        print("\n".join([f"{name}: {dict(collections.Counter(verdicts.values()))}", *lines]), flush=True)
        return verdicts

    def complete_class(self, name: str) -> dict[str, str]:
        kept = self.logs.with_name(name + ".json")
        if kept.exists():
            return json.loads(kept.read_text())
        verdicts = self.run_class(name)
        self.check_inputs()
        if verdicts and FAILS_ON_BOTH not in verdicts.values() and not _unlisted_differences(verdicts):
            kept.write_text(json.dumps(verdicts))
        return verdicts

    def run(self, pattern):
        names = list(filter(re.compile(pattern).search, self.classes))
        with concurrent.futures.ThreadPoolExecutor(CLASSES_AT_ONCE) as pool:
            classes = list(pool.map(self.complete_class, names))
        verdicts = {test: verdict for one in classes for test, verdict in one.items()}
        counts = collections.Counter(verdicts.values())
        reasons = [f"{test} fails only on Troupe, and differences.txt does not list it" for test in _unlisted_differences(verdicts)]
        reasons += [f"no test of {name} has run" for name, tests in zip(names, classes) if not any("." in _short_name(test) for test in tests)]
        if counts[FAILS_ON_BOTH] > MAX_FAILURES_ON_BOTH:
            reasons.append(f"more than {MAX_FAILURES_ON_BOTH} tests fail on both servers; check the shim and the machine's load")
        if not counts[PASSED]:
            reasons.append("no test has passed")
        notes = {f"{_short_name(test)} fails on both servers" for test, verdict in verdicts.items() if verdict == FAILS_ON_BOTH}
        notes |= {f"{_short_name(test)} has passed, although differences.txt lists it"
                  for test, verdict in verdicts.items() if verdict == PASSED and _is_listed(test)}
        return Attempt({"as listed": FAILED if reasons else SURVIVED}, reasons=reasons + sorted(notes),
                       figures={verdict: counts[verdict] for verdict in (PASSED, REPEATED, FAILS_ON_BOTH, DIFFERS)})
