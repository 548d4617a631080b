"""Certificates for 127.0.0.1 with chosen dates, and a master that uses one."""

import contextlib
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from support.launcher import reserved_port, run_server

DAY = 86400
_SETTINGS = """[ca]
default_ca = own
[own]
database = index
new_certs_dir = .
rand_serial = yes
default_md = sha256
policy = names
x509_extensions = extensions
[names]
CN = supplied
[extensions]
basicConstraints = CA:TRUE
subjectAltName = IP:127.0.0.1
"""


def issue(file: Path, start: int, expiry: int, issuer: Path | None = None) -> Path:
    """Writes a certificate, its key and its issuer's certificate to `file`. Dates are Unix time."""
    with tempfile.TemporaryDirectory() as scratch:
        def openssl(words: str, *more: str | Path) -> str:
            return subprocess.run(["openssl", *words.split(), *more], cwd=scratch, check=True,
                                  capture_output=True, text=True).stdout

        Path(scratch, "settings").write_text(_SETTINGS)
        Path(scratch, "index").touch()
        openssl("req -new -nodes -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -keyout key"
                f" -out request -subj /CN={file.stem}")
        first, last = (time.strftime("%Y%m%d%H%M%SZ", time.gmtime(t)) for t in (start, expiry))
        signer = [issuer, "-cert", issuer] if issuer else ["key", "-selfsign"]
        text = openssl(f"ca -batch -notext -config settings -in request -startdate {first}"
                       f" -enddate {last} -keyfile", *signer)
        chain = openssl("x509 -in", issuer) if issuer else ""
        file.write_text(text + chain + Path(scratch, "key").read_text())
    return file


@contextlib.contextmanager
def tls_master(certificate: Path, ca: Path) -> Iterator[tuple[str, int]]:
    """Yields the URI of a master that votes at once, and a port without TLS."""
    files = "".join(f'tls-{kind}-file "{file}"\n' for kind, file in
                    (("cert", certificate), ("key", certificate), ("ca-cert", ca)))
    settings = f"{files}tls-auth-clients optional\nappendonly yes\nappendfsync always\n"
    with reserved_port() as tls_port, run_server(f"{settings}tls-port {tls_port}") as (port, one):
        one.wait_until(lambda: "Ready to accept" in one.output(), "the master is ready")
        yield f"rediss://127.0.0.1:{tls_port}?durable=1", port
