#!/usr/bin/env bash
# Checks the format and the lints of everything that is not Rust: the pages, Python, and shell scripts. New files are checked
# before they are added to git, too. Prints findings only. With --fix, it first formats JavaScript, CSS and Python.
set -euo pipefail
cd "$(dirname "$0")/.."
tools=$(.ci/lint_tools.sh)
failed=0

# Not the HTML: a line break between two elements would be shown as a space.
format=("$tools/node_modules/.bin/prettier" --no-config --print-width 120 --log-level warn 'src/web/*/*.{js,css}')
if [ "${1:-}" = --fix ]; then "${format[@]}" --write; fi
"${format[@]}" --check || failed=1

mapfile -t files < <(git grep --untracked --files-with-matches '' -- '*.js' '*.mjs' '*.cjs')
"$tools/node_modules/.bin/biome" lint --error-on-warnings --colors off "${files[@]}" >/dev/null || failed=1

mapfile -t files < <(git grep --untracked --files-with-matches '' -- '*.py')
# By default ruff takes each folder of src for a Python package, and sorts the imports with these names apart.
"$tools/bin/ruff" check --config 'src = []' --quiet --output-format concise --no-cache "${files[@]}" || failed=1
format=("$tools/bin/ruff" format --line-length 120 --quiet --no-cache "${files[@]}")
if [ "${1:-}" = --fix ]; then "${format[@]}"; fi
"${format[@]}" --check || failed=1

mapfile -t files < <(git grep --untracked --line-number -I -E '^#!.*sh$' | sed -n 's/:1:.*//p')
# SC2329: many functions are called by a name in an argument.
"$tools/bin/shellcheck" --format gcc --exclude SC2329 "${files[@]}" || failed=1

if [ -x "$tools/conda/bin/actionlint" ]; then
    "$tools/conda/bin/actionlint" -oneline -shellcheck "$tools/bin/shellcheck" || failed=1
else
    echo "NOT CHECKED: .github/workflows; actionlint is installed by micromamba, which is missing"
fi
exit $failed
