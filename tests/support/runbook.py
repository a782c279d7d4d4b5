"""The commands and settings of a section of the manual, for tests that follow a runbook as it is written."""

import os
import re
import shlex
import subprocess

import harness


class Runbook:
    """Commands run in `directory`. `ours` maps the page's addresses and paths to those of the test."""

    def __init__(self, page, heading, directory, ours):
        sections = re.split(r"(?m)^##+ ", (harness.SOURCE / "docs" / page).read_text())
        self.text, = (section for section in sections if section.startswith(heading + "\n"))
        self.directory = directory
        self.ours = ours

    def _localized(self, text):
        if not self.ours:
            return text
        longest_first = sorted(self.ours, key=len, reverse=True)
        return re.sub("|".join(map(re.escape, longest_first)), lambda found: str(self.ours[found[0]]), text)

    def blocks(self, language):
        """The code blocks in this language."""
        blocks = re.findall(r"(?ms)^ *```(\w*)\n(.*?)^ *```", self.text)
        return [self._localized(code) for kind, code in blocks if kind == language]

    def block(self, language):
        """The first code block in this language."""
        return self.blocks(language)[0]

    def quoted(self, beginning):
        """The first code span of the prose that begins like this."""
        found = re.search("`(%s[^`]*)`" % re.escape(beginning), self.text)
        assert found, "the section has no `%s...`" % beginning
        return self._localized(found[1])

    def settings(self, key=None):
        """The keys of the INI block, or one key from the prose. The node keeps its data directory."""
        text = self.quoted(key + " = ") if key else self.block("ini")
        return dict(re.findall(r"(?m)^(?!data-dir)([\w-]+) = (.*?) *(?:;.*)?$", text))

    def run(self, script, executable=None):
        """The output of a shell script, which must succeed."""
        troupe = 'troupe() { %s "$@"; }\n' % shlex.quote(os.path.abspath(executable or harness.EXECUTABLE))
        done = subprocess.run(["timeout", "120", "bash", "-ec", troupe + script], cwd=self.directory, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        assert done.returncode == 0, "exit code %d of: %s\n%s" % (done.returncode, script, done.stdout)
        return done.stdout
