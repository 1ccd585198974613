//! Reads tables key by key and continues after each fault, so that one run reports all of them.

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;

use serde::Serialize;
use toml::Spanned;
use toml::de::{DeTable, DeValue};
use utoipa::ToSchema;

use crate::diagnostic::Diagnostic;

type Value<'t> = Spanned<DeValue<'t>>;

/// Most keys and tables of a file together. The rest is not read.
const KEYS_MAX: usize = 2_000_000;

/// Most diagnostics of a file. A list may have a wrong element in every second byte.
pub(super) const DIAGNOSTICS_MAX: usize = 1_000;

/// Longest unknown key in a message.
const KEY_CHARS_MAX: usize = 200;

/// A key with its documentation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Key {
    /// `sip.limits.head_bytes_max`, `cti[].name`.
    pub path: String,
    pub doc: &'static [&'static str],
    /// The default as TOML; `None` when the key must be given or is unset by default.
    pub default: Option<String>,
    pub is_required: bool,
    /// A table whose keys follow.
    pub is_table: bool,
    pub allowed: String,
}

/// A value of the file: how it is read, described and shown.
pub(super) trait Setting: Sized {
    /// The allowed values: `an integer`.
    fn allowed() -> String;

    /// `None`: the diagnostic has been reported already.
    fn read(input: &Input<'_>, value: &Value<'_>, key: &str, allowed: &str) -> Option<Self>;

    /// The value as TOML; `None` when unset.
    fn show(&self) -> Option<String>;

    /// Its shape in a form.
    fn field() -> Field {
        Field::default()
    }

    /// The purpose of a table.
    fn about() -> &'static [&'static str] {
        &[]
    }

    /// The keys below this one; a leaf has none.
    fn keys(_prefix: &str) -> Vec<Key> {
        Vec::new()
    }
}

/// The lines of the keys in a file.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Lines(BTreeMap<String, usize>);

impl Lines {
    /// The line of a key, or of the nearest table around it.
    pub fn of(&self, key: &str) -> Option<usize> {
        let mut key = key;
        loop {
            if let Some(&line) = self.0.get(key) {
                return Some(line);
            }
            key = &key[..key.rfind(['.', '['])?];
        }
    }

    /// Whether the file contains the key itself.
    pub fn has(&self, key: &str) -> bool {
        self.0.contains_key(key)
    }
}

impl fmt::Debug for Lines {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Lines({} keys)", self.0.len())
    }
}

/// The text that is being read, and the diagnostics found so far.
pub(super) struct Input<'i> {
    text: &'i str,
    line_starts: Vec<usize>,
    diagnostics: RefCell<Vec<Diagnostic>>,
    lines: RefCell<Lines>,
    /// All existing keys, for "did you mean".
    key_paths: Vec<String>,
}

impl<'i> Input<'i> {
    pub fn new(text: &'i str, key_paths: Vec<String>) -> Self {
        let starts = text.match_indices('\n').map(|(at, _)| at + 1);
        let line_starts = std::iter::once(0).chain(starts).collect();
        Self { text, line_starts, diagnostics: RefCell::default(), lines: RefCell::default(), key_paths }
    }

    pub fn finish(self) -> (Vec<Diagnostic>, Lines) {
        (self.diagnostics.into_inner(), self.lines.into_inner())
    }

    pub fn report(&self, diagnostic: Diagnostic) {
        let mut diagnostics = self.diagnostics.borrow_mut();
        if diagnostics.len() < DIAGNOSTICS_MAX {
            diagnostics.push(diagnostic);
        }
    }

    /// From 1.
    pub fn line(&self, span: &Range<usize>) -> usize {
        self.line_starts.partition_point(|&start| start <= span.start)
    }

    pub fn column(&self, span: &Range<usize>) -> usize {
        let start = self.line_starts[self.line(span) - 1];
        self.text.get(start..span.start).map_or(1, |before| before.chars().count() + 1)
    }

