"""A node at an Asterisk without a spare, which stops and restarts. Its phones are qualified, as at FreePBX."""

import tempfile
from functools import partial
from pathlib import Path

from office import Office, shows
from phone_systems import PHONES, A, B, RealAsterisk
from rig import Processes, until
from spare_site import has, problems
from suite import run_cases


class QualifyingAsterisk(RealAsterisk):
    def __init__(self, processes: Processes) -> None:
        super().__init__(processes)
        self.lab.ask(f"qualify {' '.join(PHONES)}")
        # From the next start on, Asterisk's own first checks come too late for any test.
        with (self.lab.folder / "etc/phones.conf").open("a") as file:
            file.writelines(f"[{phone}](+type=aor)\nqualify_frequency = 86400\n" for phone in PHONES)


class Site(Office):
    system: QualifyingAsterisk

    def is_named(self) -> bool:
        return any("pbx" in problem and "shutting down" in problem for problem in problems(self))

    def talk(self) -> None:
        self.system.lab.ask(f"{B} dial 0301234560")
        shows(self.lync[B], "talking")

    def dial(self) -> None:
        shows(self.page)
        self.page.do("call", number=f"tel:{next(self.callers)}")
        [call] = shows(self.lync[A], "talking")
        self.lync[A].do("end", call=call)
        shows(self.page)


def aborted_stop(site: Site) -> None:
    """A client that signs in meanwhile sees its call, and later ones."""
    lab = site.system.lab
    site.talk()
    lab.ask("wind_down stop")
    has("the status names the server", site.is_named, True)
    has("the page of an idle phone shows the outage", lambda: site.page.ask()["status"], "out_of_service")
    shows(site.sign_in_again(B), "talking")
    lab.ask("console core abort shutdown")
    has("the status no longer names the server", site.is_named, False)
    site.dial()
    lab.ask(f"{B} hangup")
    site.until_idle()


def graceful_restart(site: Site) -> None:
    def is_in_service(phone: str) -> bool:
        changes = [event.tag for event in site.lync[phone].documents if event.tag.endswith("ServiceEvent")]
        return changes[-1].endswith("BackInServiceEvent")

    lab = site.system.lab
    site.talk()
    lab.ask("wind_down restart")
    has("the status names the server", site.is_named, True)
    lab.ask(f"{B} hangup")
    shows(site.lync[B])
    lab.ask("booted")
    for phone in PHONES:
        until(f"Lync of {phone} is in service", partial(is_in_service, phone))
    assert not site.is_named(), problems(site)
    site.dial()


def main() -> None:
    # After an aborted stop, Asterisk exits at its next restart.
    cases = {case.__name__: case for case in (graceful_restart, aborted_stop)}
    site = Site(Path(tempfile.gettempdir()), QualifyingAsterisk, is_pair=False)
    run_cases(list(cases), lambda name: cases[name](site), share_a_site=True)


if __name__ == "__main__":
    main()
