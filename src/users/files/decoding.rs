//! The encoding of a list of users or contacts, and the remedies if it is not stated.

use lyncpin_proto::config::{Diagnostic, Encoding, NotText, USUAL_ENCODINGS};

/// The rule of a list that cannot be decoded, and the parameter of an import that states its encoding.
const ENCODING: &str = "encoding";

/// How one list is decoded.
#[derive(Clone, Copy)]
pub(crate) struct Decoding {
    pub stated: Option<Encoding>,
    /// The setting that states it. `None`: the list is imported.
    setting: Option<&'static str>,
}

impl Decoding {
    pub fn of_import(stated: Option<Encoding>) -> Self {
        Self { stated, setting: None }
    }

    pub fn of_setting(key: &'static str, stated: Option<Encoding>) -> Self {
        Self { stated, setting: Some(key) }
    }

    /// `is_table`: a spreadsheet can save the file.
    pub fn fault(self, error: NotText, is_table: bool) -> Diagnostic {
        let save = if is_table { "save the file as \"CSV UTF-8\"" } else { "save the file as UTF-8" };
        let how = match self.setting.and_then(|key| key.split_once('.')) {
            Some((section, key)) => format!("({key} = \"NAME\" in [{section}], and restart the node)"),
            None => "(--encoding NAME, in the API encoding=NAME)".to_owned(),
        };
        let names =
            if matches!(error, NotText::Zero { .. }) { "which on Windows is utf-16le" } else { USUAL_ENCODINGS };
        Diagnostic::fault(ENCODING, self.setting.unwrap_or(ENCODING))
            .at(error.line())
            .allowed(format!("{error}, so the file is not read"))
            .remedy(format!("{save}, or state its encoding {how}, {names}"))
    }
}
