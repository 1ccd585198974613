//! A person's presence in Lync, and the documents that carry it.

pub mod document;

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
