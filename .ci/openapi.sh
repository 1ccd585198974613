#!/usr/bin/env bash
# Validates the OpenAPI document of the built program, and generates a Python client from it.
set -euo pipefail
cd "$(dirname "$0")/.."

tools=/var/tmp/lyncpin-openapi
work=target/openapi
document=$work/openapi.json
mkdir -p $work
if [ ! -x "$tools/bin/openapi-python-client" ]; then
    python3 -m venv "$tools"
    "$tools/bin/pip" install --quiet --no-compile openapi-spec-validator openapi-python-client ruff
fi
"${LYNCPIN:-target/${LYNCPIN_PROFILE:-release}/lyncpin}" openapi >"$document"
"$tools/bin/openapi-spec-validator" "$document"
# To this generator, lines of JSON are text, and a workbook is a binary file.
cat >"$work/config.yml" <<'END'
content_type_overrides:
  application/x-ndjson: text/plain
  application/vnd.openxmlformats-officedocument.spreadsheetml.sheet: application/octet-stream
END
PATH="$tools/bin:$PATH" openapi-python-client generate --config "$work/config.yml" --path "$document" --output-path "$work/client" --overwrite --fail-on-warning
"$tools/bin/python" -m compileall -q "$work/client"
operations=$("$tools/bin/python" -c "import json,sys; print(sum(len(how) for how in json.load(open(sys.argv[1]))['paths'].values()))" "$document")
generated=$(find "$work/client" -path '*/api/*' -name '*.py' ! -name '__init__.py' | wc -l)
echo "$generated of $operations operations generated"
[ "$generated" = "$operations" ]
