//! The program: parses the command line and runs the command.

use std::io::ErrorKind;
use std::process::ExitCode;

use lyncpin::cli;
use mimalloc::{MiMalloc, option_set, sys};

/// Messages and records are allocated on one thread and freed on another. glibc's allocator takes a lock for that, which
/// sessions and consensus would share.
#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

/// Returns free memory to the system after 0.1 s. By default mimalloc keeps it for 4 s, and looks for it only with every
/// 10,000th slow allocation. The options that must apply before `main` are in build.rs.
fn tune_allocator() {
    option_set(sys::mi_option_purge_delay, 100);
    option_set(sys::mi_option_arena_purge_mult, 1);
    option_set(sys::mi_option_generic_collect, 1_000);
}

fn main() -> ExitCode {
    tune_allocator();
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
