//! The messages of an AES that ECMA-323 lacks, or that carry Avaya's private data.

use lyncpin_proto::csta::writer::Writer;

use crate::csta::app_session::AVAYA;

/// Avaya's elements at their place in a message: `extensions/privateData/private`.
fn private(writer: &mut Writer, root: &str, fill: impl FnOnce(&mut Writer)) {
    writer.element("extensions", |writer| {
        writer.element("privateData", |writer| {
            writer.element("private", |writer| writer.declared(root, "xmlns:avaya", AVAYA, fill));
        });
    });
}

pub(super) fn device_query(switch: &str, extension: &str) -> Vec<u8> {
    Writer::document("GetThirdPartyDeviceId", AVAYA, |writer| {
        writer.text("switchName", switch);
        writer.text("extension", extension);
        writer.text("deviceInstance", "0");
    })
}

pub(super) fn release_device_id(id: &str) -> Vec<u8> {
    super::devices::with_attributes(&Writer::document("ReleaseDeviceId", AVAYA, |writer| writer.text("device", id)))
}

/// Makes the AES report when it loses or regains its connection to the switch.
pub(super) fn system_register(namespace: &str, switch: &str) -> Vec<u8> {
    Writer::document("SystemRegister", namespace, |writer| {
        writer.element("requestTypes", |writer| writer.flag("systemStatus", true));
        writer.element("requestedStatusFilter", |writer| {
            writer.flag("normal", true);
            writer.flag("disabled", true);
        });
        private(writer, "avaya:SystemRegisterPrivateData", |writer| {
            writer.flag("avaya:invertFilter", true);
            writer.text("avaya:switchName", switch);
        });
    })
}

/// Requests the state of the connection between AES and switch. `register` is the id from the answer to
/// [`system_register`].
pub(super) fn switch_query(namespace: &str, register: Option<&str>, switch: &str) -> Vec<u8> {
    Writer::document("RequestSystemStatus", namespace, |writer| {
        writer.text_if("sysStatRegisterID", register);
        private(writer, "avaya:RequestSystemStatusPrivateData", |writer| {
            writer.element("avaya:getTlinkStatus", |writer| writer.text("avaya:switchName", switch));
        });
    })
}
