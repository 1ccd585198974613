//! The types of ECMA-323 that many messages share, read from and written to children by local name.

use std::borrow::Cow;

use crate::csta::name::{LCS, Namespace};
use crate::csta::tree::Element;
use crate::csta::writer::Writer;
use crate::csta::{
    ConnectionId, ConnectionListItem, DeviceRef, LocalState, NATIONAL, RedirectionRef, SUBSCRIBER, XmlError,
};

/// An element whose children are read by name. Errors contain the document's root and namespace.
#[derive(Clone, Copy)]
pub(super) struct Fields<'t, 'a> {
    element: Element<'t, 'a>,
    root: &'a str,
    namespace: &'t Namespace,
}

impl<'t, 'a> Fields<'t, 'a> {
    pub(super) fn new(root: Element<'t, 'a>, namespace: &'t Namespace) -> Self {
        Self { element: root, root: root.name(), namespace }
    }

    pub(super) fn element(&self) -> Element<'t, 'a> {
        self.element
    }

    /// Returns the fields of an inner element of this document.
    pub(super) fn at(&self, element: Element<'t, 'a>) -> Self {
        Self { element, ..*self }
    }

    pub(super) fn missing(&self, child: &'static str) -> XmlError {
        XmlError::Missing { root: self.root.to_owned(), child, namespace: self.namespace.clone() }
    }

    pub(super) fn invalid(&self, child: &'static str) -> XmlError {
        XmlError::Invalid { root: self.root.to_owned(), child, namespace: self.namespace.clone() }
    }

    pub(super) fn child(&self, name: &'static str) -> Result<Element<'t, 'a>, XmlError> {
        self.element.child(name).ok_or_else(|| self.missing(name))
    }

    pub(super) fn text(&self, name: &'static str) -> Result<String, XmlError> {
        self.child(name).map(|child| child.text().into_owned())
    }

    pub(super) fn text_if(&self, name: &str) -> Option<String> {
        self.element.child(name).map(|child| child.text().into_owned())
    }

    pub(super) fn token(&self, name: &'static str) -> Result<String, XmlError> {
        self.child(name).map(|child| child.token().into_owned())
    }

    pub(super) fn token_if(&self, name: &str) -> Option<String> {
        self.element.child(name).map(|child| child.token().into_owned())
    }

    pub(super) fn flag(&self, name: &'static str) -> Result<bool, XmlError> {
        self.flag_if(name)?.ok_or_else(|| self.missing(name))
    }

    pub(super) fn flag_if(&self, name: &'static str) -> Result<Option<bool>, XmlError> {
        let Some(child) = self.element.child(name) else { return Ok(None) };
        match &*child.token() {
            "true" | "1" => Ok(Some(true)),
            "false" | "0" => Ok(Some(false)),
            _ => Err(self.invalid(name)),
        }
    }

    pub(super) fn connection(&self, name: &'static str) -> Result<ConnectionId, XmlError> {
        self.child(name).map(read_connection)
    }

    pub(super) fn connection_if(&self, name: &str) -> Option<ConnectionId> {
        self.element.child(name).map(read_connection)
    }

    /// A device of an event. If the switch omits it, the device is not known.
    pub(super) fn device(&self, name: &str) -> DeviceRef {
        self.device_if(name).unwrap_or_default()
    }

    pub(super) fn device_if(&self, name: &str) -> Option<DeviceRef> {
        self.element.child(name).map(read_device)
    }

    pub(super) fn last_redirection(&self) -> RedirectionRef {
        self.element.child("lastRedirectionDevice").map(read_redirection).unwrap_or_default()
    }

    /// `localConnectionInfo`; an unknown value counts as missing.
    pub(super) fn local(&self) -> Option<LocalState> {
        self.element.child("localConnectionInfo").and_then(|child| read_state(&child.token()))
    }

    pub(super) fn cause(&self) -> String {
        self.token_if("cause").unwrap_or_default()
    }

