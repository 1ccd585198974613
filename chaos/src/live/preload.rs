//! Preloaded libraries for a node: an fsync that lies, fails or is slow, and a clock that jumps. Each
//! is controlled by a file.

use std::fs;
use std::path::{Path, PathBuf};

use super::LiveError;
use super::shell::run;

/// At each call it reads the file named by `LYNCPIN_CHAOS_FSYNC`: ok, lie, eio, or slow and the ms. For each lie and each
/// delay it appends a byte to the file with the suffix `.did`.
const SHIM: &str = r#"#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static void tally(const char *path) {
    char did[4096];
    snprintf(did, sizeof did, "%s.did", path);
    int file = open(did, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0644);
    if (file < 0) return;
    if (write(file, ".", 1) != 1) { /* then it is not counted */ }
    close(file);
}

static int ask(const char *name, int fd) {
    int (*real)(int) = dlsym(RTLD_NEXT, name);
    const char *path = getenv("LYNCPIN_CHAOS_FSYNC");
    char text[16] = "";
    int told = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (told >= 0) {
        if (read(told, text, sizeof text - 1) < 0) text[0] = 0;
        close(told);
    }
    char word = text[0];
    if (word == 'l' || word == 's') tally(path);
    switch (word) {
    case 'l': return 0;
    case 'e': errno = EIO; return -1;
    case 's': usleep(1000 * atoi(text + 4)); return real(fd);
    default: return real(fd);
    }
}
int fsync(int fd) { return ask("fsync", fd); }
int fdatasync(int fd) { return ask("fdatasync", fd); }
"#;

const FAKETIME: [&str; 2] =
    ["/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1", "/usr/lib/aarch64-linux-gnu/faketime/libfaketimeMT.so.1"];

/// The file that controls a preloaded library of a node.
pub fn control_file(site: &std::path::Path, description: &str, node: u32) -> PathBuf {
    site.join(format!("{description}{node}"))
}

/// Compiles the fsync library. Needs a C compiler.
pub fn build_shim(folder: &Path) -> Result<PathBuf, LiveError> {
    let (source, library) = (folder.join("fsync.c"), folder.join("fsync.so"));
    fs::write(&source, SHIM)?;
    run(&format!("cc -shared -fPIC -O1 -o {} {} -ldl", library.display(), source.display()))?;
    Ok(library)
}

pub fn faketime() -> Result<PathBuf, LiveError> {
    let found = FAKETIME.iter().map(PathBuf::from).find(|library| library.is_file());
    found.ok_or(LiveError::Unavailable("clock faults: libfaketime is not installed"))
}

/// A node's environment variables for the preloaded libraries.
pub fn environment(folder: &Path, node: u32, shim: Option<&Path>, clock: Option<&Path>) -> Vec<(String, String)> {
    let mut environment = Vec::new();
    let mut set = |name: &str, value: String| environment.push((name.to_owned(), value));
    if shim.is_some() {
        set("LYNCPIN_CHAOS_FSYNC", control_file(folder, "fsync", node).display().to_string());
    }
    if clock.is_some() {
        let file = control_file(folder, "clock", node);
        // Err: the library reports it, and the clock stays correct.
        let _ = fs::write(&file, "+0");
        set("FAKETIME_TIMESTAMP_FILE", file.display().to_string());
        set("FAKETIME_NO_CACHE", "1".to_owned());
        set("DONT_FAKE_MONOTONIC", "1".to_owned());
    }
    let libraries: Vec<String> =
        [shim, clock].into_iter().flatten().map(|library| library.display().to_string()).collect();
    if !libraries.is_empty() {
        set("LD_PRELOAD", libraries.join(":"));
    }
    environment
}
