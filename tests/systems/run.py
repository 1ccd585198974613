"""The same cases at each kind of phone system, which ROUND names."""

import os
import tempfile
from collections.abc import Callable
from functools import partial
from pathlib import Path
from signal import SIGKILL, SIGSTOP, SIGTERM

import cases
import first_site
import two_servers
from office import Office
from phone_systems import SYSTEMS
from suite import chosen, run_cases

CASES: dict[str, Callable[[Office], None]] = {
    "link_tests": cases.link_tests,
    "exceptions": cases.exceptions,
    "from_lync": cases.from_lync,
    "from_the_page": cases.from_the_page,
    "parties": cases.parties,
    "called_numbers": cases.called_numbers,
    "transferred_numbers": cases.transferred_numbers,
    "conference_after_transfer": cases.conference_after_transfer,
    "kill": partial(cases.survives, SIGKILL),
    "freeze": partial(cases.survives, SIGSTOP),
    "stop": partial(cases.survives, SIGTERM),
    "link_loss": cases.link_loss,
    "server_loss": two_servers.server_loss,
    "both_servers_pause": two_servers.both_servers_pause,
    "link_change": cases.link_change,
    "limits": cases.limits,
    "caller_test": first_site.caller_test,
    "acceptance": first_site.acceptance,
    "acceptance_passes": first_site.acceptance_passes,
    "acceptance_spares_other_calls": first_site.acceptance_spares_other_calls,
    "acceptance_outlasts_its_node": first_site.acceptance_outlasts_its_node,
    "acceptance_finds_empty_snapshots": first_site.acceptance_finds_empty_snapshots,
    "system_statuses": first_site.system_statuses,
    "recording": first_site.recording,
    "unreadable_event": first_site.unreadable_event,
    "unplugged_at_cisco": first_site.unplugged_at_cisco,
    "tests_need_no_login_at_cisco": first_site.tests_need_no_login_at_cisco,
    "one_monitor": first_site.one_monitor,
    "uncertain_result": first_site.uncertain_result,
    "paused_server": first_site.paused_server,
    "held_call_at_avaya": first_site.held_call_at_avaya,
    "setting_changes_without_a_link": first_site.setting_changes_without_a_link,
    "refused_events": first_site.refused_events,
    "pickup_and_hunt_at_cisco": first_site.pickup_and_hunt_at_cisco,
    "parked_at_cisco": first_site.parked_at_cisco,
    "unparked_at_cisco": first_site.unparked_at_cisco,
    "lost_end": first_site.lost_end,
}
BASIC = [
    "link_tests",
    "exceptions",
    "from_lync",
    "parties",
    "caller_test",
    "acceptance",
    "recording",
    "unreadable_event",
    "kill",
    "server_loss",
]
# After the change of the link, the nodes have standby monitors.
LONG = [*BASIC, "from_the_page", "freeze", "stop", "link_loss", "link_change", "kill", "freeze", "stop", "limits"]
# These come first, and only at one system.
OWN = {
    "asterisk": ["acceptance_passes", "paused_server"],
    "csta": [
        "called_numbers",
        "transferred_numbers",
        "uncertain_result",
        "acceptance_finds_empty_snapshots",
        "acceptance_spares_other_calls",
        "setting_changes_without_a_link",
        "system_statuses",
    ],
    "avaya": ["uncertain_result", "one_monitor", "held_call_at_avaya", "refused_events", "system_statuses"],
    "cisco": [
        "uncertain_result",
        "paused_server",
        "pickup_and_hunt_at_cisco",
        "parked_at_cisco",
        "unparked_at_cisco",
        "unplugged_at_cisco",
        "tests_need_no_login_at_cisco",
        "both_servers_pause",
    ],
    "genesys": ["transferred_numbers", "conference_after_transfer", "uncertain_result", "paused_server"],
}
OWN_LONG = {"asterisk": ["lost_end"], "csta": ["lost_end", "acceptance_outlasts_its_node"]}


def main() -> None:
    system = os.environ["ROUND"]
    usual = [*OWN_LONG.get(system, []), *LONG] if os.environ.get("LYNCPIN_LONG") else BASIC
    names = chosen([*OWN.get(system, []), *usual], CASES)
    # The cases count monitors, and `link_change` turns the standby's on. A random day has them from its start.
    link = {} if system in ("asterisk", "genesys") else {"standby_monitors": False}
    office = Office(Path(tempfile.gettempdir()), SYSTEMS[system], link=link)

    def run(name: str) -> None:
        office.until_whole()
        office.until_idle()
        CASES[name](office)

    run_cases(names, run, share_a_site=True)


if __name__ == "__main__":
    main()
