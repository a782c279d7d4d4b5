"""Two Helix controllers, and two of Helix's example participants."""

import packages
from application import SESSION_TIMEOUT_MS, Application

PORTS = (7001, 7002)


class Scenario(Application):
    version = "2.0.1"
    work_znodes = r"/work/IDEALSTATES/\d+"

    def install(self):
        self.classpath = packages.javac(packages.maven(f"org.apache.helix:helix-core:{self.version}"), "Driver.java", "HelixDriver.java")

    def start_helix(self, name, main, *arguments):
        self.spawn(name, self.java(f"-Dzk.session.timeout={SESSION_TIMEOUT_MS}", "-Dlog4j2.level=WARN", "org.apache.helix." + main,
                                   "--zkSvr", self.connect, "--cluster", "work", *arguments))

    def start(self):
        self.spawn_driver(self.java("HelixDriver", self.connect))
        self.driver.ask("create", ",".join(f"localhost_{port}" for port in PORTS), timeout_s=120)
        for name in ("controller-1", "controller-2"):
            self.start_helix(name, "controller.HelixControllerMain", "--mode", "STANDALONE", "--controllerName", name)
        for port in PORTS:
            self.start_helix(f"participant-{port}", "examples.ExampleProcess", "--host", "localhost", "--port", port,
                             "--stateModelType", "MasterSlave")

    def own_events(self, server):
        return {"killed-participant": lambda _, work: self.replace(work, f"participant-{PORTS[0]}")}
