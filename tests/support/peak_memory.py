"""The peak of `RssAnon`, which is what gets a container killed. It is sampled, because the kernel's own peak includes mapped files."""

import contextlib
import pathlib
import re
import threading


def resident_mib(pid: int) -> float:
    """0 if the process has exited."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        if found := re.search(r"RssAnon:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text()):
            return int(found[1]) / 1024
    return 0


class PeakMemory:
    """Samples during a `with` block. `mib` is the peak of the largest process."""

    def __init__(self, *pids: int) -> None:
        self.pids = list(pids)
        self.mib = 0.0
        self._ended = threading.Event()
        self._thread = threading.Thread(target=self._run)

    def __enter__(self) -> "PeakMemory":
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._ended.set()
        self._thread.join()
        self._sample()

    def _sample(self) -> None:
        self.mib = max([self.mib, *map(resident_mib, self.pids)])

    def _run(self) -> None:
        while not self._ended.wait(0.01):
            self._sample()
