"""Small domains that are built in other ways than that of fill.py. Arguments: smb.conf, and one of these:

plain                     fills a domain that has never had Lync
forest                    fills a forest with Lync and the child domain emea.contoso.test
hide ATTRIBUTE NAME       the account `reader` may no longer read this attribute of the people at or below NAME
reveal ATTRIBUTE NAME     it may again

Samba cannot join a child domain. Here EMEA is a second partition of the one controller, as in a global catalogue. So it
is found on port 3269, and port 636 refers to another server for it. Its accounts cannot log on.
"""

import sys

import fill
import ldb  # type: ignore[import-not-found]
from fill import Domain
from samba.auth import system_session  # type: ignore[import-not-found]
from samba.dcerpc import misc, security  # type: ignore[import-not-found]
from samba.ndr import ndr_pack, ndr_unpack  # type: ignore[import-not-found]
from samba.samdb import SamDB  # type: ignore[import-not-found]
from samba.sd_utils import SDUtils  # type: ignore[import-not-found]

PEOPLE = 12
EMEA_SID = "S-1-5-21-1-2-3"
UNIVERSAL, GLOBAL = "-2147483640", "-2147483646"
# The head of a partition whose parent is on this server.
PARTITION = "13"
DELETED_OBJECTS = "18E2EA80684F11D2B9AA00C04F79F805"
AS_PROVISION = ["relax:0", "provision:0"]


def plain(settings: str) -> None:
    """Anna has a number and a phone, Bert a number, Carl neither. Dora is disabled, and the taxi is a contact."""
    domain = Domain(settings)
    fill.add_services(domain)
    people = domain.container("People", domain.base)
    domain.account("anna", people, displayName="Anna Berg", telephoneNumber="+1 (425) 555-5101", ipPhone="SEP5101")
    domain.account("bert", people, displayName="Bert Ulm", telephoneNumber="5102")
    domain.account("carl", people, displayName="Carl Ek")
    domain.account("dora", people, "66050", displayName="Dora Lind", telephoneNumber="5104", ipPhone="SEP5104")
    taxi = {"objectClass": "contact", "displayName": "City Taxi", "telephoneNumber": "+1 206 555 0199"}
    domain.db.add({"dn": f"CN=Taxi,{people}"} | taxi)


def forest(settings: str) -> None:
    """People 1 to 12 of fill.py, `CN=userN`, are in `People`. 21 and 22 are in EMEA, and 21 is in `All Phones`."""
    fill.LYNC["OriginatorSid"] = (50, ("2.5.5.17", "4"))
    domain = Domain(settings)
    fill.extend_schema(domain)
    lync = [f"msRTCSIP-{name}" for name in fill.LYNC]
    domain.change(f"CN=Contact,{domain.db.get_schema_basedn()}", ldb.FLAG_MOD_ADD, mayContain=lync)
    domain.db.set_schema_update_now()
    domain = Domain(settings)
    fill.add_services(domain)
    people, groups = (domain.container(name, domain.base) for name in ("People", "Groups"))
    for n in range(1, PEOPLE + 1):
        domain.db.add(person(n, people))
    emea = add_child(domain)
    domain = Domain(settings)
    in_emea = domain.container("People", emea)
    # Its "Domain Users", with the same number. Samba allows each name once.
    everyone = {"dn": f"CN=EMEA Users,{emea}", "objectClass": "group", "groupType": GLOBAL}
    add_to_child(domain, everyone, "EMEA Users", 513)
    for n in (21, 22):
        add_to_child(domain, person(n, in_emea), f"user{n}", 1100 + n)
    members = [f"CN=user1,{people}", f"CN=user21,{in_emea}"]
    group = {"objectClass": "group", "sAMAccountName": "All Phones", "groupType": UNIVERSAL, "member": members}
    domain.db.add({"dn": f"CN=All Phones,{groups}"} | group)


def person(n: int, container: str) -> dict[str, str]:
    return fill.person(n, container) | {"dn": f"CN=user{n},{container}"}


def add_child(domain: Domain) -> str:
    emea = f"DC=emea,{domain.base}"
    # The usual flags forbid a new database file, and the request then never ends.
    domain.db = SamDB(domain.db.url, session_info=system_session(), lp=domain.db.lp, flags=0)
    rights = ndr_pack(SDUtils(domain.db).read_sd_on_dn(domain.base))
    head = {"dn": emea, "objectClass": "domainDNS", "instanceType": PARTITION, "nTSecurityDescriptor": rights}
    domain.db.add(head, AS_PROVISION)
    deleted = f"CN=Deleted Objects,{emea}"
    domain.db.add({"dn": deleted, "objectClass": "container", "isDeleted": "TRUE"}, AS_PROVISION)
    well_known = (
        f"dn: {emea}\nchangetype: modify\nadd: wellKnownObjects\nwellKnownObjects: B:32:{DELETED_OBJECTS}:{deleted}\n"
    )
    domain.db.modify_ldif(well_known, [*AS_PROVISION, "show_deleted:1"])
    reference = {
        "dn": f"CN=EMEA,CN=Partitions,{domain.db.get_config_basedn()}",
        "objectClass": "crossRef",
        "nCName": emea,
        "dnsRoot": "emea.contoso.test",
        "nETBIOSName": "EMEA",
        "systemFlags": "3",
    }
    domain.db.add(reference, AS_PROVISION)
    return emea


def add_to_child(domain: Domain, entry: dict[str, str], name: str, number: int) -> None:
    sid = ndr_pack(security.dom_sid(f"{EMEA_SID}-{number}"))
    domain.db.add(entry | {"sAMAccountName": name, "objectSid": sid}, AS_PROVISION)


def set_hidden(settings: str, is_hidden: bool, attribute: str, name: str) -> None:
    db = Domain(settings).db
    described = db.search(db.get_schema_basedn(), expression=f"(lDAPDisplayName={attribute})", attrs=["schemaIDGUID"])
    reader = db.search(expression="(sAMAccountName=reader)", attrs=["objectSid"])
    guid = ndr_unpack(misc.GUID, described[0]["schemaIDGUID"][0])
    denial = f"(OD;;RP;{guid};;{ndr_unpack(security.dom_sid, reader[0]['objectSid'][0])})"
    rights = SDUtils(db)
    for found in db.search(name, expression="(objectCategory=person)", attrs=[]):
        text = rights.get_sd_as_sddl(found.dn).replace(denial, "")
        rights.modify_sd_on_dn(found.dn, text.replace("(", denial + "(", 1) if is_hidden else text)


def main() -> None:
    settings, action, *more = sys.argv[1:]
    if action in ("hide", "reveal"):
        set_hidden(settings, action == "hide", *more)
    else:
        {"plain": plain, "forest": forest}[action](settings)


if __name__ == "__main__":
    main()
