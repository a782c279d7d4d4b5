"""restore and recover with the file of a node that has got its members by a flag."""
import harness
from zookeeper_node import ZooCfgTest


class ContradictedFile(ZooCfgTest):
    def test_a_member_is_not_taken_for_a_standalone_node(self):
        base = harness.free_ports(2)
        members = ", ".join(f'{{id = {i + 1}, address = "127.0.0.1:{base + 500 + i}"}}' for i in (0, 1))
        (self.dir / "backups").mkdir()
        files = [self.write(f'[troupe]\nid = {i + 1}\ndata-dir = "{self.dir}/data-{i}"\nclient-address = "127.0.0.1"\nclient-port = {base + i}\n'
                            f'backup = {{to = "{self.dir}/backups"}}\n', f"{i}.conf") for i in (0, 1)]
        nodes = [self.launch([harness.EXECUTABLE, "node", f"--config-file={file}", f"--set=members=[{members}]", "--new"]) for file in files]
        self.wait_until_serving(nodes[0], base)
        harness.wait_until((self.dir / "data-0/members").exists, "the node has stored its members")
        for is_running in True, False:
            for command in ["restore", "--replace"], ["recover"]:
                self.assert_refused(harness.run(*command, f"--config-file={files[0]}", "--yes"), "has no `members`", f"--as-started={self.dir}/data-0")
            if is_running:
                nodes[0].kill()
                nodes[0].wait()
        self.assertEqual(list(self.dir.glob("data-0/before-*")), [])


harness.main()
