//! Lists the files that are served under `/page/`. `build.rs` includes this file, too.

use std::path::{Path, PathBuf};
use std::{fs, io};

/// The folders of the pages, and the manual that the admin page shows as its help.
pub const SOURCES: [&str; 5] = ["src/web/admin", "src/web/phone", "src/web/shared", "docs", "CHANGELOG.md"];

pub struct File {
    /// Its path below its source, with dots: `docs/operate/backup.md` is `operate.backup.md`.
    pub name: String,
    /// The content type.
    pub kind: &'static str,
    pub path: PathBuf,
}

pub fn list() -> io::Result<Vec<File>> {
    let mut files = Vec::new();
    for source in SOURCES {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(source);
        if path.is_dir() {
            add_folder(&path, "", &mut files)?;
        } else {
            add_file(path, source.to_owned(), &mut files);
        }
    }
    files.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(files)
}

fn add_folder(folder: &Path, prefix: &str, files: &mut Vec<File>) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = format!("{prefix}{}", entry.file_name().to_string_lossy());
        if entry.path().is_dir() {
            add_folder(&entry.path(), &format!("{name}."), files)?;
        } else if entry.path().is_file() {
            add_file(entry.path(), name, files);
        }
    }
    Ok(())
}

/// Skips a file of another type, such as an editor's backup.
fn add_file(path: PathBuf, name: String, files: &mut Vec<File>) {
    let kind = match name.rsplit('.').next() {
        Some("css") => "text/css; charset=utf-8",
        Some("html") => "text/html; charset=utf-8",
        Some("js") => "text/javascript; charset=utf-8",
        Some("md") => "text/markdown; charset=utf-8",
        Some("png") => "image/png",
        Some("svg") => "image/svg+xml",
        Some("webmanifest") => "application/manifest+json",
        _ => return,
    };
    files.push(File { name, kind, path });
}
