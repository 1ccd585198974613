//! The layers: which folder may import which, in `src/` and inside one of its folders.

use std::collections::{BTreeMap, BTreeSet};

use super::source::{Source, words};

/// The layer of each folder or file beside a `lib.rs` or `mod.rs`, which lists them below `// layer N` lines.
pub fn listed_in(lib: &str) -> BTreeMap<String, usize> {
    let mut layers = BTreeMap::new();
    let mut layer = None;
    for line in lib.lines() {
        if let Some(rest) = line.strip_prefix("// layer ") {
            layer = rest.split(|c: char| !c.is_ascii_digit()).next().and_then(|digits| digits.parse().ok());
        } else if let Some(name) = line.strip_prefix("pub mod ").or_else(|| line.strip_prefix("pub(crate) mod "))
            && let Some(name) = name.strip_suffix(';')
            && let Some(layer) = layer
        {
            layers.insert(name.to_owned(), layer);
        }
    }
    layers
}

/// Imports of one file that point up or sideways. `folder`: the module with these layers, `&[]` for the whole crate.
pub fn breaches(source: &Source, folder: &[&str], layers: &BTreeMap<String, usize>) -> Vec<String> {
    let module = module_of(&source.path);
    let Some(own) = module.get(folder.len()).filter(|_| module.starts_with(&owned(folder))).cloned() else {
        return Vec::new();
    };
    let Some(own_layer) = layers.get(&own) else { return Vec::new() };
    let mut found = Vec::new();
    for (line, target) in targets(&source.code, &module, folder) {
        match layers.get(&target) {
            Some(layer) if target == own || layer < own_layer => {}
            Some(layer) => {
                found.push(format!("{}:{line}: {own} (layer {own_layer}) names {target} (layer {layer})", source.path));
            }
            None => {}
        }
    }
    found
}

/// Modules of `folder` that import each other in a circle, and those that depend on them. A name that the folder's own
/// file imports from one of its modules counts as that module.
pub fn cycle(sources: &[&Source], folder: &[&str]) -> Vec<String> {
    let mut imports = BTreeMap::<String, BTreeSet<String>>::new();
    for source in sources {
        let module = module_of(&source.path);
        let Some(own) = module.get(folder.len()).filter(|_| module.starts_with(&owned(folder))) else { continue };
        let names = targets(&source.code, &module, folder).into_iter().map(|(_, name)| name);
        imports.entry(own.clone()).or_default().extend(names.filter(|name| name != own));
    }
    let root = sources.iter().find(|source| module_of(&source.path) == folder);
    let origins = root.map(|root| origins(&root.code)).unwrap_or_default();
    let modules: BTreeSet<String> = imports.keys().cloned().collect();
    for (own, names) in &mut imports {
        let indirect = names.iter().filter(|name| !modules.contains(*name)).filter_map(|name| origins.get(name));
        let indirect: Vec<String> = indirect.filter(|origin| *origin != own).cloned().collect();
        names.extend(indirect);
    }
    loop {
        let left: BTreeSet<String> = imports.keys().cloned().collect();
        imports.retain(|_, names| !names.is_disjoint(&left));
        if imports.len() == left.len() {
            return imports.into_keys().collect();
        }
    }
}

/// For each name that a file imports, the first module of its path.
fn origins(code: &str) -> BTreeMap<String, String> {
    let mut origins = BTreeMap::new();
    for (_, path) in code.split(';').filter_map(|statement| statement.rsplit_once("use ")) {
        let mut names = words(path).map(|(_, word)| word).filter(|word| *word != "self");
        let Some(module) = names.next() else { continue };
        origins.extend(names.map(|name| (name.to_owned(), module.to_owned())));
    }
    origins
}

fn owned(names: &[&str]) -> Vec<String> {
    names.iter().map(|name| (*name).to_owned()).collect()
}

/// `src/actor/link/timers.rs` → actor, link, timers.
fn module_of(path: &str) -> Vec<String> {
    let stem = path.split_once("src/").map_or(path, |(_, inside)| inside).trim_end_matches(".rs");
    let stem = stem.strip_suffix("/mod").unwrap_or(stem);
    if matches!(stem, "lib" | "main") { Vec::new() } else { stem.split('/').map(str::to_owned).collect() }
}

/// A file's imports from `folder`, each with its line number.
fn targets(code: &str, module: &[String], folder: &[&str]) -> Vec<(usize, String)> {
    let mut found = Vec::new();
    let folder = owned(folder);
    for root in ["crate", "super"] {
        for (at, _) in code.match_indices(root) {
            let before = code[..at].chars().next_back();
            if before.is_some_and(|c| c.is_alphanumeric() || c == '_' || c == ':') {
                continue;
            }
            let line = code[..at].matches('\n').count() + 1;
            let mut reader = Reader { text: code, at, module, folder: &folder, tops: Vec::new() };
            reader.path(None);
            found.extend(reader.tops.into_iter().map(|top| (line, top)));
        }
    }
    found
}

/// Reads one path or tree of paths, and keeps the names that follow `folder`.
struct Reader<'a> {
    text: &'a str,
    at: usize,
    module: &'a [String],
    folder: &'a [String],
    tops: Vec<String>,
}

impl Reader<'_> {
    /// `here`: the module reached so far; `None` at the beginning.
    fn path(&mut self, mut here: Option<Vec<String>>) {
        loop {
            self.space();
            if self.eat("{") {
                loop {
                    self.path(here.clone());
                    self.space();
                    if !self.eat(",") {
                        break;
                    }
                }
                self.eat("}");
                return;
            }
            let word = self.word();
            if word.is_empty() {
                return;
            }
            here = match (word.as_str(), here) {
                ("crate", None) => Some(Vec::new()),
                ("super", here) => {
                    let mut here = here.unwrap_or_else(|| self.module.to_vec());
                    here.pop();
                    Some(here)
                }
                ("self", here) => here,
                (name, Some(mut here)) => {
                    if here == self.folder {
                        self.tops.push(name.to_owned());
                    }
                    here.push(name.to_owned());
                    Some(here)
                }
                (_, None) => return,
            };
            self.space();
            if !self.eat("::") {
                // `as name` also ends a path.
                if self.text[self.at..].starts_with("as ") {
                    self.word();
                    self.space();
                    self.word();
                }
                return;
            }
        }
    }

    fn space(&mut self) {
        let rest = &self.text[self.at..];
        self.at += rest.len() - rest.trim_start().len();
    }

    fn eat(&mut self, what: &str) -> bool {
        let is_there = self.text[self.at..].starts_with(what);
        if is_there {
            self.at += what.len();
        }
        is_there
    }

    fn word(&mut self) -> String {
        let rest = &self.text[self.at..];
        let end = rest.find(|c: char| !(c.is_alphanumeric() || c == '_')).unwrap_or(rest.len());
        self.at += end;
        rest[..end].to_owned()
    }
}