    /// Reports a value that its key does not allow.
    pub fn wrong(&self, rule: &'static str, value: &Value<'_>, key: &str, allowed: &str) {
        let diagnostic = Diagnostic::fault(rule, key)
            .at(Some(self.line(&value.span())))
            .value(without_password(self.text.get(value.span()).unwrap_or_default().lines().next().unwrap_or_default()))
            .allowed(format!("allowed is {allowed}"));
        self.report(diagnostic.remedy("write such a value"));
    }

    /// Whether a text can be used; if not, this is reported. Comments in the file may have any encoding.
    pub fn is_readable(&self, text: &str, value: &Value<'_>, key: &str) -> bool {
        let is_readable = !text.contains(super::UNREADABLE);
        if !is_readable {
            let diagnostic = Diagnostic::fault("encoding", key).at(Some(self.line(&value.span())));
            self.report(diagnostic.allowed("this value is not valid UTF-8").remedy(super::SAVE_AS_UTF8));
        }
        is_readable
    }

    fn note(&self, key: &str, span: &Range<usize>) -> bool {
        let line = self.line(span);
        let mut lines = self.lines.borrow_mut();
        lines.0.insert(key.to_owned(), line);
        lines.0.len() <= KEYS_MAX
    }

    /// Stores the line of a list element.
    pub fn note_element(&self, key: &str, span: &Range<usize>) {
        self.note(key, span);
    }

    fn unknown(&self, key: &str, span: &Range<usize>, value: &Value<'_>, siblings: &[&'static str]) {
        // The search for a similar key needs memory for each character.
        let key = key.char_indices().nth(KEY_CHARS_MAX).map_or(key, |(end, _)| &key[..end]);
        let name = key.rsplit('.').next().unwrap_or(key);
        let is_secret = names_secret(name);
        let diagnostic = Diagnostic::fault("unknown_key", key).at(Some(self.line(span)));
        let written = self.text.get(value.span()).unwrap_or_default();
        let diagnostic = match value.get_ref() {
            DeValue::Table(_) => diagnostic,
            _ if is_secret => diagnostic.value("***"),
            _ => diagnostic.value(without_password(written.lines().next().unwrap_or_default())),
        };
        if is_secret && siblings.contains(&"password_file") {
            self.report(
                Diagnostic { rule: "secret_in_file", ..diagnostic }
                    .allowed("secrets are not allowed in this file")
                    .remedy(
                        "write it to a file only the gateway reads and name that in password_file, or use password_env",
                    ),
            );
            return;
        }

        let near = similar_key(name, siblings);
        let elsewhere = self.key_paths.iter().find(|path| path.rsplit('.').next() == Some(name));
        let diagnostic = diagnostic.allowed("there is no such key");
        self.report(match (near, elsewhere) {
            (Some(near), _) => diagnostic.remedy(format!("did you mean `{near}`?")),
            (None, Some(path)) => diagnostic.remedy(format!("did you mean `{path}`?")),
            (None, None) => diagnostic.remedy(format!("remove it; the keys here are {}", siblings.join(", "))),
        });
    }
}

/// The key of which `name` is most probably a misspelling.
fn similar_key(name: &str, keys: &[&'static str]) -> Option<&'static str> {
    let nearest = keys.iter().copied().min_by_key(|key| strsim::damerau_levenshtein(name, key))?;
    let distance_max = (name.len() / 3).max(2);
    if strsim::damerau_levenshtein(name, nearest) <= distance_max { Some(nearest) } else { None }
}

/// `dmcc://user:secret@host` as `dmcc://user:***@host`. A URL's query is left out, too.
fn without_password(text: &str) -> Cow<'_, str> {
    let mut shown = Cow::Borrowed(text);
    if let Some((scheme, rest)) = text.split_once("://")
        && let Some((login, host)) = rest.rsplit_once('@')
        && let Some((user, _)) = login.split_once(':')
    {
        shown = Cow::Owned(format!("{scheme}://{user}:***@{host}"));
    }
    if let Some((url, _)) = shown.split_once('?')
        && url.contains('/')
    {
        return Cow::Owned(format!("{url}?***"));
    }
    shown
}

/// Whether an unknown key may hold a secret, also if it is misspelt.
fn names_secret(key: &str) -> bool {
    const WORDS: [&str; 5] = ["password", "passwd", "pwd", "secret", "token"];
    let key = key.to_lowercase();
    WORDS.iter().any(|word| key.contains(word) || strsim::damerau_levenshtein(&key, word) == 1)
}

/// A table that is being read. [`Reader::finish`] reports every key that was not requested as unknown.
pub(super) struct Reader<'r, 'i, 't> {
    input: &'r Input<'i>,
    table: &'r DeTable<'t>,
    path: String,
    requested_keys: Vec<&'static str>,
}

