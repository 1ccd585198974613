//! `roamingData`: what a person has published, with the versions that the next publication needs.

use super::{Categories, DocumentError, text};
use crate::csta::writer::Writer;

const ROAMING_SELF: &str = "http://schemas.microsoft.com/2006/09/sip/roaming-self";

/// The first notification holds everything. A later one holds all values of the categories that it names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RoamingData {
    pub categories: Categories,
    /// The access rights: each access level and the type of its member. Only the simulated pool writes these.
    pub members: Vec<(u32, &'static str)>,
}

impl RoamingData {
    pub fn read(body: &[u8]) -> Result<Self, DocumentError> {
        let tree = super::tree(body)?;
        super::expect_root(tree.root(), "roamingData")?;
        let categories = tree.root().child("categories").map(Categories::read_element).unwrap_or_default();
        Ok(Self { categories, members: Vec::new() })
    }

    pub fn write(&self) -> Vec<u8> {
        Writer::fragment(|writer| {
            writer.tagged("roamingData", &[("xmlns", ROAMING_SELF)], |writer| {
                self.categories.write_element(writer);
                if self.members.is_empty() {
                    return;
                }
                let containers = "http://schemas.microsoft.com/2006/09/sip/containers";
                writer.declared("containers", "xmlns", containers, |writer| {
                    for (container, member) in &self.members {
                        writer.tagged("container", &[("id", &container.to_string()), ("version", "1")], |writer| {
                            writer.tagged("member", &[("type", member)], |_| {});
                        });
                    }
                });
            });
        })
    }
}

/// The body that subscribes to these kinds of a person's own data: `categories`, `containers`.
pub fn roaming_list(types: &[&str]) -> Vec<u8> {
    Writer::fragment(|writer| {
        writer.tagged("roamingList", &[("xmlns", ROAMING_SELF)], |writer| {
            types.iter().for_each(|kind| writer.tagged("roaming", &[("type", kind)], |_| {}));
        });
    })
}

/// The kinds that such a body names.
pub fn roaming_list_types(body: &[u8]) -> Result<Vec<String>, DocumentError> {
    let tree = super::tree(body)?;
    super::expect_root(tree.root(), "roamingList")?;
    Ok(tree.root().children().filter(|child| child.name() == "roaming").map(|child| text(child, "type")).collect())
}
