"""Two SolrCloud nodes with a replica each. A piece of work is an alias, which the overseer creates, and a document that is sent to it."""

import io
import json
import zipfile

import packages
from application import SESSION_TIMEOUT_MS, Application, http

PORTS = (8981, 8982)
SOLR_XML = """<solr><solrcloud><str name="host">127.0.0.1</str><int name="hostPort">%d</int>
<int name="zkClientTimeout">%d</int><int name="leaderVoteWait">10000</int></solrcloud><metrics enabled="false"/></solr>"""
CONFIGSET = {
    "solrconfig.xml": """<config><luceneMatchVersion>9.0</luceneMatchVersion><schemaFactory class="ClassicIndexSchemaFactory"/>
<updateHandler class="solr.DirectUpdateHandler2"><updateLog/></updateHandler>
<requestHandler name="/select" class="solr.SearchHandler"/></config>""",
    "schema.xml": """<schema name="work" version="1.6"><uniqueKey>id</uniqueKey>
<fieldType name="string" class="solr.StrField"/><fieldType name="long" class="solr.LongPointField" docValues="true"/>
<field name="id" type="string"/><field name="_version_" type="long"/></schema>"""}


class Scenario(Application):
    version = "10.1.0"
    work_znodes = r"/aliases\.json"

    def install(self):
        self.classpath = packages.javac(packages.maven(f"org.apache.solr:solr-core:{self.version}",
                                                       f"org.apache.solr:solr-test-framework:{self.version}"), "SolrNode.java")

    def request(self, path, data=None, **options):
        try:
            return json.loads(http(f"http://127.0.0.1:{PORTS[0]}/solr/{path}", data, **options))
        except OSError:
            return json.loads(http(f"http://127.0.0.1:{PORTS[1]}/solr/{path}", data, **options))

    def collections(self, action):
        return self.request("admin/collections?action=" + action)

    def start(self):
        for port in PORTS:
            home = self.file(f"solr-{port}/solr.xml", SOLR_XML % (port, SESSION_TIMEOUT_MS)).parent
            self.spawn(f"solr-{port}", self.java(f"-DzkHost={self.connect}", f"-Dsolr.install.dir={home}", f"-Dsolr.log.dir={home}",
                                                 "SolrNode", home, port, heap_mib=300))
        self.wait_for(lambda: len(self.collections("CLUSTERSTATUS")["cluster"]["live_nodes"]) == 2, "both nodes are live")
        archive = io.BytesIO()
        with zipfile.ZipFile(archive, "w") as files:
            for name, text in CONFIGSET.items():
                files.writestr(name, text)
        self.request("admin/configs?action=UPLOAD&name=work", archive.getvalue(), content_type="application/octet-stream")
        self.collections("CREATE&name=work&numShards=1&replicationFactor=2&collection.configName=work")

    def write(self, number):
        self.collections(f"CREATEALIAS&name=work-{number}&collections=work")
        self.request(f"work-{number}/update?commit=true", json.dumps([{"id": str(number)}]))

    def read(self):
        aliases = self.collections("LISTALIASES")["aliases"]
        documents = self.request("work/select?q=*:*&rows=10000")["response"]["docs"]
        return [int(document["id"]) for document in documents if "work-" + document["id"] in aliases]

    def live_replica_states(self):
        cluster = self.collections("CLUSTERSTATUS")["cluster"]
        replicas = cluster["collections"]["work"]["shards"]["shard1"]["replicas"].values()
        return [one["state"] for one in replicas if one["node_name"] in cluster["live_nodes"]]

    def is_redundant(self):
        return self.live_replica_states() == ["active", "active"]

    def active(self):
        assert all(state == "active" for state in self.live_replica_states()), "a replica is recovering"
        return "solr-" + self.collections("OVERSEERSTATUS")["leader"].removeprefix("127.0.0.1:").removesuffix("_solr")

    def own_events(self, server):
        # Solr sends the four-letter words of that page without TLS.
        return {} if self.is_secure else {"status-page": self.show_status}

    def show_status(self, _, work):
        status = self.request("admin/zookeeper/status")["zkStatus"]
        assert (status["status"], status["mode"], status["ensembleSize"]) == ("green", "ensemble", 3), status
