"""Debian's Postfix on loopback, with a configuration and a queue of its own. It refuses recipients without a mailbox."""

import email
import email.policy
import shutil
import socket
import subprocess
from email.message import EmailMessage
from pathlib import Path
from tempfile import mkdtemp

from rig import until

PORT = 2525
# The section `mail` of a site that uses this server, and sends no alerts during a test.
SETTINGS: dict[str, object] = {
    "server": "127.0.0.1",
    "port": PORT,
    "security": "plain",
    "from": "lyncpin@contoso.com",
    "to": ["telephony@contoso.com"],
    "delay_s": 86400,
}
MAIN = """
compatibility_level = 3.6
queue_directory = {folder}/queue
data_directory = {folder}/data
maillog_file = {folder}/log
maillog_file_prefixes = {folder}
myhostname = mail.contoso.com
mydestination =
inet_interfaces = 127.0.0.1
inet_protocols = ipv4
alias_maps =
smtpd_peername_lookup = no
default_transport = error
virtual_mailbox_domains = contoso.com, xn--mller-kva.example
smtputf8_enable = no
smtpd_sender_restrictions = {sender_rule}
virtual_mailbox_base = {folder}/mail
virtual_mailbox_maps = inline:{{ {mailboxes} }}
virtual_uid_maps = static:65534
virtual_gid_maps = static:65534
"""
MASTER = f"""
127.0.0.1:{PORT} inet n - n - - smtpd
cleanup unix n - n - 0 cleanup
qmgr unix n - n 300 1 qmgr
rewrite unix - - n - - trivial-rewrite
bounce unix - - n - 0 bounce
defer unix - - n - 0 bounce
trace unix - - n - 0 bounce
error unix - - n - - error
virtual unix - n n - - virtual
anvil unix - - n - 1 anvil
proxymap unix - - n - - proxymap
postlog unix-dgram n - n - 1 postlogd
"""


class Postfix:
    def __init__(self, *users: str) -> None:
        self.users = users
        # Postfix drops its rights, and could not enter the job's own temporary folder.
        self.folder = Path(mkdtemp(prefix="lyncpin-postfix-", dir="/var/tmp"))
        self.folder.chmod(0o755)
        for name in ("etc", "queue", "mail"):
            (self.folder / name).mkdir()
        shutil.chown(self.folder / "mail", 65534)
        self.configure()
        (self.folder / "etc/master.cf").write_text(MASTER)

    def configure(self, sender_rule: str = "permit") -> None:
        """It applies from the next start."""
        domains = ("contoso.com", "xn--mller-kva.example")
        mailboxes = ", ".join(f"{user}@{domain}={user}/" for user in self.users for domain in domains)
        main = MAIN.format(folder=self.folder, mailboxes=mailboxes, sender_rule=sender_rule)
        (self.folder / "etc/main.cf").write_text(main)

    def command(self, verb: str) -> int:
        return subprocess.run(["/usr/sbin/postfix", "-c", self.folder / "etc", verb], check=False).returncode

    def start(self) -> None:
        assert self.command("start") == 0, (self.folder / "log").read_text()

        def greets() -> bool:
            with socket.create_connection(("127.0.0.1", PORT)) as stream:
                return stream.recv(3) == b"220"

        until("Postfix greets", greets)

    def stop(self) -> None:
        self.command("stop")

    def close(self) -> None:
        self.stop()
        shutil.rmtree(self.folder)

    def mails(self, user: str, words: str) -> list[EmailMessage]:
        """The mails in this mailbox whose text has these words."""
        files = (self.folder / "mail" / user).glob("new/*")
        mails = [email.message_from_bytes(file.read_bytes(), policy=email.policy.default) for file in files]
        return [mail for mail in mails if isinstance(mail, EmailMessage) and words in mail.get_content()]

    def gets(self, user: str, words: str) -> EmailMessage:
        until(f"{user} has a mail with {words!r}", lambda: self.mails(user, words))
        return self.mails(user, words)[0]
