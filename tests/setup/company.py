"""The company before Lyncpin: three empty machines, an Asterisk with two phones, and a domain with their owners.

tests/setup/pair.sh creates the machines. It also ends every process that is started here.
"""

import os
import signal
import subprocess
from pathlib import Path

from rig import Asterisk, Lab, Processes

NETWORK = "10.33.0"
# Of this process, Asterisk and the domain controller.
ADDRESS = f"{NETWORK}.1"
PAIR_ADDRESS = f"{NETWORK}.20"


class Company:
    def __init__(self, work: Path) -> None:
        self.work = work
        self.commands = 0
        self.asterisk = Asterisk(2, "--network", NETWORK)
        self.domain = Lab("active_directory/lab", "plain")
        self.asterisk.ask("phones 5101 2")
        controller, folder = self.domain.read().split()
        self.domain_authority = Path(folder) / "ca.pem"
        # The lab's controller listens on loopback only.
        (work / "ldaps.cfg").write_text(f"listen ldaps\n bind {ADDRESS}:636\n server dc1 {controller}:636\n")
        Processes(work).spawn("ldaps", "haproxy", "-db", "-f", work / "ldaps.cfg")

    def close(self) -> None:
        self.asterisk.close()
        self.domain.close()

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
        subprocess.run(
            ["ip", "-n", namespace.strip().replace("site", "hub"), "link", "set", machine, "down"], check=True
        )

    def pid(self, machine: str) -> int:
        return int((self.work / f"{machine}.pid").read_text())
