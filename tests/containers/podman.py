"""Podman with a store of its own. It pulls nothing: the base images are made with debootstrap."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# These also work without systemd, and on a machine with low limits.
SETTINGS = """[containers]
default_ulimits = ["nofile=16384:16384", "nproc=4096:4096"]
log_driver = "k8s-file"
[network]
network_backend = "netavark"
network_config_dir = "{folder}/networks"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
tmp_dir = "{folder}/tmp"
"""
STORAGE = """[storage]
driver = "overlay"
graphroot = "{folder}/store"
runroot = "{folder}/run"
options.overlay.skip_mount_home = "true"
"""
HAPROXY = """FROM docker.io/library/debian:bookworm-slim
RUN apt-get update && apt-get install --yes --no-install-recommends haproxy && rm -r /run/haproxy
USER 99:99
"""


class Podman:
    def __init__(self, folder: Path, network: str) -> None:
        """`folder` has compose.yml. The containers' host is the network namespace `network`."""
        self.folder = folder
        self.on_host = ["nsenter", f"--net=/run/netns/{network}"]
        self.environment = dict(os.environ)
        for name, text in {"CONTAINERS_CONF": SETTINGS, "CONTAINERS_STORAGE_CONF": STORAGE}.items():
            (folder / name).write_text(text.format(folder=folder))
            self.environment[name] = str(folder / name)

    def output_of(self, *command: str | Path, check: bool = True) -> str:
        done = subprocess.run(
            command, cwd=self.folder, env=self.environment, capture_output=True, text=True, check=False
        )
        if check and done.returncode != 0:
            raise SystemExit(f"{command} has failed: {done.stdout}{done.stderr}")
        return done.stdout.strip()

    def run(self, *arguments: str, check: bool = True) -> str:
        return self.output_of(*self.on_host, "podman", *arguments, check=check)

    def compose(self, *arguments: str) -> str:
        return self.output_of(*self.on_host, sys.executable, "-m", "podman_compose", "--in-pod=false", *arguments)

    def build(self, tag: str, *arguments: str | Path) -> str:
        """Returns the image's id. A build needs Debian's mirror, so it runs in this machine's network."""
        options = ["--quiet", "--pull-never", "--network=host", "--tag", tag]
        return self.output_of("podman", "build", *options, *arguments).splitlines()[-1]

    def build_bases(self) -> None:
        system = self.output_of(ROOT / "tests/setup/debian.sh", "12")
        self.output_of("tar", "--create", "--file=base.tar", "--exclude=*.deb", "--directory", system, ".")
        self.run("import", "base.tar", "docker.io/library/debian:bookworm-slim")
        (self.folder / "balancer").mkdir()
        (self.folder / "balancer/Dockerfile").write_text(HAPROXY)
        self.build("docker.io/library/haproxy:2.6", "balancer")

    def build_from_release(self, program: Path) -> str:
        (self.folder / "release/bin").mkdir(parents=True, exist_ok=True)
        shutil.copy(program, self.folder / "release/bin/lyncpin")
        return self.build("lyncpin", "--build-arg=ORIGIN=release", "-f", ROOT / "deploy/docker/Dockerfile", "release")

    def remove_containers(self) -> None:
        """Their logs stay beside the folder."""
        for name in self.run("ps", "--all", "--format={{.Names}}").split():
            self.output_of("sh", "-c", f"podman logs {name} >../{name}.log 2>&1", check=False)
        self.run("rm", "--all", "--force", "--time=0")
