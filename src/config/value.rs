//! How each kind of value is read: numbers, texts, lists, choices.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;

use toml::Spanned;
use toml::de::DeValue;

use crate::active_directory::LdapAddress;
use crate::address::{CtiAddress, HepAddress, Host, ListenAddress, Network, PeerName};
use crate::astdb::AstDb;
use crate::presence::PoolAddress;
use crate::proxy::HttpUrl;
use crate::reader::{Field, Input, Key, Kind, Setting};
use crate::text::Encoding;

/// Elements a list may have.
const ELEMENTS_MAX: usize = 200_000;

macro_rules! whole_numbers {
    ($($type:ty),*) => {$(
        impl Setting for $type {
            fn field() -> Field {
                Field::of(Kind::Number)
            }

            fn allowed() -> String {
                "an integer".to_owned()
            }

            fn read(input: &Input<'_>, value: &Spanned<DeValue<'_>>, key: &str, allowed: &str) -> Option<Self> {
                // A key without bounds of its own has those of its type.
                let bounded = (allowed == Self::allowed()).then(|| format!("{allowed} from 0 to {}", <$type>::MAX));
                let allowed = bounded.as_deref().unwrap_or(allowed);
                let DeValue::Integer(integer) = value.get_ref() else {
                    input.wrong("type", value, key, allowed);
                    return None;
                };
                let number = <$type>::from_str_radix(integer.as_str(), integer.radix()).ok();
                if number.is_none() {
                    input.wrong("range", value, key, allowed);
                }
                number
            }

            fn show(&self) -> Option<String> {
                Some(self.to_string())
            }
        }
    )*};
}

whole_numbers!(u8, u16, u32, u64, usize);

/// Types whose text form is checked by `FromStr` and shown by `Display`.
macro_rules! texts {
    ($($type:ty => $allowed:expr),* $(,)?) => {$(
        impl Setting for $type {
            fn allowed() -> String {
                String::from($allowed)
            }

            fn read(input: &Input<'_>, value: &Spanned<DeValue<'_>>, key: &str, allowed: &str) -> Option<Self> {
                let DeValue::String(text) = value.get_ref() else {
                    input.wrong("type", value, key, allowed);
                    return None;
                };
                let found = text.parse().ok();
                if found.is_none() {
                    input.wrong("form", value, key, allowed);
                }
                found
            }

            fn show(&self) -> Option<String> {
                Some(self.to_string()).filter(|text| !text.is_empty()).map(|text| toml::Value::from(text).to_string())
            }
        }
    )*};
}

texts! {
    ListenAddress => "\"tcp://host:port\", \"tls://host:port\" or \"mtls://host:port\"",
    CtiAddress => CtiAddress::forms(),
    AstDb => AstDb::FORMS,
    LdapAddress => LdapAddress::FORMS,
    PoolAddress => PoolAddress::FORMS,
    HttpUrl => HttpUrl::FORMS,
    HepAddress => "\"udp://host:port\"",
    Encoding => "the name of an encoding, such as \"windows-1252\", \"windows-1250\" or \"shift_jis\"",
    IpAddr => "an IP address",
    SocketAddr => "an IP address with a port, such as \"10.1.0.53:53\"",
    Network => "an IP address or a network such as \"10.1.0.0/16\", with zeros behind the prefix",
    Host => "a host name such as \"rccgw.contoso.com\", or an IP address",
    PeerName => "a certificate name such as \"fe01.contoso.com\" or \"*.contoso.com\", or \"*\"",
}

impl Setting for String {
    fn allowed() -> String {
        "a text that is not empty".to_owned()
    }

    fn read(input: &Input<'_>, value: &Spanned<DeValue<'_>>, key: &str, allowed: &str) -> Option<Self> {
        match value.get_ref() {
            DeValue::String(text) if text.trim().is_empty() => {
                input.wrong("form", value, key, allowed);
                None
            }
            DeValue::String(text) => input.is_readable(text, value, key).then(|| text.clone().into_owned()),
            _ => {
                input.wrong("type", value, key, allowed);
                None
            }
        }
    }

    fn show(&self) -> Option<String> {
        Some(toml::Value::from(self.as_str()).to_string())
    }
}

impl Setting for PathBuf {
    fn field() -> Field {
        Field::of(Kind::File)
    }

