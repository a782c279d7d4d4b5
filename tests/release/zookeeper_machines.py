"""Installs Apache ZooKeeper on machines with systemd, as its users do."""

import zoo_servers
from systemd_machines import WORKSTATION

JAVA_FLAGS = " ".join(zoo_servers.JAVA[1:])
SASL_USER, SASL_PASSWORD = "kafka", "kafka-secret"
MAX_BUFFER = 3_000_000
# As in Kafka's settings, there is no admin server, and `srvr` is the only four-letter word.
ARCHIVE_LINES = """dataDir=/opt/zookeeper/data
dataLogDir=/mnt/disk/zookeeper
clientPort=2181
secureClientPort=2281
admin.enableServer=false
serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
sslQuorum=true
""" + "".join(f"{prefix}.keyStore.location=/opt/zookeeper/conf/server.p12\n{prefix}.keyStore.password=store-secret\n"
              f"{prefix}.trustStore.location=/opt/zookeeper/conf/ca.pem\n" for prefix in ("ssl", "ssl.quorum"))
START_SCRIPT = f"""#!/bin/sh
exec java {JAVA_FLAGS} $KAFKA_OPTS -cp '/opt/zookeeper/lib/*' org.apache.zookeeper.server.quorum.QuorumPeerMain "$1"
"""
# Only the unit demands a login.
ZOOKEEPER_UNIT = f"""[Service]
User=zookeeper
Environment="KAFKA_OPTS=-Djava.security.auth.login.config=/opt/zookeeper/conf/jaas.conf \\
  -Dzookeeper.sessionRequireClientSASLAuth=true -Djute.maxbuffer={MAX_BUFFER}"
ExecStart=/opt/zookeeper/bin/start /opt/zookeeper/conf/zoo.cfg
Restart=on-failure
SuccessExitStatus=143

[Install]
WantedBy=multi-user.target
"""
# Each machine's broker requires ZooKeeper in another way: by its name, by its alias, and by a link in `kafka.service.requires`.
BROKER_REQUIREMENTS = {1: "Requires=zookeeper.service", 2: "Requires=zk.service", 3: ""}
BROKER_UNIT = """[Unit]
{}
After=zookeeper.service

[Service]
ExecStart=/bin/sleep infinity

[Install]
WantedBy=multi-user.target
"""
INSTALL_ARCHIVE = f"""
useradd --system --user-group zookeeper
cd /opt/zookeeper
mkdir lib /mnt/disk/zookeeper
cp {" ".join(zoo_servers.JARS)} lib
openssl pkcs12 -export -in conf/server.pem -out conf/server.p12 -passout pass:store-secret
rm conf/server.pem
chmod 600 conf/*
chmod +x bin/start
chown -R zookeeper: . /mnt/disk/zookeeper
ln -s zookeeper.service /etc/systemd/system/zk.service
systemctl enable /opt/zookeeper/zookeeper.service kafka
systemctl start zookeeper kafka
"""


def zoo_cfg(machines, nodes, lines):
    servers = "".join(f"server.{node}={machines.hosts[node]}:2888:3888\n" for node in nodes)
    return ("tickTime=2000\ninitLimit=10\nsyncLimit=5\npreAllocSize=256\nmaxSessionTimeout=120000\n"
            f"DigestAuthenticationProvider.superDigest={zoo_servers.SUPER_DIGEST}\n{lines}{servers}")


def install_debian(machines, nodes=None, lines=""):
    """Debian's packages, whose unit systemd generates from an init script."""
    nodes = nodes or machines.nodes
    for node in nodes:
        machines.sh(node, "dpkg --unpack /packages/zookeeper*.deb && dpkg --configure zookeeper")
        machines.write(node, "/etc/zookeeper/conf/zoo.cfg", zoo_cfg(machines, nodes, f"dataDir=/var/lib/zookeeper\nclientPort=2181\n{lines}"))
        machines.write(node, "/etc/zookeeper/conf/myid", f"{node}\n")
        machines.sh(node, "chown -R zookeeper /etc/zookeeper/conf/")  # With reconfig, ZooKeeper rewrites its configuration.
        machines.sh(node, f"""echo 'JAVA_OPTS="{JAVA_FLAGS}"' >> /etc/zookeeper/conf/environment && dpkg --configure zookeeperd""")
    machines.wait_for_all(nodes)


def make_certificates(machines):
    """One for each machine and one for the clients, in the workstation's folder `certs`."""
    machines.sh(WORKSTATION, f"troupe certs --dir=certs --server-auth {' '.join(machines.hosts.values())} app")
    return machines.home / "certs"


def install_archive(machines):
    """The layout of ZooKeeper's archive, with Debian's jars. It has a linked unit, TLS, SASL, a disk for the log, and a dependent unit."""
    certificates = make_certificates(machines)
    for node, host in machines.hosts.items():
        files = {
            "/opt/zookeeper/conf/zoo.cfg": zoo_cfg(machines, machines.nodes, ARCHIVE_LINES),
            "/opt/zookeeper/conf/jaas.conf": jaas_section("Server", f'user_{SASL_USER}="{SASL_PASSWORD}"'),
            "/opt/zookeeper/conf/server.pem": (certificates / f"{host}.pem").read_text(),
            "/opt/zookeeper/conf/ca.pem": (certificates / "ca.pem").read_text(),
            "/opt/zookeeper/bin/start": START_SCRIPT,
            "/opt/zookeeper/data/myid": f"{node}\n",
            "/opt/zookeeper/zookeeper.service": ZOOKEEPER_UNIT,
            "/etc/systemd/system/kafka.service": BROKER_UNIT.format(BROKER_REQUIREMENTS[node]),
        }
        for path, text in files.items():
            machines.write(node, path, text)
        machines.sh(node, INSTALL_ARCHIVE)
        if not BROKER_REQUIREMENTS[node]:
            machines.sh(node, "systemctl add-requires kafka.service zookeeper.service")
    machines.wait_for_all()


def jaas_section(name, options):
    return f"{name} {{\n  org.apache.zookeeper.server.auth.DigestLoginModule required {options};\n}};\n"
