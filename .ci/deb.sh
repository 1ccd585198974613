#!/usr/bin/env bash
# Tests deploy/package.py with a program that is built with legacy-tls: the contents, lintian, old TLS, and the refusals.
# Leaves the package as target/lyncpin.deb. Usage: .ci/deb.sh [PROFILE]
set -euo pipefail
cd "$(dirname "$0")/.."
profile=${1:-${LYNCPIN_PROFILE:-release}}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

.ci/install package
[ -e target/cisco/lyncpin-cisco.jar ] || deploy/cisco/build.sh
# This package is only for tests on this machine, whose glibc may be too new for a release.
pack=("$(python3 -c 'import sys; print(sys.executable)')" deploy/package.py --fast --glibc "$(getconf GNU_LIBC_VERSION | cut -d ' ' -f 2)")
"${pack[@]}" --profile "$profile" --out "$work" >/dev/null
(cd "$work" && sha256sum lyncpin-*.tar.gz lyncpin_*.deb | diff - SHA256SUMS)
mv "$work"/lyncpin_*.deb "$work/lyncpin.deb"
mkdir "$work/archive"
tar -xzf "$work"/lyncpin-*.tar.gz -C "$work/archive" --strip-components 1
"$work/archive/bin/lyncpin" --version
dpkg-deb -x "$work/lyncpin.deb" "$work/tree"
dpkg-deb -e "$work/lyncpin.deb" "$work/control"
for file in usr/bin/lyncpin usr/lib/systemd/system/lyncpin.service usr/lib/systemd/system/lyncpin-witness.service \
    usr/lib/systemd/system/lyncpin-cisco@.service usr/share/lyncpin/lyncpin-cisco.jar \
    usr/share/doc/lyncpin/examples/cisco/cm1.conf usr/lib/sysusers.d/lyncpin.conf usr/lib/tmpfiles.d/lyncpin.conf \
    usr/share/doc/lyncpin/examples/pair.toml usr/share/doc/lyncpin/examples/witness.toml \
    usr/share/doc/lyncpin/examples/haproxy/tls.cfg usr/share/doc/lyncpin/examples/kamailio/kamailio.cfg \
    usr/share/doc/lyncpin/examples/kamailio/tls.cfg usr/share/doc/lyncpin/examples/docker/compose.yml \
    usr/share/doc/lyncpin/examples/kubernetes/lyncpin.yaml usr/share/doc/lyncpin/examples/ansible/patch.yml \
    etc/needrestart/conf.d/lyncpin.conf; do
    test -e "$work/tree/$file" || test -e "$work/tree/$file.gz" || { echo "not in the package: $file"; exit 1; }
done
# As in the repository, so that the links resolve which tests/tidy has checked.
for part in docs CHANGELOG.md; do diff -r $part "$work/tree/usr/share/doc/lyncpin/$part"; done
for name in libphonenumber rustls; do grep -q $name "$work/tree/usr/share/doc/lyncpin/copyright"; done
zgrep -q '^.SS .*lyncpin ctl drain' "$work/tree/usr/share/man/man1/lyncpin.1.gz"
zgrep -q 'without_quorum' "$work/tree/usr/share/man/man5/lyncpin.toml.5.gz"
for script in postinst prerm postrm; do
    test -x "$work/control/$script" || { echo "no $script"; exit 1; }
    sh -n "$work/control/$script"
done
"$work/tree/usr/bin/lyncpin" --version
"$work/tree/usr/bin/lyncpin" serve --help >/dev/null
mkdir -p "$work/tree/etc"
systemd-sysusers --root="$work/tree" "$work/tree/usr/lib/sysusers.d/lyncpin.conf"
grep -q '^lyncpin:' "$work/tree/etc/passwd" || { echo "the user is not made"; exit 1; }
# The units as they lie in the package, with the package's program.
sed -i "s#/usr/bin/lyncpin#$work/tree/usr/bin/lyncpin#" "$work"/tree/usr/lib/systemd/system/*.service
systemd-analyze verify --man=no "$work"/tree/usr/lib/systemd/system/*.service
cp "$work/lyncpin.deb" target/lyncpin.deb
[[ $(dpkg-deb --field "$work/lyncpin.deb" Depends) == *libssl* ]] || { echo "the package does not depend on OpenSSL"; exit 1; }
tests/setup/old_tls.py "$work/tree/usr/bin/lyncpin"
# Only --fast keeps the symbols.
lintian --allow-root --fail-on error --suppress-tags unstripped-binary-or-object "$work/lyncpin.deb"

# refuses TEXT COMMAND...: the command fails, prints this text, and packs nothing.
refuses() {
    local output
    if output=$("${@:2}" --out "$work/refused" 2>&1); then echo "not refused: ${*:2}"; exit 1; fi
    [[ $output == *"$1"* ]] || { echo "expected '$1' in: $output"; exit 1; }
    if compgen -G "$work/refused/*"; then echo "these were packed despite the refusal"; exit 1; fi
}
refuses "but it must run with 2.17" "${pack[@]}" --profile "$profile" --glibc 2.17

# A machine without Java. Its `cargo build` only records its arguments, and copies a small program.
mkdir -p "$work/bin" "$work/target/release"
ln -s /usr/bin/* "$work/bin"
rm -f "$work"/bin/{java,javac,jar,cargo}
cat >"$work/bin/cargo" <<END
#!/bin/sh
[ "\$1" = build ] || PATH="$PATH" exec cargo "\$@"
echo "\$*" >"$work/built"
cp /usr/bin/true "$work/target/release/lyncpin"
END
chmod +x "$work/bin/cargo"
without_java=(env PATH="$work/bin" CARGO_TARGET_DIR="$work/target" "${pack[@]}" --build)
refuses "or add --without-cisco" "${without_java[@]}"
[ ! -e "$work/built" ] || { echo "the missing JDK was reported only after the build"; exit 1; }
refuses "or add --without-legacy-tls" env PKG_CONFIG_LIBDIR="$work" "${without_java[@]}" --without-cisco
"${without_java[@]}" --without-cisco --out "$work/plain" >/dev/null
diff - "$work/built" <<<"build --locked --profile release --bin lyncpin --no-default-features --features legacy-tls"
if dpkg-deb --contents "$work"/plain/*.deb | grep -v /docs/ | grep cisco; then echo "these were not left out"; exit 1; fi
[ -z "$(dpkg-deb --field "$work"/plain/*.deb Suggests)" ] || { echo "the package without Cisco suggests Java"; exit 1; }
printf '#!/bin/sh\nexit 1\n' >"$work/bin/cargo"
refuses "the release is not complete, because" "${without_java[@]}" --without-cisco

arm=aarch64-unknown-linux-gnu
if ! [ -d "$(rustc --print target-libdir --target $arm)" ]; then
    refuses "rustup target add $arm" "${pack[@]}" --build --target $arm
fi
dpkg-deb --field "$work/lyncpin.deb" Package Version Architecture Depends Installed-Size
