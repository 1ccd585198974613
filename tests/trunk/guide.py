"""The settings of `docs/features/trunk.md`, read from the guide itself."""

import os
import re
from pathlib import Path

GUIDE = Path(os.environ.get("LYNCPIN_TRUNK_GUIDE", Path(__file__).parents[2] / "docs/features/trunk.md"))

# Its names and addresses.
GATEWAY = "gw.contoso.com"
NODES = {1: "192.0.2.31", 2: "192.0.2.32"}
VOTERS = NODES | {3: "192.0.2.33"}
PAIR_ADDRESS = "192.0.2.20"
# In place of a node's number: the node that has the virtual IP.
HOLDER = 0
LYNC, LYNC_NAME = "192.0.2.12", "med01.contoso.com"
PHONE_SYSTEM = "192.0.2.21"
TLS_PORT = 5067


def blocks(language: str, heading: str, section: int = 0) -> list[str]:
    """The code blocks under the heading that begins in this way, or in one of its further sections."""
    [text] = [part for part in GUIDE.read_text().split("\n## ") if part.startswith(heading)]
    return re.findall(rf"```{language}\n(.*?)```", text.split("\n### ")[section], re.DOTALL)


def whole(extension: int) -> str:
    """The number that Lync has for an extension."""
    return f"+1425555{extension}"
