//! The format of a record's body: `[version][type][serde_json]`.
//!
//! A node of an older release may own a record that a newer one wrote. It preserves the members that it
//! does not recognise: [`decode`] returns them separately as [`Unknown`], and [`encode`] adds them again,
//! in every object at any depth.
//!
//! An element of a list is matched by its keys, which the record's type names. Without keys it is matched by its
//! whole content. An older release cannot read a new enum variant: such types wait for the cluster's feature level.

use std::collections::BTreeMap;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

/// Version of the envelope's format.
const VERSION: u8 = 1;
/// Most bodies are shorter. The store copies each one, so no unused room remains.
const USUAL_BYTES: usize = 4_096;

/// A body that cannot be read. The record stays unchanged, and its key is shown to the operator.
#[derive(Debug, thiserror::Error)]
pub enum EnvelopeError {
    #[error("the body is {bytes} bytes long and has no header")]
    Short { bytes: usize },
    #[error("the envelope has form {found}, this release reads {VERSION}")]
    Version { found: u8 },
    #[error("the body is of type {found}, expected {expected}")]
    Type { expected: u8, found: u8 },
    #[error("the compressed body is damaged")]
    Compressed,
    #[error("the body does not fit its type")]
    Json(#[from] serde_json::Error),
}

/// Members that the reader did not recognise, by position. Almost always empty.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Unknown {
    members: Map<String, Value>,
    /// Known members that contain unknown ones.
    inside: BTreeMap<String, Unknown>,
    /// Elements of a list that contain unknown members, and how to find each element again.
    elements: Vec<(Marks, Unknown)>,
}

/// JSON pointers into an element, and the values there.
type Marks = Vec<(String, Value)>;

impl Unknown {
    pub fn is_empty(&self) -> bool {
        self.members.is_empty() && self.inside.is_empty() && self.elements.is_empty()
    }

    /// Everything in `read` that is missing in `known`.
    fn between(read: Value, known: &Value, keys: &[&str]) -> Self {
        let mut unknown = Self::default();
        match (read, known) {
            (Value::Object(read), Value::Object(known)) => {
                for (name, value) in read {
                    let Some(known) = known.get(&name) else {
                        unknown.members.insert(name, value);
                        continue;
                    };
                    let inside = Self::between(value, known, keys);
                    if !inside.is_empty() {
                        unknown.inside.insert(name, inside);
                    }
                }
            }
            (Value::Array(read), Value::Array(known)) if read.len() == known.len() => {
                for (value, known) in read.into_iter().zip(known) {
                    let inside = Self::between(value, known, keys);
                    if !inside.is_empty() {
                        unknown.elements.push((marks(known, keys), inside));
                    }
                }
            }
            _ => {}
        }
        unknown
    }

    /// The writer's own members take precedence. If the writer has removed an object, its unknown
    /// members are removed, too.
    fn add_to(&self, known: &mut Value) {
        match known {
            Value::Object(known) => {
                for (name, value) in &self.members {
                    known.entry(name.as_str()).or_insert_with(|| value.clone());
                }
                for (name, inside) in &self.inside {
                    if let Some(known) = known.get_mut(name) {
                        inside.add_to(known);
                    }
                }
            }
            Value::Array(known) => {
                // Each of several equal elements is matched once.
                let mut left: Vec<&mut Value> = known.iter_mut().collect();
                for (marks, inside) in &self.elements {
                    let is_it = |one: &&mut Value| marks.iter().all(|(key, value)| one.pointer(key) == Some(value));
                    if let Some(at) = left.iter().position(is_it) {
                        inside.add_to(left.remove(at));
                    }
                }
            }
            _ => {}
        }
    }
}

fn marks(element: &Value, keys: &[&str]) -> Marks {
    let mark = |key: &&str| Some(((*key).to_owned(), element.pointer(key)?.clone()));
    let marks: Marks = keys.iter().filter_map(mark).collect();
    if marks.is_empty() { vec![(String::new(), element.clone())] } else { marks }
}

/// Writes a body. `Err`: the value's type cannot be represented as JSON.
pub fn encode<T: Serialize>(kind: u8, value: &T, unknown: &Unknown) -> Result<Vec<u8>, EnvelopeError> {
    let mut bytes = Vec::with_capacity(USUAL_BYTES);
    bytes.extend([VERSION, kind]);
    if unknown.is_empty() {
        serde_json::to_writer(&mut bytes, value)?;
        return Ok(bytes);
    }
    let mut value = serde_json::to_value(value)?;
    unknown.add_to(&mut value);
    serde_json::to_writer(&mut bytes, &value)?;
    Ok(bytes)
}

