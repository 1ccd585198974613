//! openraft's types as bytes: a version byte, then MessagePack with field names. A field that a later openraft adds
//! does not change the format.

use std::io;

use serde::Serialize;
use serde::de::DeserializeOwned;

const VERSION: u8 = 1;

pub fn encode<T: Serialize>(value: &T) -> io::Result<Vec<u8>> {
    let mut bytes = vec![VERSION];
    rmp_serde::encode::write_named(&mut bytes, value).map_err(io::Error::other)?;
    Ok(bytes)
}

pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> io::Result<T> {
    let invalid = |reason: String| io::Error::new(io::ErrorKind::InvalidData, reason);
    match bytes.split_first() {
        Some((&VERSION, rest)) => rmp_serde::from_slice(rest).map_err(|reason| invalid(reason.to_string())),
        Some((version, _)) => Err(invalid(format!("format {version}, this version of Lyncpin reads {VERSION}"))),
        None => Err(invalid("nothing there".to_owned())),
    }
}
