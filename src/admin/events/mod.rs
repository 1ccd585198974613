//! The events that clients follow: what they are, who detects them, and where they are kept.

pub(super) mod event;
pub(super) mod journal;
pub(super) mod reporter;
