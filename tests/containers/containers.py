#!/usr/bin/env python3
"""Runs the services of deploy/docker with Podman, and the pods of deploy/kubernetes as far as they can without Kubernetes: commands,
mounts, user, read-only root, names, probes and turns are the manifest's own, and the image is this system's files with the program.
Users stay signed in while all machines are rolled. run.sh starts it, as root."""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from functools import partial
from pathlib import Path
from typing import IO, Any

import yaml
from podman import Podman
from rig import PROGRAM, NotYet, until

DEPLOY = Path(__file__).parents[2] / "deploy"
LAB = f"lc{os.getpid()}"
USERS = 20
# A file that a container sees: from where, at which path, "ro" or "rw".
Mount = tuple[Path, str, str]
FRONT_END, HOST, PBX = "192.0.2.10", "192.0.2.20", "192.0.2.21"
PHONE = "phone.contoso.com"


def sh(*command: object, stdout: IO[str] | int | None = None) -> None:
    subprocess.run([str(part) for part in command], check=True, stdout=stdout)


def lyncpin(*arguments: object) -> None:
    sh(PROGRAM, *arguments, stdout=subprocess.DEVNULL)


class Site:
    """Machines on one wire, each with a network of its own."""

    def __init__(self, work: Path) -> None:
        self.work = work
        self.names: list[str] = []
        self.running: list[subprocess.Popen[bytes]] = []
        self.hosts = work / "hosts"
        self.hosts.write_text("127.0.0.1 localhost\n")
        self.space("hub")
        self.ip("hub", "link", "add", "wire", "type", "bridge")
        self.ip("hub", "link", "set", "wire", "up")

    def space(self, name: str) -> None:
        sh("ip", "netns", "add", f"{LAB}-{name}")
        self.names.append(name)
        self.ip(name, "link", "set", "lo", "up")

    @staticmethod
    def ip(name: str, *arguments: str) -> None:
        sh("ip", "-n", f"{LAB}-{name}", *arguments)

    def machine(self, name: str, address: str) -> None:
        self.space(name)
        self.ip("hub", "link", "add", name, "type", "veth", "peer", "name", "eth0", "netns", f"{LAB}-{name}")
        self.ip("hub", "link", "set", name, "master", "wire", "up")
        self.ip(name, "link", "set", "eth0", "up")
        self.ip(name, "address", "add", f"{address}/32", "dev", "eth0")
        self.ip(name, "route", "add", "default", "dev", "eth0")

    def start(
        self, name: str, *command: object, stdout: IO[str] | None = None, env: dict[str, str] | None = None
    ) -> subprocess.Popen[bytes]:
        inside = ["ip", "netns", "exec", f"{LAB}-{name}", *map(str, command)]
        with (self.work / f"{name}.log").open("ab") as log:
            process = subprocess.Popen(inside, stdin=subprocess.DEVNULL, stdout=stdout or log, stderr=log, env=env)
        self.running.append(process)
        return process

    def ask(self, name: str, *command: str) -> str:
        """Its output, also if it fails."""
        return subprocess.run(
            ["ip", "netns", "exec", f"{LAB}-{name}", *command], check=False, capture_output=True, text=True
        ).stdout

    def programs(self, name: str) -> dict[int, str]:
        pids = subprocess.run(
            ["ip", "netns", "pids", f"{LAB}-{name}"], check=False, capture_output=True, text=True
        ).stdout
        found = {}
        for pid in pids.split():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # it has ended since
                found[int(pid)] = Path(f"/proc/{pid}/comm").read_text().strip()
        return found

    def tell(self, name: str, word: signal.Signals, only: str | None = "lyncpin") -> None:
        for pid, program in self.programs(name).items():
            if only in (program, None):
                with contextlib.suppress(ProcessLookupError):  # it has ended since
                    os.kill(pid, word)

    def end(self) -> None:
        for name in self.names:
            self.tell(name, signal.SIGKILL, only=None)
        for process in self.running:
            process.wait()
        for name in self.names:
            sh("ip", "netns", "delete", f"{LAB}-{name}")


