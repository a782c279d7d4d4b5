"""zoo.cfg is edited, and the servers are restarted."""

import harness
from scenario import Scenario


class EditedFiles(Scenario):
    def test_a_rolling_restart_applies_a_setting_and_keeps_sessions(self):
        ensemble = self.ensemble()
        client = self.client(ensemble)
        client.create("/app/alive", ephemeral=True, makepath=True)
        session = client.client_id
        ensemble.lines += "maxSessionTimeout=77000\n"
        ensemble.reset_configuration()
        ensemble.rolling_restart()
        for address in ensemble.addresses:
            self.assertIn("maxSessionTimeout=77000\n", harness.four_letter_word(address, "conf"))
        self.assertEqual(ensemble.wait_for(lambda: client.client_id, "the client has reconnected"), session)
        self.assert_children(ensemble, "/app", ["alive"])


if __name__ == "__main__":
    harness.main()
