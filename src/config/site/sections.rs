//! Sections as untyped values, with only the keys that an administrator has set.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use utoipa::ToSchema;

use crate::Config;
use crate::reader::{Field, Kind, Setting};

/// By name.
pub type Sections = Map<String, Value>;

/// By key, such as `cti[0].address`, and as TOML.
pub type Values = BTreeMap<String, String>;

/// The sections of the site. All others belong to one machine.
pub const SECTIONS: [&str; 17] = [
    "cti",
    "dial_plan",
    "active_directory",
    "sip",
    "profile",
    "phone_page",
    "calls",
    "presence",
    "teams",
    "trunk",
    "webhooks",
    "mail",
    "history",
    "trace",
    "pair_address",
    "sign_on",
    "web_services",
];

/// Keys of the site's sections that may differ between machines. In a file, each overrides only itself.
pub const MACHINE_KEYS: [&str; 10] = [
    "sip.listen",
    "sip.tls.cert",
    "sip.tls.key",
    "phone_page.listen",
    "phone_page.cert",
    "phone_page.key",
    "trunk.listen",
    "trunk.fqdn",
    "trunk.cert",
    "trunk.key",
];

/// In [`Values`], this follows the description of a file. The rest identifies its content, and is never shown.
const HIDDEN: char = '\0';

/// A key with two values, as TOML. A missing value is the default.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct KeyChange {
    pub key: String,
    #[schema(required)]
    pub from: Option<String>,
    #[schema(required)]
    pub to: Option<String>,
}

/// The fields of all sections, also those of one machine.
pub fn all_fields() -> Vec<Field> {
    let mut all = Config::field();
    all.document("", &Config::keys(""));
    all.fields
}

/// The fields of [`SECTIONS`], in that order.
pub fn schema() -> &'static [Field] {
    static SCHEMA: LazyLock<Vec<Field>> = LazyLock::new(|| {
        let all = all_fields();
        SECTIONS.iter().filter_map(|name| all.iter().find(|field| field.name == *name)).cloned().collect()
    });
    &SCHEMA
}

type Visitor<'v> = dyn FnMut(&str, &Field, &mut Value) + 'v;

/// Calls `visitor` with each key that is set and is no table. Skips unknown keys, which the reader reports.
pub fn visit(sections: &mut Sections, visitor: &mut Visitor<'_>) {
    visit_table(sections, schema(), "", visitor);
}

fn visit_table(table: &mut Sections, fields: &[Field], prefix: &str, visitor: &mut Visitor<'_>) {
    table.retain(|_, value| !value.is_null());
    for field in fields {
        let key = format!("{prefix}{}", field.name);
        match (field.kind, table.get_mut(field.name)) {
            (Kind::Table, Some(Value::Object(table))) => visit_table(table, &field.fields, &format!("{key}."), visitor),
            (Kind::Table, Some(Value::Array(tables))) => {
                for (n, table) in tables.iter_mut().filter_map(Value::as_object_mut).enumerate() {
                    visit_table(table, &field.fields, &format!("{key}[{n}]."), visitor);
                }
            }
            (Kind::Table, _) | (_, None) => {}
            (_, Some(value)) => visitor(&key, field, value),
        }
    }
}

/// `key`: names with dots between them.
pub fn value_at<'s>(sections: &'s Sections, key: &str) -> Option<&'s Value> {
    match key.split_once('.') {
        Some((name, rest)) => value_at(sections.get(name)?.as_object()?, rest),
        None => sections.get(key),
    }
}

/// Sets or removes a key. A table that becomes empty is removed, too.
pub fn set(sections: &mut Sections, key: &str, value: Option<Value>) {
    match (key.split_once('.'), value) {
        (None, Some(value)) => drop(sections.insert(key.to_owned(), value)),
        (None, None) => drop(sections.remove(key)),
        (Some((name, rest)), value) => {
            let Value::Object(table) = sections.entry(name).or_insert_with(|| Map::new().into()) else { return };
            set(table, rest, value);
            if table.is_empty() {
                sections.remove(name);
            }
        }
    }
}

/// The keys that differ from their default. `identify` returns a text that is the same for files with the same content.
pub(super) fn values(sections: &Sections, identify: impl Fn(&Field, &str) -> String) -> Values {
    let mut values = Values::new();
    visit(&mut sections.clone(), &mut |key, field, value| {
        // A password is the same in a file and in the environment.
        let key = key.replace("password_env", "password_file");
        let text = match (field.kind, value.as_str()) {
            (Kind::File, Some(name)) => format!("(a file){HIDDEN}{}", identify(field, name)),
            (_, Some(name)) if key.ends_with("password_file") => {
                format!("(a password){HIDDEN}{}", identify(field, name))
            }
            _ => toml::Value::try_from(&*value).map(|value| value.to_string()).unwrap_or_default(),
        };
        if field.default.as_ref() != Some(&text) {
            values.insert(key, text);
        }
    });
    values
}

/// The keys that differ, in alphabetical order.
pub fn changes(from: &Values, to: &Values) -> Vec<KeyChange> {
    let visible = |value: Option<&String>| value?.split(HIDDEN).next().map(str::to_owned);
    let keys: BTreeSet<&String> = from.keys().chain(to.keys()).filter(|key| from.get(*key) != to.get(*key)).collect();
    let change = |key: &String| {
        let (from, to) = (visible(from.get(key)), visible(to.get(key)));
        KeyChange { key: key.clone(), to: if from == to { Some("(another one)".to_owned()) } else { to }, from }
    };
    keys.into_iter().map(change).collect()
}
