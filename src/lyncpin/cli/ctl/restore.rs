//! `lyncpin ctl restore`: sends a backup to a node, and shows what came back.

use std::fs::File;
use std::io::Write;
use std::path::Path;

use lyncpin_ops::backup::view::RestoredView;
use lyncpin_protocol::text::counted;

use super::{Call, Failed, print_json, read};

pub(in crate::cli) fn run(
    call: &Call,
    path: &Path,
    also_removed: bool,
    as_json: bool,
    out: &mut impl Write,
) -> Result<(), Failed> {
    let failed = |error: &dyn std::fmt::Display| Failed::Reason(format!("{}: {error}", path.display()));
    if path.is_dir() {
        return Err(failed(&"this is a folder; name one of its files"));
    }
    let file = File::open(path).map_err(|error| failed(&error))?;
    send(call, file, also_removed, as_json, out)
}

pub(in crate::cli) fn send(
    call: &Call,
    file: File,
    also_removed: bool,
    as_json: bool,
    out: &mut impl Write,
) -> Result<(), Failed> {
    let answer =
        call.upload(if also_removed { "/api/v1/restore?also_removed=true" } else { "/api/v1/restore" }, file)?;
    let RestoredView { done, changes, skipped, .. } = read(answer.clone())?;
    if as_json {
        print_json(out, &answer)?;
    } else {
        writeln!(out, "{}", done.done)?;
        for skipped in &skipped {
            writeln!(out, "  skipped {}", skipped.message)?;
        }
        if changes > 0 {
            writeln!(out, "The history has {} again.", counted(changes, "earlier change"))?;
        }
        writeln!(out, "Sign-ins at the pages are not restored. The users file and Active Directory are read again.")?;
    }
    if skipped.iter().any(|skipped| skipped.is_problem) { Err(Failed::Reported) } else { Ok(()) }
}
