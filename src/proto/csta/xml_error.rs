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
pub enum XmlError {
    #[error("{bytes} bytes of XML are more than the limit")]
    TooLarge { bytes: usize },
    #[error("not UTF-8 at byte {at}")]
    NotUtf8 { at: usize },
    #[error("declared encoding is neither UTF-8 nor US-ASCII, at byte {at}")]
    Encoding { at: usize },
    #[error("expected an XML 1.0 declaration, and only at the very start, at byte {at}")]
    Declaration { at: usize },
    #[error("expected no document type declaration, at byte {at}")]
    Doctype { at: usize },
    #[error("a character XML 1.0 does not allow here, at byte {at}")]
    Character { at: usize },
    #[error("expected a character reference or one of the five predefined entities, at byte {at}")]
    Reference { at: usize },
    #[error("expected an XML name, at byte {at}")]
    Name { at: usize },
    #[error("expected well-formed attributes in the tag at byte {at}")]
    Attribute { at: usize },
    #[error("expected at most {ATTRIBUTES_MAX} attributes in the tag at byte {at}")]
    TooManyAttributes { at: usize },
    #[error("expected at most {DEPTH_MAX} nested elements, at byte {at}")]
    TooDeep { at: usize },
    #[error("expected no `--` inside the comment at byte {at}")]
    Comment { at: usize },
    #[error("expected the end tag of the innermost open element, at byte {at}")]
    Mismatched { at: usize },
    #[error("the body ends inside an element or markup, at byte {at}")]
    Unclosed { at: usize },
    #[error("expected a root element, at byte {at}")]
    NoRoot { at: usize },
    #[error("expected one root element, a second begins at byte {at}")]
    SecondRoot { at: usize },
    #[error("expected nothing but layout outside the root, at byte {at}")]
    OutsideRoot { at: usize },
    #[error("{root} lacks its mandatory {child}")]
    Missing { root: String, child: &'static str, namespace: Namespace },
    #[error("{child} in {root} has no value of its type")]
    Invalid { root: String, child: &'static str, namespace: Namespace },
}

impl XmlError {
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
