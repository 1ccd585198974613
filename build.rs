//! Builds the allocator, embeds the pages and the manual, and names the commit for `--version` and the status.
//!
//! A development build has no files and no commit in it, so that a commit, a guide or a style sheet needs no compiler.
//! `LYNCPIN_COMMIT` overrides the commit. Set it where the sources have no `.git`.

#[path = "src/lyncpin/gateway/pages/files.rs"]
mod files;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, io};

fn main() -> io::Result<()> {
    // Cargo reports the profile `ci` as `debug`, too, but its program is copied to other machines. Only its folder differs:
    // PROFILE/build/PACKAGE/HASH/out.
    let folder = PathBuf::from(env::var_os("OUT_DIR").expect("Cargo sets it"));
    let is_development = folder.ancestors().nth(4).is_some_and(|profile| profile.ends_with("debug"));
    println!("cargo::rerun-if-env-changed=LYNCPIN_COMMIT");
    let commit = match env::var("LYNCPIN_COMMIT") {
        Ok(commit) if !commit.is_empty() => commit,
        _ if is_development => "dev".to_owned(),
        _ => checked_out().unwrap_or_else(|| "unknown".to_owned()),
    };
    println!("cargo::rustc-env=LYNCPIN_COMMIT={commit}");
    build_allocator();
    println!("cargo::rustc-check-cfg=cfg(reads_pages_from_disk)");
    if is_development {
        println!("cargo::rustc-cfg=reads_pages_from_disk");
        return Ok(());
    }
    embed_files(&folder)
}

/// Writes the table `FILES` of `src/lyncpin/gateway/pages/mod.rs`.
fn embed_files(folder: &Path) -> io::Result<()> {
    for source in files::SOURCES {
        println!("cargo::rerun-if-changed={source}");
    }
    let mut table = String::new();
    for files::File { name, kind, path } in files::list()? {
        table += &format!("({name:?}, {kind:?}, include_bytes!({path:?})),\n");
    }
    fs::write(folder.join("files.rs"), format!("&[\n{table}]"))
}

/// mimalloc maps its first memory before `main` can set an option, and its crate takes compile-time settings only from
/// the environment, which `cargo install` would lack. So this compiles the crate's sources once more. The linker takes
/// this copy, because `src/lyncpin/lib.rs` depends on that crate.
///
/// By default it maps 1 GiB at the start, and reuses large blocks badly. A limit of the process (`ulimit`, and the
/// workbook reader's own) counts all of that as used. With these settings it maps little more than it needs.
fn build_allocator() {
    let headers = PathBuf::from(env::var_os("DEP_MIMALLOC_INCLUDE_DIR").expect("libmimalloc-sys sets it"));
    cc::Build::new()
        .file(headers.join("../src/static.c"))
        .include(&headers)
        .define("MI_DEFAULT_ARENA_EAGER_COMMIT", "0")
        .define("MI_DEFAULT_ARENA_RESERVE", "32768")
        .define("MI_DEFAULT_ARENA_MAX_OBJECT_SIZE", "1024")
        .define("MI_DEFAULT_ALLOW_THP", "0")
        .define("MI_DEFAULT_REMAP_THRESHOLD", "0")
        .define("MI_NO_CXX_NEW_HANDLER", "1")
        .define("MI_DEBUG", "0")
        .define("NDEBUG", None)
        .flag_if_supported("-ftls-model=initial-exec")
        .opt_level(3)
        .warnings(false)
        .compile("lyncpin_mimalloc");
}

fn checked_out() -> Option<String> {
    // Unpacked sources may lie within another repository.
    if !Path::new(".git").exists() {
        return None;
    }
    // The log of HEAD changes with each commit, also if the branch is in `packed-refs`.
    for name in ["HEAD", "logs/HEAD"] {
        let path = git(&["rev-parse", "--git-path", name])?;
        // Cargo would run this script at each build for a file that is missing.
        if Path::new(&path).exists() {
            println!("cargo::rerun-if-changed={path}");
        }
    }
    git(&["rev-parse", "--short=7", "HEAD"])
}

fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok().filter(|output| output.status.success())?;
    Some(String::from_utf8(output.stdout).ok()?.trim().to_owned())
}
