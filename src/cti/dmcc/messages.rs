//! The additions of an AES to ECMA-323: messages, private data, exceptions, and the state of its links.

use lyncpin_protocol::csta::tree::{Element, Tree};
use lyncpin_protocol::csta::writer::Writer;
use lyncpin_protocol::csta::{self, ED3, Failure, Outcome, Payload};
use memchr::memmem;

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

/// Longest text of an exception that is passed on, in characters.
const MESSAGE_CHARS_MAX: usize = 200;
/// Only documents with one of these are parsed a second time.
const MARKS: [&str; 3] = ["CSTAException", "SystemRegisterAbort", "tlinkStatus"];

#[derive(Debug, PartialEq)]
pub(super) enum Private {
    /// A refusal, with the class of the exception and its message.
    Exception { failure: Failure, text: String },
    /// The AES no longer reports the state of the switch.
    RegisterAborted,
    /// A status has the state of the link to our switch. `is_alone`: it names no other switch.
    OwnSwitch { is_up: bool, is_alone: bool },
    /// A status names other switches only.
    OtherSwitches,
}

pub(super) fn read_private(body: &[u8], switch: &str) -> Option<Private> {
    MARKS.iter().find(|mark| memmem::find(body, mark.as_bytes()).is_some())?;
    let tree = Tree::parse(body).ok()?;
    let root = tree.root();
    match root.name() {
        "CSTAException" => Some(exception(root)),
        "SystemRegisterAbort" => Some(Private::RegisterAborted),
        "SystemStatus" => switches(root.descendant("SystemStatusPrivateData")?, switch),
        "RequestSystemStatusResponse" => switches(root.descendant("RequestSystemStatusResponsePrivateData")?, switch),
        _ => None,
    }
}

fn text(element: Element<'_, '_>, child: &str) -> String {
    element.child(child).map(|child| child.token().chars().take(MESSAGE_CHARS_MAX).collect()).unwrap_or_default()
}

fn exception(root: Element<'_, '_>) -> Private {
    let class = text(root, "exceptionClass");
    let text = format!("{}: {}", class.rsplit('.').next().unwrap_or_default(), text(root, "message"));
    // Without a code, the service may have been begun. This failure does not cause a second attempt.
    Private::Exception { failure: failure(root).unwrap_or_else(Failure::resource_generic), text }
}

/// Reads the code inside an exception as if it had come alone.
fn failure(exception: Element<'_, '_>) -> Option<Failure> {
    let group = exception.child("CSTAErrorCode")?.children().next()?;
    let alone = Writer::document("CSTAErrorCode", ED3, |writer| writer.text(group.name(), &group.token()));
    match csta::decode(&alone).ok()?.payload {
        Payload::Outcome(Outcome::Failed(failure)) => Some(failure),
        _ => None,
    }
}

fn switches(data: Element<'_, '_>, switch: &str) -> Option<Private> {
    let listed = data.children().filter(|one| one.child("tlinkStatus").is_some());
    let (local, others): (Vec<_>, Vec<_>) = listed.partition(|one| {
        let name = text(*one, "switchName");
        name.is_empty() || name.eq_ignore_ascii_case(switch)
    });
    if local.is_empty() {
        return (!others.is_empty()).then_some(Private::OtherSwitches);
    }
    let is_down = |one: &Element<'_, '_>| matches!(&*text(*one, "tlinkStatus"), "tlinkDown" | "tlinkUnavailable");
    Some(Private::OwnSwitch { is_up: !local.iter().all(is_down), is_alone: others.is_empty() })
}
