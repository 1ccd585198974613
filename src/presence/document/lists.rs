//! Subscriptions to many people at once: the list that requests them, and the list with the result of each.

use lyncpin_protocol::csta::writer::Writer;
use lyncpin_protocol::sip::Message;

use super::{CATEGORIES_TYPE, Categories, DocumentError, RELATED_TYPE, RLMI_TYPE, multipart, text};

const BATCH: &str = "http://schemas.microsoft.com/2006/01/sip/batch-subscribe";
const CATEGORY_LIST: &str = "http://schemas.microsoft.com/2006/09/sip/categorylist";
const RLMI: &str = "urn:ietf:params:xml:ns:rlmi";

/// `batchSub`: adds people to a subscription, or removes them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Batch {
    /// The subscriber's address.
    pub watcher: String,
    pub actions: Vec<BatchAction>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BatchAction {
    /// False: they are removed.
    pub subscribes: bool,
    /// Addresses with their scheme.
    pub people: Vec<String>,
}

impl Batch {
    pub fn read(body: &[u8]) -> Result<Self, DocumentError> {
        let tree = super::tree(body)?;
        super::expect_root(tree.root(), "batchSub")?;
        let actions = tree.root().children().filter(|child| child.name() == "action").map(|action| {
            let subscribes = match &*text(action, "name") {
                "subscribe" => true,
                "unsubscribe" => false,
                _ => return Err(DocumentError::Attribute { element: "action", attribute: "name" }),
            };
            let people = action.child("adhocList").into_iter().flat_map(|list| list.children());
            let people = people.filter(|child| child.name() == "resource").map(|person| text(person, "uri"));
            Ok(BatchAction { subscribes, people: people.collect() })
        });
        Ok(Self { watcher: text(tree.root(), "uri"), actions: actions.collect::<Result<_, _>>()? })
    }

    /// Asks for `state` alone. A `context` is never written: it would make each person's client show that another user has
    /// added them.
    pub fn write(&self) -> Vec<u8> {
        Writer::fragment(|writer| {
            writer.tagged("batchSub", &[("xmlns", BATCH), ("uri", &self.watcher), ("name", "")], |writer| {
                for (action, id) in self.actions.iter().zip(1..) {
                    let name = if action.subscribes { "subscribe" } else { "unsubscribe" };
                    writer.tagged("action", &[("name", name), ("id", &u32::to_string(&id))], |writer| {
                        writer.element("adhocList", |writer| {
                            for person in &action.people {
                                writer.tagged("resource", &[("uri", person)], |_| {});
                            }
                        });
                        writer.declared("categoryList", "xmlns", CATEGORY_LIST, |writer| {
                            writer.tagged("category", &[("name", "state")], |_| {});
                        });
                    });
                }
            });
        })
    }
}

/// The result of the subscription to one person.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SubscriptionResult {
    Active,
    /// Subscribe again, at that pool or at the person's own address.
    Resubscribe {
        pool: Option<String>,
    },
    Terminated {
        reason: String,
    },
}

/// `list` of RFC 4662: each person whose subscription needs attention.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ResourceList {
    pub watcher: String,
    pub people: Vec<(String, SubscriptionResult)>,
}

impl ResourceList {
    pub fn read(body: &[u8]) -> Result<Self, DocumentError> {
        let tree = super::tree(body)?;
        super::expect_root(tree.root(), "list")?;
        let resources = tree.root().children().filter(|child| child.name() == "resource");
        let people = resources.filter_map(|resource| {
            let instance = resource.child("instance")?;
            let fate = match &*text(instance, "state") {
                "resubscribe" => {
                    let pool = instance.attribute("poolFqdn").filter(|pool| !pool.is_empty());
                    SubscriptionResult::Resubscribe { pool: pool.map(|pool| pool.into_owned()) }
                }
                "terminated" => SubscriptionResult::Terminated { reason: text(instance, "reason") },
                _ => SubscriptionResult::Active,
            };
            Some((text(resource, "uri"), fate))
        });
        Ok(Self { watcher: text(tree.root(), "uri"), people: people.collect() })
    }

    pub fn write(&self) -> Vec<u8> {
        let list = [("xmlns", RLMI), ("uri", self.watcher.as_str()), ("version", "0"), ("fullState", "false")];
        Writer::fragment(|writer| {
            writer.tagged("list", &list, |writer| {
                for (uri, fate) in &self.people {
                    let cid = uri.trim_start_matches("sip:");
                    let mut attributes = vec![("id", "0"), ("cid", cid)];
                    match fate {
                        SubscriptionResult::Active => attributes.push(("state", "active")),
                        SubscriptionResult::Resubscribe { pool } => {
                            attributes.push(("state", "resubscribe"));
                            attributes.extend(pool.iter().map(|pool| ("poolFqdn", pool.as_str())));
                        }
                        SubscriptionResult::Terminated { reason } => {
                            attributes.extend([("state", "terminated"), ("reason", reason.as_str())]);
                        }
                    }
                    writer.tagged("resource", &[("uri", uri)], |writer| {
                        writer.tagged("instance", &attributes, |_| {});
                    });
                }
            });
        })
    }
}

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