# Its own view of the files, processes and host name; no capability, and no way to get one.
ENTER = """set -e
mount --make-rprivate /
mount -t tmpfs tmpfs "$1/layer" && mkdir "$1/layer/new" "$1/layer/work"
mount -t overlay overlay -o "lowerdir=/,upperdir=$1/layer/new,workdir=$1/layer/work" "$1/root"
cd "$1/root" && hostname "$2" && shift 2
mount -t proc proc proc && mount --rbind /dev dev && cp "$HOSTS" etc/hosts
touch usr/bin/lyncpin && mount --bind "$PROGRAM" usr/bin/lyncpin
while [ "$1" != -- ]; do
    mkdir -p ".$2"
    mount --bind "$1" ".$2"
    if [ "$3" = ro ]; then mount -o remount,ro,bind ".$2"; fi
    shift 3
done
shift
mount -o remount,ro,bind .
exec chroot . setpriv --reuid "$ID" --regid "$ID" --clear-groups --no-new-privs --bounding-set -all --inh-caps -all \\
    env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOSTNAME="$(hostname)" "$@"
"""


class Container:
    process: subprocess.Popen[bytes]

    def __init__(
        self, site: Site, name: str, address: str, command: list[str], mounts: list[Mount], identity: int
    ) -> None:
        self.site, self.name, self.command, self.mounts, self.identity = site, name, command, mounts, identity
        self.address = address
        self.folder = site.work / "containers" / name
        for part in ["layer", "root"]:
            (self.folder / part).mkdir(parents=True)
        site.machine(name, address)

    def start(self) -> None:
        mounts = [part for mount in self.mounts for part in mount]
        arguments = ["unshare", "--mount", "--pid", "--fork", "--uts", "--kill-child", "sh", "-c", ENTER, "sh"]
        env = dict(os.environ, ID=str(self.identity), HOSTS=str(self.site.hosts), PROGRAM=str(PROGRAM))
        self.process = self.site.start(
            self.name, *arguments, self.folder, self.name, *mounts, "--", *self.command, env=env
        )

    def execute(self, *command: str) -> subprocess.CompletedProcess[str]:
        """As `kubectl exec` does. Fails while the gateway is not running."""
        pids = [pid for pid, program in self.site.programs(self.name).items() if program == "lyncpin"]
        if not pids:
            return subprocess.CompletedProcess(command, 1, "", f"{self.name} is not running")
        enter = [
            "nsenter",
            f"--target={pids[0]}",
            "--all",
            "--root",
            "--wd",
            f"--setuid={self.identity}",
            f"--setgid={self.identity}",
        ]
        return subprocess.run(
            [*enter, *command], check=False, capture_output=True, text=True, env={"PATH": "/usr/bin:/bin"}
        )

    def stop(self, within: float) -> None:
        """As an engine does: SIGTERM, and its patience."""
        self.site.tell(self.name, signal.SIGTERM)
        self.process.wait(timeout=within)


class Pod(Container):
    """One of a StatefulSet or a Deployment, with what a kubelet reads of its specification."""

    def __init__(self, site: Site, name: str, address: str, spec: dict[str, Any], mounts: list[Mount]) -> None:
        [self.container] = spec["containers"]
        super().__init__(site, name, address, self.container["command"], mounts, spec["securityContext"]["runAsUser"])
        self.ports = {port["name"]: port["containerPort"] for port in self.container["ports"]}
        self.grace: int = spec["terminationGracePeriodSeconds"]

    def is_ready(self) -> bool:
        return all(self.is_probed(self.container[probe]["httpGet"]) for probe in ["livenessProbe", "readinessProbe"])

    def is_probed(self, get: dict[str, str]) -> bool:
        """As a kubelet does it: any certificate, any answer from 200 to 399."""
        url = f"{get['scheme'].lower()}://{self.address}:{self.ports[get['port']]}{get['path']}"
        curl = [
            "curl",
            "--silent",
            "--insecure",
            "--max-time",
            "2",
            "--output",
            "/dev/null",
            "--write-out",
            "%{http_code}",
        ]
        return self.site.ask("kubelet", *curl, url).startswith(("2", "3"))


