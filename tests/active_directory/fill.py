"""Fills a new domain with Lync users, straight into its database. Arguments: smb.conf, number of people.

Person N has the account userN and Lync. By N % 10: 0 has no more, 9 has Enterprise Voice, the others have remote call
control, but 3 has no line. N % 25 = 0 is disabled, and N % 40 = 4 is disabled in Lync. The first 1,300 are in the container
`People`, which most tests read. The others are in `Branch`.

All have the password "Reader-Passw0rd", as the accounts `reader` (a guest of the domain), `disabled`, `expired`, `locked`
and `mustchange`. Administrator has "Admin-Passw0rd".
"""

import sys

import ldb  # type: ignore[import-not-found]
from samba.auth import system_session  # type: ignore[import-not-found]
from samba.param import LoadParm  # type: ignore[import-not-found]
from samba.samdb import SamDB  # type: ignore[import-not-found]

# Lync's part of the schema, with the numbers it has in a real forest: syntax, and the last part of the OID.
TEXT, FLAG, NUMBER = ("2.5.5.12", "64"), ("2.5.5.8", "1"), ("2.5.5.9", "2")
LYNC = {
    "PrimaryUserAddress": (1, TEXT),
    "UserEnabled": (6, FLAG),
    "OptionFlags": (87, NUMBER),
    "Line": (88, TEXT),
    "LineServer": (89, TEXT),
}
REMOTE_CALL_CONTROL, ENTERPRISE_VOICE, LYNC_ONLY = "272", "385", "257"
GIVEN = ["Jörg", "Zoë", "Anna", "Björn", "Chloé", "Dörte", "Emil", "Françoise", "Günther", "Łukasz"]
FAMILY = [
    "Müller",
    "Weiß",
    "Österberg",
    "Nuñez",
    "O'Neill",
    "Yılmaz",
    "Dvořák",
    "Şahin",
    "Meyer-Lüdenscheidt",
    "Ågren",
    "Ek",
]
PASSWORD = "Reader-Passw0rd"
IN_PEOPLE = 1300
# 2011, in units of 100 ns since 1601.
PAST = "130000000000000000"
NEVER = str(-(2**63))


class Domain:
    def __init__(self, settings: str, *options: str) -> None:
        parameters = LoadParm()
        parameters.load(settings)
        path = parameters.private_path("sam.ldb")
        self.db = SamDB(path, session_info=system_session(), lp=parameters, options=list(options))
        self.base: str = self.db.domain_dn()

    def change(self, name: str, how: int = ldb.FLAG_MOD_REPLACE, **values: str | list[str]) -> None:
        message = ldb.Message(ldb.Dn(self.db, name))
        for attribute, value in values.items():
            message[attribute] = ldb.MessageElement(value, how, attribute)
        self.db.modify(message)

    def container(self, name: str, parent: str) -> str:
        full = f"OU={name},{parent}"
        self.db.add({"dn": full, "objectClass": "organizationalUnit"})
        return full

    def account(self, name: str, parent: str, control: str = "66048", **more: str) -> None:
        account = {
            "dn": f"CN={name},{parent}",
            "objectClass": "user",
            "sAMAccountName": name,
            "userPrincipalName": f"{name}@contoso.test",
            "userAccountControl": control,
            "clearTextPassword": PASSWORD.encode("utf-16-le"),
        }
        self.db.add(account | more)


def extend_schema(domain: Domain) -> None:
    schema = f"CN=Schema,CN=Configuration,{domain.base}"
    domain.db.transaction_start()
    for name, (number, (syntax, om)) in LYNC.items():
        attribute = {
            "dn": f"CN=msRTCSIP-{name},{schema}",
            "objectClass": "attributeSchema",
            "lDAPDisplayName": f"msRTCSIP-{name}",
            "attributeID": f"1.2.840.113556.1.6.24.1.{number}",
            "attributeSyntax": syntax,
            "oMSyntax": om,
            "isMemberOfPartialAttributeSet": "TRUE",
            "isSingleValued": "TRUE",
            "searchFlags": "1" if name in ("PrimaryUserAddress", "Line") else "0",
        }
        domain.db.add(attribute)
    domain.db.transaction_commit()
    domain.db.set_schema_update_now()
    domain.change(f"CN=User,{schema}", ldb.FLAG_MOD_ADD, mayContain=[f"msRTCSIP-{name}" for name in LYNC])
    domain.db.set_schema_update_now()


