//! The phones that have a user's number, as Cisco CUCM lists them.
//!
//! The bridge answers SnapshotDevice for `5101;phone=*` with one connection without a call for each phone. An older
//! bridge ignores the parameter and returns calls or a refusal, which gives an empty list.

use lyncpin_proto::csta::{CallInSnapshot, LocalState};
use lyncpin_proto::machine::appearance::{Appearance, is_phone_name, split_phone};
use lyncpin_proto::machine::device::{DeviceId, is_same_device};

/// Phones of one number that are offered.
const PHONES_MAX: usize = 64;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ListedPhone {
    pub name: String,
    pub is_registered: bool,
}

/// The default first. Empty: the phone system lists none, and the user's entry is all there is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Listing(pub Vec<ListedPhone>);

impl Listing {
    pub fn read(connections: Vec<CallInSnapshot>) -> Self {
        let is_phone = |one: &CallInSnapshot| one.connection.call.is_empty() && is_phone_name(&one.connection.device);
        let phone = |one: CallInSnapshot| ListedPhone {
            is_registered: one.states.first() == Some(&LocalState::Connected),
            name: one.connection.device,
        };
        Self(connections.into_iter().filter(is_phone).take(PHONES_MAX).map(phone).collect())
    }

    pub fn has(&self, phone: &str) -> bool {
        self.0.iter().any(|listed| listed.name == phone)
    }

    pub fn is_default(&self, phone: &str) -> bool {
        self.0.first().is_some_and(|listed| listed.name == phone)
    }

    /// The phone that the bridge uses for an appearance of the listed number.
    pub fn phone_of(&self, appearance: &Appearance) -> Option<String> {
        let (device, chosen) = split_phone(&appearance.device);
        let chosen = chosen.filter(|phone| self.has(phone));
        let listed = chosen.or(self.0.first().map(|phone| phone.name.as_str()));
        DeviceId::read(device).device.or(listed.map(str::to_owned)).map(|name| name.to_ascii_uppercase())
    }

    /// Whether another appearance is the listed number at the same phone as `own`.
    pub fn is_same_phone(&self, own: &Appearance, other: &Appearance) -> bool {
        let [one, two] = [own, other].map(Appearance::without_phone);
        let is_number =
            one.system == two.system && is_same_device(&one.device_in_partition(), &two.device_in_partition());
        is_number && self.phone_of(own) == self.phone_of(other)
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_proto::csta::ConnectionId;

    use super::*;

    fn listed(call: &str, device: &str, state: LocalState) -> CallInSnapshot {
        CallInSnapshot { connection: ConnectionId::new(call, device), states: vec![state] }
    }

    fn at(device: &str) -> Appearance {
        Appearance::new("sip:alice@contoso.com", "tel:+14255550101;ext=5101", device)
    }

    #[test]
    fn the_calls_that_an_older_bridge_returns_are_no_phones() {
        let calls = ["5101;phone=*", "SEP1"].map(|device| listed("1-1001", device, LocalState::Connected));
        assert_eq!(Listing::read(calls.into()), Listing::default());
        assert_eq!(Listing::read(vec![listed("", "SEP1;device=SEP2", LocalState::Null)]), Listing::default());
    }

    #[test]
    fn one_phone_is_recognised_in_each_way_of_naming_it() {
        let listing =
            Listing::read(vec![listed("", "SEP1", LocalState::Null), listed("", "CSF2", LocalState::Connected)]);
        for (own, other, is_same) in [
            ("5101;phone=SEP1", "5101", true),
            ("5101;phone=CSF2", "5101", false),
            ("5101;phone=CSF2", "5101;device=csf2", true),
            ("5101;phone=CSF2", "5101;device=SEP1", false),
            ("5101;phone=SEP1", "5101;phone=SEPGONE", true),
            ("5101;phone=SEP1", "5102;device=SEP1", false),
            ("5101;partition=North;phone=SEP1", "5101;partition=South", false),
        ] {
            assert_eq!(listing.is_same_phone(&at(own), &at(other)), is_same, "{own} and {other}");
        }
    }
}
