"""Headless Chromium, driven by ChromeDriver's own protocol. Both are found on PATH (Debian's packages chromium and chromium-driver)."""

import base64
import json
import os
import shutil
import subprocess
import tempfile
import urllib.error
import urllib.request

import harness

installed = shutil.which("chromium") and shutil.which("chromedriver")
TAB, ENTER, ESCAPE = "\ue004", "\ue007", "\ue00c"


class Browser:
    """`width`: of the window; `dark`: as the user's system prefers it; `certificate_for`: the site for which the user
    chooses a client certificate."""

    def __init__(self, width=1280, height=900, dark=False, certificate_for=None):
        self.directory = tempfile.mkdtemp(prefix="browser-")
        self._guard = harness.start_guard(self.directory)
        self.port = harness.free_ports(1)
        self.driver = subprocess.Popen(["chromedriver", "--port=%d" % self.port, "--log-path=%s/log" % self.directory],
                                       stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.session = ""
        try:
            harness.wait_until(self._ready, "ChromeDriver answers")
            flags = ["--headless=new", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
                     "--disable-component-update", "--disable-sync", "--user-data-dir=%s/data" % self.directory,
                     "--window-size=%d,%d" % (width, height)]
            if dark:
                flags.append("--force-dark-mode")
            if os.geteuid() == 0:
                flags.append("--no-sandbox")  # root cannot have one
            options = {"binary": shutil.which("chromium"), "args": flags}
            if certificate_for:
                choice = {certificate_for + ",*": {"setting": {"filters": [{}]}}}
                options["prefs"] = {"profile.content_settings.exceptions.auto_select_certificate": choice}
            if width < 500:
                options["mobileEmulation"] = {"deviceMetrics": {"width": width, "height": height, "pixelRatio": 2.0}}
            asked = {"capabilities": {"alwaysMatch": {"goog:chromeOptions": options, "goog:loggingPrefs": {"browser": "SEVERE"}}}}
            self.session = "/session/" + self._call("POST", "/session", asked)["sessionId"]
        except BaseException:
            self.close()
            raise

    def _ready(self):
        try:
            return self._call("GET", "/status")["ready"]
        except OSError:
            return False

    def _call(self, method, path, body=None):
        request = urllib.request.Request("http://127.0.0.1:%d%s" % (self.port, path), method=method,
                                         data=None if body is None else json.dumps(body).encode())
        try:
            with urllib.request.urlopen(request, timeout=harness.PATIENCE_S * 2) as answer:
                return json.load(answer)["value"]
        except urllib.error.HTTPError as e:
            raise AssertionError(json.load(e)["value"]["message"]) from None

    def open(self, address):
        self._call("POST", self.session + "/url", {"url": address})

    def reload(self):
        self._call("POST", self.session + "/refresh", {})

    def close_dialogs(self):
        """A dialog with unsaved changes would object to the next address."""
        self.run("for (const dialog of document.querySelectorAll('dialog')) dialog.close()")

    def run(self, script, *arguments):
        """What the body of a function in JavaScript returns."""
        return self._call("POST", self.session + "/execute/sync", {"script": script, "args": list(arguments)})

    def wait_for(self, script, what):
        return harness.wait_until(lambda: self.run(script), what)

    def text(self):
        return self.run("return document.body.innerText")

    def click(self, name, within="body"):
        """A button or a link by its text."""
        script = """const all = document.querySelector(arguments[1])?.querySelectorAll("button, a") ?? [];
                    const found = [...all].find((e) => e.textContent === arguments[0] && !e.disabled && !e.hidden);
                    found?.click();
                    return found !== undefined"""
        harness.wait_until(lambda: self.run(script, name, within), "there is '%s'" % name)

    def press(self, keys):
        """Types into the element that has the focus. TAB, ENTER and ESCAPE stand for these keys."""
        actions = [{"type": what, "value": key} for key in keys for what in ("keyDown", "keyUp")]
        self._call("POST", self.session + "/actions", {"actions": [{"type": "key", "id": "keyboard", "actions": actions}]})

    def hover(self, x, y):
        move = {"type": "pointerMove", "x": round(x), "y": round(y)}
        self._call("POST", self.session + "/actions", {"actions": [{"type": "pointer", "id": "mouse", "actions": [move]}]})

    def mouse_button(self, down):
        """Presses or releases the left button where `hover` has left the pointer."""
        action = {"type": "pointerDown" if down else "pointerUp", "button": 0}
        self._call("POST", self.session + "/actions", {"actions": [{"type": "pointer", "id": "mouse", "actions": [action]}]})

    def emulate(self, width, height, dark=False):
        """Another window size and color scheme, without a new browser."""
        metrics = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 500}
        scheme = {"features": [{"name": "prefers-color-scheme", "value": "dark" if dark else "light"}]}
        for command, parameters in (("setDeviceMetricsOverride", metrics), ("setEmulatedMedia", scheme)):
            self._call("POST", self.session + "/goog/cdp/execute", {"cmd": "Emulation." + command, "params": parameters})

    def errors(self):
        """Uncaught exceptions and violations of the content security policy since the last call. Failed requests do not count."""
        entries = self._call("POST", self.session + "/se/log", {"type": "browser"})
        return [entry["message"] for entry in entries if entry.get("source") != "network"]

    def screenshot(self, file):
        with open(file, "wb") as f:
            f.write(base64.b64decode(self._call("GET", self.session + "/screenshot")))

    def close(self):
        try:
            if self.session:
                self._call("DELETE", self.session)
        finally:
            self.driver.terminate()
            self.driver.wait()
            harness.end_processes_of(self.directory)
            os.close(self._guard)
            shutil.rmtree(self.directory, ignore_errors=True)
