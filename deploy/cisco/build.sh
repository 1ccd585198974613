#!/usr/bin/env bash
# Compiles the bridge to Cisco CUCM: target/cisco/lyncpin-cisco.jar. With `all`, also the test double (target/cisco/cucm-double.jar) and
# the tests. Needs a JDK 17 or newer, and no file of Cisco's.
set -euo pipefail
cd "$(dirname "$0")/../.."
out=target/cisco
rm -rf "$out"
mkdir -p "$out"/{interfaces,jtapi,bridge,double,tests}

# Java wants each public type in a file of its own.
awk -v out="$out/interfaces" '
    /^#/ || /^$/ { next }
    /^package / { package = $0; imports = ""; folder = $2; sub(";", "", folder); gsub(/\./, "/", folder)
                  system("mkdir -p " out "/" folder); next }
    /^import / { imports = imports $0 "\n"; next }
    /^public / { if (file) close(file); name = $0; sub(/.*(interface|class) /, "", name); sub(/[^A-Za-z].*/, "", name)
                 file = out "/" folder "/" name ".java"; print package "\n" imports > file }
    { print > file }' deploy/cisco/jtapi.txt

# The compiler runs too briefly to gain from the JVM's optimiser.
options=(-J-XX:TieredStopAtLevel=1 --release 17 -encoding UTF-8)
compile() {
    javac "${options[@]}" -Xlint:all -Werror "$@"
}
find "$out/interfaces" -name '*.java' -print0 | xargs -0 javac "${options[@]}" -d "$out/jtapi"
compile -cp "$out/jtapi" -d "$out/bridge" deploy/cisco/bridge/*.java
jar --create --file "$out/lyncpin-cisco.jar" --main-class lyncpin.cisco.Main --date 2020-01-01T00:00:00Z -C "$out/bridge" .
if [ "${1:-}" = all ]; then
    compile -cp "$out/jtapi" -d "$out/double" deploy/cisco/double/*.java
    jar --create --file "$out/cucm-double.jar" -C "$out/jtapi" . -C "$out/double" .
    compile -cp "$out/cucm-double.jar" -d "$out/tests" deploy/cisco/tests/*.java
fi
