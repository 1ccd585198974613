//! The addresses that Lyncpin gives to people who have none. The pages do not show them.

/// Ends each of them. No real domain can have this name (RFC 6761 §6.4).
pub const GENERATED: &str = "@lyncpin.invalid";

pub fn is_generated(address: &str) -> bool {
    address.ends_with(GENERATED)
}

/// Whether one of these texts contains `like`. Control characters stand between the texts. A generated address counts
/// only if `like` has an `@`, or else "ali" would find everybody.
pub fn any_text_has(texts: &str, like: &str) -> bool {
    let is_found = |text: &str| text.contains(like) && !is_generated(text);
    like.is_empty() || (texts.contains(like) && (like.contains('@') || texts.split(char::is_control).any(is_found)))
}
