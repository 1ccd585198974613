//! A user list entry and its possible faults.

use std::borrow::Cow;

use lyncpin_protocol::sip::transaction::fingerprint;

use crate::numbers::device::DeviceId;
use crate::numbers::tel::{NumberError, Tel};

/// Longest field of an entry.
pub const FIELD_BYTES_MAX: usize = 512;
/// The phone that a user has chosen among those with their number, at Cisco CUCM: `5101;phone=CSFALICE`. The bridge
/// uses it only while it has the number, and else the default. So a choice grants no right, and survives a swap.
const PHONE: &str = ";phone=";
/// CUCM's limit.
const PHONE_NAME_BYTES_MAX: usize = 50;

/// One user's right to one line on one device. A user may have several, a line may be on several devices.
#[derive(Clone, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
pub struct Appearance {
    /// `sip:alice@contoso.com`.
    pub sip: String,
    /// The Line URI as the administrator wrote it: `tel:+14255550101;ext=5101`.
    pub line: String,
    /// The station's name at the PBX: `5101`, `SEP001122334455`.
    pub device: String,
    pub partition: Option<String>,
    pub licensed: bool,
    /// The station's phone system, by the name its links use; `None`: the default one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub system: Option<String>,
}

impl Appearance {
    /// A licensed entry without a partition, at the default phone system.
    pub fn new(sip: impl Into<String>, line: impl Into<String>, device: impl Into<String>) -> Self {
        Self {
            sip: sip.into(),
            line: line.into(),
            device: device.into(),
            partition: None,
            licensed: true,
            system: None,
        }
    }

    /// The device id with the partition of the column: `5101;partition=Internal`.
    pub fn device_in_partition(&self) -> Cow<'_, str> {
        match &self.partition {
            Some(partition) if DeviceId::read(&self.device).partition.is_none() => {
                format!("{};partition={partition}", self.device).into()
            }
            _ => self.device.as_str().into(),
        }
    }

    /// Equal for entries with the same phone system, partition and device.
    pub fn phone_hash(&self) -> u64 {
        let system = self.system.as_deref().unwrap_or_default();
        fingerprint(format!("{system}\n{}", self.device_in_partition()).to_lowercase().as_bytes())
    }

    /// This entry at one of the phones with its number. `*` requests their list.
    pub fn at_phone(&self, phone: &str) -> Self {
        Self { device: format!("{}{PHONE}{phone}", self.device), ..self.clone() }
    }

    /// The entry that [`Self::at_phone`] was called on.
    pub fn without_phone(&self) -> Self {
        Self { device: split_phone(&self.device).0.to_owned(), ..self.clone() }
    }

    pub fn borrowed(&self) -> AppearanceRef<'_> {
        AppearanceRef {
            sip: &self.sip,
            line: &self.line,
            device: &self.device,
            partition: self.partition.as_deref(),
            licensed: self.licensed,
            system: self.system.as_deref(),
        }
    }

    /// All faults of the entry itself. [`super::user_index::UserIndex::new`] finds duplicates.
    pub fn faults(&self) -> impl Iterator<Item = Fault> + use<> {
        let partition = self.partition.as_deref().unwrap_or_default();
        let system = self.system.as_deref().unwrap_or_default();
        let fields = [
            ("sip", self.sip.as_str()),
            ("line", &self.line),
            ("device", &self.device),
            ("partition", partition),
            ("system", system),
        ];
        let too_long = fields
            .into_iter()
            .filter(|(_, text)| text.len() > FIELD_BYTES_MAX)
            .map(|(field, text)| Fault::TooLong { field, bytes: text.len() });
        let mut faults: Vec<Fault> = too_long.collect();
        if address_of_record(&self.sip).is_none() {
            faults.push(Fault::Sip);
        }
        let scheme = self.line.split_once(':').map_or("", |(scheme, _)| scheme);
        if !["tel", "sip", "sips"].iter().any(|candidate| scheme.eq_ignore_ascii_case(candidate)) {
            faults.push(Fault::LineScheme);
        } else if let Err(error) = Tel::parse(&self.line) {
            faults.push(Fault::Line(error));
        }
        if self.device.trim().is_empty() {
            faults.push(Fault::DeviceEmpty);
        }
        faults.into_iter()
    }
}

/// Splits a device into that of the user's entry and the chosen phone.
pub fn split_phone(device: &str) -> (&str, Option<&str>) {
    match device.rsplit_once(PHONE) {
        Some((entry, phone)) if is_phone_name(phone) => (entry, Some(phone)),
        _ => (device, None),
    }
}

/// Whether CUCM allows this name for a phone. No such name can add a parameter to a device id.
pub fn is_phone_name(name: &str) -> bool {
    (1..=PHONE_NAME_BYTES_MAX).contains(&name.len())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
}

/// An [`Appearance`] borrowed from the user list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AppearanceRef<'a> {
    pub sip: &'a str,
    pub line: &'a str,
    pub device: &'a str,
    pub partition: Option<&'a str>,
    pub licensed: bool,
    pub system: Option<&'a str>,
}

impl From<AppearanceRef<'_>> for Appearance {
    fn from(entry: AppearanceRef<'_>) -> Self {
        Self {
            sip: entry.sip.to_owned(),
            line: entry.line.to_owned(),
            device: entry.device.to_owned(),
            partition: entry.partition.map(str::to_owned),
            licensed: entry.licensed,
            system: entry.system.map(str::to_owned),
        }
    }
}

/// A faulty entry: its row, from 0, and the fault. The loader adds file and line for the administrator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EntryFault {
    pub row: usize,
    pub fault: Fault,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Fault {
    #[error("is not a SIP address")]
    Sip,
    #[error("{0}")]
    Line(#[from] NumberError),
    #[error("is not a tel: or sip: URI")]
    LineScheme,
    #[error("is empty")]
    DeviceEmpty,
    #[error("is {bytes} bytes long; at most {} fit", FIELD_BYTES_MAX)]
    TooLong { field: &'static str, bytes: usize },
    #[error("repeats an earlier entry: the same user, line, device, partition and system")]
    Duplicate { first_row: usize },
    #[error("is one entry more than the {} a user list holds", super::user_index::USERS_MAX)]
    TooMany,
}

impl Fault {
    /// The field at fault; `None` when it is the entry as a whole.
    pub fn field(&self) -> Option<&'static str> {
        match self {
            Self::Sip => Some("sip"),
            Self::Line(_) | Self::LineScheme => Some("line"),
            Self::DeviceEmpty => Some("device"),
            Self::TooLong { field, .. } => Some(field),
            Self::Duplicate { .. } | Self::TooMany => None,
        }
    }
}

/// User and host of a SIP URI or of a bare `user@host`, without parameters and port.
pub fn address_of_record(sip: &str) -> Option<(&str, &str)> {
    let sip = sip.trim();
    let address = match sip.split_once(':') {
        Some((scheme, rest)) if scheme.eq_ignore_ascii_case("sip") || scheme.eq_ignore_ascii_case("sips") => rest,
        _ => sip,
    };
    let (user, rest) = address.split_once('@')?;
    let host = match rest.find(']') {
        Some(end) if rest.starts_with('[') => &rest[..=end],
        _ => rest.split([':', ';', '?']).next().unwrap_or_default(),
    };
    let is_clean = |part: &str| {
        !part.is_empty() && !part.contains(|c: char| c.is_whitespace() || c.is_control() || "<>\"@,".contains(c))
    };
    (is_clean(user) && is_clean(host)).then_some((user, host))
}
