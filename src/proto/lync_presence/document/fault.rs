//! `Fault`: why a publication was refused.

use super::{DocumentError, number};
use crate::csta::writer::Writer;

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