/// Reads a body of the type `kind`, and the members that the reader does not recognise. `keys`: JSON pointers to
/// values that identify an element of a list and never change.
pub fn decode<T: Serialize + DeserializeOwned>(
    kind: u8,
    keys: &[&str],
    body: &[u8],
) -> Result<(T, Unknown), EnvelopeError> {
    let json = opened(kind, body)?;
    let mut is_known = true;
    let mut reader = serde_json::Deserializer::from_slice(json);
    // A closure would be another type for each `T`, and the readers of shared members would be compiled again.
    let on_unknown: &mut dyn FnMut(serde_ignored::Path<'_>) = &mut |_| is_known = false;
    let value: T = serde_ignored::deserialize(&mut reader, on_unknown)?;
    reader.end()?;
    if is_known {
        return Ok((value, Unknown::default()));
    }
    let unknown = Unknown::between(serde_json::from_slice(json)?, &serde_json::to_value(&value)?, keys);
    Ok((value, unknown))
}

/// Reads a few members of a body and ignores the others. The result must not be written back.
pub fn decode_partial<T: DeserializeOwned>(kind: u8, body: &[u8]) -> Result<T, EnvelopeError> {
    Ok(serde_json::from_slice(opened(kind, body)?)?)
}

fn opened(kind: u8, body: &[u8]) -> Result<&[u8], EnvelopeError> {
    let [version, found, json @ ..] = body else { return Err(EnvelopeError::Short { bytes: body.len() }) };
    if *version != VERSION {
        return Err(EnvelopeError::Version { found: *version });
    }
    if *found != kind {
        return Err(EnvelopeError::Type { expected: kind, found: *found });
    }
    Ok(json)
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;

    use super::*;

    const KEYS: &[&str] = &["/id"];

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Old {
        name: String,
        #[serde(skip_serializing_if = "Option::is_none")]
        note: Option<String>,
        calls: BTreeMap<u32, OldCall>,
        asked: Vec<OldAsked>,
        waiting: Vec<OldCall>,
    }

    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct OldCall {
        state: String,
    }

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct OldAsked {
        id: u32,
        call: OldCall,
    }

    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct New {
        name: String,
        #[serde(default)]
        note: Option<String>,
        #[serde(default)]
        colour: Option<String>,
        calls: BTreeMap<u32, NewCall>,
        asked: Vec<NewAsked>,
        waiting: Vec<NewCall>,
    }

    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct NewCall {
        state: String,
        #[serde(default)]
        picture: Vec<u8>,
    }

    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct NewAsked {
        id: u32,
        call: NewCall,
        #[serde(default)]
        colour: Option<String>,
    }

    fn call(picture: u8) -> NewCall {
        NewCall { state: "held".into(), picture: vec![picture] }
    }

    fn new_value() -> New {
        let asked = |id: u32| NewAsked { id, call: call(10 + id as u8), colour: Some(format!("colour {id}")) };
        New {
            name: "alice".into(),
            note: Some("n".into()),
            colour: Some("red".into()),
            calls: [(1, call(1)), (2, call(2))].into(),
            asked: [1, 2, 3].map(asked).into(),
            waiting: vec![call(21), NewCall { state: "free".into(), picture: vec![22] }, call(23)],
        }
    }

    #[test]
    fn a_body_with_known_fields_round_trips() {
        let bytes = encode(7, &new_value(), &Unknown::default()).unwrap();
        assert_eq!(&bytes[..2], &[VERSION, 7]);
        assert_eq!(decode::<New>(7, KEYS, &bytes).unwrap(), (new_value(), Unknown::default()));
    }

    #[test]
    fn an_older_reader_keeps_unknown_fields() {
        let bytes = encode(7, &new_value(), &Unknown::default()).unwrap();
        let (mut old, unknown) = decode::<Old>(7, KEYS, &bytes).unwrap();
        old.name = "bob".into();
        old.calls.get_mut(&1).unwrap().state = "connected".into();
        let back = encode(7, &old, &unknown).unwrap();
        let mut expected = new_value();
        expected.name = "bob".into();
        expected.calls.get_mut(&1).unwrap().state = "connected".into();
        assert_eq!(decode::<New>(7, KEYS, &back).unwrap().0, expected);
    }

    #[test]
    fn elements_removed_by_an_older_reader_stay_removed() {
        let bytes = encode(7, &new_value(), &Unknown::default()).unwrap();
        let (mut old, unknown) = decode::<Old>(7, KEYS, &bytes).unwrap();
        old.note = None;
        old.calls.remove(&1);
        let back = decode::<New>(7, KEYS, &encode(7, &old, &unknown).unwrap()).unwrap().0;
        let mut expected = new_value();
        expected.note = None;
        expected.calls.remove(&1);
        assert_eq!(back, expected);
    }

    #[test]
    fn unknown_fields_move_with_their_list_element() {
        let bytes = encode(7, &new_value(), &Unknown::default()).unwrap();
        let (mut old, unknown) = decode::<Old>(7, KEYS, &bytes).unwrap();
        old.asked.remove(0);
        old.asked[1].call.state = "free".into();
        old.asked.insert(0, OldAsked { id: 4, call: OldCall { state: "held".into() } });
        // Without a key an element is matched by its whole content, and equal elements by their order.
        old.waiting.rotate_left(1);
        let back = decode::<New>(7, KEYS, &encode(7, &old, &unknown).unwrap()).unwrap().0;
        let mut expected = new_value();
        let none = NewCall { state: "held".into(), picture: Vec::new() };
        expected.asked[0] = NewAsked { id: 4, call: none, colour: None };
        expected.asked[2].call.state = "free".into();
        expected.waiting = vec![new_value().waiting[1].clone(), call(21), call(23)];
        assert_eq!(back, expected);
    }

    #[test]
    fn a_body_of_another_form_or_type_is_refused_by_name() {
        let mut bytes = encode(7, &new_value(), &Unknown::default()).unwrap();
        assert!(matches!(decode::<New>(8, KEYS, &bytes), Err(EnvelopeError::Type { expected: 8, found: 7 })));
        assert!(matches!(decode::<New>(7, KEYS, &[1]), Err(EnvelopeError::Short { bytes: 1 })));
        bytes.push(b'x');
        assert!(matches!(decode::<New>(7, KEYS, &bytes), Err(EnvelopeError::Json(_))));
        bytes[0] = 2;
        assert!(matches!(decode::<New>(7, KEYS, &bytes), Err(EnvelopeError::Version { found: 2 })));
    }
}
