//! A party of a call: its digits, and where they come from.
//!
//! In Munich, `030555012` is a local number if a phone has dialled it, and Berlin if a provider has reported it. So the
//! driver that names a party also states its origin. CSTA messages have only text, in which the origin is a
//! `phone-context`. Only this module reads and writes these marks:
//!
//! | `phone-context` | meaning | read by |
//! |---|---|---|
//! | `called.invalid` | the digits were dialled at the PBX | sessions and journals |
//! | `caller.invalid` | they are a caller ID | the same |
//! | `public.invalid` | they are as on a trunk, so they have no outside line | the same |
//! | `renamed.invalid` | the far side has sent them during the call | the same |
//! | `unknown.invalid` | another program has chosen them, in any form | the same |
//! | `uncertain.invalid` | the dial plan has found no single reading | clients |

use std::fmt;

use super::dial_plan::Origin;
use super::tel::Tel;

/// The `phone-context` of digits that may mean two parties. Such a number is shown, but never dialled without a choice.
pub(crate) const UNCERTAIN: &str = "uncertain.invalid";
const CONTEXT: &str = ";phone-context=";
const EXTERNAL_HOST: &str = ";external-host=";
/// Longer digits are a public number, whichever host they have.
const EXTENSION_DIGITS_MAX: usize = 6;

/// A device id of the PBX with its origin. [`fmt::Display`] writes the text that [`Party::parse`] reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Party<'t> {
    /// It has no mark.
    pub device: &'t str,
    pub origin: Origin,
}

impl<'t> Party<'t> {
    /// `if_unmarked`: the origin that the text's place in its message implies.
    pub fn parse(text: &'t str, if_unmarked: Origin) -> Self {
        if let Some((device, context)) = text.rsplit_once(CONTEXT) {
            for origin in [Origin::Called, Origin::Caller, Origin::Written, Origin::Renamed, Origin::Unknown] {
                if context == mark(origin) {
                    return Self { device, origin };
                }
            }
        }
        Self { device: text, origin: if_unmarked }
    }
}

impl fmt::Display for Party<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}{CONTEXT}{}", self.device, mark(self.origin))
    }
}

fn mark(origin: Origin) -> &'static str {
    match origin {
        Origin::Dialled | Origin::Called => "called.invalid",
        Origin::Caller => "caller.invalid",
        Origin::Written => "public.invalid",
        Origin::Renamed => "renamed.invalid",
        Origin::Unknown => "unknown.invalid",
    }
}

/// The device id as the PBX writes it.
pub fn unmarked(text: &str) -> &str {
    Party::parse(text, Origin::Unknown).device
}

/// The domain in an address such as `sip:5102@example.net`, whose digits may be an extension of another company.
/// An IP address or a name without a dot does not count, because tie lines have those.
pub fn domain_of_extension(digits: &str, address: &str) -> Option<String> {
    if digits.len() > EXTENSION_DIGITS_MAX {
        return None;
    }
    let (_, after_user) = address.split_once('@')?;
    let host = after_user.split(|c: char| !c.is_ascii_alphanumeric() && c != '.' && c != '-').next()?;
    let (_, top_level) = host.rsplit_once('.')?;
    // A caller must not be able to write the marks of parties, which end with `.invalid`.
    if !top_level.starts_with(char::is_alphabetic) || top_level.eq_ignore_ascii_case("invalid") {
        return None;
    }
    Some(host.to_ascii_lowercase())
}

/// The device id of a caller with short digits and a SIP host, whom the PBX reports as external.
pub fn with_external_host(digits: &str, host: &str) -> String {
    format!("{digits}{EXTERNAL_HOST}{host}")
}

/// The digits and the host in a device id of [`with_external_host`].
pub(crate) fn split_external_host(device: &str) -> Option<(&str, &str)> {
    device.split_once(EXTERNAL_HOST)
}

/// The URI that clients get for digits without a single reading.
pub(crate) fn uncertain(tel: Tel) -> String {
    Tel { phone_context: Some(UNCERTAIN.to_owned()), ..tel }.shown()
}

/// Whether a party, as clients get it, has the context [`UNCERTAIN`].
pub fn is_uncertain(party: &str) -> bool {
    party.ends_with(UNCERTAIN)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mark_keeps_the_origin_and_the_whole_device_id() {
        for device in ["030555012", "N<030555012>Hafen GmbH", "30555012;phone-context=national"] {
            for origin in [Origin::Called, Origin::Caller, Origin::Written, Origin::Renamed, Origin::Unknown] {
                let party = Party { device, origin };
                assert_eq!(Party::parse(&party.to_string(), Origin::Dialled), party);
                assert_eq!(Party::parse(device, origin), party);
            }
        }
    }
}
