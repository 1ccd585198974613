//! The page of all keys, from `settings!`.

use lyncpin_config::site::{Field, Kind, MACHINE_KEYS, SECTIONS, all_fields};

use super::{Page, code, prose};

const INTRODUCTION: &str = "\
This page lists every key of the configuration. `lyncpin check-config --reference` prints the same keys as a TOML file
that you can start from.

A section is either stored or in the file. The pair keeps a stored section once for all machines, and you change it
with its form on the admin page. If you write such a section into a node's file, the file overrides the whole stored
section, and the form becomes read-only. A section in the file belongs to one machine, and a change needs a restart.
[Changing settings](../operate/settings.md) explains both ways.

The file is `/etc/lyncpin/lyncpin.toml`, or `/etc/lyncpin/witness.toml` on the witness. A relative path in it starts at
its folder. A name in double brackets, such as `[[cti]]`, may be repeated. The defaults below apply if a key is not
set. `lyncpin init` sets some keys to other values.";

pub(super) fn page() -> Page {
    let mut page = Page::new("Configuration");
    page.paragraph(INTRODUCTION);
    let sections = all_fields();
    let place = |section: &Field| if SECTIONS.contains(&section.name) { "stored" } else { "in the file" };
    let rows = sections.iter().map(|section| [format!("[{0}](#{0})", section.name), place(section).to_owned()]);
    page.table(["section", "where it is kept"], rows);
    for section in &sections {
        page.heading(2, section.name);
        page.paragraph(&place_of(section.name));
        add_table(&mut page, section.name, section);
    }
    page
}

fn place_of(section: &str) -> String {
    if !SECTIONS.contains(&section) {
        return "This section is in each machine's file.".to_owned();
    }
    let own_keys: Vec<String> =
        MACHINE_KEYS.iter().filter_map(|key| key.strip_prefix(section)?.strip_prefix('.')).map(code).collect();
    if own_keys.is_empty() {
        return "This section is stored.".to_owned();
    }
    format!(
        "This section is stored. A node's file may set these keys without overriding the rest: {}.",
        own_keys.join(", ")
    )
}

fn add_table(page: &mut Page, path: &str, table: &Field) {
    let header = if table.is_list { format!("[[{path}]]") } else { format!("[{path}]") };
    page.paragraph(&format!("`{header}`: {}", prose(&table.doc)));
    let (tables, keys): (Vec<&Field>, Vec<&Field>) = table.fields.iter().partition(|field| field.kind == Kind::Table);
    page.table(["key", "meaning", "allowed", "default"], keys.into_iter().map(row));
    for inner in tables {
        let path = format!("{path}.{}", inner.name);
        page.heading(3, &path);
        add_table(page, &path, inner);
    }
}

fn row(key: &Field) -> [String; 4] {
    let default = match &key.default {
        Some(default) => code(default),
        None if key.is_required => "required".to_owned(),
        None => String::new(),
    };
    [code(key.name), prose(&key.doc), prose(&key.allowed), default]
}