impl<'r, 'i, 't> Reader<'r, 'i, 't> {
    pub fn new(input: &'r Input<'i>, table: &'r DeTable<'t>, path: &str) -> Self {
        Self { input, table, path: path.to_owned(), requested_keys: Vec::new() }
    }

    fn key(&self, name: &str) -> String {
        if self.path.is_empty() { name.to_owned() } else { format!("{}.{name}", self.path) }
    }

    pub fn optional<T: Setting>(&mut self, name: &'static str, allowed: &str) -> Option<T> {
        self.requested_keys.push(name);
        let (key, value) = self.table.iter().find(|(key, _)| key.get_ref() == name)?;
        let path = self.key(name);
        if !self.input.note(&path, &key.span()) {
            return None;
        }
        T::read(self.input, value, &path, allowed)
    }

    pub fn required<T: Setting>(&mut self, name: &'static str, allowed: &str) -> Option<T> {
        let before = self.input.diagnostics.borrow().len();
        let found = self.optional(name, allowed);
        if found.is_none() && self.input.diagnostics.borrow().len() == before {
            let line = self.input.lines.borrow().of(&self.path);
            self.input.report(
                Diagnostic::fault("missing", self.key(name))
                    .at(line)
                    .allowed(format!("the key must be given: {allowed}"))
                    .remedy(format!("add a line `{name} = ...`")),
            );
        }
        found
    }

    /// Like [`Self::optional`], for a value within `range`.
    pub fn within<T: Setting + PartialOrd>(
        &mut self,
        name: &'static str,
        allowed: &str,
        range: std::ops::RangeInclusive<T>,
    ) -> Option<T> {
        let found = self.optional::<T>(name, allowed)?;
        if range.contains(&found) {
            return Some(found);
        }
        if let Some((_, value)) = self.table.iter().find(|(key, _)| key.get_ref() == name) {
            self.input.wrong("range", value, &self.key(name), allowed);
        }
        None
    }

    pub fn finish(self) {
        for (key, value) in self.table {
            let name: &str = key.get_ref();
            if !self.requested_keys.contains(&name) {
                self.input.unknown(&self.key(name), &key.span(), value, &self.requested_keys);
            }
        }
    }
}

