"""The numbered work that an application does in the background, through all events."""

import itertools
import threading
import time

from application import Failure

PAUSE_S = 3


class LostWork(Failure):
    """The application's last answer lacked work that it had acknowledged."""


class Work:
    def __init__(self, application):
        self.acknowledged = []
        self.pipelines = False  # Each piece of work begins with a burst of requests.
        self._application = application
        self._started = 0
        self._last_error = None
        self._pauses_s = []
        self._stopped = threading.Event()
        threading.Thread(target=self._write, daemon=True).start()

    def _write(self):
        due = time.monotonic()
        for self._started in itertools.count(1):
            try:
                if self.pipelines:
                    self._application.pipeline_requests()
                self._application.write(self._started)
                self._pauses_s.append(time.monotonic() - due)
                due = time.monotonic() + PAUSE_S
                self.acknowledged.append(self._started)
            except Exception as error:  # Any write may fail during an event.
                self._last_error = error
            if self._stopped.wait(PAUSE_S):
                return

    def take_longest_pause_s(self) -> float:
        """The longest time from the start of a piece of work until it or a later one succeeded, since the last call."""
        pauses_s, self._pauses_s = self._pauses_s, []
        return max(pauses_s)

    def stop(self):
        self._stopped.set()

    def wait_for_pieces(self, count: int) -> None:
        """That many pieces of work begin from now on and succeed. The wait sends nothing to the application."""
        started = self._started

        def has_progressed():
            assert sum(number > started for number in self.acknowledged) >= count, repr(self._last_error)
            return True

        self._application.wait_for(has_progressed, "the application works")

    def check(self):
        """Two pieces of work that begin from now on succeed, and the application has all that it ever acknowledged."""
        self.wait_for_pieces(2)
        expected = set(self.acknowledged)
        missing = set()

        def has_all():
            nonlocal missing
            missing = expected - set(self._application.read())
            assert not missing, f"the application lacks {sorted(missing)}"
            return True

        try:
            self._application.wait_for(has_all, "the application has all acknowledged work")
        except Failure as failure:
            if missing:
                raise LostWork(str(failure)) from None
            raise

    def resumes(self):
        try:
            self.check()
        except Failure as failure:
            print(f"    {failure}", flush=True)
            return False
        return True
