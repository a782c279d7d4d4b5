"""The arm64 archive under qemu-user, beside native nodes. Emulation does not test Arm's memory ordering."""

import shutil

import artifacts
import harness
from artifacts import VERSION, run


class Arm64(harness.EnsembleTest):
    # qemu-user cannot map the default of 64 GiB.
    settings = {"snapshot-distance": "100", "map-size": '"1GiB"'}

    def test_both_architectures_serve_together_and_open_each_others_data(self):
        bundle = artifacts.scratch()
        run("tar", "xf", artifacts.artifact(f"troupe-{VERSION}-linux-aarch64.tar.gz"), "--strip-components=1", "-C", bundle)
        launcher = bundle / "bin/troupe"
        # The kernel would need binfmt_misc to start the emulator by itself.
        launcher.write_text(launcher.read_text().replace("\nexec ", "\nexec qemu-aarch64 "))
        nodes = self.ensemble
        nodes.wait_for_all()
        for number, (executable, wiped) in enumerate([(launcher, False), (launcher, True), (harness.EXECUTABLE, False)]):
            writer = self.client(3, timeout=30)
            for index in range(150):
                writer.create(f"/data/{number}-{index}", bytes(range(256)) * index, makepath=True)
            written = harness.tree_through(writer, "/data")
            harness.close_client(writer)
            run(harness.EXECUTABLE, "down", "--dir=" + nodes.directory, "--node=3")
            run(harness.EXECUTABLE, "check", "--data=" + nodes.data(3))
            if wiped:
                shutil.rmtree(nodes.data(3))
            with open(nodes.path(3, "log"), "ab") as log:
                self.addCleanup(nodes.spawn(3, log, str(executable)).kill)
            nodes.wait_for_all()
            harness.wait_until(lambda: harness.run("transfer-leader", "--node=3", "--dir=" + nodes.directory)[0] == 0, "node 3 leads")
            for node in 1, 3:
                self.assertEqual(harness.tree_through(self.client(node, timeout=30), "/data"), written)
        nodes.server_log(3).assert_lacks("damaged")


if __name__ == "__main__":
    artifacts.main()
