//! `lyncpin init` and `lyncpin join`: set up the machines of a pair without an edited or copied file.
//!
//! Both write the configuration last. If it is missing, a repeated command begins again; otherwise it repairs the owners
//! of the files, starts the service, and completes the remaining steps.

mod check_backup;
mod error;
mod init;
mod installation;
mod join;
mod location;
mod machine_file;
mod restore;
mod restore_mark;
mod running_site;
mod service;
mod set_address;

pub(super) use self::check_backup::CheckBackup;
pub use self::init::Init;
pub use self::join::Join;
pub use self::set_address::SetAddress;
