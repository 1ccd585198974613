//! Two nodes and a witness as real processes, a simulated PBX, and users who stay connected to any node
//! that is up. Nodes are killed with `kill -9`, frozen and restarted. The users continue with the same
//! dialogs, monitors and calls.

mod boundaries;
mod cisco;
mod dialogs;
mod followed_phones;
mod handover;
mod icws;
mod late_commit;
mod lost_commit;
mod lost_server;
mod lync_access;
mod outdated;
mod prepare_stop;
mod presence;
mod questions;
mod rehearsal;
mod released;
mod slow_front_end;
mod slow_phone_system;
mod stages;
mod switchover;
mod systems;
pub mod trunk;
mod users;

use crate::support::users::{all_go_on, all_sign_in, identities, talk};
