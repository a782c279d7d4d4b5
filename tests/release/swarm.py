"""A stack for the official image on a Swarm of one machine, which publishes a service's name only once it is healthy."""

import time

import artifacts
import engine
from engine import attempt, docker

# The engine runs the first health check after ten seconds, and a task may start late.
PATIENCE_S = 180


def setUpModule():
    engine.start_daemon()
    engine.load_packed_image()


class Swarm(engine.DockerTest):
    def test_the_ensemble_forms(self):
        docker("swarm", "init", "--advertise-addr=127.0.0.1")
        self.addCleanup(docker, "swarm", "leave", "--force")
        servers = " ".join(f"server.{n}=zoo{n}:2888:3888;2181" for n in (1, 2, 3))
        self.write_services({f"zoo{n}": {"image": "troupe", "hostname": f"zoo{n}", "environment": {"ZOO_MY_ID": n, "ZOO_SERVERS": servers}}
                             for n in (1, 2, 3)})
        docker("stack", "deploy", "--resolve-image=never", f"--compose-file={self.dir}/compose.yaml", "zk")
        deadline = time.monotonic() + PATIENCE_S
        while len(self.serving()) < 3:
            self.assertLess(time.monotonic(), deadline, docker("stack", "ps", "--no-trunc", "zk"))
            time.sleep(1)
        self.assertEqual(len(docker("stack", "ps", "--quiet", "zk").split()), 3, "Swarm has replaced a task")

    def serving(self):
        return [one for one in docker("ps", "--quiet").split() if attempt("exec", one, "zkServer.sh", "status")[0] == 0]


if __name__ == "__main__":
    artifacts.main()