def add_services(domain: Domain) -> None:
    """The account that reads has the least rights: it is a guest of the domain and no more."""
    services = domain.container("Services", domain.base)
    reader, groups = f"CN=reader,{services}", f"CN=Users,{domain.base}"
    domain.account("reader", services)
    domain.change(f"CN=Domain Guests,{groups}", ldb.FLAG_MOD_ADD, member=reader)
    domain.change(reader, primaryGroupID="514")
    domain.change(f"CN=Domain Users,{groups}", ldb.FLAG_MOD_DELETE, member=reader)
    domain.account("disabled", services, "66050")
    domain.account("expired", services, accountExpires=PAST)
    domain.account("mustchange", services, "512", pwdLastSet="0")
    domain.account("locked", services)
    # Locked permanently, and no password gets too old in a domain that is kept.
    domain.change(domain.base, lockoutDuration=NEVER, maxPwdAge=NEVER)
    domain.change(f"CN=locked,{services}", lockoutTime=PAST)


def person(n: int, site: str) -> dict[str, str]:
    given, family = GIVEN[n % len(GIVEN)], FAMILY[n % len(FAMILY)]
    found = {
        "dn": f"CN={family}\\, {given} ({n}),{site}",
        "objectClass": "user",
        "sAMAccountName": f"user{n}",
        "userPrincipalName": f"user{n}@contoso.test",
        "displayName": f"{family}, {given}",
        "mail": f"user{n}@contoso.test",
        "department": ("Vertrieb", "Service", "IT")[n // 3 % 3],
        "title": "Dr." if n % 7 == 0 else "Agent",
        "userAccountControl": "514" if n % 25 == 0 else "512",
        "msRTCSIP-PrimaryUserAddress": f"sip:user{n}@contoso.test",
        "msRTCSIP-UserEnabled": "FALSE" if n % 40 == 4 else "TRUE",
        "msRTCSIP-OptionFlags": LYNC_ONLY,
    }
    if n % 10 == 9:
        found["msRTCSIP-OptionFlags"] = ENTERPRISE_VOICE
    elif n % 10 != 0:
        found["msRTCSIP-OptionFlags"] = REMOTE_CALL_CONTROL
        found["msRTCSIP-LineServer"] = "sip:rcc@gateway.contoso.test"
    if n % 10 not in (0, 3):
        extension = str(10000 + n)
        found["msRTCSIP-Line"] = f"tel:+493023125{extension};ext={extension}"
        found["ipPhone"] = f"SEP{n:012X}"
    return found


def main() -> None:
    settings, people = sys.argv[1], int(sys.argv[2])
    extend_schema(Domain(settings))
    domain = Domain(settings, "batch_mode:1")
    domain.db.transaction_start()
    add_services(domain)
    top = domain.container("People", domain.base)
    sites = [domain.container(name, top) for name in ("Berlin", "München", "Zürich")]
    branch = domain.container("Branch", domain.base)
    accounts = [person(n, sites[n % 3] if n <= IN_PEOPLE else branch) for n in range(1, people + 1)]
    for found in accounts:
        domain.db.add(found)
    groups = domain.container("Groups", domain.base)
    # `Phones` contains `Berlin Phones`, whose members are every second person in `People`.
    inner = [one["dn"] for one in accounts[:IN_PEOPLE:2]]
    for name, members in [("Berlin Phones", inner), ("Phones", [f"CN=Berlin Phones,{groups}"])]:
        domain.db.add({"dn": f"CN={name},{groups}", "objectClass": "group", "sAMAccountName": name, "member": members})
    domain.db.transaction_commit()


if __name__ == "__main__":
    main()
