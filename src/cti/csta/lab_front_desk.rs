//! The document in which the simulated phone system lists its parked calls and queues. No real one sends it.

use lyncpin_core::call_records::whole_call::FrontDesk;

pub(super) const ROOT: &str = "LyncpinLabFrontDesk";

/// The simulator's numbers have no character that XML would need to escape.
pub fn write(desk: &FrontDesk) -> Vec<u8> {
    format!("<{ROOT}>{}</{ROOT}>", serde_json::json!(desk)).into_bytes()
}

pub(super) fn read(body: &[u8]) -> Option<FrontDesk> {
    let json = body.strip_prefix(format!("<{ROOT}>").as_bytes())?.strip_suffix(format!("</{ROOT}>").as_bytes())?;
    serde_json::from_slice(json).ok()
}
