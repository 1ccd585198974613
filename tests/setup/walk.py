"""Follows docs/install/pair.md, then changes the dial plan, and stops, freezes and kills nodes during a call. tests/setup/pair.sh runs it."""

import errno
import re
import socket
import sys
import time
from contextlib import closing
from pathlib import Path

from browser import Browser, start_driver
from company import NETWORK, PAIR_ADDRESS, Company
from rig import until

COMMANDS_MAX = 6
NAME = "phone.contoso.test"
INSTALL = "apt-get install --yes /root/lyncpin.deb"
DOMAIN_PASSWORD = "Reader-Passw0rd"


class Walk:
    survivor: str

    def __init__(self, company: Company) -> None:
        self.company, self.asterisk = company, company.asterisk
        company.run("n1", INSTALL)
        # As with a new disk.
        company.operate("n1", "chown root:root /var/lib/lyncpin")
        self.welcome = company.run("n1", f"lyncpin init --name {NAME} --pair-address {PAIR_ADDRESS}")
        print(self.welcome)
        start_driver(company.work / "home", company.work / "n1/root/var/lib/lyncpin/pair/authority.pem")
        self.admin, self.bert = Browser(NAME, PAIR_ADDRESS), Browser(NAME, PAIR_ADDRESS)
        self.sign_in(self.printed("Admin page"))

    def printed(self, label: str) -> str:
        [value] = re.findall(rf"^  {label} +(\S+)$", self.welcome, re.MULTILINE)
        return str(value)

    def sign_in(self, url: str) -> None:
        self.admin.open(url)
        self.admin.type("#sign-in-form input", self.printed("Name"))
        self.admin.type("#sign-in-form [type=password]", self.printed("Password"))
        self.admin.click("#enter")

    def sign_bert_in(self, url: str) -> None:
        self.bert.open(url)
        self.bert.type("#phone-account", "bert")
        self.bert.type("#phone-password", DOMAIN_PASSWORD)
        self.bert.click("#phone-enter")
        self.bert.sees("#own-status[data-status=ready]", "5102")

    def bert_presses(self, label: str) -> None:
        self.bert.click(f"//*[@id='calls']//button[contains(., '{label}')]")

    def connect_the_phone_system(self) -> None:
        for key, value in {
            "host": "pbx.contoso.test",
            "user": "lyncpin",
            "password_file": "lab",
            "test-phone": "5102",
        }.items():
            self.admin.type(f"#guide-cti-0-{key}", value)
        self.admin.click("#guide-cti-0-test")
        self.admin.sees("#guide-cti-0-test-result [data-level=ok]", "5102")
        self.admin.click("#guide-cti-save")

    def read_the_people(self) -> None:
        form = "#guide-active_directory"
        self.admin.click("#guide-from-directory")
        self.admin.click(f"{form}-lync")
        fields = {"servers": "dc1.contoso.test", "user": "reader@contoso.test", "password_file": DOMAIN_PASSWORD}
        for key, value in (
            fields | {"line": "telephoneNumber", "authorities": str(self.company.domain_authority)}
        ).items():
            self.admin.type(f"{form}-{key}", value)
        self.admin.sees(f"{form}-form", "ca.pem")
        self.admin.click(f"{form}-test")
        self.admin.sees(f"{form}-test-result", "Connected")
        self.admin.click(f"{form}-save")

    def choose_the_country(self) -> None:
        # WebDriver's click on an option causes no input event.
        self.admin.sees("#guide-dial_plan-country", "Germany")
        self.admin.type("#guide-dial_plan-country", "Germany")
        self.admin.sees("#guide-dial_plan-test-result", "+49")
        self.admin.click("#guide-dial_plan-save")

    def make_the_first_call(self) -> None:
        self.admin.type("#guide-call-phone", "5102")
        self.admin.type("#guide-call-number", "5101")
        self.admin.click("#guide-call-form [type=submit]")
        self.asterisk.picks_up("5101")
        self.admin.sees("#guide-call-outcome", "The call was placed")

    def join_during_that_call(self) -> None:
        assert self.printed("Phone page") == f"https://{NAME}/", "an installed certificate is served only for the name"
        self.sign_bert_in(f"https://{PAIR_ADDRESS}/")
        self.bert.sees("#calls", "5101")
        for machine, command in zip(["n2", "w"], re.findall(r"lyncpin join \S+", self.welcome), strict=True):
            self.company.run(machine, INSTALL)
            print(self.company.run(machine, command))
        self.bert_presses("Hang up")
        self.asterisk.phone_is("5101")
        self.admin.click("a[data-icon=overview]")
        self.admin.sees("#verdict-title", "All is well")
        assert '"host":' in self.company.operate("n1", "lyncpin ctl --json status"), "the unit hides the host's name"

    def use_the_pairs_name(self) -> None:
        self.sign_in(f"https://{NAME}:8480/")
        self.sign_bert_in(f"http://{NAME}/")

    def change_the_dial_plan(self) -> None:
        self.admin.click("a[data-icon=settings]")
        self.admin.click("#topic-dial_plan")
        self.admin.type("#set-dial_plan-outside_line", "0")
        self.admin.click("#set-dial_plan-save")
        self.admin.sees("#set-dial_plan-outcome [data-level=ok]", "")
        # In the lab, an outside number that ends in 0 or 8 answers.
        self.dial_outside("+49301230", "00301230")

    def dial(self, typed: str) -> None:
        self.bert.sees("#own-status[data-status=ready]", "5102")
        self.bert.type("#dial-text", typed)
        self.bert.click("#dial-call")

    def dial_outside(self, typed: str, dialled: str) -> None:
        self.dial(typed)
        until(f"Asterisk dials {dialled} once", lambda: self.asterisk.ask("dialled").get(dialled) == 1)
        self.bert.sees("#calls", "Hold")

    def holder(self) -> str:
        """The number of the node with the virtual IP, once all is well."""
        self.admin.click("a[data-icon=overview]")
        self.admin.sees("#verdict-title", "All is well")
        return self.admin.sees("#verdict", f"The address {PAIR_ADDRESS} is at node").split(" is at node")[1][0]

    def rehearse_during_a_call(self) -> None:
        """Before any change of the settings, which leads the open pages to both nodes and so proves the failover too."""
        self.dial("5101")
        self.asterisk.picks_up("5101")
        self.bert.sees("#calls", "Hold")
        number = self.holder()
        self.admin.sees("#verdict", "its failover is untested")
        self.admin.click("#verdict-rehearsal-start")
        self.admin.click("#confirm-yes")
        self.admin.sees("#confirm-outcome[data-level=ok]", "begun")
        self.admin.click("#confirm-no")
        self.admin.sees("#rehearsal-state", "Last passed")
        assert self.holder() == number
        self.admin.sees("#verdict", "The pair survives")
        self.bert.sees("#calls", "Hold")
        self.bert_presses("Hang up")
        self.asterisk.phone_is("5101")

    def drain_the_holder_on_the_page(self) -> None:
        """The page's own connection is reset meanwhile."""
        number = self.holder()
        self.admin.click(f"[data-node=node{number}] summary")
        self.admin.click("#drain")
        self.admin.click("#confirm-yes")
        self.admin.sees("#confirm-outcome[data-level=ok]", f"node{number}")
        self.admin.click("#confirm-no")
        self.admin.sees("#verdict", f"is at node{3 - int(number)}")
        self.bert.sees("#calls", "Hold")
        self.company.operate(f"n{number}", "lyncpin ctl undrain")

    def restart_and_stop_the_holder(self) -> None:
        """A request to port 443 must not start a node that was stopped."""
        for command in ("restart", "kill --signal KILL", "kill --signal STOP", "stop"):
            number = self.holder()
            self.company.operate(f"n{number}", f"systemctl {command} lyncpin")
            self.admin.sees("#verdict", f"is at node{3 - int(number)}")
            self.bert.sees("#calls", "Hold")
            if "STOP" in command:
                self.company.operate(f"n{number}", "systemctl kill --signal CONT lyncpin")
        with socket.socket() as browser:
            assert browser.connect_ex((f"{NETWORK}.3{number}", 443)) == errno.ECONNREFUSED
        self.company.operate(f"n{number}", "systemctl start lyncpin")
        with socket.socket() as browser:
            assert browser.connect_ex((f"{NETWORK}.3{number}", 443)) == 0

    def restart_the_standby_often(self) -> None:
        """More often than systemd allows by default."""
        standby = f"n{3 - int(self.holder())}"
        for _ in range(10):
            self.company.operate(standby, "systemctl restart lyncpin")

    def reinstall_the_standby(self) -> None:
        standby = f"n{3 - int(self.holder())}"
        for command in ("apt-get remove --yes lyncpin", INSTALL, "systemctl enable --now lyncpin"):
            self.company.operate(standby, command)
        until("it is ready again", lambda: "All is well" in self.company.operate("w", "lyncpin ctl status"))

    def restore_after_a_total_loss(self) -> None:
        """On the node that is left."""
        node = self.survivor
        self.company.operate(node, "lyncpin ctl backup /root/lyncpin.backup")
        self.company.operate(node, "tar -C / -czf /root/lyncpin-files.tar.gz var/lib/lyncpin/settings")
        for machine in ("w", node):
            self.company.operate(machine, "apt-get purge --yes lyncpin")
            self.company.operate(machine, INSTALL)
        output = self.company.operate(
            node, "lyncpin init --restore /root/lyncpin.backup --key /root/lyncpin-files.tar.gz"
        )
        print(output, self.company.operate("w", re.findall(r"lyncpin join \S+", output)[1]))
        assert f"https://{NAME}/" in output and f"https://{PAIR_ADDRESS}:8480/" in output
        until(
            "Asterisk accepts the password",
            lambda: '"links_up": 1' in self.company.operate(node, "lyncpin ctl --json status"),
        )

    def kill_the_holder(self) -> None:
        """Both pages stay open, and neither signs in again."""
        number = self.holder()
        self.company.kill(f"n{number}")
        self.survivor = f"n{3 - int(number)}"
        self.admin.sees("#verdict", f"node{number} does not answer")
        self.bert.sees("#own-status[data-status=ready]", "5102")
        self.bert_presses("Hang up")
        self.asterisk.phone_is("5102")
        self.dial_outside("+49305678", "00305678")


def main() -> None:
    with closing(Company(Path(sys.argv[1]))) as company:
        began = time.monotonic()
        walk = Walk(company)
        for step in (
            walk.connect_the_phone_system,
            walk.read_the_people,
            walk.choose_the_country,
            walk.make_the_first_call,
            walk.join_during_that_call,
            walk.use_the_pairs_name,
            walk.rehearse_during_a_call,
            walk.change_the_dial_plan,
            walk.drain_the_holder_on_the_page,
            walk.restart_and_stop_the_holder,
            walk.restart_the_standby_often,
            walk.reinstall_the_standby,
            walk.kill_the_holder,
            walk.restore_after_a_total_loss,
        ):
            step()
            print(f"{time.monotonic() - began:4.0f} s  done: {step.__name__.replace('_', ' ')}", flush=True)
        print(
            f"{company.commands} commands on the three machines, no edited file, {time.monotonic() - began:.0f} s in all"
        )
        if company.commands > COMMANDS_MAX:
            raise SystemExit(f"more than {COMMANDS_MAX} commands")


if __name__ == "__main__":
    main()