def owned(path: Path, identity: int) -> Path:
    path.mkdir(parents=True, exist_ok=True)
    for one in [path, *path.rglob("*")]:
        os.chown(one, identity, identity)
    return path


def signed_in(site: Site, certs: Path, gateways: list[str]) -> subprocess.Popen[bytes]:
    """Users of a front end, who call each other until they are stopped."""
    tls = [
        "--cert",
        certs / "client-pool01.contoso.com.pem",
        "--key",
        certs / "client-pool01.contoso.com.key",
        "--ca",
        certs / "sip-ca.pem",
    ]
    where = [part for gateway in gateways for part in ["--gateway", f"{gateway}:5065"]]
    habits = [
        "--listen",
        f"{FRONT_END}:5061",
        "--repeat",
        "--calls-per-s",
        2,
        "--talk-ms",
        1000,
        "--duration-s",
        600,
        "--json",
        "--quiet",
    ]
    with (site.work / "users.json").open("w") as report:
        return site.start(
            "fe", PROGRAM, "lab", "users", "--users-csv", site.work / "users.csv", *where, *tls, *habits, stdout=report
        )


def signed_out(site: Site, users: subprocess.Popen[bytes]) -> int:
    site.tell("fe", signal.SIGINT)
    users.wait(timeout=60)
    report = json.loads((site.work / "users.json").read_text())
    is_good = (
        report["signed_in"] == USERS and report["calls_ok"] > 5 and not report["failures"] and not report["violations"]
    )
    if not is_good:
        raise SystemExit(f"the users saw what they must not: {json.dumps(report, indent=1)}")
    return int(report["calls_ok"])


def phone_certificate(certs: Path) -> None:
    lyncpin("certs", "--dir", certs, "--name", PHONE)
    for suffix in ["pem", "key"]:
        (certs / f"{PHONE}.{suffix}").rename(certs / f"phone.{suffix}")
    shutil.copy(certs / "sip-ca.pem", certs / "phone-ca.pem")


def projected(secret: dict[str, Any], certs: Path, folder: Path, group: int) -> Path:
    """The volume of a Secret that holds all files of `certs`. Without `items`, it has all of them."""
    for item in secret.get("items") or [{"key": file.name, "path": file.name} for file in certs.iterdir()]:
        file = folder / item["path"]
        file.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(certs / item["key"], file)
        os.chown(file, 0, group)
        file.chmod(secret["defaultMode"])
    return folder


def has_only_own_keys(name: str, folders: list[Path], certs: Path, own: set[str]) -> None:
    """Compares contents, because a mount can rename a key."""
    contents = [file.read_bytes() for folder in folders for file in folder.rglob("*") if file.is_file()]
    mounted = {key.stem for key in certs.glob("*.key") if any(key.read_bytes() in content for content in contents)}
    if mounted != own:
        raise SystemExit(f"{name} mounts the private keys {sorted(mounted)} instead of {sorted(own)}")


def reaches_phone_page(site: Site, certs: Path, balancer: str, port: int = 8443) -> bool:
    """Not the page itself: a debug build reads that from the sources, which the user of a container may not open."""
    where = [
        "--cacert",
        str(certs / "phone-ca.pem"),
        "--connect-to",
        f"{PHONE}:443:{balancer}:{port}",
        f"https://{PHONE}/readyz?last-resort",
    ]
    return (
        site.ask(
            "browser",
            "curl",
            "--silent",
            "--max-time",
            "2",
            "--output",
            "/dev/null",
            "--write-out",
            "%{http_code}",
            *where,
        )
        == "200"
    )


