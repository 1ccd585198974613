//! Finds the driver of a link. Each phone system registers itself here when the program is loaded.

use std::sync::Arc;

use lyncpin_proto::config::{Cti, Secret};

use super::{Connector, Driver, PhoneSystem};

/// Wraps the network in a client of the phone system's own.
pub type Wrap = fn(&Cti, Arc<dyn Connector>) -> Arc<dyn Connector>;

/// How links to one kind of phone system are made.
pub struct Registration {
    pub system: PhoneSystem,
    pub driver: fn(&Cti, &Secret) -> Box<dyn Driver>,
    /// `None`: a link is one connection.
    pub connector: Option<Wrap>,
}

inventory::collect!(Registration);

/// Makes a phone system known to addresses, `check-config`, the reference and the links, and defines it as `SYSTEM`.
/// The arguments are its [`Facts`](lyncpin_proto::config::Facts) and the fields of its [`Registration`].
#[macro_export]
macro_rules! register_phone_system {
    (facts: $facts:expr, driver: $driver:expr, connector: $connector:expr $(,)?) => {
        pub const SYSTEM: $crate::PhoneSystem = $crate::PhoneSystem(&$facts);
        inventory::submit!(SYSTEM);
        inventory::submit!($crate::Registration { system: SYSTEM, driver: $driver, connector: $connector });
    };
}

fn registration(link: &Cti) -> &'static Registration {
    let mut all = inventory::iter::<Registration>();
    all.find(|candidate| candidate.system == link.address.system)
        .expect("a system is registered together with its driver")
}

pub fn driver(link: &Cti, password: &Secret) -> Box<dyn Driver> {
    (registration(link).driver)(link, password)
}

/// Whether a new password needs a new driver. A phone system's own client reads it for each log-in.
pub fn driver_has_password(link: &Cti) -> bool {
    registration(link).connector.is_none()
}

/// How a link reaches its phone system over `network`.
pub fn connector(link: &Cti, network: Arc<dyn Connector>) -> Arc<dyn Connector> {
    match registration(link).connector {
        Some(wrap) => wrap(link, network),
        None => network,
    }
}
