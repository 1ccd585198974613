//! The keys of the configuration as a tree, from which the admin page builds its forms.

use serde::Serialize;
use utoipa::ToSchema;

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