/// Defines a section: its struct, its defaults, its reader and its documentation.
///
/// `name: Type = default, min to max;` a key with bounds; without `=` the key must be given.
macro_rules! settings {
    (
        $(#[doc = $about:literal])*
        pub struct $name:ident {
            $( $(#[doc = $doc:literal])* $field:ident : $type:ty $(= $default:expr)? $(, $min:literal to $max:literal)? ; )*
        }
    ) => {
        $(#[doc = $about])*
        #[derive(Clone, Debug, PartialEq)]
        pub struct $name {
            $( $(#[doc = $doc])* pub $field: $type, )*
        }

        impl Default for $name {
            fn default() -> Self {
                Self { $( $field: settings!(@default $type $(, $default)?), )* }
            }
        }

        impl $crate::reader::Setting for $name {
            fn allowed() -> String {
                "a table".to_owned()
            }

            fn read(
                input: &$crate::reader::Input<'_>,
                value: &toml::Spanned<toml::de::DeValue<'_>>,
                key: &str,
                allowed: &str,
            ) -> Option<Self> {
                let toml::de::DeValue::Table(table) = value.get_ref() else {
                    input.wrong("type", value, key, allowed);
                    return None;
                };
                let mut reader = $crate::reader::Reader::new(input, table, key);
                let found = Self {
                    $( $field: settings!(@read reader, $field, $type $(, = $default)? $(, $min to $max)?), )*
                };
                reader.finish();
                Some(found)
            }

            fn show(&self) -> Option<String> {
                None
            }

            fn field() -> $crate::reader::Field {
                use $crate::reader::{Field, Kind};
                let fields = vec![$( <$type as $crate::reader::Setting>::field().named(stringify!($field)) ),*];
                Field { fields, ..Field::of(Kind::Table) }
            }

            fn about() -> &'static [&'static str] {
                &[$($about),*]
            }

            fn keys(prefix: &str) -> Vec<$crate::reader::Key> {
                use $crate::reader::{Key, Setting};
                let mut keys = Vec::new();
                $({
                    let path = match prefix {
                        "" => stringify!($field).to_owned(),
                        prefix => format!("{prefix}.{}", stringify!($field)),
                    };
                    let below = <$type as Setting>::keys(&path);
                    let is_table = !below.is_empty();
                    let default: Option<$type> = settings!(@documented $($default)?);
                    keys.push(Key {
                        path,
                        doc: if is_table { <$type as Setting>::about() } else { &[$($doc),*] },
                        default: if is_table { None } else { default.as_ref().and_then(Setting::show) },
                        is_required: default.is_none(),
                        is_table,
                        allowed: settings!(@allowed $type $(, $min to $max)?),
                    });
                    keys.extend(below);
                })*
                keys
            }
        }
    };
    (@default $type:ty) => { <$type>::default() };
    (@default $type:ty, $default:expr) => { $default };
    (@documented) => { None };
    (@documented $default:expr) => { Some($default) };
    (@allowed $type:ty) => { <$type as $crate::reader::Setting>::allowed() };
    (@allowed $type:ty, $min:literal to $max:literal) => {
        format!("{} from {} to {}", <$type as $crate::reader::Setting>::allowed(), $min, $max)
    };
    (@read $reader:ident, $field:ident, $type:ty) => {
        $reader.required::<$type>(stringify!($field), &settings!(@allowed $type)).unwrap_or_default()
    };
    (@read $reader:ident, $field:ident, $type:ty, = $default:expr) => {
        $reader.optional::<$type>(stringify!($field), &settings!(@allowed $type)).unwrap_or_else(|| $default)
    };
    (@read $reader:ident, $field:ident, $type:ty, = $default:expr, $min:literal to $max:literal) => {
        $reader
            .within::<$type>(stringify!($field), &settings!(@allowed $type, $min to $max), $min..=$max)
            .unwrap_or_else(|| $default)
    };
}

pub(super) use settings;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = FieldKind)]
pub enum Kind {
    Table,
    #[default]
    Text,
    Number,
    Boolean,
    Choice,
    File,
    /// A file whose first line is a password.
    Password,
}

/// A key or a table of the settings.
#[derive(Clone, Debug, Default, Serialize, ToSchema)]
pub struct Field {
    pub name: &'static str,
    pub kind: Kind,
    pub is_list: bool,
    pub is_required: bool,
    pub doc: String,
    pub allowed: String,
    /// As TOML.
    #[schema(required)]
    pub default: Option<String>,
    pub choices: Vec<&'static str>,
    /// The keys of a table.
    #[schema(no_recursion)]
    pub fields: Vec<Field>,
}

impl Field {
    pub(super) fn of(kind: Kind) -> Self {
        Self { kind, ..Self::default() }
    }

    pub(super) fn named(self, name: &'static str) -> Self {
        Self { name, kind: if name.ends_with("password_file") { Kind::Password } else { self.kind }, ..self }
    }

    /// Adds the documentation to the fields of this table, whose keys begin with `prefix`.
    pub(super) fn document(&mut self, prefix: &str, keys: &[super::Key]) {
        for field in &mut self.fields {
            let path = format!("{prefix}{}", field.name);
            let Some(key) = keys.iter().find(|key| key.path == path) else { continue };
            field.doc = key.doc.concat().trim().to_owned();
            (field.is_required, field.default) = (key.is_required, key.default.clone());
            field.allowed = if field.is_file() { "a file".to_owned() } else { key.allowed.clone() };
            field.document(&format!("{path}{}.", if field.is_list { "[]" } else { "" }), keys);
        }
    }

    pub(crate) fn is_file(&self) -> bool {
        matches!(self.kind, Kind::File | Kind::Password)
    }
}
