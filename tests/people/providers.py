"""Two providers of OpenID Connect that we did not write. Both have the accounts of ACCOUNTS."""

import http.cookiejar
import json
import re
import sqlite3
import subprocess
import urllib.request
from contextlib import closing
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

from browser import Browser
from installation import Site
from rig import PASSWORD, accepted, until

CLIENT = "lyncpin"
# A provider refuses it unless it is form-encoded.
SECRET = "a+secret%with/signs"
# Mallory has been given Anna's mail address.
ACCOUNTS = {
    "anna": ("anna@contoso.com", "lyncpin-operator"),
    "mallory": ("anna@contoso.com", ""),
    "bert": ("bert@contoso.com", ""),
}

# The claims are only at the UserInfo endpoint, as the standard has it, and come from the file `accounts`. As at AD FS, `role` needs the
# response mode `form_post`. If the file `forgery` exists, its members replace those of the ID token's header and claims, and the token is
# signed again with the provider's own key. While the file `haste` exists, new codes expire after one second.
OIDC_PROVIDER = """
import Provider from "oidc-provider";
import { createHmac, generateKeyPairSync, sign } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
const { issuer, client, accounts, forgery, haste } = JSON.parse(process.argv[1]);
const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
function forged(token) {
  const { header, claims } = JSON.parse(readFileSync(forgery));
  const changed = (part, members) => Buffer.from(JSON.stringify({ ...JSON.parse(Buffer.from(part, "base64url")), ...members }));
  const text = [header, claims].map((members, at) => changed(token.split(".")[at], members).toString("base64url")).join(".");
  const signatures = { none: Buffer.alloc(0), HS256: createHmac("sha256", client.client_secret).update(text).digest() };
  return `${text}.${(signatures[header?.alg] ?? sign("sha256", Buffer.from(text), privateKey)).toString("base64url")}`;
}
let isPosted = false;
const claims = (sub) => ({ sub, ...JSON.parse(readFileSync(accounts))[sub], ...(isPosted ? {} : { role: undefined }) });
const provider = new Provider(issuer, {
  jwks: { keys: [privateKey.export({ format: "jwk" })] },
  clients: [client],
  claims: { email: ["email", "email_verified"], profile: ["roles", "role", "upn", "preferred_username", "onprem_sid"] },
  pkce: { required: () => true },
  ttl: { AuthorizationCode: () => (existsSync(haste) ? 1 : 600) },
  findAccount: (_, sub) => ({ accountId: sub, claims: () => claims(sub) }),
});
provider.use(async (context, next) => {
  if (context.path === "/auth") isPosted = context.query.response_mode === "form_post";
  await next();
  if (context.body?.id_token && existsSync(forgery)) context.body.id_token = forged(context.body.id_token);
});
provider.listen(new URL(issuer).port, "127.0.0.1");
"""


class OidcProvider:
    secret = SECRET

    def __init__(self, site: Site, pages: list[str], port: int = 4000) -> None:
        self.issuer = f"http://127.0.0.1:{port}"
        client = {"client_id": CLIENT, "client_secret": self.secret, "redirect_uris": pages}
        self.accounts, self.forgery, self.haste = (site.folder / name for name in ("accounts", "forgery", "haste"))
        if not self.accounts.exists():
            self.accounts.write_text(
                json.dumps({name: {"email": mail, "roles": [role]} for name, (mail, role) in ACCOUNTS.items()})
            )
        files = {file.name: str(file) for file in (self.accounts, self.forgery, self.haste)}
        settings = json.dumps({"issuer": self.issuer, "client": client} | files)
        site.spawn(
            "provider",
            "env",
            "--chdir=/var/tmp/lyncpin-oidc-provider",
            "node",
            "--input-type=module",
            "--eval",
            OIDC_PROVIDER,
            settings,
        )
        until("the provider starts", lambda: accepted("GET", f"{self.issuer}/.well-known/openid-configuration"))

    def sign_in(self, browser: Browser, account: str) -> None:
        browser.type("[name=login]", account)
        browser.type("[name=password]", PASSWORD + "\n")
        browser.click("//button[contains(., 'Continue')]")

    def set_account(self, name: str, **claims: object) -> None:
        self.accounts.write_text(json.dumps(json.loads(self.accounts.read_text()) | {name: claims}))

    def answer(self, url: str, account: str) -> dict[str, str]:
        """Fills in the provider's forms without a browser, and returns the code and the state."""
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor())
        forms: list[bytes | None] = [None, f"prompt=login&login={account}&password=any".encode(), b"prompt=consent"]
        for form in forms:
            with opener.open(url, form) as page:
                url, text = page.url, page.read().decode()
        fields = dict(parse_qsl(urlsplit(url).query) or re.findall(r'name="(\w+)" value="([^"]*)"', text))
        return {name: fields[name] for name in ("code", "state")}


