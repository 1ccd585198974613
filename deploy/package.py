#!/usr/bin/env python3
"""Makes a release: a Debian package, an archive for other systems, and SHA256SUMS. They hold the files that Cargo.toml lists under
[package.metadata.deb]. Without --build, it packs what is built already. Needs dpkg-dev and binutils."""

import argparse
import email.utils
import gzip
import hashlib
import json
import os
import re
import shutil
import subprocess
import tarfile
import tempfile
import time
import tomllib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent
ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}
# docs/install/pair.md promises this version, which is that of RHEL 9.
OLDEST_GLIBC = "2.34"
OR_NO_OPENSSL = "or add --without-legacy-tls"
# Debian's policy wants a reference instead of these terms.
APACHE_TERMS = re.compile(r"Apache License\s+Version 2\.0, January 2004[^=]*?END OF TERMS AND CONDITIONS")
APACHE_REFERENCE = "The Apache License, Version 2.0: see /usr/share/common-licenses/Apache-2.0"
NOTICE_FILE = re.compile(r"(licen[cs]e|copying|copyright|notice)(?!.*\.rs$).*", re.IGNORECASE)
# Name, section, purpose, and the page of the manual that is its text.
MANUAL_PAGES = [
    ("lyncpin", 1, "control desk phones from Lync or a browser", "docs/reference/commands.md"),
    ("lyncpin.toml", 5, "the configuration of Lyncpin", "docs/reference/configuration.md"),
]


