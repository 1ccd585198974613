# mypy: disable-error-code="import-not-found"
"""Microsoft's own libraries use the simulated tenant: MSAL, and with LYNCPIN_LONG also the Graph SDK.

It runs in a folder with lyncpin.toml, teams.pem and teams.key.
"""

import asyncio
import importlib
import os
import tomllib
from pathlib import Path
from typing import Any

import msal

SETTINGS = tomllib.loads(Path("lyncpin.toml").read_text())["teams"]
ORIGIN: str = SETTINGS["graph_url"]
assert ORIGIN.startswith("http://127.")


class Loopback:
    """MSAL requires https, which the simulated tenant lacks. No request can go to any other server."""

    def __init__(self) -> None:
        self.session = importlib.import_module("requests").Session()
        self.session.trust_env = False
        self.session.headers["x-forwarded-proto"] = "https"

    def send(self, method: str, url: str, **options: Any) -> Any:
        url = url.replace("https://", "http://", 1)
        assert url.startswith(f"{ORIGIN}/"), url
        return self.session.request(method, url, **options)

    def get(self, url: str, **options: Any) -> Any:
        return self.send("GET", url, **options)

    def post(self, url: str, **options: Any) -> Any:
        return self.send("POST", url, **options)


def sign_in(credential: object) -> Any:
    origin = ORIGIN.replace("http:", "https:")
    authority = f"{origin}/{SETTINGS['tenant']}"
    application = msal.ConfidentialClientApplication(
        SETTINGS["client_id"],
        credential,
        authority,
        http_client=Loopback(),
        instance_discovery=False,
        azure_region=False,
    )
    return application.acquire_token_for_client([f"{origin}/.default"])


async def use_graph(token: str) -> None:
    import httpx
    from kiota_abstractions.api_error import APIError
    from kiota_abstractions.authentication import AnonymousAuthenticationProvider
    from kiota_abstractions.base_request_configuration import RequestConfiguration
    from msgraph import GraphRequestAdapter, GraphServiceClient
    from msgraph.generated.users.item.presence.clear_presence import (
        clear_presence_post_request_body as clearing,
    )
    from msgraph.generated.users.item.presence.set_presence import (
        set_presence_post_request_body as setting,
    )

    async def authorise(request: Any) -> None:
        assert str(request.url).startswith(f"{ORIGIN}/"), request.url
        request.headers["authorization"] = f"Bearer {token}"

    async def status_and_people(request: Any) -> tuple[int, list[str]]:
        status = 200
        try:
            await request
        except APIError as error:
            status = error.response_status_code
        return status, (await http.get(f"{ORIGIN}/in-call")).json()

    http = httpx.AsyncClient(base_url=f"{ORIGIN}/v1.0", trust_env=False, event_hooks={"request": [authorise]})
    adapter = GraphRequestAdapter(AnonymousAuthenticationProvider(), http)
    adapter.base_url = f"{ORIGIN}/v1.0"
    users = GraphServiceClient(request_adapter=adapter).users
    query = users.UsersRequestBuilderGetQueryParameters(
        filter="imAddresses/any(i:i eq 'alice@contoso.com')", select=["id", "imAddresses", "userPrincipalName", "mail"]
    )
    [alice] = (await users.get(RequestConfiguration(query_parameters=query))).value
    assert (alice.im_addresses, alice.additional_data) == (["alice@contoso.com"], {})

    presence, session = users.by_user_id(alice.id).presence, SETTINGS["client_id"]
    for activity, expected in [("Nonsense", (400, [])), ("InACall", (200, ["alice@contoso.com"]))]:
        body = setting.SetPresencePostRequestBody(session_id=session, availability="Busy", activity=activity)
        assert await status_and_people(presence.set_presence.post(body)) == expected
    for status in [200, 404]:
        body = clearing.ClearPresencePostRequestBody(session_id=session)
        assert await status_and_people(presence.clear_presence.post(body)) == (status, [])


def main() -> None:
    assert sign_in("wrong")["error_codes"] == [7000215]
    certificate = {"private_key": Path("teams.key").read_text(), "public_certificate": Path("teams.pem").read_text()}
    for credential in [Path("teams-secret").read_text(), certificate]:
        result = sign_in(credential)
        assert "access_token" in result, result
    if "LYNCPIN_LONG" in os.environ:
        asyncio.run(use_graph(result["access_token"]))


if __name__ == "__main__":
    main()
