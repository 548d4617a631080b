"""Certificates for 127.0.0.1 with chosen dates, and a master that uses one."""

import contextlib
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from support.live import ask, free_port, wait_until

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
    port = tls_port = free_port()
    while tls_port == port:
        tls_port = free_port()
    command = f"""redis-server --bind 127.0.0.1 --port {port} --tls-port {tls_port} --logfile log
        --appendonly yes --appendfsync always --tls-auth-clients optional""".split()
    files = ["--tls-cert-file", certificate, "--tls-key-file", certificate,
             "--tls-ca-cert-file", ca]
    with tempfile.TemporaryDirectory() as home, subprocess.Popen(command + files, cwd=home) as one:
        try:
            wait_until(lambda: ask(port, "PING", check=False) == "PONG", "the master answers")
            yield f"rediss://127.0.0.1:{tls_port}?durable=1", port
        finally:
            one.kill()
