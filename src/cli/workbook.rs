//! Reads a workbook in a process of its own, with limits on memory and time. The library for Excel's formats trusts the
//! sizes that a file declares, so no check within this process could prevent an abort.

use std::fs::File;
use std::io::{self, BufReader, BufWriter, Write};
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::{Command, Stdio};

use rlimit::Resource;
use serde::{Deserialize, Serialize};

use super::ctl::Failed;
use crate::directory::workbook::{UsersSheet, WorkbookError, users_of};

const MEMORY_MB_MAX: u64 = 384;
const PROCESSOR_S_MAX: u64 = 120;
const SAVE_AGAIN: &str = "save it again without a password, or as \"CSV UTF-8\"";

/// What the process prints.
#[derive(Serialize, Deserialize)]
enum Outcome {
    Read(UsersSheet),
    Refused { reason: String },
}

/// The users of a workbook. `sheet`: the name of the sheet that has them.
pub(super) fn read(file: &Path, sheet: Option<&str>) -> Result<UsersSheet, Failed> {
    let failed = |reason: String| Failed::Reason(format!("{}: {reason}", file.display()));
    let run = |program| {
        let mut command = Command::new(program);
        command
            .args(["users", "read-workbook"])
            .args(sheet.map(|sheet| format!("--sheet={sheet}")))
            .arg("--")
            .arg(file);
        command.stdin(Stdio::null()).stderr(Stdio::null()).output()
    };
    let output =
        std::env::current_exe().and_then(run).map_err(|error| failed(format!("it cannot be read: {error}")))?;
    match serde_json::from_slice(&output.stdout) {
        Ok(Outcome::Read(users)) => Ok(users),
        Ok(Outcome::Refused { reason }) => Err(failed(reason)),
        Err(_) if output.status.signal().is_some() => Err(failed(format!(
            "this workbook needs more than {MEMORY_MB_MAX} MB or {PROCESSOR_S_MAX} s to read: it is damaged, far too \
             large, or has a cell far from the others; copy the users into a new workbook, or save them as \"CSV UTF-8\""
        ))),
        Err(_) => Err(failed(format!("this workbook is damaged; {SAVE_AGAIN}"))),
    }
}

/// The work of that process.
pub(super) fn print(file: &Path, sheet: Option<&str>, out: &mut impl Write) -> io::Result<()> {
    for (resource, limit) in
        [(Resource::DATA, MEMORY_MB_MAX << 20), (Resource::CPU, PROCESSOR_S_MAX), (Resource::CORE, 0)]
    {
        // Err: a lower limit is in force.
        let _ = resource.set(limit, limit);
    }
    let read = File::open(file).map_err(WorkbookError::from).and_then(|file| users_of(BufReader::new(file), sheet));
    let outcome = match read {
        Ok(users) => Outcome::Read(users),
        Err(error) if error.is_damaged() => {
            let reason = error.to_string().replace(char::is_control, " ");
            Outcome::Refused { reason: format!("this workbook cannot be read: {reason}; {SAVE_AGAIN}") }
        }
        Err(error) => Outcome::Refused { reason: error.to_string() },
    };
    let mut out = BufWriter::new(out);
    serde_json::to_writer(&mut out, &outcome)?;
    out.flush()
}
