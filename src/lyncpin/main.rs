//! The program: parses the command line and runs the command.

use std::io::ErrorKind;
use std::process::ExitCode;

use lyncpin::cli;

/// Messages and records are allocated on one thread and freed on another. glibc's allocator takes a lock for that, which
/// sessions and consensus would share.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    lyncpin_node::runtime::polls::align();
    let ended = cli::run(std::env::args_os());
    lyncpin_node::logging::flush();
    match ended {
        Ok(code) => code,
        // The reader has closed the pipe (`| head`).
        Err(error) if error.kind() == ErrorKind::BrokenPipe => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("lyncpin: cannot write: {error}; check where the output goes");
            ExitCode::FAILURE
        }
    }
}
