"""What `--secure` changes: the servers have TLS on every port, and admit only clients with a certificate of their CA.

Each run is a process of its own. Its environment names the client's files, for the rig, for `troupe` and for the client programs.
"""

import os
import pathlib
import shutil
import ssl
import subprocess

CA, CERTIFICATE = "TROUPE_TLS_CA", "TROUPE_TLS_CERTIFICATE"


def _write_certificate(file: pathlib.Path, *options: str) -> None:
    """The key goes into the same file."""
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                    "-subj", "/CN=" + file.stem, "-keyout", file, "-out", file, *options], check=True, capture_output=True)


def create_certificates(directory: pathlib.Path) -> None:
    """Troupe's executable has no part in it, because a control must not depend on that."""
    directory.mkdir()
    _write_certificate(directory / "issuer.pem", "-addext", "keyUsage=keyCertSign")
    subprocess.run(["openssl", "x509", "-in", directory / "issuer.pem", "-out", directory / "ca.pem"], check=True)
    issued = ("-CA", str(directory / "issuer.pem"), "-addext", "basicConstraints=critical,CA:FALSE")
    # Java's client verifies the name to which the address resolves.
    _write_certificate(directory / "node.pem", *issued, "-addext", "subjectAltName=IP:127.0.0.1,DNS:localhost")
    _write_certificate(directory / "app.pem", *issued)
    for path in (directory, directory / "app.pem"):
        shutil.chown(path, "nobody")  # Patroni cannot run as root.
    os.environ.update({CA: str(directory / "ca.pem"), CERTIFICATE: str(directory / "app.pem")})


def forget_certificates() -> None:
    """The caller's own variables must not turn on TLS in a run without `--secure`."""
    for name in (CA, CERTIFICATE):
        os.environ.pop(name, None)


def is_on() -> bool:
    return CA in os.environ


def zoo_cfg() -> str:
    ca = pathlib.Path(os.environ[CA])
    stores = "".join(f"{prefix}.keyStore.location={ca.with_name('node.pem')}\n{prefix}.trustStore.location={ca}\n"
                     for prefix in ("ssl", "ssl.quorum"))
    return (stores + "sslQuorum=true\nserverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory\n"
            "ssl.enabledProtocols=TLSv1.2,TLSv1.3\n"  # Kafka offers only TLS 1.2.
            "enforce.auth.enabled=true\nenforce.auth.schemes=x509\n")


def context() -> ssl.SSLContext:
    result = ssl.create_default_context(cafile=os.environ[CA])
    result.load_cert_chain(os.environ[CERTIFICATE])
    return result


def kazoo_options() -> dict[str, object]:
    if not is_on():
        return {}
    return {"use_ssl": True, "ca": os.environ[CA], "certfile": os.environ[CERTIFICATE], "keyfile": os.environ[CERTIFICATE]}


def patroni_settings() -> dict[str, object]:
    if not is_on():
        return {}
    return {"use_ssl": True, "cacert": os.environ[CA], "cert": os.environ[CERTIFICATE], "key": os.environ[CERTIFICATE]}


def java_flags() -> list[str]:
    """ZooKeeper's client reads these properties, whichever application contains it."""
    if not is_on():
        return []
    return ["-Dzookeeper.client.secure=true", "-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
            "-Dzookeeper.ssl.keyStore.location=" + os.environ[CERTIFICATE], "-Dzookeeper.ssl.trustStore.location=" + os.environ[CA]]
