//! The body of a presence notification: one person, or many with what became of their subscriptions.

use super::{CATEGORIES_TYPE, Categories, DocumentError, RELATED_TYPE, RLMI_TYPE, ResourceList, multipart};
use crate::sip::Message;

/// A notification, or the first one inside the answer to the subscription.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Notification {
    pub people: Vec<Categories>,
    pub subscriptions: ResourceList,
}

impl Notification {
    /// A part that cannot be read is left out, because it concerns one person only. An empty body is an empty
    /// notification.
    pub fn read(message: &Message) -> Result<Self, DocumentError> {
        let mut notification = Self::default();
        let content_type = message.headers.get("Content-Type").unwrap_or_default();
        if message.body.is_empty() {
            return Ok(notification);
        }
        if is(content_type, RELATED_TYPE) {
            for part in multipart::parts(content_type, &message.body)? {
                let _: Result<(), DocumentError> = notification.take(part.content_type, part.body);
            }
        } else {
            notification.take(content_type, &message.body)?;
        }
        Ok(notification)
    }

    fn take(&mut self, content_type: &str, body: &[u8]) -> Result<(), DocumentError> {
        if is(content_type, CATEGORIES_TYPE) {
            self.people.push(Categories::read(body)?);
        } else if is(content_type, RLMI_TYPE) {
            self.subscriptions = ResourceList::read(body)?;
        } else {
            return Err(DocumentError::Type(content_type.to_owned()));
        }
        Ok(())
    }
}

fn is(content_type: &str, expected: &str) -> bool {
    content_type.split(';').next().unwrap_or_default().trim().eq_ignore_ascii_case(expected)
}
