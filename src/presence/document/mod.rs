//! The XML of Microsoft's enhanced presence (MS-PRES), as data: each document has a reader and a writer.
//!
//! Elements are found by their local name, because servers declare namespaces in different places. Unknown elements,
//! attributes and activity tokens are ignored or kept, and never an error.

mod category;
mod lists;
mod multipart;
mod publish;
mod state;
#[cfg(test)]
mod tests;

use lyncpin_protocol::csta::XmlError;
use lyncpin_protocol::csta::tree::{Element, Tree};

pub use category::{Categories, Category, RoamingData, roaming_list, roaming_list_types};
pub use lists::{Batch, BatchAction, Notification, ResourceList, SubscriptionResult};
pub use multipart::{parts, related};
pub use publish::{ExpireType, Fault, Publication, Publish, WRONG_VERSION, WrongVersion};
pub use state::{State, StateKind};

/// Media types, without parameters.
pub const PUBLISH_TYPE: &str = "application/msrtc-category-publish+xml";
pub const ROAMING_SELF_TYPE: &str = "application/vnd-microsoft-roaming-self+xml";
pub const FAULT_TYPE: &str = "application/msrtc-fault+xml";
pub const BATCH_TYPE: &str = "application/msrtc-adrl-categorylist+xml";
pub const CATEGORIES_TYPE: &str = "application/msrtc-event-categories+xml";
pub const RLMI_TYPE: &str = "application/rlmi+xml";
pub const RELATED_TYPE: &str = "multipart/related";

/// Event packages.
pub const ROAMING_SELF: &str = "vnd-microsoft-roaming-self";
pub const PRESENCE: &str = "presence";

/// The largest XML document that is read. A person's whole table with photo, calendar and contact card has some 40 kB.
pub const DOCUMENT_BYTES_MAX: usize = 1024 * 1024;

/// Access levels that we publish to. The server makes of them what others see: colleagues from 2, the person's work
/// group from 3 (MS-PRES 3.3).
pub const CONTAINERS: [u32; 2] = [2, 3];
/// The instance of what the person has chosen, the same for all devices (MS-PRES).
pub const USER_STATE: u32 = 0x2000_0000;
/// The category that blocks incoming Lync calls. The availability "Do not disturb" alone does not.
pub const DND_STATE: &str = "dndState";

/// Why a body is not the expected document.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DocumentError {
    #[error(transparent)]
    Xml(#[from] XmlError),
    #[error("the document is a <{found}>, not a <{expected}>")]
    Root { found: String, expected: &'static str },
    #[error("<{element}> has no valid {attribute}")]
    Attribute { element: &'static str, attribute: &'static str },
    #[error("the parts of the body cannot be separated")]
    Parts,
    #[error("no body of the type {0} is expected here")]
    Type(String),
}

fn tree(body: &[u8]) -> Result<Tree<'_>, DocumentError> {
    Ok(Tree::parse_within(body, DOCUMENT_BYTES_MAX)?)
}

fn expect_root(element: Element<'_, '_>, expected: &'static str) -> Result<(), DocumentError> {
    let found = element.name();
    if found == expected { Ok(()) } else { Err(DocumentError::Root { found: found.to_owned(), expected }) }
}

/// An attribute that is a number. `None`: missing or no number.
fn number(element: Element<'_, '_>, attribute: &str) -> Option<u32> {
    element.attribute(attribute)?.trim().parse().ok()
}

/// An attribute's text; empty if it is missing.
fn text(element: Element<'_, '_>, attribute: &str) -> String {
    element.attribute(attribute).unwrap_or_default().into_owned()
}
