"""The services of public_services.yaml, and the files that they mount at /certs."""

import subprocess

import yaml

import harness

PASSWORD = "hunter2"


def cases(certs="/certs"):
    """Yields the name, the services by their names, and the test's own keys."""
    text = (harness.SOURCE / "tests/support/public_services.yaml").read_text().replace("/certs", str(certs))
    servers = {n: yaml.safe_load(text.replace("{n}", str(n))) for n in (1, 2, 3)}
    for name, first in servers[1].items():
        own = {key: first[key] for key in ("servers", "config", "needs") if key in first}
        yield name, {f"zoo{n}": {key: value for key, value in servers[n][name].items() if key not in own}
                     for n in range(1, own.get("servers", 1) + 1)}, own


def write_certs(directory):
    names = "zoo1", "zoo2", "zoo3"
    subprocess.run([harness.EXECUTABLE, "certs", f"--dir={directory}", "--server-auth", *names], check=True, stdout=subprocess.DEVNULL)
    for name in *names, "ca":
        subprocess.run(["openssl", "pkcs12", "-export", "-in", f"{name}.pem", "-out", f"{name}.p12", "-passout", f"pass:{PASSWORD}",
                        *["-nokeys"] * (name == "ca")], cwd=directory, check=True)
    (directory / "jaas.conf").write_text(f'Server {{ org.apache.zookeeper.server.auth.DigestLoginModule required user_ann="{PASSWORD}"; }};')
    directory.chmod(0o755)
    for file in directory.iterdir():
        file.chmod(0o644)
