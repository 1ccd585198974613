"""The five kinds of phone systems, each prepared as its guide describes."""

import socket
import subprocess
import threading
from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import Any

from damaging_relay import DamagingRelay
from rig import NODES, PROGRAM, TESTS, Asterisk, Processes, control, until

PHONES = A, B, C, D, E, F = "5101", "5102", "5103", "5104", "5105", "5106"
SLOW_MS = 30
HOSTS = "127.0.0.1", "127.0.0.2"
# What some systems cannot do, in the words of the table in docs/phone-systems/overview.md.
FORWARD_IF_BUSY, LAMP, ADD, LIST = (
    "forward on busy or no answer",
    "show the message lamp",
    "add a party without consulting",
    "list its phones",
)
JARS = TESTS.parent / "target/cisco"
JAVA = "java", "-XX:-UsePerfData", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"
HangUp = Callable[[], object]


class System(ABC):
    guide: str
    cannot: tuple[str, ...]
    # The stored settings that the guide asks for.
    link: Mapping[str, object]
    dial_plan: Mapping[str, object] = {}
    calls: Mapping[str, object] = {}
    # For each further link, the keys in which it differs from the first one.
    further_links: Sequence[Mapping[str, object]] = ()
    phones: Sequence[str] = PHONES

    @abstractmethod
    def __init__(self, processes: Processes) -> None: ...

    @abstractmethod
    def ring(self, phone: str, caller: str | None) -> HangUp:
        """A call from outside. `None`: the caller withholds the number."""

    @abstractmethod
    def has_calls(self) -> bool: ...

    @abstractmethod
    def close_links(self) -> None:
        """The calls continue."""

    @abstractmethod
    def pause(self, is_paused: bool) -> None:
        """The server keeps its connections, and carries out their requests after the pause."""

    def outside_answers(self) -> None:
        """At most systems, outside numbers answer by themselves."""

    def answer_slowly(self) -> None:
        """From now on."""

    @abstractmethod
    def forbid_two(self) -> set[str]:
        """Returns the two services, as the acceptance test names them."""

    @abstractmethod
    def hold_with_unreadable_event(self, phone: str, hold: Callable[[], None]) -> str:
        """`hold`: the client's command. Returns the reason that the gateway must give."""

    def fail_after_dialling(self) -> None:
        """Without a reason. Only the doubles can."""

    def allow_all(self) -> None:
        """Undoes these three."""


class TwoServers(System):
    """A system whose servers 0 and 1 have the same phones and calls."""

    @abstractmethod
    def second_address(self) -> str:
        """Prepares a link to server 1."""

    @abstractmethod
    def fail_server(self, server: int, hangs: bool) -> None:
        """Unless it hangs, it closes its connections and refuses new ones."""

    @abstractmethod
    def restart_server(self, server: int) -> None: ...


class RealAsterisk(System):
    guide, cannot = "asterisk.md", (ADD,)
    unloaded: tuple[str, ...] = ()

    def __init__(self, processes: Processes, servers: int = 1) -> None:
        self.lab = Asterisk(len(self.phones), "--nodes", str(servers))
        self.lab.ask(f"phones {A} {len(self.phones)}")
        # The lab's own connection has the usual port.
        self.link = {
            "address": f"ami://lyncpin@{self.lab.host}:5040",
            "password_file": {"text": "lab"},
            "astdb": "freepbx",
        }

    def ring(self, phone: str, caller: str | None) -> HangUp:
        person = f"outside:{(caller or '+49309990').replace('+49', '0')}"
        self.lab.ask(f"{person} mode {'' if caller else 'withheld'}")
        self.lab.ask(f"{person} dial {phone}")
        return partial(self.lab.ask, f"{person} hangup")

    def has_calls(self) -> bool:
        return bool(self.lab.ask("channels"))

    def close_links(self) -> None:
        closed = subprocess.run(
            ["ss", "--kill", "--tcp", "dport = :5040"], check=True, capture_output=True, text=True
        ).stdout
        assert "ESTAB" in closed, "this kernel cannot close the sockets of other processes"

    def pause(self, is_paused: bool) -> None:
        self.lab.ask("freeze" if is_paused else "continue")

    def forbid_two(self) -> set[str]:
        """The link checks the modules only at its log-in, so it sends both services. A missing right would refuse the log-in."""
        self.unloaded = ("app_senddtmf", "app_bridgeaddchan")
        for module in self.unloaded:
            self.lab.ask(f"unload {module}")
        return {"send digits", "conference"}

    def hold_with_unreadable_event(self, phone: str, hold: Callable[[], None]) -> str:
        """No other event reports a hold, so the damage follows at the end of the call."""
        hold()
        self.lab.ask(f"damage BridgeLeave {phone}")
        return "BridgeLeave lacks its mandatory Uniqueid"

    def allow_all(self) -> None:
        for module in self.unloaded:
            self.lab.ask(f"load {module}")
        self.unloaded = ()