def kubernetes(site: Site) -> None:
    parts = list(yaml.safe_load_all((DEPLOY / "kubernetes/lyncpin.yaml").read_text()))
    files = {name: text for part in parts if part["kind"] == "ConfigMap" for name, text in part["data"].items()}
    certs, config = site.work / "certs", site.work / "config"
    lyncpin("certs", "--dir", certs, "--fqdn", "rccgw.contoso.com", "--client", "pool01.contoso.com")
    (certs / "admin-token").write_text("a token for a laboratory\n")
    phone_certificate(certs)
    config.mkdir()
    for name, text in files.items():
        (config / name).write_text(text)
    shutil.copy(site.work / "users.csv", config / "users.csv")
    site.machine("kubelet", "10.65.0.1")
    site.machine("browser", "192.168.65.1")
    pods: dict[str, Pod] = {}
    for part in parts:
        if part["kind"] not in ("StatefulSet", "Deployment"):
            continue
        spec = part["spec"]["template"]["spec"]
        [container] = spec["containers"]
        for ordinal in range(part["spec"]["replicas"]):
            name = f"{part['metadata']['name']}-{ordinal}"
            address = f"10.65.0.{11 + len(pods)}"
            sources = {"config": config}
            for one in spec["volumes"]:
                if "secret" in one:
                    folder = site.work / f"{name}-{one['name']}"
                    sources[one["name"]] = projected(one["secret"], certs, folder, spec["securityContext"]["fsGroup"])
            for volume in ["data", "run"]:
                sources[volume] = owned(site.work / f"{name}-{volume}", spec["securityContext"]["runAsUser"])
            mounts: list[Mount] = []
            for mount in container["volumeMounts"]:
                source = sources[mount["name"]] / mount.get("subPathExpr", "").replace("$(POD_NAME)", name)
                mounts.append((source, mount["mountPath"], "ro" if mount.get("readOnly") else "rw"))
            pods[name] = Pod(site, name, address, spec, mounts)
            if service := part["spec"].get("serviceName"):
                with site.hosts.open("a") as hosts:
                    hosts.write(f"{address} {name}.{service}.lyncpin.svc.cluster.local\n")
    own_keys = {"node-0": {"node-1", "sip", "phone"}, "node-1": {"node-2", "sip", "phone"}, "witness-0": {"node-3"}}
    for pod in pods.values():
        has_only_own_keys(pod.name, [source for source, _, _ in pod.mounts], certs, own_keys.get(pod.name, set()))
    for pod in pods.values():
        pod.start()
    ctl = ["lyncpin", "ctl", "--config", "/run/lyncpin/lyncpin.toml"]
    until(
        "the pair has a quorum",
        lambda: '"spare_failures": 1' in pods["node-0"].execute(*ctl, "--json", "status").stdout,
    )
    applied = pods["node-0"].execute(*ctl, "config", "apply", "/config/site.toml")
    if applied.returncode != 0:
        raise SystemExit(f"the site's settings were not stored: {applied.stdout}{applied.stderr}")
    for pod in pods.values():
        until(f"{pod.name} is ready", pod.is_ready)
    nodes = [pod for name, pod in pods.items() if name.startswith("node")]
    balancers = [pod for name, pod in pods.items() if name.startswith("balancer")]
    until("the phone page answers", lambda: reaches_phone_page(site, certs, balancers[0].address))
    # HAProxy checks the nodes twice a second.
    time.sleep(1)
    users = signed_in(site, certs, [balancer.address for balancer in balancers])
    time.sleep(4)
    # A rolling update begins with the last one and waits for each; the witness's pod is deleted by hand (docs/operate/upgrade.md).
    for pod in [*reversed(nodes), pods["witness-0"]]:
        pod.stop(pod.grace)
        pod.start()
        until(f"{pod.name} is ready again", pod.is_ready)
        time.sleep(2)
    print(
        f"kubernetes: three pods ready, rolled one by one, {USERS} users stayed signed in, {signed_out(site, users)} calls went well"
    )
    for name in ["witness-0", "node-0"]:
        site.tell(name, signal.SIGKILL, only=None)
    log = site.work / "balancer-0.log"
    until("HAProxy uses the last node", lambda: " last_resort/node2 is UP" in log.read_text())
    until("the last node serves the phone page", lambda: reaches_phone_page(site, certs, balancers[0].address))
    users = signed_in(site, certs, [balancers[0].address])
    time.sleep(6)
    print(f"kubernetes: the last node serves alone, {signed_out(site, users)} calls went well")


