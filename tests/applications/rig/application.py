"""What a scenario implements, and the processes that it starts."""

import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import threading
import urllib.request
from http.client import HTTPException

from kazoo.exceptions import NoNodeError

import harness
import secure
from servers import ephemeral_owners

# The servers' addresses can be redirected for the processes of this group alone.
GROUP = 4242
SESSION_TIMEOUT_MS = 20_000
# For one step of an application, on a machine that is busy with other things.
DEADLINE_S = int(os.environ.get("APPS_DEADLINE_S", 240))
# Servers usually have their own machines, so an application that starts must not take the CPU from them.
NICE = ["nice", "-n", "3"]
JAVA_FLAGS = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xshare:auto", "-XX:-UsePerfData", "-Djava.net.preferIPv4Stack=true",
              "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote", "-Dorg.slf4j.simpleLogger.showDateTime=true",
              "-Dlog4j2.level=INFO", "-XX:MetaspaceSize=256m", "-XX:+UseTransparentHugePages",
              *(f"--add-opens=java.base/{package}=ALL-UNNAMED"
                for package in ("java.lang", "java.lang.reflect", "java.io", "java.net", "java.nio", "java.util", "sun.nio.ch", "sun.net"))]
LOG4J = """log4j.rootLogger=INFO,out
log4j.appender.out=org.apache.log4j.ConsoleAppender
log4j.appender.out.Target=System.err
log4j.appender.out.layout=org.apache.log4j.PatternLayout
log4j.appender.out.layout.ConversionPattern=%d %p %c{1}: %m%n
"""


class Failure(Exception):
    """An event has harmed the application in a way that waiting does not repair."""


def wait_for(attempt, what, deadline_s=DEADLINE_S):
    """Repeats `attempt` until it returns something true. An error counts as false, and the last one is reported."""
    errors = [None]

    def succeeds():
        try:
            return attempt()
        except (AssertionError, OSError, HTTPException, NoNodeError) as error:
            errors[0] = error
            return None

    try:
        return harness.wait_until(succeeds, what, deadline_s, pause_s=1)
    except AssertionError as error:
        raise Failure(f"{error}; last error: {errors[0]}") from None


def http(url, data=None, method=None, content_type="application/json"):
    request = urllib.request.Request(url, data.encode() if isinstance(data, str) else data, {"Content-Type": content_type}, method=method)
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=40) as response:
            return response.read().decode()
    except urllib.error.HTTPError as error:
        raise AssertionError(f"{url}: {error.code} {error.read().decode(errors='replace')[:400]}") from None


def properties(settings):
    return "".join(f"{key}={value}\n" for key, value in settings.items())


def hadoop_xml(settings):
    entries = "".join(f"<property><name>{key}</name><value>{value}</value></property>\n" for key, value in settings.items())
    return f"<configuration>\n{entries}</configuration>\n"


class Driver:
    """A client program. It reads lines "ID COMMAND ARGUMENT", and prints "ID ok RESULT" or "ID error MESSAGE" for each, in any order."""

    def __init__(self, process, log):
        self._process = process
        self._log = log
        self._ids = itertools.count()
        self._replies = {}
        threading.Thread(target=self._read_replies, daemon=True).start()

    def _read_replies(self):
        for line in self._process.stdout:
            number, _, reply = line.decode(errors="replace").rstrip("\n").partition(" ")
            if number in self._replies:
                self._replies.pop(number).set_result(reply)
            else:
                with open(self._log, "ab") as log:
                    log.write(line)

    def ask(self, command, argument="-", timeout_s=40):
        number = str(next(self._ids))
        reply = self._replies[number] = concurrent.futures.Future()
        os.write(self._process.stdin.fileno(), f"{number} {command} {argument}\n".encode())
        status, _, result = reply.result(timeout_s).partition(" ")
        assert status == "ok", f"{command} {argument}: {result}"
        return result


