"""An ensemble whose links are open gets TLS, one node after the other, while clients write; then nobody without a good certificate is linked."""

import harness
from runbook import Runbook
from workload import Workload, check_trees_are_equal


class LinkTls(harness.EnsembleTest):
    processes = True

    def certificates(self, folder, *names):
        self.ensemble.tool("certs", "--dir=" + self.ensemble.directory + "/" + folder, "--server-auth", *names)

    def restart_with(self, node, settings):
        self.ensemble.configure(node, settings)
        self.ensemble.kill(node)
        self.ensemble.restart(node)

    def wait_for_refusal(self, why):
        self.ensemble.server_log().wait_for(why)

    def test_an_open_ensemble_is_secured_node_by_node_under_writes(self):
        self.certificates("certs", "127.0.0.1", "app")
        self.certificates("foreign", "127.0.0.1")
        client = self.client()
        session = client.client_id[0]
        page = Runbook("security.md", "TLS", self.ensemble.directory, {"/etc/troupe": "../certs", "zoo1": "127.0.0.1"})
        ours = page.settings()
        with Workload(self.ensemble, self.client(), self.place(client)) as work:
            work.wait_for_progress()
            work.restart_each({**ours, **page.settings("peer-tls-required")})
            work.restart_each({"peer-tls-required": None})
        work.check_writers()
        work.check(check_trees_are_equal(self))
        self.assertEqual(client.client_id[0], session)
        last_links = [line for line in self.ensemble.server_log(3).flushed().splitlines() if line.endswith((" is up", " is up, with TLS"))][-2:]
        self.assertEqual([line.endswith("with TLS") for line in last_links], [True, True], last_links)

        stranger = self.ensemble.followers()[0]
        for settings, why in (
                ({"peer-tls-certificate": '"../certs/app.pem"'}, "and its certificate is for app (peer-tls-certificate)"),
                ({"peer-tls-certificate": '"../foreign/127.0.0.1.pem"'}, "its certificate is not accepted: "),
                ({"peer-tls-certificate": '"../certs/127.0.0.1.pem"', "peer-tls-ca": '"../foreign/ca.pem"'},
                 "the remote side does not accept the local certificate: ")):
            self.restart_with(stranger, settings)
            self.wait_for_refusal(why)
            self.assertEqual(self.ensemble.mode(stranger), "")
        self.restart_with(stranger, ours)
        self.ensemble.wait_for_all()

        name = self.ensemble.path(stranger, "node.conf")
        with open(name) as f:
            lines = f.readlines()
        with open(name, "w") as f:
            f.writelines(line for line in lines if not line.startswith(("peer-tls-certificate", "peer-tls-ca")))
        self.restart_with(stranger, {})
        self.wait_for_refusal("the peer does not use TLS, but this node requires it (peer-tls-certificate)" if stranger == 3 else
                              "the peer uses TLS, but this node has no peer-tls-certificate")
        self.assertEqual(self.ensemble.mode(stranger), "")
        client.sync("/")


if __name__ == "__main__":
    harness.main()
