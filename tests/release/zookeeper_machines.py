"""Installs Apache ZooKeeper on machines with systemd, as its users do."""

import zoo_servers

JAVA_FLAGS = " ".join(zoo_servers.JAVA[1:])


def zoo_cfg(machines, nodes, lines):
    servers = "".join(f"server.{node}={machines.hosts[node]}:2888:3888\n" for node in nodes)
    return ("tickTime=2000\ninitLimit=10\nsyncLimit=5\npreAllocSize=256\nmaxSessionTimeout=120000\n4lw.commands.whitelist=srvr,mntr,conf,cons\n"
            f"DigestAuthenticationProvider.superDigest={zoo_servers.SUPER_DIGEST}\n{lines}{servers}")


def install_debian(machines, nodes=None, lines=""):
    """Debian's packages, whose unit systemd generates from an init script."""
    nodes = nodes or machines.nodes
    for node in nodes:
        machines.sh(node, "dpkg --unpack /packages/zookeeper*.deb && dpkg --configure zookeeper")
        machines.write(node, "/etc/zookeeper/conf/zoo.cfg", zoo_cfg(machines, nodes, f"dataDir=/var/lib/zookeeper\nclientPort=2181\n{lines}"))
        machines.write(node, "/etc/zookeeper/conf/myid", f"{node}\n")
        machines.sh(node, f"""echo 'JAVA_OPTS="{JAVA_FLAGS}"' >> /etc/zookeeper/conf/environment && dpkg --configure zookeeperd""")
    machines.wait_for_all(nodes)
