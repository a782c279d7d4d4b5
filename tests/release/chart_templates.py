"""The chart without a cluster: it passes the linter, refuses bad values, and renders configurations that a node accepts."""

import http.server
import json
import shutil
import subprocess
import threading
import unittest

import yaml

import harness
from artifacts import BUILD, VERSION, run

HELM = shutil.which(BUILD / "helm/bin/helm") or shutil.which("helm")
CHART = harness.SOURCE / "packaging/helm"
RELEASE = "55266e3e"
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


def released_chart(directory):
    """The chart of the release before this one."""
    run("git", "-C", harness.SOURCE, "archive", f"--output={directory}/chart.tar", RELEASE, "packaging/helm", "monitoring")
    run("tar", "-xf", "chart.tar", cwd=directory)
    return directory / "packaging/helm"


def render(values, chart=CHART, *options):
    text = run(HELM, "template", "zk", chart, "--values=-", "--kubeconfig=/dev/null", *options, input=json.dumps(values))
    return {(one["kind"], one["metadata"]["name"]): one for one in yaml.safe_load_all(text) if one}


def pod_of(objects, name="zk-troupe"):
    return objects["StatefulSet", name]["spec"]["template"]


def container_of(objects):
    return pod_of(objects)["spec"]["containers"][0]


class LookupApi(http.server.BaseHTTPRequestHandler):
    """As much of an API server as `lookup` needs. It has the claims in `server.claims`, and `server.objects` by path."""

    def do_GET(self):
        def resources(version, *kinds):
            return {"groupVersion": version, "resources": [{"name": kind.lower() + "s", "kind": kind, "namespaced": True} for kind in kinds]}
        body = {"/api/v1": resources("v1", "PersistentVolumeClaim", "Service"),
                "/apis/apps/v1": resources("apps/v1", "StatefulSet"),
                "/version": {"major": "1", "minor": "33", "gitVersion": "v1.33.0"},
                "/api": {"versions": ["v1"]},
                "/apis": {"groups": []},
                "/api/v1/namespaces/default/persistentvolumeclaims": {
                    "apiVersion": "v1", "kind": "PersistentVolumeClaimList", "items": [{"metadata": {"name": name}} for name in self.server.claims]},
                **self.server.objects}.get(self.path.partition("?")[0])
        self.send_response(200 if body else 404)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(body or {}).encode())

    def log_message(self, *arguments):
        pass