def write_compose_files(site: Site) -> Path:
    """Creates what the head of compose.yml lists, and returns its folder."""
    manifest = (DEPLOY / "docker/compose.yml").read_text()
    certs, here = site.work / "certs", site.work / "docker"
    lyncpin(
        "certs",
        "--dir",
        certs,
        "--fqdn",
        "rccgw.contoso.com",
        "--client",
        "pool01.contoso.com",
        "--client",
        "haproxy.contoso.com",
    )
    phone_certificate(certs)
    phone_cfg = (DEPLOY / "haproxy/phone.cfg").read_text()
    if "LYNCPIN_PREVIOUS" in os.environ:
        # That release refuses the header, so the changelog adds it only after the upgrade.
        phone_cfg = phone_cfg.replace("default-server send-proxy-v2", "default-server")
    services = yaml.safe_load(manifest)["services"]
    address_of = {name: service["networks"]["pair"]["ipv4_address"] for name, service in services.items()}
    balancer = address_of["haproxy"]
    voters = {"192.0.2.31:7400": "node1:7400", "192.0.2.32:7400": "node2:7400", "192.0.2.33:7400": "witness:7400"}
    for id in [1, 2, 3]:
        folder = here / f"node{id}"
        folder.mkdir(parents=True)
        text = (DEPLOY / ("witness.toml" if id == 3 else "pair.toml")).read_text()
        for example, real in [*voters.items(), ("192.0.2.30", balancer), ("node-1.", f"node-{id}.")]:
            text = text.replace(example, real)
        # All containers and their builds share this machine's processors.
        text = text.replace("[cluster]\n", '[cluster]\npace = "wan"\n')
        if id != 3:
            text += '[phone_page]\nlisten = ["tls://0.0.0.0:8443"]\ncert = "phone.pem"\nkey = "phone.key"\n'
            for name, real in [("rccgw.pem", "sip.pem"), ("rccgw.key", "sip.key"), ("contoso-ca.pem", "sip-ca.pem")]:
                shutil.copy(certs / real, folder / name)
            for name in ["phone.pem", "phone.key"]:
                shutil.copy(certs / name, folder / name)
        (folder / "lyncpin.toml").write_text(text if id != 2 else text.replace("id = 1", "id = 2", 1))
        for name in [f"node-{id}.pem", f"node-{id}.key", "voters-ca.pem"]:
            shutil.copy(certs / name, folder / name)
        shutil.copy(site.work / "users.csv", folder / "users.csv")
        owned(folder, 10001)
    folder = here / "haproxy"
    folder.mkdir()
    text = (DEPLOY / "haproxy/tls.cfg").read_text().replace("maxconn 45000", "maxconn 4000")
    text += phone_cfg[phone_cfg.index("\ndefaults") :]
    for example, real in [
        ("192.0.2.20", balancer),
        ("192.0.2.30", balancer),
        ("192.0.2.31", address_of["node1"]),
        ("192.0.2.32", address_of["node2"]),
    ]:
        text = text.replace(example, real)
    (folder / "haproxy.cfg").write_text(text)
    client = certs / "client-haproxy.contoso.com"
    (folder / "lyncpin-check.pem").write_text(
        client.with_suffix(".com.pem").read_text() + client.with_suffix(".com.key").read_text()
    )
    shutil.copy(certs / "sip-ca.pem", folder / "lyncpin-ca.pem")
    shutil.copy(certs / "phone-ca.pem", folder)
    owned(folder, 99)
    own_keys = {
        "node1": {"node-1", "sip", "phone"},
        "node2": {"node-2", "sip", "phone"},
        "witness": {"node-3"},
        "haproxy": {client.name},
    }
    for name, service in services.items():
        folders = [here / volume.partition(":")[0] for volume in service["volumes"] if volume.startswith("./")]
        has_only_own_keys(name, folders, certs, own_keys[name])
    (here / "compose.yml").write_text(manifest.replace("nofile: 131072", "nofile: 16384, nproc: 4096"))
    return here


