"""The company before Lyncpin: three empty machines, an Asterisk with two phones, and a domain with their owners.

tests/setup/pair.sh creates the machines. It also ends every process that is started here.
"""

import json
import os
import signal
import subprocess
from pathlib import Path
from typing import Any

TESTS = Path(__file__).parent.parent
NETWORK = "10.33.0"
# Of this process, Asterisk and the domain controller.
ADDRESS = f"{NETWORK}.1"
PAIR_ADDRESS = f"{NETWORK}.20"


class Lab:
    """A script that answers each line with a line, and ends with its input."""

    def __init__(self, *command: str | Path) -> None:
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def read(self) -> str:
        assert self.process.stdout
        return str(self.process.stdout.readline())

    def ask(self, line: str) -> Any:
        print(line, file=self.process.stdin, flush=True)
        return json.loads(self.read())["ok"]


class Company:
    def __init__(self, work: Path) -> None:
        self.work = work
        self.commands = 0
        self.asterisk = Lab(TESTS / "asterisk/lab.py", "--network", NETWORK, "--first", "5101", "--numbers", "2")
        self.domain = Lab(TESTS / "active_directory/lab", "plain")
        self.asterisk.read()
        self.asterisk.ask("phones 5101 2")
        controller, folder = self.domain.read().split()
        self.domain_authority = Path(folder) / "ca.pem"
        # The lab's controller listens on loopback only.
        self.start_haproxy("ldaps", f"listen ldaps\n bind {ADDRESS}:636\n server dc1 {controller}:636\n")

    def close(self) -> None:
        for lab in (self.asterisk, self.domain):
            lab.process.communicate()

    def start_haproxy(self, name: str, configuration: str) -> None:
        file = self.work / f"{name}.cfg"
        file.write_text(configuration)
        with file.with_suffix(".log").open("w") as log:
            subprocess.Popen(["haproxy", "-db", "-f", file], stdout=log, stderr=log)

    def run(self, machine: str, command: str) -> str:
        """A command of the installation. Each is counted."""
        self.commands += 1
        return self.operate(machine, command)

    def operate(self, machine: str, command: str) -> str:
        print(f"{machine}# {command}", flush=True)
        enter = ["nsenter", "--all", "--root", "--wd", "--target", str(self.pid(machine))]
        return subprocess.run([*enter, *command.split()], check=True, stdout=subprocess.PIPE, text=True).stdout

    def kill(self, machine: str) -> None:
        """Ends all of its processes at once, systemd included."""
        os.kill(self.pid(machine), signal.SIGKILL)
        # Its network namespace outlives it, and would still answer for its addresses.
        namespace = subprocess.run(["ip", "netns", "identify"], check=True, stdout=subprocess.PIPE, text=True).stdout
        subprocess.run(["ip", "-n", namespace.strip().replace("site", "hub"), "link", "set", machine, "down"], check=True)

    def pid(self, machine: str) -> int:
        return int((self.work / f"{machine}.pid").read_text())
