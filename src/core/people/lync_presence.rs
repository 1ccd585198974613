//! A person's presence in Lync.

use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

/// A person's presence in Lync. The availability is a number and not an enum, because each version of Lync
/// has its own values. A smaller one is more available.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LyncPresence {
    /// 0: the person has chosen nothing, and Lync shows what it finds out by itself.
    pub availability: u32,
    /// Custom text, such as "Available (In Queue)". Empty: Lync shows its own text.
    pub text: String,
    /// Activity token, such as `on-the-phone`. Lync ignores the custom text if there is one.
    pub token: String,
}

/// The availability that stands for all with the same meaning: 6500, 6900 and 7500 are all 6000, busy. Idle devices
/// count as what they were before. 0: not known.
pub fn class_of(availability: u32) -> u32 {
    *class_range(availability).start()
}

/// All availabilities with the same meaning.
pub fn class_range(availability: u32) -> RangeInclusive<u32> {
    match availability {
        0..3_000 => 0..=2_999,
        3_000..6_000 => 3_000..=5_999,
        6_000..9_000 => 6_000..=8_999,
        9_000..12_000 => 9_000..=11_999,
        12_000..15_000 => 12_000..=14_999,
        15_000..18_000 => 15_000..=17_999,
        18_000.. => 18_000..=u32::MAX,
    }
}
