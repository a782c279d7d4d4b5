"""Certificates that were issued long ago. Neither `troupe certs` nor `openssl req` can make them."""
import datetime
import pathlib
import subprocess
import tempfile

_CA_SETTINGS = """[ca]
default_ca = aging
[aging]
database = index
serial = serial
new_certs_dir = .
default_md = sha256
policy = any_name
copy_extensions = copy
[any_name]
commonName = supplied
"""


def reissue(pem: pathlib.Path, ca_certificate: pathlib.Path, ca_key: pathlib.Path, days_old: float, days_left: float) -> str:
    """Returns the certificate in `pem`, which also has its key, with other dates."""
    def date(days: float) -> str:
        return (datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days)).strftime("%y%m%d%H%M%SZ")

    with tempfile.TemporaryDirectory() as directory:
        def openssl(*words: object) -> str:
            return subprocess.run(["openssl", *map(str, words)], cwd=directory, check=True, capture_output=True, text=True).stdout

        pathlib.Path(directory, "settings").write_text(_CA_SETTINGS)
        pathlib.Path(directory, "index").touch()
        openssl("x509", "-x509toreq", "-in", pem, "-key", pem, "-copy_extensions", "copy", "-out", "request")
        return openssl("ca", "-batch", "-notext", "-config", "settings", "-rand_serial", "-cert", ca_certificate, "-keyfile", ca_key,
                       "-in", "request", "-startdate", date(-days_old), "-enddate", date(days_left))