    fn allowed() -> String {
        "a path; one that is not absolute starts at the folder of this file".to_owned()
    }

    fn read(input: &Input<'_>, value: &Spanned<DeValue<'_>>, key: &str, allowed: &str) -> Option<Self> {
        String::read(input, value, key, allowed).map(Self::from)
    }

    fn show(&self) -> Option<String> {
        self.display().to_string().show()
    }
}

impl Setting for bool {
    fn field() -> Field {
        Field::of(Kind::Boolean)
    }

    fn allowed() -> String {
        "true or false".to_owned()
    }

    fn read(input: &Input<'_>, value: &Spanned<DeValue<'_>>, key: &str, allowed: &str) -> Option<Self> {
        match value.get_ref() {
            DeValue::Boolean(claim) => Some(*claim),
            _ => {
                input.wrong("type", value, key, allowed);
                None
            }
        }
    }

    fn show(&self) -> Option<String> {
        Some(self.to_string())
    }
}

impl<T: Setting> Setting for Option<T> {
    fn field() -> Field {
        T::field()
    }

    fn allowed() -> String {
        T::allowed()
    }

    fn read(input: &Input<'_>, value: &Spanned<DeValue<'_>>, key: &str, allowed: &str) -> Option<Self> {
        T::read(input, value, key, allowed).map(Some)
    }

    fn show(&self) -> Option<String> {
        self.as_ref().and_then(Setting::show)
    }
}

impl<T: Setting> Setting for Vec<T> {
    fn field() -> Field {
        Field { is_list: true, ..T::field() }
    }

    fn allowed() -> String {
        format!("a list, each {}", T::allowed())
    }

    fn read(input: &Input<'_>, value: &Spanned<DeValue<'_>>, key: &str, allowed: &str) -> Option<Self> {
        let DeValue::Array(array) = value.get_ref() else {
            input.wrong("type", value, key, allowed);
            return None;
        };
        if array.len() > ELEMENTS_MAX {
            input.wrong("too_many", value, key, &format!("at most {ELEMENTS_MAX} elements"));
            return None;
        }
        let allowed = T::allowed();
        // Every element is read, even after a wrong one.
        let mut elements = Vec::new();
        for (n, element) in array.iter().enumerate() {
            let key = format!("{key}[{n}]");
            input.note_element(&key, &element.span());
            elements.push(T::read(input, element, &key, &allowed));
        }
        elements.into_iter().collect()
    }

    fn show(&self) -> Option<String> {
        let elements: Vec<String> = self.iter().filter_map(Setting::show).collect();
        Some(format!("[{}]", elements.join(", ")))
    }

    fn about() -> &'static [&'static str] {
        T::about()
    }

    fn keys(prefix: &str) -> Vec<Key> {
        T::keys(&format!("{prefix}[]"))
    }
}

/// An enum that is written as one of a few keywords.
macro_rules! choice {
    ($(#[$meta:meta])* pub enum $name:ident { $( $(#[doc = $doc:literal])* $variant:ident = $word:literal ),* $(,)? }) => {
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum $name { $( $(#[doc = $doc])* $variant ),* }

        impl $name {
            /// The keyword in the file.
            pub fn keyword(self) -> &'static str {
                match self { $( Self::$variant => $word ),* }
            }
        }

        impl $crate::reader::Setting for $name {
            fn field() -> $crate::reader::Field {
                use $crate::reader::{Field, Kind};
                Field { choices: vec![$($word),*], ..Field::of(Kind::Choice) }
            }

            fn allowed() -> String {
                let words: Vec<String> = [$($word),*].iter().map(|word| format!("{word:?}")).collect();
                words.join(" or ")
            }

            fn read(
                input: &$crate::reader::Input<'_>,
                value: &toml::Spanned<toml::de::DeValue<'_>>,
                key: &str,
                allowed: &str,
            ) -> Option<Self> {
                let word = match value.get_ref() {
                    toml::de::DeValue::String(word) => word.trim().to_ascii_lowercase(),
                    _ => String::new(),
                };
                match word.as_str() {
                    $( $word => Some(Self::$variant), )*
                    _ => {
                        input.wrong("form", value, key, allowed);
                        None
                    }
                }
            }

            fn show(&self) -> Option<String> {
                Some(format!("{:?}", self.keyword()))
            }
        }
    };
}

pub(super) use choice;
