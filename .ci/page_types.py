"""TypeScript declarations that the scripts of the admin page are checked against. `Api` has a type for each schema of the OpenAPI
document, and in `Answers` the answer to a GET of each path. `Page.Elements` has the elements of index.html and phone.html by id."""

import json
import os
import re
import subprocess
from pathlib import Path
from typing import Any

ROOT = Path(__file__).parent.parent
WEB = ROOT / "src/web"
# The built program prints the document.
PROGRAM = os.environ.get("LYNCPIN") or ROOT / "target" / os.environ.get("LYNCPIN_PROFILE", "release") / "lyncpin"
PRIMITIVES = {"string": "string", "integer": "number", "boolean": "boolean", "null": "null"}


def type_of(schema: dict[str, Any]) -> str:
    """Only what the document uses: a KeyError names the keyword or type that is missing here."""
    if "$ref" in schema:
        return str(schema["$ref"]).rpartition("/")[2]
    if "const" in schema:
        return json.dumps(schema["const"])
    if "enum" in schema:
        return " | ".join(map(json.dumps, schema["enum"]))
    if "oneOf" in schema:
        return " | ".join(map(type_of, schema["oneOf"]))
    if isinstance(schema["type"], list):
        return " | ".join(PRIMITIVES[one] for one in schema["type"])
    if schema["type"] == "array":
        return f"Array<{type_of(schema['items'])}>"
    if schema["type"] != "object":
        return PRIMITIVES[schema["type"]]
    if isinstance(schema.get("additionalProperties"), dict):
        return f"Record<string, {type_of(schema['additionalProperties'])}>"
    if "properties" not in schema:
        return "Record<string, any>"
    required = schema.get("required", [])
    fields = [
        f"{name}{'' if name in required else '?'}: {type_of(field)}"
        for name, field in schema.get("properties", {}).items()
    ]
    return f"{{ {'; '.join(fields)} }}"


def main() -> None:
    document = json.loads(subprocess.check_output([PROGRAM, "openapi"]))
    print("declare namespace Api {")
    for name, schema in document["components"]["schemas"].items():
        print(f"  type {name} = {type_of(schema)};")
    print("  type Answers = {")
    for path, methods in document["paths"].items():
        answer = methods.get("get", {}).get("responses", {}).get("200", {}).get("content", {}).get("application/json")
        if answer:
            print(f"    {json.dumps(path)}: {type_of(answer['schema'])};")
    print("  };\n}\ndeclare namespace Page {\n  type Elements = {")
    pages = "".join((WEB / page).read_text() for page in ("admin/index.html", "phone/phone.html"))
    for tag, identity in re.findall(r'<(\w+)[^>]*? id="([^"]+)"', pages):
        print(f'    "{identity}": HTMLElementTagNameMap["{tag}"];')
    print("  };\n}")


main()