class Application:
    """The scenario has a network of its own, so it can use fixed ports below 11000."""

    version = ""
    left_out = ()  # events that do not apply
    uses_tls = False  # The scenario itself adds a TLS port to the servers.
    why_not_secure = ""  # the reason why `--secure` leaves the scenario out
    is_secure = False  # set by `--secure`
    work_znodes = ""  # a regular expression for the paths of the znodes that hold its work
    classpath = ""
    driver = None
    former_servers = None  # ZooKeeper's, after a live migration

    # ---- what a scenario implements

    def install(self):
        """Runs first, while the package registries can be reached."""
        raise NotImplementedError

    def configure_servers(self, servers):
        """Runs before the servers start."""

    def start(self):
        """Starts the processes. They reach the servers at `self.connect`."""
        raise NotImplementedError

    def write(self, number):
        """One piece of work, which should need the servers. An error means that it was not acknowledged."""
        self.driver.ask("write", number)

    def read(self):
        """The numbers of the work that the application has."""
        return map(int, self.driver.ask("read", timeout_s=90).split())

    def active(self):
        """The name of the process that leads the application."""
        return self.driver.ask("active")

    def is_redundant(self):
        """Whether the application keeps its work if the active process is killed now."""
        return True

    def pipeline_requests(self) -> None:
        """Sends many requests at once and waits for their replies, if the application can do that."""

    def check_while_refused(self) -> None:
        """Runs at the end of a limit, while Troupe still refuses writes."""

    def own_events(self, server):
        """Further events of this application alone, by name. `server` is "zookeeper" or "troupe"."""
        return {}

    # ---- files and processes

    def open(self, logs):
        self.logs = logs
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="application-"))
        self._guard = harness.start_guard(self.directory)
        self.file("log4j.properties", LOG4J)
        self._commands = {}
        self._processes = {}

    def close(self):
        for name in list(self._processes):
            self.kill(name)
        harness.end_processes_of(self.directory)
        os.close(self._guard)
        shutil.rmtree(self.directory, ignore_errors=True)

    def file(self, name, text):
        path = self.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def java(self, *arguments, heap_mib=256):
        return ["java", *JAVA_FLAGS, f"-Xmx{heap_mib}m", f"-Djava.io.tmpdir={self.directory}/",
                f"-Duser.home={self.directory}", *secure.java_flags(), *arguments]

    def spawn(self, name, command, environment=None, **options):
        """The command must name a file in `self.directory`, so that the guard finds the process if the run is interrupted."""
        self._commands[name] = (command, environment, options)
        with open(self.logs / f"{name}.log", "ab") as log:
            self._processes[name] = subprocess.Popen(
                [*NICE, *map(str, command)], cwd=self.directory, group=GROUP, process_group=0, stderr=log,
                env={**os.environ, "CLASSPATH": f"{self.directory}:{self.classpath}", **(environment or {})},
                **{"stdin": subprocess.DEVNULL, "stdout": log, **options})
        return self._processes[name]

    def spawn_driver(self, command):
        process = self.spawn("driver", command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.driver = Driver(process, self.logs / "driver.log")

    def run(self, name, command, environment=None):
        """For a command that ends by itself."""
        code = self.spawn(name, command, environment).wait(DEADLINE_S)
        self.forget(name)
        assert code == 0, f"{name} failed with exit code {code}; see {self.logs}/{name}.log"

    def forget(self, name):
        self._processes.pop(name, None)
        del self._commands[name]

    def kill(self, name):
        process = self._processes.pop(name)
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()

    def stop(self, name):
        process = self._processes.pop(name)
        process.terminate()
        process.wait(DEADLINE_S)

    def start_again(self, name):
        command, environment, options = self._commands[name]
        if name == "driver":
            self.spawn_driver(command)
        else:
            self.spawn(name, command, environment, **options)

    def replace(self, work, name):
        """The work must go on without the process, which then returns."""
        self.kill(name)
        work.check()
        self.start_again(name)

    def restart_all(self):
        for name in list(self._processes):
            self.kill(name)
        self.wait_for_expiry()
        for name in self._commands:
            self.start_again(name)

    def wait_for_expiry(self):
        """Many applications refuse to start while the ephemeral znodes of their previous process exist."""
        wait_for(lambda: not ephemeral_owners(self.servers.connect), "the sessions of the killed processes expire")

    def names_by_pid(self) -> dict[int, str]:
        """The processes that the rig has started and not ended."""
        return {process.pid: name for name, process in self._processes.items()}

    def check_processes(self):
        for name, process in list(self._processes.items()):
            if process.poll() is not None:
                raise Failure(f"{name} has exited with code {process.returncode}")

    def wait_for(self, attempt, what):
        return wait_for(lambda: self.check_processes() or attempt(), what)