def output_of(*command: str | Path, cwd: Path | None = None) -> str:
    return subprocess.run(command, cwd=cwd, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def finds_openssl(environment: dict[str, str]) -> bool:
    if "OPENSSL_DIR" in environment:
        return True
    if not shutil.which("pkg-config"):
        return False
    return subprocess.run(["pkg-config", "--exists", "openssl"], env=environment, check=False).returncode == 0


def build(
    target: str | None, machine: str, profile: str, features: list[str], has_cisco: bool, has_openssl: bool
) -> None:
    """Compiles the program and the connector for Cisco. If that needs more than is installed, lists all of it first."""
    command = ["cargo", "build", "--locked", "--profile", profile, "--bin", "lyncpin", *features]
    environment = dict(os.environ)
    missing = []
    if has_cisco and not shutil.which("javac"):
        missing.append(
            "a JDK for the connector to Cisco CUCM: apt-get install default-jdk-headless, or add --without-cisco"
        )
    if has_openssl and machine != os.uname().machine:
        environment.setdefault("PKG_CONFIG_ALLOW_CROSS", "1")
        environment.setdefault("PKG_CONFIG_LIBDIR", f"/usr/lib/{machine}-linux-gnu/pkgconfig")
    if has_openssl and not finds_openssl(environment):
        missing.append(
            f"OpenSSL for old Lync servers: apt-get install pkg-config libssl-dev:{ARCHITECTURES[machine]}, {OR_NO_OPENSSL}"
        )
    if target:
        command += ["--target", target]
        rustc = os.environ.get("RUSTC", "rustc")
        if not Path(output_of(rustc, "--print", "target-libdir", "--target", target)).is_dir():
            missing.append(
                f"Rust's standard library for {target}: rustup target add {target}, or RUSTC=a compiler that has it"
            )
        linker = f"{machine}-linux-gnu-gcc"
        if machine != os.uname().machine:
            if not shutil.which(linker):
                packages = f"gcc-{machine.replace('_', '-')}-linux-gnu libc6-dev-{ARCHITECTURES[machine]}-cross"
                missing.append(f"the compiler and linker for C: apt-get install {packages}")
            environment[f"CARGO_TARGET_{target.upper().replace('-', '_')}_LINKER"] = linker
    if missing:
        raise SystemExit("\n".join(["cannot build yet. Missing:", *missing]))
    if has_cisco:
        subprocess.run([ROOT / "deploy/cisco/build.sh"], check=True)
    subprocess.run(command, cwd=ROOT, check=True, env=environment)


def version_number(text: str) -> tuple[int, ...]:
    return tuple(int(part) for part in text.split("."))


def check_glibc(program: Path, oldest: tuple[int, ...]) -> None:
    """Exits unless that version of glibc can load the program. The machine that links it decides which versions it needs."""
    # This need has a name instead of a number.
    listing = output_of("readelf", "--wide", "--version-info", program).replace("GLIBC_ABI_DT_RELR", "GLIBC_2.36")
    needed = max(re.findall(r"Name: GLIBC_([0-9.]+)", listing), key=version_number, default="0")
    if version_number(needed) > oldest:
        raise SystemExit(
            f"the program needs glibc {needed}, but it must run with {'.'.join(map(str, oldest))}. Nothing was packed.\n"
            f"Build it on Debian 12, or add --glibc {needed} if all your machines have that version."
        )


def without_cisco(deb: dict[str, Any]) -> dict[str, Any]:
    """The package's description without the connector, its unit, its example, and the suggestion of Java."""
    return {**deb, "assets": [asset for asset in deb["assets"] if "cisco" not in asset[0]], "suggests": ""}


def stage(assets: list[list[str]], built: Path, tree: Path) -> None:
    """Copies each asset [source, destination, mode] into the tree. A destination that ends with / is a folder, in which
    the folders below a ** are kept."""
    for source, destination, mode in assets:
        if source.startswith("target/release/"):
            found = [built / source.removeprefix("target/release/")]
        else:
            found = sorted(path for path in ROOT.glob(source) if path.is_file())
        if not found or not all(path.exists() for path in found):
            remedy = "--build or --without-cisco" if "cisco" in source else "--build"
            raise SystemExit(f"{found[0] if found else source} is missing: add {remedy}")
        for path in found:
            name = path.relative_to(ROOT / source.partition("**")[0]) if "**" in source else path.name
            target = tree / destination / name if destination.endswith("/") else tree / destination
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(path, target)
            target.chmod(int(mode, 8))


def roff_text(line: str) -> str:
    line = line.replace("\\|", "|").replace("\\", "\\e").replace("-", "\\-")
    line = re.sub(r"\[([^][]+)\]\(\.\./([^)#]+)[^)]*\)", r"\1 (docs/\2)", line)
    line = re.sub(r"\[([^][]+)\]\([^)]+\)", r"\1", line)
    return "\\&" + re.sub(r"`([^`]+)`", r"\\fB\1\\fR", line)


def roff(markdown: str) -> Iterator[str]:
    """The lines of a manual page, from the Markdown that `lyncpin reference` writes: headings, paragraphs, code and tables."""
    is_code = False
    labels: list[str] = []
    for line in markdown.splitlines():
        if line.startswith("```"):
            is_code = not is_code
            yield ".EX" if is_code else ".EE"
        elif is_code:
            yield roff_text(line)
        elif line.startswith("#"):
            level, _, heading = line.partition(" ")
            yield ".SH DESCRIPTION" if level == "#" else f".SS {roff_text(heading)}"
        elif line.startswith("| "):
            cells = [cell.strip() for cell in re.split(r"(?<!\\)\|", line)[1:-1]]
            if labels:
                yield from [".TP", roff_text(cells[0]), roff_text(cells[1])]
                yield from (
                    roff_text(f"{label.capitalize()}: {cell}.") for label, cell in zip(labels[2:], cells[2:]) if cell
                )
            else:
                labels = cells
        elif not line:
            labels = []
            yield ".PP"
        elif not line.startswith("|---"):
            yield roff_text(line)


def write_manual_pages(version: str, tree: Path) -> None:
    """They are made from the manual, because a program for another architecture cannot be run here."""
    for name, section, purpose, source in MANUAL_PAGES:
        head = [
            f'.TH {name.upper()} {section} "" "Lyncpin {version}"',
            ".nr HY 0",
            ".nh",
            ".ad l",
            ".SH NAME",
            f"{name} \\- {purpose}",
        ]
        foot = [".SH SEE ALSO", "The whole manual begins at /usr/share/doc/lyncpin/docs/README.md.", ""]
        text = "\n".join([*head, *roff((ROOT / source).read_text()), *foot])
        target = tree / f"usr/share/man/man{section}/{name}.{section}.gz"
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_bytes(gzip.compress(text.encode(), mtime=0))
        target.chmod(0o644)


def copyright_text(package: dict[str, Any], machine: str, features: list[str]) -> str:
    """Our licence, and the notices of the libraries in the program. Libraries with the same text share it."""
    options = ["--locked", "--format-version", "1", "--filter-platform", f"{machine}-unknown-linux-gnu", *features]
    metadata = json.loads(output_of("cargo", "metadata", *options, cwd=ROOT))
    nodes = {node["id"]: node for node in metadata["resolve"]["nodes"]}
    used = [metadata["resolve"]["root"]]
    for crate in used:
        linked = [one["pkg"] for one in nodes[crate]["deps"] if any(kind["kind"] is None for kind in one["dep_kinds"])]
        used += [one for one in linked if one not in used]
    formats = (ROOT / "src/web/phone/phone_number_formats.js").read_text().partition("\n\n")[0]
    notices = {formats.replace("// ", ""): ["the formats of phone numbers"]}
    for crate in (crate for crate in metadata["packages"] if crate["id"] in used and crate["source"]):
        folder = Path(crate["manifest_path"]).parent
        files = [path for path in sorted(folder.rglob("*")) if path.is_file() and NOTICE_FILE.fullmatch(path.name)]
        without_file = (
            f"Licensed under {crate['license']}. Authors: {', '.join(crate['authors']) or crate['repository']}"
        )
        for text in dict.fromkeys(path.read_text(errors="replace").strip() for path in files) or [without_file]:
            notices.setdefault(text, []).append(f"{crate['name']} {crate['version']}")
    own = f"{package['metadata']['deb']['copyright']}\n\n{(ROOT / 'LICENSE').read_text()}"
    return own + "".join(f"\n{'=' * 79}\nFor {', '.join(names)}:\n\n{text}\n" for text, names in notices.items())


def libraries(program: Path, architecture: str) -> str:
    """The packages whose libraries the program is linked with. For another architecture, the cross compiler brings them."""
    command: list[str | Path] = ["dpkg-shlibdeps", "-O", f"-e{program}"]
    command += [f"-l{folder}" for folder in Path("/usr").glob("*-linux-gnu/lib")]
    with tempfile.TemporaryDirectory() as work:
        (Path(work) / "debian").mkdir()
        (Path(work) / "debian/control").write_text("Source: lyncpin\n\nPackage: lyncpin\nArchitecture: any\n")
        found = output_of(*command, cwd=Path(work))
    return re.sub(f":{architecture}|-{architecture}-cross", "", found.removeprefix("shlibs:Depends="))


def control(package: dict[str, Any], version: str, architecture: str, tree: Path) -> str:
    deb = package["metadata"]["deb"]
    size = sum(path.stat().st_size for path in tree.rglob("*") if path.is_file())
    fields = {
        "Package": package["name"],
        "Version": version,
        "Architecture": architecture,
        "Maintainer": deb["maintainer"],
        "Installed-Size": str(size // 1024 + 1),
        "Depends": deb["depends"].replace("$auto", libraries(tree / "usr/bin/lyncpin", architecture)),
        "Recommends": deb["recommends"],
        "Suggests": deb["suggests"],
        "Section": deb["section"],
        "Priority": deb["priority"],
        "Description": deb["synopsis"],
    }
    extended = "".join(f" {line or '.'}\n" for line in deb["extended-description"].splitlines())
    return "".join(f"{name}: {value}\n" for name, value in fields.items() if value) + extended


def write_debian_documents(package: dict[str, Any], version: str, tree: Path) -> None:
    """Only for the package. The archive keeps the whole licences, because other systems have no common ones."""
    folder = tree / "usr/share/doc/lyncpin"
    (folder / "copyright").write_text(APACHE_TERMS.sub(APACHE_REFERENCE, (folder / "copyright").read_text()))
    date = email.utils.formatdate(float(os.environ.get("SOURCE_DATE_EPOCH", time.time()))).replace("-0000", "+0000")
    entry = f"lyncpin ({version}) stable; urgency=medium\n\n  * The changes are listed in CHANGELOG.md.\n\n"
    entry += f" -- {package['metadata']['deb']['maintainer']}  {date}\n"
    (folder / "changelog.Debian.gz").write_bytes(gzip.compress(entry.encode(), mtime=0))


def debian_package(package: dict[str, Any], architecture: str, tree: Path, out: Path, is_fast: bool) -> Path:
    version = f"{package['version']}-1"
    write_debian_documents(package, version, tree)
    files = sorted(path for path in tree.rglob("*") if path.is_file())
    sums = "".join(f"{hashlib.md5(path.read_bytes()).hexdigest()}  {path.relative_to(tree)}\n" for path in files)
    info = tree / "DEBIAN"
    info.mkdir()
    (info / "control").write_text(control(package, version, architecture, tree))
    (info / "md5sums").write_text(sums)
    settings = [path.relative_to(tree) for path in files if path.is_relative_to(tree / "etc")]
    (info / "conffiles").write_text("".join(f"/{path}\n" for path in settings))
    for script in (ROOT / package["metadata"]["deb"]["maintainer-scripts"]).iterdir():
        shutil.copyfile(script, info / script.name)
        (info / script.name).chmod(0o755)
    made = out / f"{package['name']}_{version}_{architecture}.deb"
    output_of("dpkg-deb", "--root-owner-group", "-Zgzip" if is_fast else "-Zxz", "--build", tree, made)
    shutil.rmtree(info)
    return made


def archive(package: dict[str, Any], machine: str, tree: Path, out: Path, is_fast: bool) -> Path:
    """One folder with the program, the units and the documents."""
    name = f"{package['name']}-{package['version']}"
    made = out / f"{name}-{machine}-linux.tar.gz"

    def anonymous(entry: tarfile.TarInfo) -> tarfile.TarInfo:
        entry.uid = entry.gid = 0
        entry.uname = entry.gname = "root"
        entry.mtime = int(os.environ.get("SOURCE_DATE_EPOCH", entry.mtime))
        return entry

    with (
        gzip.GzipFile(made, "wb", compresslevel=1 if is_fast else 9, mtime=0) as file,
        tarfile.open(fileobj=file, mode="w") as tar,
    ):
        for inside, place in {"usr/bin": "bin", "usr/lib": "lib", "usr/share": "share"}.items():
            tar.add(tree / inside, f"{name}/{place}", filter=anonymous)
    return made


def checksums(package: dict[str, Any], out: Path) -> Path:
    """Lists the folder's files of this version, so also those for another architecture."""
    files = sorted(out.glob(f"{package['name']}[-_]{package['version']}-*"))
    made = out / "SHA256SUMS"
    made.write_text("".join(f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.name}\n" for file in files))
    return made


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--profile", default="release", help="the build profile to pack")
    parser.add_argument("--target", metavar="TRIPLE", help="for another architecture: aarch64-unknown-linux-gnu")
    parser.add_argument("--build", action="store_true", help="compile the program and the connector for Cisco first")
    parser.add_argument("--features", default="", help="further features of the program")
    parser.add_argument(
        "--without-legacy-tls", action="store_true", help="leave out OpenSSL, which Lync Server 2013 and older need"
    )
    parser.add_argument(
        "--without-cisco", action="store_true", help="leave out the connector for Cisco CUCM, which needs a JDK"
    )
    parser.add_argument(
        "--glibc",
        type=version_number,
        default=OLDEST_GLIBC,
        metavar="VERSION",
        help="the oldest that must run it (%(default)s)",
    )
    parser.add_argument("--out", type=Path, default=ROOT / "target/packages")
    parser.add_argument("--fast", action="store_true", help="keep symbols and compress little: for tests")
    parser.add_argument("--tag", help="the tag of this release, which must fit the version in Cargo.toml")
    wanted = parser.parse_args()
    os.umask(0o022)
    machine = wanted.target.partition("-")[0] if wanted.target else os.uname().machine
    if machine not in ARCHITECTURES:
        raise SystemExit(f"there are no packages for {machine}, only for {' and '.join(ARCHITECTURES)}")
    # The default feature only lets the tests share the program's build.
    features = ["--no-default-features", *(["--features", wanted.features] if wanted.features else [])]
    has_openssl = not wanted.without_legacy_tls
    if has_openssl:
        features += ["--features", "legacy-tls"]
    cargo = tomllib.loads((ROOT / "Cargo.toml").read_text())
    package = {**cargo["package"], "version": cargo["workspace"]["package"]["version"]}
    if wanted.tag not in (None, f"v{package['version']}"):
        raise SystemExit(f"the tag is {wanted.tag}, but Cargo.toml has the version {package['version']}")
    # Before the long build, because it may need the network.
    notices = copyright_text(package, machine, features)
    if wanted.build:
        build(
            wanted.target,
            machine,
            wanted.profile,
            features,
            has_cisco=not wanted.without_cisco,
            has_openssl=has_openssl,
        )
    if wanted.without_cisco:
        package["metadata"]["deb"] = without_cisco(package["metadata"]["deb"])
    built = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target")) / (wanted.target or "") / wanted.profile
    wanted.out.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as work:
        tree = Path(work) / "tree"
        stage(package["metadata"]["deb"]["assets"], built, tree)
        check_glibc(tree / "usr/bin/lyncpin", wanted.glibc)
        is_native = machine == os.uname().machine
        if (
            is_native
            and not wanted.build
            and package["version"] not in output_of(built / "lyncpin", "--version").replace("+", " ").split()
        ):
            raise SystemExit(f"{built / 'lyncpin'} is not version {package['version']}: add --build")
        if has_openssl and not wanted.build and "libssl" not in output_of("readelf", "--dynamic", built / "lyncpin"):
            raise SystemExit(
                f"{built / 'lyncpin'} was built without the feature legacy-tls: add --build, {OR_NO_OPENSSL}"
            )
        write_manual_pages(package["version"], tree)
        (tree / "usr/share/doc/lyncpin/copyright").write_text(notices)
        if not wanted.fast:
            output_of("strip" if is_native else f"{machine}-linux-gnu-strip", tree / "usr/bin/lyncpin")
        print(archive(package, machine, tree, wanted.out, wanted.fast))
        print(debian_package(package, ARCHITECTURES[machine], tree, wanted.out, wanted.fast))
    print(checksums(package, wanted.out))


if __name__ == "__main__":
    try:
        main()
    except subprocess.CalledProcessError as error:
        raise SystemExit(f"the release is not complete, because `{' '.join(map(str, error.cmd))}` has failed") from None
    except OSError as error:
        raise SystemExit(f"the release is not complete: {error}") from None
