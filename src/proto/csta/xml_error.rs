//! Limits of a CSTA document, and why one is refused.

use super::namespace::Namespace;

/// A body over this size is refused unread.
pub const BODY_BYTES_MAX: usize = 64 * 1024;
/// Elements nested deeper than this are refused.
pub const DEPTH_MAX: usize = 32;
/// An element with more attributes than this is refused.
pub const ATTRIBUTES_MAX: usize = 64;

/// Why a body is not a CSTA document; `at` is a byte position in the body.
///
/// All but two mean malformed XML: a SIP request is answered 400, and a CTI link closes after several in a row.
/// [`XmlError::Missing`] and [`XmlError::Invalid`] are well-formed documents with a known root: the session
/// answers 200 with CSTAErrorCode `operation`/`invalidParameterValue` in the document's namespace.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}{}", self.rule(), self.position())]
pub enum XmlError {
    TooLarge { bytes: usize },
    NotUtf8 { at: usize },
    Encoding { at: usize },
    Declaration { at: usize },
    Doctype { at: usize },
    Character { at: usize },
    Reference { at: usize },
    Name { at: usize },
    Attribute { at: usize },
    TooManyAttributes { at: usize },
    TooDeep { at: usize },
    Comment { at: usize },
    Mismatched { at: usize },
    Unclosed { at: usize },
    NoRoot { at: usize },
    SecondRoot { at: usize },
    OutsideRoot { at: usize },
    Missing { root: String, child: &'static str, namespace: Namespace },
    Invalid { root: String, child: &'static str, namespace: Namespace },
}

impl XmlError {
    /// The message without the position.
    pub fn rule(&self) -> String {
        match self {
            Self::TooLarge { bytes } => format!("{bytes} bytes of XML are more than the limit"),
            Self::NotUtf8 { .. } => "not UTF-8".into(),
            Self::Encoding { .. } => "declared encoding is neither UTF-8 nor US-ASCII".into(),
            Self::Declaration { .. } => "expected an XML 1.0 declaration, and only at the very start".into(),
            Self::Doctype { .. } => "expected no document type declaration".into(),
            Self::Character { .. } => "a character XML 1.0 does not allow here".into(),
            Self::Reference { .. } => "expected a character reference or one of the five predefined entities".into(),
            Self::Name { .. } => "expected an XML name".into(),
            Self::Attribute { .. } => "expected well-formed attributes in the tag".into(),
            Self::TooManyAttributes { .. } => format!("expected at most {ATTRIBUTES_MAX} attributes in the tag"),
            Self::TooDeep { .. } => format!("expected at most {DEPTH_MAX} nested elements"),
            Self::Comment { .. } => "expected no `--` inside the comment".into(),
            Self::Mismatched { .. } => "expected the end tag of the innermost open element".into(),
            Self::Unclosed { .. } => "the body ends inside an element or markup".into(),
            Self::NoRoot { .. } => "expected a root element".into(),
            Self::SecondRoot { .. } => "expected one root element, a second begins".into(),
            Self::OutsideRoot { .. } => "expected nothing but layout outside the root".into(),
            Self::Missing { root, child, .. } => format!("{root} lacks its mandatory {child}"),
            Self::Invalid { root, child, .. } => format!("{child} in {root} has no value of its type"),
        }
    }

    fn position(&self) -> String {
        let continues_phrase = matches!(
            self,
            Self::NotUtf8 { .. }
                | Self::Attribute { .. }
                | Self::TooManyAttributes { .. }
                | Self::Comment { .. }
                | Self::SecondRoot { .. }
        );
        self.at().map(|at| format!("{} at byte {at}", if continues_phrase { "" } else { "," })).unwrap_or_default()
    }

    /// Root and namespace of the document if it is well-formed and only a value is wrong; `None` if it is malformed.
    pub fn as_bad_parameter(&self) -> Option<(&str, &Namespace)> {
        match self {
            Self::Missing { root, namespace, .. } | Self::Invalid { root, namespace, .. } => Some((root, namespace)),
            _ => None,
        }
    }

    /// The byte position of malformed XML.
    pub fn at(&self) -> Option<usize> {
        match self {
            Self::NotUtf8 { at }
            | Self::Encoding { at }
            | Self::Declaration { at }
            | Self::Doctype { at }
            | Self::Character { at }
            | Self::Reference { at }
            | Self::Name { at }
            | Self::Attribute { at }
            | Self::TooManyAttributes { at }
            | Self::TooDeep { at }
            | Self::Comment { at }
            | Self::Mismatched { at }
            | Self::Unclosed { at }
            | Self::NoRoot { at }
            | Self::SecondRoot { at }
            | Self::OutsideRoot { at } => Some(*at),
            Self::TooLarge { .. } | Self::Missing { .. } | Self::Invalid { .. } => None,
        }
    }
}
