"""A bench: the node's processor time for a first sign-in through the provider, when all people are invited.

PEOPLE lists the sizes of the user list. The idle times show whether sign-ins leave work for later.
"""

import os
import time
import urllib.request
from pathlib import Path

from installation import ADMIN, Site
from providers import OidcProvider
from rig import DIRECT, until
from single_sign_on import PAGES, settings, sign_on

SIGN_INS = 40
PATIENCE_S = 900
# Longer than the longest pause between two reviews of the register.
QUIET_S = 32


def processor_s(site: Site) -> float:
    fields = Path(f"/proc/{site.running['voter1'].pid}/stat").read_text().split()
    return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")


def until_quiet(site: Site) -> float:
    """Returns the processor time of the first quiet period."""
    for _ in range(PATIENCE_S // QUIET_S):
        before_s = processor_s(site)
        time.sleep(QUIET_S)
        if (used_s := processor_s(site) - before_s) < 0.08 * QUIET_S:
            return used_s
    raise SystemExit("the node does not become quiet")


def post(site: Site, path: str) -> None:
    headers = {"authorization": f"Bearer {site.token()}", "lyncpin-operator": "bench"}
    with DIRECT.open(urllib.request.Request(f"{ADMIN}/api/v1/{path}", b"{}", headers), timeout=PATIENCE_S) as answer:
        answer.read()


def measure_ms(site: Site, provider: OidcProvider, people: int) -> float:
    def sign_in(number: int) -> bool:
        provider.set_account(f"p{number}", email=f"person{number}@contoso.com")
        status, answer = sign_on(provider, f"p{number}")
        assert status == 200, answer
        return True

    (site.folder / "file.new").write_text(table(people))
    (site.folder / "file.new").replace(site.folder / "file.csv")
    until(
        "the list is in use",
        lambda: site.admin("GET", "node")["service"]["users"]["count"] == people,
        PATIENCE_S,
        every_s=2,
    )
    post(site, "invitations")
    idle_s = until_quiet(site)
    began_s = processor_s(site)
    until("the first sign-in has built the indexes", lambda: sign_in(people - 1), PATIENCE_S)
    indexed_s = processor_s(site)
    for number in range(people - 1 - SIGN_INS, people - 1):
        sign_in(number)
    answered_s = processor_s(site)
    time.sleep(QUIET_S)
    each_ms = (answered_s - indexed_s) * 1000 / SIGN_INS
    print(f"{people} people: {each_ms:.0f} ms for a sign-in, and {indexed_s - began_s:.2f} s once for the indexes")
    print(
        f"  in {QUIET_S} s without sign-ins: {idle_s:.2f} s before them, {processor_s(site) - answered_s:.2f} s after them",
        flush=True,
    )
    for number in range(people - 1 - SIGN_INS, people):
        site.admin("DELETE", f"people/p{number}@contoso.com/access")
    return each_ms


def table(people: int) -> str:
    rows = (
        f"p{n}@contoso.com,tel:{200_000 + n},{200_000 + n},Person {n},person{n}@contoso.com\n" for n in range(people)
    )
    return "sip,line,device,name,mail\n" + "".join(rows)


def sign_in_cost(site: Site) -> None:
    provider = OidcProvider(site, PAGES)
    site.configure(settings(provider) | {"calls": {}})
    site.use_table("file", table(1))
    costs = [measure_ms(site, provider, int(people)) for people in os.environ.get("PEOPLE", "1000 100000").split()]
    assert costs[-1] <= 2 * costs[0], "the cost grows with the list"
