//! A page of Markdown that is being written.

pub(super) struct Page {
    blocks: Vec<String>,
}

impl Page {
    pub fn new(title: &str) -> Self {
        Self { blocks: vec![format!("# {title}")] }
    }

    pub fn heading(&mut self, level: usize, text: &str) {
        self.blocks.push(format!("{} {text}", "#".repeat(level)));
    }

    /// Adds nothing if the text is empty.
    pub fn paragraph(&mut self, markdown: &str) {
        if !markdown.is_empty() {
            self.blocks.push(markdown.to_owned());
        }
    }

    pub fn code_block(&mut self, text: &str) {
        self.blocks.push(format!("```text\n{text}\n```"));
    }

    /// Adds nothing if there are no rows.
    pub fn table<const N: usize>(&mut self, head: [&str; N], rows: impl IntoIterator<Item = [String; N]>) {
        let line = |cells: [String; N]| format!("\n| {} |", cells.map(|cell| cell.replace('|', "\\|")).join(" | "));
        let body: String = rows.into_iter().map(line).collect();
        if !body.is_empty() {
            self.blocks.push(format!("| {} |\n|{}{body}", head.join(" | "), "---|".repeat(N)));
        }
    }

    pub fn text(&self) -> String {
        let origin = "This page is generated from the program, so it matches this version.";
        format!("{}\n\n{origin}\n", self.blocks.join("\n\n"))
    }
}

/// An empty text stays empty.
pub(super) fn code(text: &str) -> String {
    if text.is_empty() { String::new() } else { format!("`{text}`") }
}

/// A description from the program as one line of Markdown. Its parts between backticks are code already.
pub(super) fn prose(text: &str) -> String {
    let line = text.split_whitespace().collect::<Vec<_>>().join(" ");
    let mut parts: Vec<String> = line.split('`').map(str::to_owned).collect();
    for part in parts.iter_mut().step_by(2) {
        *part = part.split(' ').map(word).collect::<Vec<_>>().join(" ");
    }
    parts.join("`")
}

/// Links a page of the manual, and protects a word that Markdown would interpret.
fn word(text: &str) -> String {
    let bare = text.trim_start_matches('(').trim_end_matches(['.', ',', ';', ':', ')']);
    if let Some(page) = bare.strip_prefix("docs/") {
        text.replace(bare, &format!("[{page}](../{page})"))
    } else if bare.contains(['*', '<', '\\', '$']) || bare.contains("://") {
        text.replace(bare, &code(bare))
    } else {
        text.to_owned()
    }
}
