#!/usr/bin/env bash
# The container manifests are what docker compose and Kubernetes take them for: every key and type against their own schemas,
# unknown keys refused; then the manifests are run (containers.py). keepalived reads its example. As root, after `.ci/install patch`.
# Usage: tests/containers/run.sh [kubernetes|compose]... LYNCPIN names the program, and LYNCPIN_PREVIOUS that of the first image.
set -euo pipefail
cd "$(dirname "$0")/../.."

# Debian's Podman pulls no image by a short name. A run would not show that, because such a name also finds a local image.
if grep --only-matching --perl-regexp '^ *(image:|FROM) \K(?!lyncpin\b|scratch\b|\$|[^/ ]+\.[^/ ]+/)\S+' \
    deploy/docker/{Dockerfile,compose.yml} deploy/kubernetes/lyncpin.yaml; then
    echo "these images lack the name of their registry" && exit 1
fi

tools=target/manifests
if [ ! -x "$tools/bin/podman-compose" ]; then
    python3 -m venv "$tools"
    "$tools/bin/pip" install --quiet check-jsonschema kubernetes-validate podman-compose
fi
"$tools/bin/check-jsonschema" --builtin-schema vendor.compose-spec deploy/docker/compose.yml
"$tools/bin/kubernetes-validate" --strict deploy/kubernetes/lyncpin.yaml
export LYNCPIN=${LYNCPIN:-target/${LYNCPIN_PROFILE:-release}/lyncpin} LYNCPIN_PATIENCE_S=${LYNCPIN_PATIENCE_S:-60}
if [ "$(id -u)" = 0 ]; then PYTHONPATH=tests/support "$tools/bin/python" -B tests/containers/containers.py "$@"; fi
if command -v keepalived >/dev/null; then
    # In a network of its own, which has the interface of the example. Any output is a fault; its status means nothing (2.2.7 ends itself
    # by a signal, and it is 0 for a file that is skipped).
    # shellcheck disable=SC2016 # The inner shell expands it.
    output=$(unshare --net sh -c 'ip link add eth0 type veth peer name eth1 && ip link set eth0 up
        keepalived --config-test --use-file="$PWD/deploy/keepalived/keepalived.conf"; :' 2>&1 | grep -v '^Terminated$' || true)
    [ -z "$output" ] || { echo "$output"; exit 1; }
    echo "deploy/keepalived/keepalived.conf: good"
fi
