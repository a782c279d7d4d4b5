"""What the .deb and the RPM have in common, on a machine with systemd."""

import throwing_plugin


class ServicePackage:
    """A subclass is a MachinesTest that has install(), upgrade(), failing_upgrade(), finish_upgrade() and remove()."""

    def main_pid(self, node=1):
        return self.machines.unit_property(node, "troupe", "MainPID")

    def start_service(self):
        self.boot("zoo1")
        self.install()
        self.assertEqual(self.machines.unit_property(1, "troupe", "ActiveState"), "inactive")
        self.sh(1, "systemctl enable --now troupe")
        self.wait_until_serving()

    def wait_until_serving(self):
        self.machines.wait_for_output(1, "systemctl status --lines=0 troupe", "leading epoch")

    def test_a_plugin_of_gcc_16_passes_the_check_and_throws(self):
        self.boot("zoo1")
        self.install()
        throwing_plugin.copy_to(self.machines.share)
        self.sh(1, """echo 'plugins = ["/share/throwing.so"]' >> /etc/troupe/node.conf""")
        self.assertIn("would start", self.sh(1, "umask 077 && troupe node --check"))
        self.sh(1, "systemctl start troupe")
        self.wait_until_serving()
        self.sh(1, throwing_plugin.CALL.format(cli="troupe cli"))

    def test_an_upgrade_restarts_the_service_and_keeps_its_configuration_and_data(self):
        self.start_service()
        self.sh(1, "sed -i 's/^; client-port = 2181/client-port = 2182/' /etc/troupe/node.conf && systemctl restart troupe")
        shell = "troupe cli -server 127.0.0.1:2182"
        self.wait_until_serving()
        self.sh(1, f"{shell} create /a kept")
        before = self.main_pid()
        self.upgrade()
        self.assertNotIn(self.main_pid(), ("0", before))
        self.wait_until_serving()
        self.assertIn("kept", self.sh(1, f"{shell} get /a"))
        self.machines.reboot()
        self.wait_until_serving()
        self.assertIn("kept", self.sh(1, f"{shell} get /a"))
        self.sh(1, "systemctl stop troupe")
        self.assertEqual(self.machines.unit_property(1, "troupe", "Result"), "success")
        self.sh(1, "systemctl start troupe")
        self.remove()
        self.sh(1, "pgrep --uid troupe", succeeds=False)
        self.sh(1, "test ! -e /usr/bin/troupe && test -e /var/lib/troupe/identity")

    def test_an_upgrade_does_not_stop_a_node_that_would_not_start(self):
        self.start_service()
        before = self.main_pid()
        self.sh(1, "echo 'no-such-key = 1' >> /etc/troupe/node.conf")
        self.assertRegex(self.failing_upgrade(), "(?s)no-such-key.*the node was not restarted.*To go back")
        self.assertEqual(self.main_pid(), before)
        self.sh(1, "troupe cli create /still-served && sed -i /no-such-key/d /etc/troupe/node.conf")
        self.finish_upgrade()
        self.assertNotIn(self.main_pid(), ("0", before))

    def test_an_upgrade_reports_a_start_that_fails_after_the_check(self):
        self.start_service()
        self.machines.write(1, "/etc/systemd/system/troupe.service.d/test.conf", "[Service]\nExecStartPre=/bin/false\n")
        self.assertRegex(self.failing_upgrade(), "(?s)the node would start.*the node has not started.*To go back")