class Cisco(TwoServers):
    """The real connector at each node. A double replaces Cisco's library and CUCM."""

    guide, cannot = "cisco.md", (FORWARD_IF_BUSY, LAMP, ADD, LIST)
    dial_plan: Mapping[str, object] = {"outside_line": "9"}

    def __init__(self, processes: Processes) -> None:
        self.processes = processes
        phones = [f"SEP00000000{phone}={phone}" for phone in PHONES]
        self.cucm = subprocess.Popen(
            [*JAVA, "-cp", JARS / "cucm-double.jar", "lyncpin.cucm.Cucm", *phones], stdout=subprocess.PIPE
        )
        assert self.cucm.stdout
        self.port = int(self.cucm.stdout.readline())
        self.ctimanagers = [DamagingRelay(port, self.port) for port in (2748, 2749)]
        (processes.folder / "password").write_text("secret\n")
        self.link = {"address": self.start_connectors(0), "request_timeout_ms": 15000}

    def start_connectors(self, server: int) -> str:
        """Returns the address of their link."""
        folder, name = self.processes.folder, f"cm{server + 1}"
        java = [*JAVA, f"-Dcucm.port={self.ctimanagers[server].address[1]}", "-jar", str(JARS / "lyncpin-cisco.jar")]
        for node in NODES:
            file = folder / f"{name}-at-{node}.conf"
            keys = {
                "ctimanager": f"cucm{server + 1}",
                "user": "lyncpin",
                "password_file": "password",
                "jtapi_jar": JARS / "cucm-double.jar",
                "socket": folder / f"run{node}/{name}.sock",
            }
            file.write_text("".join(f'{key} = "{value}"\n' for key, value in keys.items()))
            if file.stem not in self.processes.running:
                self.processes.spawn(file.stem, "env", "-C", folder, *java, file)
        until("the connectors listen", lambda: all((folder / f"run{node}/{name}.sock").exists() for node in NODES))
        return f"csta+unix://{folder}/run/{name}.sock"

    def second_address(self) -> str:
        return self.start_connectors(1)

    def fail_server(self, server: int, hangs: bool) -> None:
        self.ctimanagers[server].fail(hangs)

    def restart_server(self, server: int) -> None:
        self.ctimanagers[server].restart()

    def ask(self, *command: str) -> str:
        with socket.create_connection(("127.0.0.1", self.port)) as stream, stream.makefile() as lines:
            stream.sendall("\t".join(["0", *command]).encode() + b"\n")
            _, result, answer = lines.readline().rstrip("\n").split("\t", 2)
        assert result == "ok", f"{command}: {answer}"
        return answer

    def ring(self, phone: str, caller: str | None, name: str = "") -> HangUp:
        number = caller.replace("+49", "90") if caller else "Unknown"
        return partial(
            self.ask, "disconnect", self.ask("call-from-outside", number, caller or "", phone, name), f"{number};"
        )

    def has_calls(self) -> bool:
        return bool(self.ask("calls"))

    def close_links(self) -> None:
        self.ask("stop-ctimanager")

    def pause(self, is_paused: bool) -> None:
        self.ask("pause" if is_paused else "continue")

    def forbid_two(self) -> set[str]:
        self.ask("forbid", "dtmf", "conference")
        return {"send digits", "conference"}

    def hold_with_unreadable_event(self, phone: str, hold: Callable[[], None]) -> str:
        """At the phone, because the connector restarts, and may not answer a command."""
        call = self.ask("calls").partition("[")[0]
        self.ask("damage", call)
        self.ask("hold", call, f"{phone};", f"SEP00000000{phone}")
        return "the Cisco connector cannot read CallCtlTermConnHeldEv: NullPointerException"

    def fail_after_dialling(self) -> None:
        self.ask("dialling-takes", "60")

    def allow_all(self) -> None:
        self.ask("forbid")
        self.ask("dialling-takes", "0")

    def outside_answers(self) -> None:
        for call in self.ask("calls").split("] ")[:-1]:
            self.ask("far-answers", call.partition("[")[0])