    /// A value of an enumeration, compared without case and returned in the schema's spelling. An unknown value
    /// is an error.
    pub(super) fn listed(&self, name: &'static str, allowed: &[&'static str]) -> Result<Option<String>, XmlError> {
        let Some(word) = self.token_if(name).filter(|word| !word.is_empty()) else { return Ok(None) };
        let listed = allowed.iter().find(|allowed| allowed.eq_ignore_ascii_case(&word));
        listed.map(|listed| Some((*listed).to_owned())).ok_or_else(|| self.invalid(name))
    }

    /// `correlatorData`: the hexBinary of its `string`. Digits in the element itself are accepted too.
    pub(super) fn correlator(&self) -> Option<String> {
        let data = self.element.child("correlatorData")?;
        let bare = || data.children().next().is_none().then_some(data);
        let digits = data.child("string").or_else(bare)?.token().into_owned();
        (!digits.is_empty()).then_some(digits)
    }

    /// The `connectionListItem`s of a list element; empty if the list is missing.
    pub(super) fn connections(&self, list: &str) -> Vec<ConnectionListItem> {
        let Some(list) = self.element.child(list) else { return Vec::new() };
        list.children().filter(|child| child.name() == "connectionListItem").map(read_item).collect()
    }

    /// Microsoft's `lcs:line`, with any prefix.
    pub(super) fn line(&self) -> Option<String> {
        self.element.child("extensions")?.descendant("line").map(|line| line.text().into_owned())
    }
}

fn read_connection(element: Element<'_, '_>) -> ConnectionId {
    let part = |name| element.child(name).map(Element::text).map(Cow::into_owned).unwrap_or_default();
    ConnectionId { call: part("callID"), device: part("deviceID") }
}

fn read_device(element: Element<'_, '_>) -> DeviceRef {
    for child in element.children() {
        match child.name() {
            "deviceIdentifier" | "deviceID" => return DeviceRef::Device(read_number(child)),
            "notKnown" => return DeviceRef::NotKnown,
            "restricted" => return DeviceRef::Restricted,
            _ => {}
        }
    }
    // Some switches write the number where the choice element belongs.
    let text = read_number(element);
    if text.trim_ascii().is_empty() { DeviceRef::NotKnown } else { DeviceRef::Device(text) }
}

/// The text of a device id. A public number gets its `typeOfNumber` in the form that the dial plan reads. The id in a
/// connection is not read here, because the phone system must get that back as it has written it.
fn read_number(element: Element<'_, '_>) -> String {
    let text = element.text();
    let Some(kind) = element.attribute("typeOfNumber") else { return text.into_owned() };
    // An AES adds its switch after a colon.
    let digits = text.trim_ascii().split(':').next().unwrap_or_default();
    if digits.is_empty() || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return text.into_owned();
    }
    match kind.trim_ascii().strip_prefix("explicitPublic:") {
        // No country code begins with 0, so such a number still has its prefix.
        Some("international") if !digits.starts_with('0') => format!("+{digits}"),
        Some("national") => format!("{digits};phone-context={NATIONAL}"),
        Some("subscriber") => format!("{digits};phone-context={SUBSCRIBER}"),
        _ => text.into_owned(),
    }
}

fn read_redirection(element: Element<'_, '_>) -> RedirectionRef {
    for child in element.children() {
        match child.name() {
            "numberDialed" | "deviceIdentifier" => return RedirectionRef::NumberDialed(read_number(child)),
            "notKnown" => return RedirectionRef::NotKnown,
            "notRequired" => return RedirectionRef::NotRequired,
            "notSpecified" => return RedirectionRef::NotSpecified,
            "restricted" => return RedirectionRef::Restricted,
            _ => {}
        }
    }
    RedirectionRef::default()
}

fn read_item(element: Element<'_, '_>) -> ConnectionListItem {
    ConnectionListItem {
        new: element.child("newConnection").map(read_connection),
        old: element.child("oldConnection").map(read_connection),
        endpoint: element.child("endpoint").map(read_device),
    }
}

pub(super) fn read_state(word: &str) -> Option<LocalState> {
    Some(match word {
        "null" => LocalState::Null,
        "initiated" => LocalState::Initiated,
        "alerting" => LocalState::Alerting,
        "connected" => LocalState::Connected,
        "hold" => LocalState::Hold,
        "queued" => LocalState::Queued,
        "fail" => LocalState::Fail,
        _ => return None,
    })
}

/// ConnectionID: at least one of the two parts, the call first.
pub(super) fn write_connection(writer: &mut Writer, name: &str, connection: &ConnectionId) {
    writer.element(name, |writer| {
        let has_call = !connection.call.is_empty() || connection.device.is_empty();
        writer.text_if("callID", has_call.then_some(&*connection.call));
        writer.text_if("deviceID", Some(&*connection.device).filter(|device| !device.is_empty()));
    });
}

