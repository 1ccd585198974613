//! The template of the link to a caller's record in a CRM.

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};

const PLACEHOLDERS: [&str; 4] = ["{number}", "{digits}", "{name}", "{user}"];
const BYTES_MAX: usize = 1_024;

/// A template whose values can change neither the scheme nor the host.
#[derive(Clone, Debug)]
pub struct CrmUrl(String);

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CrmUrlError {
    #[error("an address of at most {BYTES_MAX} bytes that begins with https:// or http://, without blanks")]
    Form,
    #[error("a fixed host, without a placeholder, a user or a password")]
    Host,
    #[error("the placeholders {}", PLACEHOLDERS.join(", "))]
    Placeholder,
}

impl CrmUrl {
    pub fn parse(text: &str) -> Result<Self, CrmUrlError> {
        let is_plain = text.len() <= BYTES_MAX && !text.contains(|c: char| c.is_whitespace() || c.is_control());
        let rest = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://"));
        let rest = rest.filter(|_| is_plain).ok_or(CrmUrlError::Form)?;
        let host = rest.split(['/', '?', '#']).next().unwrap_or_default();
        if host.is_empty() || !host.chars().all(|c| c.is_alphanumeric() || ".-_:[]".contains(c)) {
            return Err(CrmUrlError::Host);
        }
        let url = Self(text.to_owned());
        if url.filled("0", "0", "0").contains(['{', '}']) { Err(CrmUrlError::Placeholder) } else { Ok(url) }
    }

    /// The link for a call. An encoded value has no braces, so it is never taken for a placeholder.
    pub fn filled(&self, number: &str, name: &str, user: &str) -> String {
        let digits: String = number.chars().filter(char::is_ascii_digit).collect();
        // In a path, a browser takes `..` for the parent folder, however it is encoded.
        let name = if matches!(name, "." | "..") { "" } else { name };
        let fill = |url: String, (placeholder, value): (&str, &str)| {
            url.replace(placeholder, &utf8_percent_encode(value, NON_ALPHANUMERIC).to_string())
        };
        PLACEHOLDERS.into_iter().zip([number, digits.as_str(), name, user]).fold(self.0.clone(), fill)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_caller_changes_only_the_values_of_a_link() {
        let url = CrmUrl::parse("https://crm:8443/{name}?n={number}&d={digits}#{user}").unwrap();
        assert_eq!(url.filled("+49", "{user}&/ë", "a@b"), "https://crm:8443/%7Buser%7D%26%2F%C3%AB?n=%2B49&d=49#a%40b");
        assert_eq!(url.filled("1", "..", "a"), "https://crm:8443/?n=1&d=1#a");
        for (text, error) in [
            ("javascript:open({number})", CrmUrlError::Form),
            ("https://crm/a b", CrmUrlError::Form),
            ("https://crm{name}/", CrmUrlError::Host),
            ("https:///{name}", CrmUrlError::Host),
            ("https://me:secret@crm/", CrmUrlError::Host),
            ("https://crm/{phone}", CrmUrlError::Placeholder),
        ] {
            assert_eq!(CrmUrl::parse(text).err(), Some(error), "{text}");
        }
    }
}
