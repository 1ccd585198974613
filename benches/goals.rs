//! Builds `chaos` and runs `chaos goals` with the given arguments: `cargo bench --workspace --bench goals -- --help`.

use std::process::{Command, ExitCode};

fn main() -> std::io::Result<ExitCode> {
    let mut chaos = Command::new(env!("CARGO"));
    chaos.args(["run", "--release", "--package", "lyncpin-chaos", "--", "goals"]);
    chaos.args(std::env::args().skip(1).filter(|word| word != "--bench"));
    if std::env::var_os("LYNCPIN").is_none() {
        chaos.env("LYNCPIN", env!("CARGO_BIN_EXE_lyncpin"));
    }
    Ok(ExitCode::from(u8::from(!chaos.status()?.success())))
}