pub(super) fn write_device(writer: &mut Writer, name: &str, device: &DeviceRef) {
    write_device_as(writer, name, "deviceIdentifier", device);
}

fn write_device_as(writer: &mut Writer, name: &str, identifier: &str, device: &DeviceRef) {
    writer.element(name, |writer| match device {
        DeviceRef::Device(device) => writer.text(identifier, device),
        DeviceRef::NotKnown => writer.empty("notKnown"),
        DeviceRef::Restricted => writer.empty("restricted"),
    });
}

pub(super) fn write_device_if(writer: &mut Writer, name: &str, device: Option<&DeviceRef>) {
    if let Some(device) = device {
        write_device(writer, name, device);
    }
}

pub(super) fn write_redirection(writer: &mut Writer, redirection: &RedirectionRef) {
    writer.element("lastRedirectionDevice", |writer| match redirection {
        RedirectionRef::NumberDialed(number) => writer.text("numberDialed", number),
        RedirectionRef::NotKnown => writer.empty("notKnown"),
        RedirectionRef::NotRequired => writer.empty("notRequired"),
        RedirectionRef::NotSpecified => writer.empty("notSpecified"),
        RedirectionRef::Restricted => writer.empty("restricted"),
    });
}

/// The last children of most events: localConnectionInfo, then cause.
pub(super) fn write_ending(writer: &mut Writer, local: Option<LocalState>, cause: Option<&str>) {
    writer.text_if("localConnectionInfo", local.map(LocalState::as_str));
    writer.text_if("cause", cause);
}

/// CorrelatorData contains a `string` of type hexBinary, and no text of its own. Any other value is omitted.
pub(super) fn write_correlator(writer: &mut Writer, correlator: Option<&str>) {
    let is_hex_binary =
        |digits: &&str| digits.len().is_multiple_of(2) && digits.bytes().all(|byte| byte.is_ascii_hexdigit());
    if let Some(digits) = correlator.filter(is_hex_binary) {
        writer.element("correlatorData", |writer| writer.text("string", digits));
    }
}

/// An empty list is written for events, where it is mandatory; responses leave it out.
pub(super) fn write_connections(writer: &mut Writer, list: &str, items: &[ConnectionListItem]) {
    writer.element(list, |writer| {
        for item in items {
            writer.element("connectionListItem", |writer| {
                if let Some(connection) = &item.new {
                    write_connection(writer, "newConnection", connection);
                }
                if let Some(connection) = &item.old {
                    write_connection(writer, "oldConnection", connection);
                }
                if let Some(endpoint) = &item.endpoint {
                    write_device_as(writer, "endpoint", "deviceID", endpoint);
                }
            });
        }
    });
}

pub(super) fn write_line(writer: &mut Writer, line: Option<&str>) {
    let Some(line) = line else { return };
    writer.element("extensions", |writer| {
        writer.element("privateData", |writer| {
            writer.element("private", |writer| {
                writer.declared("lcs:line", "xmlns:lcs", LCS, |writer| writer.escaped(line));
            });
        });
    });
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::csta::tree::Tree;

    #[test]
    fn the_type_of_number_decides_for_a_device_and_leaves_a_connection_as_it_is() {
        for (kind, id, number) in [
            ("explicitPublic:international", "43155501234", "+43155501234"),
            ("explicitPublic:international", "43155501234:CM1::0", "+43155501234"),
            ("explicitPublic:international", "+43155501234", "+43155501234"),
            ("explicitPublic:international", "0043155501234", "0043155501234"),
            ("explicitPublic:international", "T7#2:CM1::0", "T7#2:CM1::0"),
            ("explicitPublic:national", "30555012", "30555012;phone-context=national"),
            ("explicitPublic:subscriber", "7654321:CM1::0", "7654321;phone-context=subscriber"),
            ("explicitPublic:national", "", ""),
            ("explicitPublic:unknown", "43155501234", "43155501234"),
            ("explicitPrivate:localNumber", "5101:CM1::0", "5101:CM1::0"),
        ] {
            let xml = format!(r#"<party><deviceID typeOfNumber="{kind}">{id}</deviceID></party>"#);
            let tree = Tree::parse(xml.as_bytes()).unwrap();
            assert_eq!(read_device(tree.root()), DeviceRef::device(number), "{xml}");
            assert_eq!(read_connection(tree.root()).device, id);
        }
    }
}
