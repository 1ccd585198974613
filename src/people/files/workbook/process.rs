//! Reads a workbook in a process of its own, with limits on memory and time. The library for Excel's formats trusts the
//! sizes that a file declares, so no check within this process could prevent an abort.

use std::io::{self, BufReader, BufWriter, Cursor, Read, Write};
use std::os::unix::process::ExitStatusExt;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use lyncpin_node::memory_limit::Room;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use serde::{Deserialize, Serialize};

use super::{UsersSheet, users_of};

const MEMORY_MB_MAX: u64 = 384;
const PROCESSOR_S_MAX: u64 = 120;
/// Room for the notes in the output.
const NOTES_BYTES_MAX: u64 = 64 * 1024;

/// Why a workbook gives no table. Each message ends with its remedy.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    #[error("the reader for workbooks cannot run: {0}; save the users as \"CSV UTF-8\"")]
    Process(#[from] io::Error),
    #[error("{reason}")]
    Refused { reason: String },
    #[error("this workbook cannot be read: {reason}; save it again without a password, or as \"CSV UTF-8\"")]
    Damaged { reason: String },
    #[error(
        "this workbook needs more than {memory_mb} MB or {PROCESSOR_S_MAX} s to read: it is damaged, far too large, \
         or has a cell far from the others; copy the users into a new workbook, or save them as \"CSV UTF-8\""
    )]
    OverLimit { memory_mb: u64 },
    #[error("the sheet has more text than [users] file_bytes_max or the free memory allows; remove columns or rows")]
    TooLong,
}

/// The output of the process.
#[derive(Serialize, Deserialize)]
enum Outcome {
    Read(UsersSheet),
    Refused { reason: String },
    Damaged { reason: String },
}

/// The users of a workbook, from the sheet with this name. Blocks until the process has exited.
pub fn read(mut file: impl Read, sheet: Option<&str>, table_bytes_max: u64) -> Result<UsersSheet, ReadError> {
    // Both processes count towards the limit of one control group.
    let free_bytes = Room::now().free_bytes();
    let memory_mb = ((free_bytes / 2) >> 20).clamp(1, MEMORY_MB_MAX);
    // JSON doubles each quote, and the parser holds the text up to three times.
    let output_bytes_max = (2 * table_bytes_max).min(free_bytes / 8) + NOTES_BYTES_MAX;
    let mut child = Command::new(program()?)
        .args(["users", "read-workbook", &format!("--memory-mb={memory_mb}")])
        .args(sheet.map(|sheet| format!("--sheet={sheet}")))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()?;
    // Err: the process has exited, or has got a part of the file. Both show in its outcome.
    let _ = io::copy(&mut file, &mut child.stdin.take().expect("it is piped"));
    let mut output = child.stdout.take().expect("it is piped").take(output_bytes_max);
    let outcome = serde_json::from_reader(BufReader::new(&mut output));
    let is_cut = output.limit() == 0;
    // A process that still writes exits when its pipe closes.
    drop(output);
    let status = child.wait()?;
    match outcome {
        Ok(Outcome::Read(users)) => Ok(users),
        Ok(Outcome::Refused { reason }) => Err(ReadError::Refused { reason }),
        Ok(Outcome::Damaged { reason }) => Err(ReadError::Damaged { reason }),
        Err(_) if is_cut => Err(ReadError::TooLong),
        Err(_) if status.signal().is_some() => Err(ReadError::OverLimit { memory_mb }),
        Err(_) => Err(ReadError::Damaged { reason: format!("its reader failed with {status}") }),
    }
}

/// This program, also after an upgrade has replaced its file.
fn program() -> io::Result<PathBuf> {
    if cfg!(target_os = "linux") { Ok("/proc/self/exe".into()) } else { std::env::current_exe() }
}

/// The work of that process: reads a workbook from standard input. If a limit cannot be set, it reads nothing.
pub fn print(sheet: Option<&str>, memory_mb: u64, out: &mut impl Write) -> io::Result<()> {
    for (resource, limit) in [(Resource::Data, memory_mb << 20), (Resource::Cpu, PROCESSOR_S_MAX), (Resource::Core, 0)]
    {
        let limit = Some(limit.min(getrlimit(resource).current.unwrap_or(u64::MAX)));
        setrlimit(resource, Rlimit { current: limit, maximum: limit })?;
    }
    // If the machine runs out of memory, the kernel ends this process before the node. Err: there is no /proc.
    let _ = std::fs::write("/proc/self/oom_score_adj", "1000");
    let mut file = Vec::new();
    io::stdin().read_to_end(&mut file)?;
    file.shrink_to_fit();
    let outcome = match users_of(Cursor::new(file), sheet) {
        Ok(users) => Outcome::Read(users),
        Err(error) if error.is_damaged() => {
            Outcome::Damaged { reason: error.to_string().replace(char::is_control, " ") }
        }
        Err(error) => Outcome::Refused { reason: error.to_string() },
    };
    let mut out = BufWriter::new(out);
    serde_json::to_writer(&mut out, &outcome)?;
    out.flush()
}
