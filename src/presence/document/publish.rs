//! `publish`: the body of a SERVICE that publishes values of one person, all or none of them.

use lyncpin_protocol::csta::tree::Element;
use lyncpin_protocol::csta::writer::Writer;

use super::state::State;
use super::{DocumentError, number, text};

const RICH_PRESENCE: &str = "http://schemas.microsoft.com/2006/09/sip/rich-presence";

/// How long a published value stays.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExpireType {
    /// Until it is changed.
    Static,
    /// The publication lasts as long as the endpoint that published it is registered.
    Endpoint,
    /// The publication lasts as long as the person has a registered endpoint.
    User,
    /// The publication lasts for the given seconds.
    Time,
}

impl ExpireType {
    pub(super) fn from_name(name: &str) -> Option<Self> {
        [Self::Static, Self::Endpoint, Self::User, Self::Time].into_iter().find(|kind| kind.name() == name)
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Static => "static",
            Self::Endpoint => "endpoint",
            Self::User => "user",
            Self::Time => "time",
        }
    }
}

/// One value to publish. Category, instance and container together are its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Publication {
    pub category: String,
    pub instance: u32,
    pub container: u32,
    /// The version that this one replaces; 0: there is none.
    pub version: u32,
    pub expire_type: ExpireType,
    /// Seconds. 0 deletes the value.
    pub expires_s: Option<u32>,
    pub state: Option<State>,
}

impl Publication {
    fn read(element: Element<'_, '_>) -> Result<Self, DocumentError> {
        let missing = |attribute| DocumentError::Attribute { element: "publication", attribute };
        let required = |attribute| number(element, attribute).ok_or(missing(attribute));
        let category = element.attribute("categoryName").filter(|name| !name.is_empty());
        let expire_type = element.attribute("expireType").and_then(|name| ExpireType::from_name(&name));
        Ok(Self {
            category: category.ok_or(missing("categoryName"))?.into_owned(),
            instance: required("instance")?,
            container: required("container")?,
            version: required("version")?,
            expire_type: expire_type.ok_or(missing("expireType"))?,
            expires_s: number(element, "expires"),
            state: element.child("state").map(State::read),
        })
    }

    fn write(&self, writer: &mut Writer) {
        let numbers = [self.instance, self.container, self.version].map(|number| number.to_string());
        let expires = self.expires_s.map(|seconds| seconds.to_string());
        let mut attributes = vec![
            ("categoryName", self.category.as_str()),
            ("instance", &numbers[0]),
            ("container", &numbers[1]),
            ("version", &numbers[2]),
            ("expireType", self.expire_type.name()),
        ];
        attributes.extend(expires.iter().map(|expires| ("expires", expires.as_str())));
        writer.tagged("publication", &attributes, |writer| {
            if let Some(state) = &self.state {
                state.write(writer);
            }
        });
    }
}

/// Values to publish for one person.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Publish {
    pub uri: String,
    pub all: Vec<Publication>,
}

impl Publish {
    pub fn read(body: &[u8]) -> Result<Self, DocumentError> {
        let tree = super::tree(body)?;
        super::expect_root(tree.root(), "publish")?;
        let missing = DocumentError::Attribute { element: "publications", attribute: "uri" };
        let list = tree.root().child("publications").ok_or(missing)?;
        let all = list.children().filter(|child| child.name() == "publication").map(Publication::read);
        Ok(Self { uri: text(list, "uri"), all: all.collect::<Result<_, _>>()? })
    }

    pub fn write(&self) -> Vec<u8> {
        Writer::fragment(|writer| {
            writer.tagged("publish", &[("xmlns", RICH_PRESENCE)], |writer| {
                writer.tagged("publications", &[("uri", &self.uri)], |writer| {
                    self.all.iter().for_each(|publication| publication.write(writer));
                });
            });
        })
    }
}

/// The code of a publication whose versions are not the present ones.
pub const WRONG_VERSION: &str = "Client.BadCall.WrongDelta";

/// A refused publication.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Fault {
    pub code: String,
    pub versions: Vec<WrongVersion>,
}

/// A value whose version was not the present one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WrongVersion {
    /// The position in the request, from 1.
    pub index: u32,
    pub sent: u32,
    pub current: u32,
}

impl Fault {
    pub fn read(body: &[u8]) -> Result<Self, DocumentError> {
        let tree = super::tree(body)?;
        super::expect_root(tree.root(), "Fault")?;
        let operations = tree.root().child("details").into_iter().flat_map(|details| details.children());
        let versions = operations.filter(|child| child.name() == "operation").filter_map(|operation| {
            Some(WrongVersion {
                index: number(operation, "index")?,
                sent: number(operation, "version").unwrap_or(0),
                current: number(operation, "curVersion")?,
            })
        });
        let code = tree.root().child("Faultcode").map(|code| code.token().into_owned()).unwrap_or_default();
        Ok(Self { code, versions: versions.collect() })
    }

    pub fn write(&self) -> Vec<u8> {
        Writer::fragment(|writer| {
            writer.element("Fault", |writer| {
                writer.text("Faultcode", &self.code);
                writer.element("details", |writer| {
                    for WrongVersion { index, sent, current } in &self.versions {
                        let numbers = [index, sent, current].map(|number| number.to_string());
                        let names = ["index", "version", "curVersion"];
                        let attributes: Vec<_> = names.into_iter().zip(numbers.iter().map(String::as_str)).collect();
                        writer.tagged("operation", &attributes, |_| {});
                    }
                });
            });
        })
    }
}