@unittest.skipUnless(HELM, "Helm is not installed")
class Templates(harness.CommandTest):
    def effective(self, objects, *options):
        text, = (one["value"] for one in container_of(objects)["env"] if one["name"] == "NODE_CONF")
        file = self.write(text.replace("$$", "$") + '\nmembers = [{id = 1, address = "127.0.0.1:2681"}]')
        return run(harness.EXECUTABLE, "node", f"--config-file={file}", "--print-config", *options)

    def test_the_linter_passes(self):
        for values in {}, EVERYTHING:
            run(HELM, "lint", "--strict", CHART, "--values=-", "--kubeconfig=/dev/null", input=json.dumps(values))

    def test_the_default_is_three_nodes_of_this_version_that_only_their_namespace_reaches(self):
        objects = render({})
        self.assertIn("members-from-file = true", self.effective(objects))
        self.assertEqual(objects["ConfigMap", "zk-troupe-members"]["data"]["size"], "3")
        self.assertEqual(pod_of(objects)["spec"]["containers"][0]["image"], f"troupe:{VERSION}")
        self.assertEqual(yaml.safe_load((CHART / "Chart.yaml").read_text())["version"], VERSION)
        self.assertEqual(objects["NetworkPolicy", "zk-troupe"]["spec"]["ingress"], [
            {"ports": [{"port": port} for port in (2681, 2682, 2683, 9141)],
             "from": [{"podSelector": {"matchLabels": pod_of(objects)["metadata"]["labels"]}}]},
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
        plain = odd.replace("$", "")  # A node refuses a path with a variable.
        objects = render({"backup": {"to": plain}, "restore": {"from": odd}})
        self.assertIn(json.dumps(plain), self.effective(objects))
        self.assertIn("--set=backup={to = %s}" % json.dumps(odd.replace("$", "$$")), pod_of(objects)["spec"]["initContainers"][0]["args"])

    def test_labels_and_annotations_become_strings(self):
        given = {"a": False, "b": 5000000, "c": "d"}
        objects = render({"commonLabels": given, "podAnnotations": given,
                          **{key: {"annotations": given} for key in ("service", "serviceAccount", "persistence")}})
        claim, = objects["StatefulSet", "zk-troupe"]["spec"]["volumeClaimTemplates"]
        annotated = pod_of(objects), claim, objects["Service", "zk-troupe"], objects["ServiceAccount", "zk-troupe"]
        for found in pod_of(objects)["metadata"]["labels"], *(one["metadata"]["annotations"] for one in annotated):
            self.assertEqual([found[key] for key in given], ["false", "5000000", "d"])

    def test_null_removes_the_values_that_are_needed_only_for_a_while(self):
        # After --reuse-values, Helm no longer has the default of a value that was set to null, and passes the null on.
        reused = shutil.copytree(CHART, self.dir / "chart")
        defaults = yaml.safe_load((CHART / "values.yaml").read_text())
        (reused / "values.yaml").write_text(json.dumps({key: defaults[key] for key in defaults.keys() - {"restore", "mirror"}}))
        expected = pod_of(render({}))
        for values in ({"restore": None, "mirror": None}, {"restore": dict.fromkeys(defaults["restore"]), "mirror": {"servers": None}},
                       {"config": {"peer-tls-required": None}, "podAnnotations": None, "podLabels": {"a": None}}):
            for chart in CHART, reused:
                with self.subTest(values=values, chart=chart):
                    self.assertEqual(pod_of(render(values, chart)), expected)

    def test_a_single_node_is_marked_as_new_only_if_it_may_bootstrap(self):
        for values, marked in (({"config": None}, True), ({"config": {"auto-bootstrap": True}}, True), ({"config": {"auto-bootstrap": False}}, False),
                               ({"takeOver": True}, False), ({"restore": {"from": "/a"}}, False), ({"mirror": {"servers": ["a:1"]}}, False),
                               ({"backup": {"to": "s3://bucket/prefix"}}, False)):
            with self.subTest(values):
                self.assertEqual("single-node" in render({"replicaCount": 1, **values})["ConfigMap", "zk-troupe-members"]["data"], marked)

    def test_strings_in_config_need_no_quotes(self):
        effective = self.effective(render({
            "config": {"memory": "1GiB", "http-address": "127.0.0.2", "tick": "1s", "log-retain": "7", "ballast": "false", "audit": '"log"',
                       "http-names": '["a"]'}, "backup": {"to": "s3://bucket/a", "config": {"s3-region": "eu-west-1", "keep-for": "48h"}}}))
        for text in ('memory = "1GiB"', 'http-address = "127.0.0.2"', "tick = 1s", "log-retain = 7", "ballast = false", 'audit = "log"',
                     'http-names = ["a"]', 's3-region = "eu-west-1"'):
            self.assertIn(text, effective)

    def test_four_letter_words_may_be_on_several_lines(self):
        self.assertIn('"diag", "conf", "stat"]', self.effective(render({"fourlwCommandsWhitelist": "conf,\nstat\n"})))

    def test_a_demand_for_certificates_needs_a_choice_about_the_port_without_tls(self):
        values = {"tls": {"client": {**ON, "autoGenerated": True, "auth": "need"}}}
        self.assertRaisesRegex(AssertionError, "disableBaseClientPort=true", render, values)
        for closes, port in (True, 0), (False, 2181):
            rendered = render({**values, "service": {"disableBaseClientPort": closes}})
            self.assertIn(f"\nclient-port = {port}\n", self.effective(rendered))

    def test_bad_values_are_refused_by_name(self):
        for name, values in {"replicaCount": {"replicaCount": -1}, "dataLogDir": {"dataLogDir": "/a"}, "serverUsers": {"auth": {"client": ON}},
                             "tls.client has no": {"tls": {"client": ON}}, "restore.from is missing": {"restore": {"toTime": "1h ago"}},
                             "config.members": {"config": {"members": "[]"}}, "needs the volumes": {"takeOver": True, "persistence": {"enabled": False}},
                             "requireSASL": {"jvmFlags": "-Xss1m -Dzookeeper.requireSASL=true"},
                             "image of ZooKeeper": {"image": {"repository": "bitnami/zookeeper"}},
                             "backup.to": {"backup": {"to": "gs://bucket"}}, "restore.from": {"restore": {"from": "bucket/a"}},
                             "two sources": {"restore": {"from": "/a"}, "mirror": {"servers": ["a:1"]}}}.items():
            with self.subTest(name):
                self.assertRaisesRegex(AssertionError, name, render, values)

    def start_api(self):
        """Returns the server, and a function that runs the chart's checks against it."""
        api = http.server.ThreadingHTTPServer(("127.0.0.1", 0), LookupApi)
        api.claims = []
        api.objects = {}
        threading.Thread(target=api.serve_forever, daemon=True).start()
        self.addCleanup(api.server_close)
        self.addCleanup(api.shutdown)
        chart = shutil.copytree(CHART, self.dir / "chart")
        for template in list(chart.glob("templates/*.yaml")):
            if template.name != "checks.yaml":
                template.unlink()

        def check(values):
            run(HELM, "template", "zk", chart, f"--set={values}", "--dry-run=server", "--kubeconfig=/dev/null", "--namespace=default",
                f"--kube-apiserver=http://127.0.0.1:{api.server_port}", env={"HOME": str(self.dir)})
        return api, check

    def test_bitnamis_labels_are_demanded_even_if_its_statefulset_is_gone(self):
        render({"takeOver": True})  # Argo CD sees no cluster, and its values may be those of a finished take-over.
        api, check = self.start_api()
        api.claims = ["data-zk-troupe-0"]
        api.objects = {"/api/v1/namespaces/default/services/zk-troupe-headless": {
            "apiVersion": "v1", "kind": "Service", "metadata": {"labels": {"app.kubernetes.io/component": "zookeeper"}}}}
        self.assertRaisesRegex(AssertionError, "bitnamiLabels: true", check, "takeOver=true")
        check("takeOver=true,bitnamiLabels=true")
        # The chart of 0.5.0 took over without that value.
        api.objects = {"/apis/apps/v1/namespaces/default/statefulsets/zk-troupe": render({})["StatefulSet", "zk-troupe"]}
        check("takeOver=true")

    def test_an_install_that_mounts_none_of_the_old_volumes_is_refused(self):
        api, check = self.start_api()

        def install(size, *suffixes):
            api.claims = [f"data-zk-troupe-{suffix}" for suffix in suffixes]
            check(f"replicaCount={size}")
        self.assertRaisesRegex(AssertionError, "has left data-zk-troupe-1, data-zk-troupe-2: install", install, 1, 1, 2)
        self.assertRaisesRegex(AssertionError, "data-zk-troupe-0 is missing", install, 3, 3, 4)
        install(3, 1, 2)
        install(3, 1, 2, 3, 4)
        install(1, 0, 1, 2)
        install(1, "other-1")

    def test_the_generated_secret_is_kept_when_it_leaves_the_manifest(self):
        self.assertEqual(render({})["Secret", "zk-troupe-peer"]["metadata"]["annotations"],
                         {"helm.sh/resource-policy": "keep", "argocd.argoproj.io/sync-options": "Prune=false"})

    def test_there_are_no_hooks_and_scaling_restarts_no_pod(self):
        objects = render(EVERYTHING)
        self.assertNotIn("helm.sh/hook", str(objects))
        for size in 0, 1:
            self.assertEqual(pod_of(render({**EVERYTHING, "replicaCount": size})), pod_of(objects))

    def test_the_values_of_the_former_chart_keep_their_effect(self):
        # With --reuse-values, the former defaults replace the present ones.
        reused = shutil.copytree(CHART, self.dir / "chart")
        shutil.copy(released_chart(self.dir) / "values.yaml", reused)
        for values in {}, EVERYTHING:
            objects, expected = render(values, reused), render(values)
            self.assertEqual(pod_of(objects), pod_of(expected))
            self.assertEqual(objects["NetworkPolicy", "zk-troupe"], expected["NetworkPolicy", "zk-troupe"])

    def test_the_network_policy_follows_bitnamis_values(self):
        def policy(**values):
            return render({"networkPolicy": values})["NetworkPolicy", "zk-troupe"]["spec"]
        namespace, labelled = {"podSelector": {}}, {"podSelector": {"matchLabels": {"zk-troupe-client": "true"}}}
        closed = policy(allowExternal=False, allowExternalEgress=False, extraEgress=[{"ports": [{"port": 443}]}], ingressNSMatchLabels={"a": "b"})
        self.assertNotIn(namespace, closed["ingress"][1]["from"])
        self.assertEqual(closed["ingress"][1]["from"][1:],
                         [labelled, {"namespaceSelector": {"matchLabels": {"a": "b"}}, "podSelector": {"matchLabels": {}}}])
        self.assertEqual([port["port"] for rule in closed["egress"] for port in rule.get("ports", [])], [53, 53, 443])
        self.assertIn({"to": closed["ingress"][0]["from"]}, closed["egress"])
        self.assertEqual(policy(allowExternal=False, allowSameNamespace=True)["ingress"][1]["from"], [namespace])
        opened = policy(allowExternal=True, allowExternalEgress=True)
        self.assertEqual((opened["ingress"][1], opened["egress"]), ({"ports": [{"port": 2181}]}, [{}]))
        self.assertEqual(policy()["policyTypes"], ["Ingress"])

    def test_the_default_memory_request_and_limit_give_way(self):
        for values, expected in (({"resources": {"requests": {"memory": "1.5Gi"}}}, ["1.5Gi", "1.5Gi"]),
                                 ({"resources": {"requests": {"memory": "1000M"}}}, ["1000M", "1Gi"]),
                                 ({"resources": {"limits": {"memory": "512Mi"}}}, ["512Mi", "512Mi"]),
                                 ({"resourcesPreset": "large"}, ["1Gi", "3Gi"]), ({"resourcesPreset": "micro"}, ["1Gi", "1Gi"])):
            with self.subTest(values):
                resources = container_of(render(values))["resources"]
                self.assertEqual([resources[kind]["memory"] for kind in ("requests", "limits")], expected)

    def test_the_default_cpu_request_gives_way(self):
        for limit, request in ("250m", "250m"), (0.3, "0.3"), ("1200m", "500m"), (2, "500m"):
            self.assertEqual(container_of(render({"resources": {"limits": {"cpu": limit}}}))["resources"]["requests"]["cpu"], request)

    def test_the_settings_of_parent_charts_apply_or_are_named_as_ignored(self):
        values = {"containerPorts": {"client": 2182, "follower": 2888}, "tickTime": 1000, "syncLimit": 7, "maxSessionTimeout": 90000, "heapSize": "1024",
                  "jvmFlags": "-Xss1m -Djute.maxbuffer=4000000", "autopurge": {"purgeInterval": 1},
                  "auth": {"client": {"clientUser": "a"}, "quorum": ON}}
        effective = self.effective(render(values))
        for line in "client-port = 2182", "tick = 1s", "sync-timeout = 7s", "max-session-timeout = 90s", 'max-request-size = "4000000B"':
            self.assertIn(line, effective)
        chart = shutil.copytree(CHART, self.dir / "chart")
        (chart / "templates/notes.yaml").write_text(
            'kind: Notes\nmetadata: {name: a}\ntext: {{ include (print .Template.BasePath "/NOTES.txt") . | toJson }}')
        for text in "heapSize, jvmFlags, autopurge", "auth.quorum is ignored", "clientPassword are ignored":
            self.assertIn(text, render(values, chart)["Notes", "a"]["text"])

    def test_the_rules_of_a_platform_apply(self):
        objects = render({
            **EVERYTHING, "commonAnnotations": {"owner": "a"}, "sidecars": [{"name": "{{ .Release.Name }}"}], "initContainers": [{"name": "b"}],
            "extraDeploy": [{"kind": "Extra", "metadata": {"name": "{{ .Release.Name }}", "annotations": {"owner": "a"}}}],
            "service": {"type": "LoadBalancer", "loadBalancerSourceRanges": ["192.0.2.0/24"]}, "livenessProbe": {"failureThreshold": 9},
            "startupProbe": {"enabled": False}, "persistence": {"enabled": False}, "metrics": {**ON, "serviceMonitor": {**ON, "namespace": "c"}},
        }, CHART, "--api-versions=security.openshift.io/v1", "--namespace=d")
        self.assertEqual({one["metadata"]["annotations"]["owner"] for one in objects.values()}, {"a"})
        self.assertIn(("Extra", "zk"), objects)
        pod = pod_of(objects)["spec"]
        self.assertEqual([one["name"] for one in pod["initContainers"] + pod["containers"]], ["b", "restore", "troupe", "zk"])
        self.assertEqual(pod["securityContext"], {"fsGroupChangePolicy": "OnRootMismatch"})
        self.assertIn({"name": "data", "emptyDir": {}}, pod["volumes"])
        self.assertNotIn("volumeClaimTemplates", objects["StatefulSet", "zk-troupe"]["spec"])
        self.assertEqual(container_of(objects)["livenessProbe"]["failureThreshold"], 9)
        self.assertNotIn("startupProbe", container_of(objects))
        self.assertEqual(objects["Service", "zk-troupe"]["spec"]["loadBalancerSourceRanges"], ["192.0.2.0/24"])
        monitor = objects["ServiceMonitor", "zk-troupe"]
        self.assertEqual((monitor["metadata"]["namespace"], monitor["spec"]["namespaceSelector"]), ("c", {"matchNames": ["d"]}))

    def test_a_rollback_to_bitnamis_chart_leaves_the_pods_to_its_services_and_cannot_replace_them(self):
        bitnami = {"app.kubernetes.io/name": "zookeeper", "app.kubernetes.io/instance": "zk", "app.kubernetes.io/component": "zookeeper"}
        objects = render({"nameOverride": "zookeeper", "bitnamiLabels": True, "metrics": {**ON, "serviceMonitor": ON}})
        labels = pod_of(objects, "zk-zookeeper")["metadata"]["labels"]
        self.assertLessEqual(bitnami.items(), labels.items())
        self.assertNotEqual(objects["StatefulSet", "zk-zookeeper"]["spec"]["selector"]["matchLabels"], bitnami)
        self.assertEqual([name for kind, name in objects if kind == "NetworkPolicy"], ["zk-zookeeper-nodes"])
        metrics = objects["Service", "zk-zookeeper-metrics"]
        self.assertEqual(metrics["metadata"]["annotations"]["prometheus.io/scrape"], "true")
        self.assertLessEqual(metrics["spec"]["selector"].items(), labels.items())
        monitored = objects["ServiceMonitor", "zk-zookeeper"]["spec"]["selector"]["matchLabels"].items()
        self.assertEqual([name for (kind, name), one in objects.items() if kind == "Service" and monitored <= one["metadata"]["labels"].items()],
                         ["zk-zookeeper-headless"])

    def test_a_hung_node_is_killed_soon_and_updates_are_rolling(self):
        objects = render({})
        self.assertEqual(container_of(objects)["livenessProbe"]["terminationGracePeriodSeconds"], 10)
        self.assertEqual(objects["StatefulSet", "zk-troupe"]["spec"]["updateStrategy"], {"type": "RollingUpdate"})

    def test_as_a_subchart_it_has_the_names_of_bitnamis_chart(self):
        shutil.copytree(CHART, self.dir / "charts/troupe")
        self.write(json.dumps({"apiVersion": "v2", "name": "parent", "version": "1.0.0", "dependencies": [
            {"name": "troupe", "version": VERSION, "alias": "zookeeper", "condition": "zookeeper.enabled"}]}), "Chart.yaml")
        objects = render({"zookeeper": ON, "global": {"imageRegistry": "images.example", "imagePullSecrets": ["login"]}}, self.dir)
        self.assertEqual({name for kind, name in objects if kind == "Service"}, {"zk-zookeeper", "zk-zookeeper-headless"})
        pod = pod_of(objects, "zk-zookeeper")["spec"]
        self.assertEqual(pod["containers"][0]["image"], f"images.example/troupe:{VERSION}")
        self.assertEqual(pod["imagePullSecrets"], [{"name": "login"}])


class PodScript(harness.CommandTest):
    """The functions of troupe-pod. Shell functions stand for the other pods."""

    def call(self, commands):
        functions = (harness.SOURCE / "packaging/container/troupe-pod").read_text().partition("\ncommand=${1:-}")[0]
        functions = functions.replace("/var/lib/troupe", str(self.dir)).replace("/etc/troupe-chart/config", str(self.dir))
        done = subprocess.run(["timeout", "30", "bash", "-c", f"{functions}\ntroupe() {{ {harness.EXECUTABLE} \"$@\"; }}\n{commands}"],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        return done.returncode, done.stdout

    def importer(self, *ranks, variables=""):
        return self.call(f"ranks=(- {' '.join(ranks)}) size={len(ranks)} id=1 {variables}\n"
                         'announced() { echo "${ranks[$1]}"; }; choose_importer; echo $importer')

    def test_a_take_over_goes_on_while_a_majority_of_zookeepers_files_is_intact(self):
        (self.dir / "data/version-2").mkdir(parents=True)
        self.write("not a transaction log, and long enough for one", "data/version-2/log.1")
        self.assertRegex(self.call("id=1; read_rank; echo $rank")[1], "(?s)cannot be imported.*log.1.*\ncorrupt\n$")
        older, newer = "00000001-0000000100000001-txns-02", "00000001-0000000100000002-txns-03"
        self.assertEqual(self.importer("corrupt", older, newer), (0, "3\n"))
        self.assertIn("corrupt in 2 of 3 volumes", self.importer("corrupt", "corrupt", newer)[1])

    def test_a_take_over_without_any_transaction_log_needs_the_operators_word(self):
        ranks = "none", "00000001-0000000100000000-snap-02"
        self.assertIn("TAKE_OVER_WITHOUT_LOG=true", self.importer(*ranks)[1])
        self.assertEqual(self.importer(*ranks, variables="TAKE_OVER_WITHOUT_LOG=true"), (0, "2\n"))

    def test_a_fenced_pod_is_not_held(self):
        for node, expected in (2, "left\n"), (1, "held\n"):
            self.assertEqual(self.call(f"id=2 size=3; probe() {{ echo 'critical [node-fenced]: node {node} does not serve'; }}\n"
                                       "announce() { echo held; exit; }; hold; echo left"), (0, expected))

    def test_no_pod_is_held_on_the_way_back_to_zookeeper(self):
        self.assertEqual(self.call("id=2 size=3; probe() { [[ $2 != *verbose ]] || echo 'critical [migration-hold]: '; }\n"
                                   "announce() { echo held; exit; }; hold; echo left"), (0, "left\n"))

    def test_a_node_keeps_its_directory_when_that_gets_an_export(self):
        (self.dir / "data/version-2").mkdir(parents=True)
        self.assertEqual(self.call("echo $data"), (0, f"{self.dir}/troupe\n"))
        self.write("", "data/identity")
        self.assertEqual(self.call("id=2; read_rank; echo $data $rank"), (0, f"{self.dir}/data none\n"))

    def test_every_pod_that_stays_removes_the_dropped_members(self):
        self.write("3", "size")
        for node, expected in (2, "removes\n"), (4, ""):
            self.assertEqual(self.call(f"id={node} size=3 rounds=1; sleep() {{ ((rounds--)); }}; remove_dropped_members() {{ echo removes; }}\n"
                                       "follow_mounted_files ''")[1], expected)


if __name__ == "__main__":
    harness.main()
