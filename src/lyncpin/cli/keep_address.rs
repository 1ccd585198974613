//! `lyncpin keep-address`: runs the agent of the virtual IP until a signal stops it.

use std::fs;
use std::io::{self, Write};
use std::os::unix::net::UnixListener;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use listenfd::ListenFd;
use lyncpin_config::Log;
use lyncpin_ops::virtual_ip::address_agent;

use super::signals::Signals;

/// The arguments of `lyncpin keep-address`.
#[derive(Debug, Args)]
pub struct KeepAddress {
    /// The folder for the files of keepalived. Without systemd, also for the socket, which is named `socket`.
    #[arg(long, value_name = "DIR")]
    dir: PathBuf,
}

impl KeepAddress {
    pub(crate) fn run(&self, err: &mut impl Write) -> io::Result<ExitCode> {
        match self.keep() {
            Ok(()) => Ok(ExitCode::SUCCESS),
            Err(error) => {
                writeln!(err, "lyncpin keep-address: {}: {error}", self.dir.display())?;
                Ok(ExitCode::FAILURE)
            }
        }
    }

    fn keep(&self) -> io::Result<()> {
        let inherited = ListenFd::from_env().take_unix_listener(0)?;
        fs::create_dir_all(&self.dir)?;
        let folder = self.dir.canonicalize()?;
        let listener = match inherited {
            Some(listener) => listener,
            None => {
                // Err: no earlier process has left one.
                let _ = fs::remove_file(folder.join("socket"));
                UnixListener::bind(folder.join("socket"))?
            }
        };
        listener.set_nonblocking(true)?;
        lyncpin_node::logging::start(&Log::default());
        tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
            let mut signals = Signals::listen()?;
            address_agent::run(tokio::net::UnixListener::from_std(listener)?, &folder, signals.stop()).await
        })
    }
}
