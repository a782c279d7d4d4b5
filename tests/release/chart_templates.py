"""The chart without a cluster: it passes the linter, refuses bad values, and renders configurations that a node accepts."""

import json
import shutil
import unittest

import yaml

import harness
from artifacts import BUILD, VERSION, run

HELM = shutil.which(BUILD / "helm/bin/helm") or shutil.which("helm")
CHART = harness.SOURCE / "packaging/helm"
ON = {"enabled": True}
EVERYTHING = {
    "replicaCount": 5, "podAntiAffinityPreset": "hard", "zoneSpreadPreset": "hard", "actorPort": ON, "logLevel": "ERROR",
    "auth": {"client": {**ON, "serverUsers": "ann", "serverPasswords": "not-in-the-clear"}},
    "tls": {"client": ON, "quorum": ON, "certManager": {"issuerRef": {"name": "ca"}}},
    "backup": {"to": "s3://bucket/new", "s3Region": "eu-west-1", "credentialsSecret": "a", "encryptionKeySecret": "b", "config": {"every": "6h"}},
    "restore": {"from": "s3://bucket/old", "toZxid": "0x100000001", "drill": True},
    "metrics": {**ON, "serviceMonitor": ON, "prometheusRule": ON, "dashboard": ON},
    "networkPolicy": {"allowSameNamespace": False}, "config": {"log-retain": 5000000}, "commonLabels": {"team": "a"},
}


def render(values, chart=CHART):
    text = run(HELM, "template", "zk", chart, "--values=-", "--kubeconfig=/dev/null", input=json.dumps(values))
    return {(one["kind"], one["metadata"]["name"]): one for one in yaml.safe_load_all(text) if one}


def pod_of(objects, name="zk-troupe"):
    return objects["StatefulSet", name]["spec"]["template"]


@unittest.skipUnless(HELM, "Helm is not installed")
class Templates(harness.CommandTest):
    def effective(self, objects, *options):
        file = self.write(objects["ConfigMap", "zk-troupe"]["data"]["node.conf"])
        return run(harness.EXECUTABLE, "node", f"--config-file={file}", "--print-config", *options)

    def test_the_linter_passes(self):
        for values in {}, EVERYTHING:
            run(HELM, "lint", "--strict", CHART, "--values=-", "--kubeconfig=/dev/null", input=json.dumps(values))

    def test_the_default_is_three_nodes_of_this_version_that_only_their_namespace_reaches(self):
        objects = render({})
        self.assertEqual(self.effective(objects).count("zk-troupe-headless"), 3)
        self.assertEqual(pod_of(objects)["spec"]["containers"][0]["image"], f"troupe:{VERSION}")
        self.assertEqual(yaml.safe_load((CHART / "Chart.yaml").read_text())["version"], VERSION)
        self.assertEqual(objects["NetworkPolicy", "zk-troupe"]["spec"]["ingress"], [
            {"ports": [{"port": 2681}], "from": [{"podSelector": {"matchLabels": pod_of(objects)["metadata"]["labels"]}}]},
            {"ports": [{"port": 2181}], "from": [{"podSelector": {}}]}])

    def test_all_features_fit_together(self):
        objects = render(EVERYTHING)
        effective = self.effective(objects)
        for line in "log-retain = 5000000", "secure-actor-port = 4181", 'enforce-auth-schemes = ["sasl"]', "auto-bootstrap = false":
            self.assertIn(line, effective)
        pod = pod_of(objects)["spec"]
        self.assertEqual({"/etc/troupe-chart/" + text.split("/")[0] for text in effective.split("/etc/troupe-chart/")[1:]}
                         - {mount["mountPath"] for mount in pod["containers"][0]["volumeMounts"]}, set())
        self.assertIn(objects["Certificate", "zk-troupe"]["spec"]["secretName"], json.dumps(pod["volumes"]))
        self.assertNotIn("not-in-the-clear", str(objects))
        self.assertEqual(objects["PrometheusRule", "zk-troupe"]["spec"], yaml.safe_load((harness.SOURCE / "monitoring/alerts.yml").read_text()))
        self.assertTrue(json.loads(objects["ConfigMap", "zk-troupe-dashboard"]["data"]["troupe.json"])["panels"])
        monitor = objects["ServiceMonitor", "zk-troupe"]["spec"]
        service = objects["Service", "zk-troupe-headless"]
        self.assertLessEqual(monitor["selector"]["matchLabels"].items(), service["metadata"]["labels"].items())
        self.assertIn(monitor["endpoints"][0]["port"], [port["name"] for port in service["spec"]["ports"]])

    def test_a_node_accepts_the_servers_to_mirror(self):
        self.assertIn('mirror = "a:2888,b:2888"', self.effective(render({"mirror": {"servers": ["a:2888", "b:2888"]}})))

    def test_text_in_values_stays_text(self):
        odd = '/a "b" {{ c }} $(POD_NAME); #: d'
        objects = render({"backup": {"to": odd}, "restore": {"from": odd}})
        self.assertIn(json.dumps(odd), self.effective(objects))
        self.assertIn("--set=backup={to = %s}" % json.dumps(odd.replace("$", "$$")), pod_of(objects)["spec"]["initContainers"][0]["args"])

    def test_bad_values_are_refused_by_name(self):
        for name, values in {"replicaCount": {"replicaCount": 0}, "quorum": {"auth": {"quorum": ON}}, "serverUsers": {"auth": {"client": ON}},
                             "tls.client has no": {"tls": {"client": ON}}, "restore.from is missing": {"restore": {"toTime": "1h ago"}},
                             "config.members": {"config": {"members": "[]"}}, "persistence": {"persistence": {"enabled": False}},
                             "two sources": {"restore": {"from": "/a"}, "mirror": {"servers": ["a:1"]}}}.items():
            with self.subTest(name):
                self.assertRaisesRegex(AssertionError, name, render, values)

    def test_as_a_subchart_it_has_the_names_of_bitnamis_chart(self):
        shutil.copytree(CHART, self.dir / "charts/troupe")
        self.write(json.dumps({"apiVersion": "v2", "name": "parent", "version": "1.0.0", "dependencies": [
            {"name": "troupe", "version": VERSION, "alias": "zookeeper", "condition": "zookeeper.enabled"}]}), "Chart.yaml")
        objects = render({"zookeeper": ON, "global": {"imageRegistry": "images.example", "imagePullSecrets": ["login"]}}, self.dir)
        self.assertEqual({name for kind, name in objects if kind == "Service"}, {"zk-zookeeper", "zk-zookeeper-headless"})
        pod = pod_of(objects, "zk-zookeeper")["spec"]
        self.assertEqual(pod["containers"][0]["image"], f"images.example/troupe:{VERSION}")
        self.assertEqual(pod["imagePullSecrets"], [{"name": "login"}])


if __name__ == "__main__":
    harness.main()
