#!/usr/bin/env bash
# Checks the types of the pages' scripts and of Python. It needs the built program, which LYNCPIN or LYNCPIN_PROFILE names.
set -euo pipefail
cd "$(dirname "$0")/.."
tools=$(.ci/lint_tools.sh)
failed=0

# The pages call the API and use the elements of their HTML: both are declared to the compiler.
mkdir -p target/lint
"$tools/bin/python" .ci/page_types.py >target/lint/page.d.ts
"$tools/node_modules/.bin/tsc" --noEmit --checkJs --pretty false --project src/web/jsconfig.json || failed=1

mapfile -t files < <(git grep --untracked --files-with-matches '' -- '*.py')
# One folder at a time: two of them may have modules of the same name. Some use those of these three.
for folder in $(dirname "${files[@]}" | sort -u); do
    MYPYPATH=tests/asterisk:tests/support:benches "$tools/bin/mypy" --strict --no-error-summary --cache-dir "$tools/mypy" "$folder"/*.py || failed=1
done
exit $failed
