"""Self-signed certificates for the Python scripts that run servers with TLS."""

import subprocess
from collections.abc import Sequence
from pathlib import Path


def certify(file: Path, subject: str = "/CN=db", alternatives: Sequence[str] = ()) -> Path:
    """Writes a certificate to `file` and its key to FILE.key, and returns the key's path.

    `alternatives` are its subject alternative names, such as "IP:127.0.0.1" or "DNS:db".
    """
    key, settings = Path(f"{file}.key"), Path(f"{file}.cnf")
    lines = ["[req]", "distinguished_name = req", "[extensions]", "basicConstraints = CA:TRUE"]
    if alternatives:
        lines += ["subjectAltName = @names", "[names]"]
        lines += [one.replace(":", f".{i} = ", 1) for i, one in enumerate(alternatives)]
    settings.write_text("\n".join(lines) + "\n")
    subprocess.run(
        ["openssl", "req", "-x509", "-config", settings, "-extensions", "extensions", "-nodes",
         "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-utf8", "-subj", subject,
         "-keyout", key, "-out", file],
        check=True, capture_output=True,
    )
    return key
