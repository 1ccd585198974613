#!/usr/bin/env bash
# Prints the folder with the files of an empty Debian machine, and creates it the first time. All clones share it.
# Usage: tests/setup/debian.sh 12|13
set -euo pipefail
case ${1:-} in
    12) suite=bookworm ;;
    13) suite=trixie ;;
    *) echo "$0: the release of Debian is 12 or 13" >&2 && exit 2 ;;
esac
# The containers reach no mirror, so they already have the packages that ours depends on or recommends.
packages=systemd,systemd-sysv,dbus,ca-certificates,iproute2,keepalived,procps
# The tools of a patch night.
packages+=,needrestart,openssh-server,python3
system=/var/tmp/lyncpin-debian/$suite-$(cksum <<<$packages | cut -d ' ' -f 1)
if [ ! -e "$system" ]; then
    rm -rf "$system.new"
    mkdir -p "$system.new"
    debootstrap --variant=minbase --include=$packages "$suite" "$system.new" >/dev/null
    mv "$system.new" "$system"
fi
echo "$system"