def kill_and_upgrade(site: Site, podman: Podman) -> None:
    def ctl(name: str, *arguments: str) -> Any:
        output = podman.run("exec", f"lyncpin_{name}_1", "lyncpin", "ctl", "--json", *arguments, check=False)
        answer = json.loads(output or '{"error": "no answer"}')
        if "error" in answer:
            raise NotYet(answer["error"])
        return answer

    def is_ready() -> bool:
        cluster = ctl("node1", "status").get("cluster")
        return bool(cluster and cluster["ready_for_upgrade"]["is_so"])

    def sessions() -> set[str]:
        return {session["id"] for session in ctl("node1", "sessions")["sessions"]}

    def inspect(name: str, field: str) -> str:
        return podman.run("inspect", "--format={{" + field + "}}", f"lyncpin_{name}_1")

    certs = site.work / "certs"
    podman.compose("up", "-d")
    # The bridge of Podman 4.3 borrows a container's MAC address. If that one leaves, the others lose their gateway for seconds.
    [bridge] = json.loads(site.ask("host", "ip", "-json", "link", "show", "type", "bridge"))
    site.ip("host", "link", "set", bridge["ifname"], "address", bridge["address"])
    image = podman.build_from_release(PROGRAM)
    until("the pair is ready", is_ready)
    for name in ["node1", "node2"]:
        until(f"{name} has stored its settings", partial(ctl, name, "config", "adopt"))
    until("the pair is ready with them", is_ready)
    until("the phone page answers", lambda: reaches_phone_page(site, certs, HOST, 443))
    users = signed_in(site, certs, [HOST])
    until("all users have signed in", lambda: len(sessions()) == USERS)
    dialogs = sessions()

    for name in ["node1", "node2", "witness"]:
        podman.compose("exec", "-T", name, "lyncpin", "ctl", "prepare-stop", "--timeout=3m")
        podman.compose("up", "-d", "--no-deps", "--force-recreate", name)
        assert inspect(name, ".Image") == image, f"{name} has the old image"
    until("the pair is ready after the upgrade", is_ready)

    # The drain of node2 has left all sessions at node1.
    until("node1 has calls", lambda: ctl("node1", "status")["node"]["service"]["calls"])
    os.kill(int(inspect("node1", ".State.Pid")), signal.SIGKILL)
    until("Podman has restarted node1", lambda: inspect("node1", ".RestartCount") != "0")
    until("the pair is ready after the crash", is_ready)
    assert sessions() == dialogs, "the sessions have changed"
    print(f"compose: upgraded and killed, {USERS} users stayed signed in, {signed_out(site, users)} calls went well")


def compose(site: Site) -> None:
    site.machine("host", HOST)
    site.machine("browser", "192.168.65.1")
    podman = Podman(write_compose_files(site), f"{LAB}-host")
    try:
        podman.build_bases()
        podman.build_from_release(Path(os.environ.get("LYNCPIN_PREVIOUS", PROGRAM)))
        kill_and_upgrade(site, podman)
    finally:
        podman.remove_containers()


ATTEMPTS = {attempt.__name__: attempt for attempt in [kubernetes, compose]}
for attempt in [ATTEMPTS[name] for name in sys.argv[1:] or ATTEMPTS]:
    with tempfile.TemporaryDirectory(prefix="lyncpin-containers.") as folder:
        work = Path(folder)
        work.chmod(0o755)
        with open(work / "users.csv", "w") as users:
            sh(PROGRAM, "lab", "directory", "--count", USERS, "--first-extension", 5101, stdout=users)
        site = Site(work)
        try:
            site.machine("fe", FRONT_END)
            site.machine("pbx", PBX)
            site.ip("pbx", "address", "add", "192.0.2.22/32", "dev", "eth0")
            site.start(
                "pbx",
                PROGRAM,
                "lab",
                "pbx",
                "--listen",
                f"{PBX}:8800",
                "--listen",
                "192.0.2.22:8800",
                "--phones",
                USERS,
            )
            attempt(site)
        except BaseException:
            for log in sorted(work.glob("*.log")):
                print(f"== {log.name}\n{log.read_text(errors='replace')[-1500:]}", file=sys.stderr)
            raise
        finally:
            site.end()