class Glewlwyd:
    origin = "http://localhost:4593"
    issuer, secret = f"{origin}/api/oidc", "a-secret-without-signs"

    def __init__(self, site: Site, pages: list[str]) -> None:
        site.spawn("provider", "glewlwyd", f"--config-file={self.configure(site.folder)}")
        self.opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor(http.cookiejar.CookieJar())
        )
        until("the provider starts", lambda: self.post("auth/", {"username": "admin", "password": "password"}))
        key = subprocess.check_output(["openssl", "genrsa", "2048"], text=True, stderr=subprocess.DEVNULL)
        public = subprocess.check_output(["openssl", "rsa", "-pubout"], input=key, text=True, stderr=subprocess.DEVNULL)
        signing = {
            "iss": self.issuer,
            "jwt-type": "rsa-pss",
            "jwt-key-size": "256",
            "key": key,
            "cert": public,
            "jwks-show": True,
        }
        flow = {"auth-type-code-enabled": True, "pkce-allowed": True, "pkce-required": True, "secret-type": "pairwise"}
        times = {"access-token-duration": 3600, "refresh-token-duration": 3600, "code-duration": 600}
        roles = {
            "name": "roles",
            "user-property": "name",
            "type": "string",
            "mandatory": True,
            "on-demand": False,
            "scope": [],
        }
        claims = {"email-claim": "mandatory", "claims": [roles]}
        self.post(
            "mod/plugin/",
            {"module": "oidc", "name": "oidc", "display_name": "OIDC", "parameters": signing | flow | times | claims},
        )
        self.post("scope/", {"name": "profile", "password_required": True})
        methods = {"authorization_type": ["code"], "token_endpoint_auth_method": ["client_secret_basic"]}
        self.post(
            "client/",
            {"client_id": CLIENT, "confidential": True, "password": self.secret, "redirect_uri": pages, "enabled": True}
            | methods,
        )
        for name, (mail, role) in ACCOUNTS.items():
            self.post(
                "user/",
                {
                    "username": name,
                    "name": role,
                    "email": mail,
                    "password": PASSWORD,
                    "scope": ["openid", "profile"],
                    "enabled": True,
                },
            )

    def configure(self, folder: Path) -> Path:
        """Debian's own configuration, with a new database."""
        with closing(sqlite3.connect(folder / "glewlwyd.db")) as database:
            database.executescript(Path("/usr/share/dbconfig-common/data/glewlwyd/install/sqlite3").read_text())
        pages = folder / "webapp"
        pages.mkdir()
        installed = [file for file in Path("/usr/share/glewlwyd/webapp").iterdir() if file.name != "config.json"]
        subprocess.run(
            ["cp", "--recursive", "--dereference", *installed, "/usr/share/glewlwyd/templates/config.json", pages],
            check=True,
        )
        own = ("external_url", "log_mode", "@include", "static_files_path")
        lines = [
            line
            for line in Path("/usr/share/glewlwyd/templates/glewlwyd-debian.conf.properties").read_text().splitlines()
            if not line.startswith(own)
        ]
        lines += [f'external_url="{self.origin}"', 'log_mode="console"', f'static_files_path="{pages}/"']
        lines += [f'database={{ type="sqlite3" path="{folder}/glewlwyd.db" }}']
        (folder / "glewlwyd.conf").write_text("\n".join(lines) + "\n")
        return folder / "glewlwyd.conf"

    def post(self, path: str, body: object) -> bool:
        request = urllib.request.Request(
            f"{self.origin}/api/{path}", json.dumps(body).encode(), {"content-type": "application/json"}
        )
        with self.opener.open(request):
            return True

    def sign_in(self, browser: Browser, account: str) -> None:
        browser.type("#username", account)
        browser.type("#password", PASSWORD + "\n")
        browser.click("//button[contains(., 'Grant access')]")
        browser.click("//button[contains(., 'Continue')]")
