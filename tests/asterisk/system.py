"""A real Asterisk from Debian in a folder of its own, installed once and started from there as often as a test needs it."""

import fcntl
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

CACHE = Path(os.environ.get("LYNCPIN_ASTERISK_CACHE", "/var/tmp/asterisk-lab"))
# The long-term version that sites move to, and the one that old sites have.
SUITES = {22: "sid", 16: "bullseye"}
PACKAGES = ["asterisk", "asterisk-core-sounds-en"]
# Later versions have voicemail in the main package.
MORE_PACKAGES = {16: ["asterisk-voicemail"]}
# Lines of the log that are shown if an installation fails.
LOG_TAIL = 5


class InstallError(Exception):
    """Debian did not give us this version today."""


def root_of(version: int) -> Path:
    return CACHE / SUITES[version]


@contextmanager
def locked(path: Path) -> Iterator[None]:
    """The second of two that want the same waits for the first."""
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open("a") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        yield


def install(version: int) -> None:
    """The folder with this version; some 3 minutes and 0.3 GB the first time."""
    root = root_of(version)
    with locked(root.with_suffix(".lock")):
        if not root.exists():
            print(f"installing Asterisk {version} from Debian's {SUITES[version]}, some 3 minutes", file=sys.stderr)
            log = root.with_suffix(".log")
            try:
                with log.open("w") as out:
                    _install(version, root, out.fileno())
            except (subprocess.CalledProcessError, OSError) as why:
                last = log.read_text(errors="replace").splitlines()[-LOG_TAIL:]
                raise InstallError("\n  ".join([f"{why}; the end of {log}:", *last])) from why


def installed(wanted: int) -> int | None:
    """The wanted version or the next older one that is here already."""
    return next((version for version in SUITES if version <= wanted and root_of(version).exists()), None)


def install_newest(wanted: int) -> int:
    """The wanted version, or an older one where Debian does not have the wanted one in working order today."""
    for version in (version for version in SUITES if version <= wanted):
        try:
            install(version)
            if version != wanted:
                print(f"*** Asterisk {version} takes its place ***", file=sys.stderr)
            return version
        except InstallError as why:
            print(f"*** Asterisk {version} cannot be installed today ***\n  {why}", file=sys.stderr)
    raise InstallError("no version of Asterisk can be installed")


def _install(version: int, root: Path, log: int) -> None:
    environment = {**os.environ, "DEBIAN_FRONTEND": "noninteractive"}

    def run(*command: str | Path) -> None:
        subprocess.run(command, check=True, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment)

    run("apt-get", "update", "-qq")
    if not shutil.which("debootstrap"):
        run("apt-get", "install", "-qy", "--no-install-recommends", "debootstrap")
    new = root.with_suffix(".new")
    shutil.rmtree(new, ignore_errors=True)
    run("debootstrap", "--variant=minbase", "--include=ca-certificates", SUITES[version], new, _mirror())
    # No service starts by itself in there.
    no_services = new / "usr/sbin/policy-rc.d"
    no_services.write_text("#!/bin/sh\nexit 101\n")
    no_services.chmod(0o755)
    shutil.copytree("/etc/apt/apt.conf.d", new / "etc/apt/apt.conf.d", dirs_exist_ok=True)
    run(
        "chroot",
        new,
        "apt-get",
        "install",
        "-qy",
        "--no-install-recommends",
        *PACKAGES,
        *MORE_PACKAGES.get(version, []),
    )
    run("chroot", new, "asterisk", "-V")
    for folder in ["var/cache/apt", "var/lib/apt/lists", "usr/share/doc", "usr/share/man"]:
        shutil.rmtree(new / folder, ignore_errors=True)
    # Programs in there use no name server.
    (new / "etc/resolv.conf").write_text("")
    new.rename(root)


def _mirror() -> str:
    """The mirror that this machine's own packages come from."""
    command = ["apt-get", "indextargets", "--format", "$(REPO_URI)", "Created-By: Packages"]
    found = subprocess.run(command, check=True, capture_output=True, text=True).stdout.splitlines()
    return next((uri for uri in found if "security" not in uri), "http://deb.debian.org/debian")
