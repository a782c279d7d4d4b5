"""The README's `docker compose up --build -d`, which compiles this clone. The build gets a copy of the compiler cache in CCACHE_DIR."""

import os
import re
import subprocess

import artifacts
import engine
import harness
from artifacts import BUILD, TOOLCHAIN, run
from engine import docker


def setUpModule():
    engine.start_daemon()
    # ccache hashes the locale.
    engine.import_base_images(BUILD / "docker/source.tar", "--change=ENV LANG=C.UTF-8")
    # The build can fetch nothing, so install-toolchain must find its work done.
    file = f"FROM {engine.DEBIAN}\nCOPY . {TOOLCHAIN}\nRUN ln -s {TOOLCHAIN} /opt/toolchain\n"
    docker("build", f"--tag={engine.DEBIAN}", "--file=-", TOOLCHAIN, input=file)
    if cache := os.environ.get("CCACHE_DIR"):
        # A build has no mounts.
        file = f"FROM {engine.DEBIAN}\nCOPY . /root/.cache/ccache\n"
        docker("build", f"--tag={engine.DEBIAN}", "--file=-", cache, input=file)


class FromSource(engine.DockerTest):
    def test_the_readmes_command_starts_three_nodes(self):
        command = re.search("`(docker compose up [^`]*)`", (harness.SOURCE / "README.md").read_text())[1]
        subprocess.run(command.split(), cwd=harness.SOURCE, stdin=subprocess.DEVNULL, check=True)
        harness.External("127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183").wait_for_all()
        self.assertIn("world", run("docker", "compose", "exec", "zoo1", "troupe", "cli", "create /hello world; get /hello",
                                   cwd=harness.SOURCE, stdin=subprocess.DEVNULL))


if __name__ == "__main__":
    artifacts.main()
