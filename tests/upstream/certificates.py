"""Certificates for extenders that use TLS."""

import ssl
import subprocess
from pathlib import Path

SERVER_NAME = "disks.example"


def issue(folder: Path, name: str) -> None:
    """Writes NAME.crt, NAME.key, and NAME-ca.crt, an authority only for this certificate."""
    key = "-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes"
    (folder / "extensions").write_text(f"subjectAltName=DNS:{SERVER_NAME}\n")
    for command in (
        f"req -x509 {key} -subj /CN={name}-ca -keyout ca.key -out {name}-ca.crt",
        f"req {key} -subj /CN={name} -keyout {name}.key -out request",
        f"""x509 -req -in request -CA {name}-ca.crt -CAkey ca.key -set_serial 2
            -extfile extensions -out {name}.crt""",
    ):
        subprocess.run(["openssl", *command.split()], cwd=folder, check=True, capture_output=True)


def server_context(folder: Path) -> ssl.SSLContext:
    """Issues `server` and `client`, and returns a context that trusts this client."""
    issue(folder, "server")
    issue(folder, "client")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "server.crt", folder / "server.key")
    context.load_verify_locations(folder / "client-ca.crt")
    return context
