//! The simulated phone system that `[lab] embedded_pbx` asks for, on the addresses of the configured links.

use lyncpin_config::{Config, Cti, PhoneSystem};

use super::pbx::{DeviceRange, LinkOptions, PbxLab, PbxOptions, StartError};

/// Starts the PBX and points the configured links to it. `None`: the configuration does not ask for a PBX.
pub async fn start(config: &mut Config) -> Result<Option<PbxLab>, StartError> {
    if !config.lab.embedded_pbx {
        return Ok(None);
    }
    if config.cti.is_empty() {
        config.cti.push(Cti::lab());
    }
    let (mut links, mut icws) = (Vec::new(), Vec::new());
    for link in &config.cti {
        if let Ok(address) = format!("{}:{}", link.address.host, link.address.port).parse() {
            let all = if link.address.system == PhoneSystem::Icws { &mut icws } else { &mut links };
            all.push(LinkOptions { name: link.name.clone(), address });
        }
    }
    let devices = vec![DeviceRange { first: config.lab.first_extension.to_string(), count: config.lab.phones }];
    let pbx = PbxLab::start(PbxOptions { links, icws, devices, ..PbxOptions::default() }).await?;
    let (mut links, mut icws) = (pbx.addresses().iter(), pbx.icws_addresses().iter());
    for link in &mut config.cti {
        let addresses = if link.address.system == PhoneSystem::Icws { &mut icws } else { &mut links };
        if let Some(address) = addresses.next() {
            // The PBX accepts plain TCP only, on this machine.
            (link.address.port, link.address.secure) = (address.port(), false);
        }
    }
    Ok(Some(pbx))
}