class Simulated(TwoServers):
    """`lyncpin lab pbx`, which has three interfaces."""

    server = "pbx1"

    def __init__(self, processes: Processes) -> None:
        servers = [word for host in HOSTS for word in ("--listen", f"{host}:8800", "--icws", f"{host}:8018")]
        processes.spawn("pbx", PROGRAM, "lab", "pbx", *servers)
        until("the phone system runs", self.has_habits)

    def second_address(self) -> str:
        return str(self.link["address"]).replace(*HOSTS)

    def fail_server(self, server: int, hangs: bool) -> None:
        self.ask("freeze" if hangs else "refuse", link=f"pbx{server + 1}", on=True)
        if not hangs:
            self.ask("restart", link=f"pbx{server + 1}")

    def restart_server(self, server: int) -> None:
        self.ask("restart", link=f"pbx{server + 1}")
        self.ask("heal", link=f"pbx{server + 1}")

    def ask(self, op: str, **members: object) -> Any:
        answer = control(8899, op, **members)
        assert answer["ok"], f"{op} {members}: {answer}"
        return answer

    def has_habits(self, **habits: object) -> Any:
        """Replaces the earlier ones. `src/lab/pbx/habits.rs` lists them."""
        return self.ask("habits", **habits)

    def ring(self, phone: str, caller: str | None) -> HangUp:
        self.ask("ring", device=phone, **{"from": caller})
        return partial(self.ask, "hangup", device=caller)

    def has_calls(self) -> bool:
        return bool(self.ask("calls")["calls"])

    def close_links(self) -> None:
        self.ask("restart")

    def pause(self, is_paused: bool) -> None:
        self.ask("freeze", link=self.server, on=is_paused)

    def answer_slowly(self) -> None:
        self.ask("delay", link=self.server, ms=SLOW_MS)

    def forbid_two(self) -> set[str]:
        self.has_habits(forbidden=["GenerateDigits", "DeflectCall"])
        return {"send digits", "redirect a ringing call"}

    def hold_with_unreadable_event(self, phone: str, hold: Callable[[], None]) -> str:
        self.has_habits(spellings=[["heldConnection", "connectionOnHold"]])
        hold()
        return "HeldEvent lacks its mandatory heldConnection"

    def fail_after_dialling(self) -> None:
        self.has_habits(fails_afterwards=["MakeCall"])

    def allow_all(self) -> None:
        self.has_habits()


class Csta(Simulated):
    guide, cannot = "csta.md", (LIST,)
    link: Mapping[str, object] = {"address": "csta://127.0.0.1:8800"}


class Avaya(Simulated):
    guide, cannot = "avaya.md", (LIST,)
    link: Mapping[str, object] = {
        "address": "dmcc://lyncpin@127.0.0.1:8800",
        "password_file": {"text": "secret"},
        "switch_name": "CM1",
    }

    def has_habits(self, **habits: object) -> Any:
        return super().has_habits(names_trunks=True, has_types_of_numbers=True, **habits)


class Genesys(Simulated):
    guide, cannot, server = "genesys.md", (FORWARD_IF_BUSY, LAMP, ADD), "ic1"
    calls: Mapping[str, object] = {"watch_contact_centre": True}
    link: Mapping[str, object] = {
        "address": "icws://lyncpin@127.0.0.1:8028",
        "password_file": {"text": "secret"},
        "accounts_file": {"text": "device,user,password\n" + "".join(f"{phone},{phone},secret\n" for phone in PHONES)},
    }

    def __init__(self, processes: Processes) -> None:
        super().__init__(processes)
        self.primary, self.backup = (DamagingRelay(8028, 8018, host) for host in HOSTS)

    def switch_over(self) -> None:
        self.ask("switch_over")
        self.primary, self.backup = self.backup, self.primary

    def close_links(self) -> None:
        self.switch_over()

    def pause(self, is_paused: bool) -> None:
        if is_paused:
            self.primary.passes_on.clear()
        else:
            self.primary.passes_on.set()

    def fail_server(self, server: int, hangs: bool) -> None:
        """Always the primary, because the backup has no sessions. That takes over a second later."""
        self.primary.fail(hangs)
        threading.Timer(1, self.switch_over).start()

    def restart_server(self, server: int) -> None:
        self.backup.restart()

    def hold_with_unreadable_event(self, phone: str, hold: Callable[[], None]) -> str:
        """The message keeps its length, which HTTP has announced."""
        self.primary.replacements[b'{"Eic_State":"H"}'] = b'{"Eic_State":"H"]'
        hold()
        return "a message is no JSON object"

    def allow_all(self) -> None:
        super().allow_all()
        self.primary.replacements.clear()


SYSTEMS: dict[str, type[System]] = {
    "asterisk": RealAsterisk,
    "cisco": Cisco,
    "avaya": Avaya,
    "genesys": Genesys,
    "csta": Csta,
}
