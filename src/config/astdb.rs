//! Where Asterisk's dial plan stores forwarding and do-not-disturb: families of its database, with the
//! extension as key.

use std::fmt;
use std::str::FromStr;

use crate::address::Invalid;

/// Family names. An empty one: the dial plan does not have this feature.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AstDb {
    pub always: String,
    pub busy: String,
    pub no_answer: String,
    pub do_not_disturb: String,
}

const AUTO: &str = "auto";
const NONE: &str = "none";
const FREEPBX: &str = "freepbx";

impl AstDb {
    /// The families with the names that FreePBX uses.
    pub fn freepbx() -> Self {
        let [always, busy, no_answer, do_not_disturb] = ["CF", "CFB", "CFU", "DND"].map(str::to_owned);
        Self { always, busy, no_answer, do_not_disturb }
    }

    /// Stands for FreePBX's families, at the phones that FreePBX manages. No family can have the name in this value.
    pub(crate) fn auto() -> Self {
        Self { always: "*".to_owned(), ..Self::default() }
    }

    pub fn is_auto(&self) -> bool {
        *self == Self::auto()
    }

    pub(crate) const FORMS: &str = "\"auto\", \"none\", \"freepbx\", or family names such as \"always=CF busy=CFB no_answer=CFU do_not_disturb=DND\"";
}

impl FromStr for AstDb {
    type Err = Invalid;

    fn from_str(text: &str) -> Result<Self, Invalid> {
        match text.trim() {
            AUTO => return Ok(Self::auto()),
            NONE => return Ok(Self::default()),
            FREEPBX => return Ok(Self::freepbx()),
            "" => return Err(Invalid),
            _ => {}
        }
        let mut families = Self::default();
        for part in text.split_whitespace() {
            let (feature, family) = part.split_once('=').ok_or(Invalid)?;
            let place = match feature {
                "always" => &mut families.always,
                "busy" => &mut families.busy,
                "no_answer" => &mut families.no_answer,
                "do_not_disturb" => &mut families.do_not_disturb,
                _ => return Err(Invalid),
            };
            let is_name = |c: char| c.is_ascii_alphanumeric() || "_-.".contains(c);
            if !place.is_empty() || family.is_empty() || !family.chars().all(is_name) {
                return Err(Invalid);
            }
            family.clone_into(place);
        }
        Ok(families)
    }
}

impl fmt::Display for AstDb {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_auto() {
            return f.write_str(AUTO);
        }
        if *self == Self::default() {
            return f.write_str(NONE);
        }
        if *self == Self::freepbx() {
            return f.write_str(FREEPBX);
        }
        let Self { always, busy, no_answer, do_not_disturb } = self;
        let all = [("always", always), ("busy", busy), ("no_answer", no_answer), ("do_not_disturb", do_not_disturb)];
        let kept = all.iter().filter(|(_, family)| !family.is_empty());
        f.write_str(&kept.map(|(feature, family)| format!("{feature}={family}")).collect::<Vec<_>>().join(" "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn families_are_read_as_they_are_shown() {
        for text in ["auto", "none", "freepbx", "always=FWD", "busy=B do_not_disturb=D-1"] {
            assert_eq!(text.parse::<AstDb>().unwrap().to_string(), text);
        }
        for text in
            ["", "FREEPBX", "always", "always=", "always=*", "always=A always=B", "later=X", "busy=A/B", "busy=a,b"]
        {
            assert_eq!(text.parse::<AstDb>(), Err(Invalid), "{text}");
        }
    }
}
