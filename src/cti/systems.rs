//! Creates the driver and the connector of a link.

use std::sync::Arc;

use lyncpin_config::{Cti, PhoneSystem, Secret};

use super::asterisk::AsteriskDriver;
use super::csta::CstaDriver;
use super::dmcc::DmccDriver;
use super::icws::{HttpConnector, IcwsDriver};
use super::{Connector, Driver};

pub fn driver(link: &Cti, password: &Secret) -> Box<dyn Driver> {
    match link.address.system {
        PhoneSystem::Asterisk => Box::new(AsteriskDriver::new(link, password)),
        PhoneSystem::Csta => Box::new(CstaDriver::new(link).with_login(link, password)),
        PhoneSystem::Dmcc => Box::new(DmccDriver::new(link, password)),
        PhoneSystem::Icws => Box::new(IcwsDriver::new(link)),
    }
}

/// Whether a new password needs a new driver. The connector of ICWS reads it for each log-in.
pub fn driver_has_password(link: &Cti) -> bool {
    link.address.system != PhoneSystem::Icws
}

/// How a link reaches its phone system over `network`. Most links are one connection.
pub fn connector(link: &Cti, network: Arc<dyn Connector>) -> Arc<dyn Connector> {
    match link.address.system {
        PhoneSystem::Icws => Arc::new(HttpConnector::new(link, network)),
        _ => network,
    }
}
