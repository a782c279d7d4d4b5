"""Waiting for conditions, and finding and ending the processes of a test.

Nothing outlives a test: each ensemble has a directory with a name of its own, and at the end, however it comes, a guard process ends
every process whose command line names a file in that directory.
"""

import glob
import os
import shutil
import signal
import subprocess
import sys
import time

# What a running ensemble may need to answer, in seconds, on a machine that is busy with other things.
PATIENCE_S = 40


def wait_until(condition, what, deadline_s=PATIENCE_S, pause_s=0.02):
    """Polls until `condition()` is true and returns its value; fails with `what` at the deadline."""
    end = time.monotonic() + deadline_s
    while True:
        value = condition()
        if value:
            return value
        if time.monotonic() > end:
            raise AssertionError("not within %g s: %s" % (deadline_s, what))
        time.sleep(pause_s)


def processes_of(directory, argument=None):
    """Ids of the processes whose command line names something in `directory`, and has `argument`; not ourselves or guards."""
    wanted, found = os.fsencode(directory) + b"/", []
    for entry in os.listdir("/proc"):
        if not entry.isdigit() or int(entry) == os.getpid():
            continue
        try:
            with open("/proc/%s/cmdline" % entry, "rb") as f:
                line = f.read()
        except OSError:
            continue
        if wanted in line and b"--guard" not in line and (not argument or argument.encode() in line.split(b"\0")):
            found.append(int(entry))
    return found


def _state(task: str) -> str:
    """The letter of a process or thread in /proc. One that is gone counts as dead."""
    try:
        with open(task + "/stat") as f:
            return f.read().rsplit(")", 1)[1].split()[0]
    except OSError:
        return "X"


def alive(pid):
    """A zombie is not: it waits for its parent only."""
    return _state("/proc/%d" % pid) not in "ZX"


def pause_and_wait(*pids: int) -> None:
    """After SIGSTOP the threads of a process go on working until the one that takes the signal gets a CPU."""
    for pid in pids:
        assert pid > 0, "the process does not run"
        os.kill(pid, signal.SIGSTOP)
    for pid in pids:
        wait_until(lambda: all(_state(thread) in "TtZX" for thread in glob.glob("/proc/%d/task/*" % pid)),
                   "all threads of %d have stopped" % pid, pause_s=0.001)


def kill_and_wait(*pids):
    """A killed process looks dead once its first thread is, but a thread that is in a sync keeps its locks and ports."""
    for pid in pids:
        assert pid > 0, "the process does not run"
        os.kill(pid, signal.SIGKILL)
    for pid in pids:
        wait_until(lambda: not alive(pid) and len(glob.glob("/proc/%d/task/*" % pid)) <= 1, "all threads of %d have ended" % pid)


def end_processes_of(directory):
    end = time.monotonic() + 20
    while True:
        left = [p for p in processes_of(directory) if alive(p)]
        if not left or time.monotonic() > end:
            return
        for pid in left:
            try:
                os.kill(pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
        time.sleep(0.02)


def start_guard(directory):
    """A process that waits for our end (its standard input closes) and then ends what we left running."""
    reader, writer = os.pipe()
    subprocess.run(["setsid", "--fork", sys.executable, os.path.abspath(__file__), "--guard", directory],
                   stdin=reader, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=True)
    os.close(reader)
    return writer


if __name__ == "__main__" and sys.argv[1:2] == ["--guard"]:
    sys.stdin.buffer.read()
    end_processes_of(sys.argv[2])
    # The logs stay for whoever wants to know why the test died; a test that ends by itself removes everything.
    for data in glob.glob(os.path.join(sys.argv[2], "node-*", "data")):
        shutil.rmtree(data, ignore_errors=True)
