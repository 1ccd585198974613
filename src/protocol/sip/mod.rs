//! SIP messages as data (RFC 3261 §7, §19, §20, §25), byte for byte and without decisions.
//!
//! The crate `rsip` does not fit: it truncates Lync's GRUUs, rejects SERVICE, BENOTIFY and NEGOTIATE, and
//! supports neither compact nor folded headers.
//!
//! A message is checked twice. [`Message::parse`] rejects syntax that two parsers could read differently.
//! [`Message::check`] requires the headers that every response needs. A [`stream::Framer`] only returns messages that
//! pass both, so `call_id()`, `cseq()`, `from()`, `to()` and `top_via()` of such a message do not fail.

pub mod dialog;
mod header;
mod message;
pub mod multipart;
mod parse;
mod reply;
pub mod stream;
mod text;
pub mod transaction;
mod uri;
mod view;

pub use header::{Headers, long_form};
pub use message::{Message, StartLine};
pub use parse::Malformed;
pub use reply::reason_of;
pub use uri::{NameAddr, Uri};
pub use view::{CSeq, Via};
