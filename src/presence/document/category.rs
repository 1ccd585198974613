//! `categories` and `roamingData`: published values of one person, with their versions.

use lyncpin_protocol::csta::tree::Element;
use lyncpin_protocol::csta::writer::Writer;

use super::publish::ExpireType;
use super::state::State;
use super::{DND_STATE, DocumentError, number, text};

const CATEGORIES: &str = "http://schemas.microsoft.com/2006/09/sip/categories";

/// One published value. Without instance or container, all values of that name (in that container) are gone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Category {
    pub name: String,
    pub instance: Option<u32>,
    /// Only in what the person sees of themselves.
    pub container: Option<u32>,
    pub version: u32,
    pub expire_type: Option<ExpireType>,
    /// `2026-11-20T10:00:00.123`, the server's clock.
    pub published_at: String,
    /// The value of a `state` or `dndState`. Values of other categories are not read.
    pub state: Option<State>,
}

impl Category {
    fn read(element: Element<'_, '_>) -> Self {
        let name = text(element, "name");
        let has_state = name == "state" || name == DND_STATE;
        let state = if has_state { element.child("state").map(State::read) } else { None };
        Self {
            instance: number(element, "instance"),
            container: number(element, "container"),
            version: number(element, "version").unwrap_or(0),
            expire_type: element.attribute("expireType").and_then(|text| ExpireType::from_name(&text)),
            published_at: text(element, "publishTime"),
            state,
            name,
        }
    }

    fn write(&self, writer: &mut Writer) {
        let numbers = [self.instance, self.container].map(|number| number.map(|number| number.to_string()));
        let version = (self.container.is_some() || self.version > 0).then(|| self.version.to_string());
        let mut attributes = vec![("name", self.name.as_str())];
        let [instance, container] = &numbers;
        attributes.extend(instance.iter().map(|instance| ("instance", instance.as_str())));
        attributes.extend(container.iter().map(|container| ("container", container.as_str())));
        attributes.extend(version.iter().map(|version| ("version", version.as_str())));
        attributes.extend(self.expire_type.map(|expire_type| ("expireType", expire_type.name())));
        if !self.published_at.is_empty() {
            attributes.push(("publishTime", &self.published_at));
        }
        writer.tagged("category", &attributes, |writer| {
            if let Some(state) = &self.state {
                state.write(writer);
            }
        });
    }
}

/// Published values of one person.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Categories {
    /// `sip:alice@contoso.com`.
    pub uri: String,
    pub all: Vec<Category>,
}

impl Categories {
    pub(super) fn read_element(element: Element<'_, '_>) -> Self {
        let all = element.children().filter(|child| child.name() == "category").map(Category::read).collect();
        Self { uri: text(element, "uri"), all }
    }

    /// Reads a notification about one person.
    pub fn read(body: &[u8]) -> Result<Self, DocumentError> {
        let tree = super::tree(body)?;
        super::expect_root(tree.root(), "categories")?;
        Ok(Self::read_element(tree.root()))
    }

    pub(super) fn write_element(&self, writer: &mut Writer) {
        writer.tagged("categories", &[("xmlns", CATEGORIES), ("uri", &self.uri)], |writer| {
            self.all.iter().for_each(|category| category.write(writer));
        });
    }

    pub fn write(&self) -> Vec<u8> {
        Writer::fragment(|writer| self.write_element(writer))
    }
}

// `roamingData`: what a person has published, with the versions that the next publication needs.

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
