#!/usr/bin/env python3
"""A node serves front ends on old Windows Servers, but only with the settings of docs/reference/lync.md#old-tls. The front end
is `openssl s_client`, limited to the TLS version and the AES suites for RSA of that Windows. Usage: old_tls.py PROGRAM"""

import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

SHA1_SUITES = "AES128-SHA:AES256-SHA:ECDHE-RSA-AES128-SHA:ECDHE-RSA-AES256-SHA"
SHA2_SUITES = (
    "ECDHE-RSA-AES256-SHA384:ECDHE-RSA-AES128-SHA256:DHE-RSA-AES256-GCM-SHA384:DHE-RSA-AES128-GCM-SHA256:"
    "AES256-GCM-SHA384:AES128-GCM-SHA256:AES256-SHA256:AES128-SHA256"
)
WINDOWS = {
    "2016": ("-tls1_2", "ECDHE-RSA-AES256-GCM-SHA384:ECDHE-RSA-AES128-GCM-SHA256"),
    "2012 R2": ("-tls1_2", f"{SHA2_SUITES}:{SHA1_SUITES}"),
    "2008 R2": ("-tls1", SHA1_SUITES),
    "2003 with AES": ("-tls1", "AES128-SHA:AES256-SHA"),
}
# The keys of [sip.tls], the hash and the key length of all certificates, and the front ends that are served.
CASES = [
    ("", "sha256", 2048, ["2016"]),
    ("legacy = true", "sha256", 2048, ["2016", "2012 R2"]),
    ('legacy = true\nmin_version = "1.0"', "sha256", 2048, list(WINDOWS)),
    ('legacy = true\nmin_version = "1.0"\nweak_certificates = true', "sha1", 1024, list(WINDOWS)),
]
CONFIG = """
[node]
data_dir = "data"
[admin]
listen = []
[[cti]]
name = "pbx1"
address = "csta://127.0.0.1:{pbx_port}"
[sip]
fqdn = "phone.contoso.test"
listen = ["mtls://127.0.0.1:{port}"]
trusted_peers = ["127.0.0.1"]
peer_names = ["pool.contoso.test"]
[sip.tls]
cert = "phone.pem"
key = "phone.key"
ca = "ca.pem"
require_client_eku = false
{keys}
"""
REQUEST = b"""OPTIONS sip:phone.contoso.test SIP/2.0
Via: SIP/2.0/TLS pool.contoso.test;branch=z9hG4bK1
Max-Forwards: 70
From: <sip:pool.contoso.test>;tag=1
To: <sip:phone.contoso.test>
Call-ID: 1
CSeq: 1 OPTIONS
Content-Length: 0

""".replace(b"\n", b"\r\n")


def issue_certificates(folder: Path, digest: str, bits: int) -> None:
    for name in ["ca", "phone", "pool"]:
        line = f"openssl req -x509 -{digest} -newkey rsa:{bits} -nodes -keyout {name}.key -out {name}.pem -subj /CN={name}.contoso.test"
        if name != "ca":
            line += " -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=serverAuth"
            line += f" -addext subjectAltName=DNS:{name}.contoso.test"
        subprocess.run(line.split(), cwd=folder, check=True, capture_output=True)


def answer_to(windows: str, folder: Path, port: int) -> bytes:
    """The first line of the node's response. It is empty if the handshake has failed."""
    version, suites = WINDOWS[windows]
    line = f"timeout 60 openssl s_client -quiet -connect 127.0.0.1:{port} {version} -cipher {suites}:@SECLEVEL=0 -curves P-256:P-384"
    line += " -cert pool.pem -key pool.key -CAfile ca.pem -verify_return_error -verify_hostname phone.contoso.test"
    with (
        (folder / "request").open() as request,
        subprocess.Popen(
            line.split(), cwd=folder, stdin=request, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL
        ) as client,
    ):
        assert client.stdout
        answer = client.stdout.readline()
        client.terminate()
    return answer


def served_front_ends(program: Path, folder: Path, keys: str) -> list[str]:
    with socket.create_server(("127.0.0.1", 0)) as silent_pbx:
        with socket.create_server(("127.0.0.1", 0)) as free:
            port = free.getsockname()[1]
        (folder / "request").write_bytes(REQUEST)
        (folder / "lyncpin.toml").write_text(CONFIG.format(port=port, pbx_port=silent_pbx.getsockname()[1], keys=keys))
        command = [str(program), "serve", "--until-input-ends", "--config", "lyncpin.toml"]
        with (
            (folder / "log").open("w") as log,
            subprocess.Popen(command, cwd=folder, stdin=subprocess.PIPE, stderr=log) as node,
        ):
            deadline = time.monotonic() + 60
            while not answer_to("2016", folder, port).startswith(b"SIP/2.0 200"):
                assert node.poll() is None and time.monotonic() < deadline, (folder / "log").read_text()
                time.sleep(0.2)
            return [windows for windows in WINDOWS if answer_to(windows, folder, port).startswith(b"SIP/2.0 200")]


def main() -> None:
    for keys, digest, bits, expected in CASES:
        with tempfile.TemporaryDirectory() as work:
            issue_certificates(Path(work), digest, bits)
            served = served_front_ends(Path(sys.argv[1]).resolve(), Path(work), keys)
        print(f"{', '.join(keys.splitlines()) or 'the defaults'}: serves Windows Server {', '.join(served)}")
        assert served == expected, expected


if __name__ == "__main__":
    main()
