//! Reads the XML parts of a workbook as a stream. They may have hundreds of megabytes.

use std::io::{BufReader, Read};

pub(super) use quick_xml::Error as XmlError;
use quick_xml::escape::resolve_predefined_entity;
use quick_xml::events::{BytesStart, Event};
use quick_xml::{Reader, XmlVersion};

use super::WorkbookError;

/// Names are without their prefix.
pub(super) enum Piece<'p> {
    Open(&'p str, Tag<'p>),
    Close(&'p str),
    Text(&'p str),
}

pub(super) struct Tag<'t>(&'t BytesStart<'t>);

impl Tag<'_> {
    pub fn attribute(&self, name: &str) -> Option<String> {
        let mut attributes = self.0.attributes();
        let found = attributes.with_checks(false).flatten().find(|one| one.key.local_name().as_ref() == name)?;
        Some(found.normalized_value(XmlVersion::Implicit1_0).ok()?.into_owned())
    }

    pub fn number(&self, name: &str) -> Option<u32> {
        self.attribute(name)?.parse().ok()
    }
}

/// Passes each piece of a document to `visit`. An empty element is opened and closed.
pub(super) fn walk(
    input: impl Read,
    mut visit: impl FnMut(Piece<'_>) -> Result<(), WorkbookError>,
) -> Result<(), WorkbookError> {
    let mut reader = Reader::from_reader(BufReader::new(input));
    let mut buffer = Vec::new();
    reader.config_mut().expand_empty_elements = true;
    loop {
        buffer.clear();
        match reader.read_event_into(&mut buffer)? {
            Event::Start(tag) => visit(Piece::Open(tag.local_name().as_ref(), Tag(&tag)))?,
            Event::End(tag) => visit(Piece::Close(tag.local_name().as_ref()))?,
            Event::Text(text) => visit(Piece::Text(&text.xml10_content()))?,
            Event::CData(text) => visit(Piece::Text(&text.xml10_content()))?,
            Event::GeneralRef(reference) => match reference.resolve_char_ref()? {
                Some(character) => visit(Piece::Text(character.encode_utf8(&mut [0; 4])))?,
                None => visit(Piece::Text(resolve_predefined_entity(&reference).unwrap_or_default()))?,
            },
            Event::Eof => return Ok(()),
            _ => {}
        }
    }
}
