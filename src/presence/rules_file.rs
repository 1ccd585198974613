//! The file with the rules: read at the start, and again when it changes. A faulty file changes nothing: the last good
//! rules stay in force.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use arc_swap::ArcSwap;
use lyncpin_config::{
    Diagnostic, Encoding, LastGood, NotText, Presence, SAVE_AS_UTF8, UNREADABLE, decode, decode_with_remarks, files,
};
use parking_lot::Mutex;

use super::machine::rules::{RULES_BYTES_MAX, Rules, read};

/// Name of the copy in the folder of the last good files.
const COPY: &str = "presence.xml";
const KEY: &str = "presence.rules";

/// Time and size of the file. `None`: there is none.
type Stamp = Option<files::Stamp>;

/// Rules that were read, their text, and warnings.
struct LoadedRules {
    rules: Rules,
    text: String,
    warnings: Vec<Diagnostic>,
}

/// The presence rules that are in force, and the file from which they are reloaded.
pub struct RulesFile {
    path: Option<PathBuf>,
    copies: Option<LastGood>,
    rules: ArcSwap<Rules>,
    /// Faults of the present file. Empty: its rules are in force.
    diagnostics: ArcSwap<Vec<Diagnostic>>,
    seen: Mutex<Seen>,
}

/// The file's stamp when it was last read, and at the last check. A change is read once two checks find the same stamp.
#[derive(Default)]
struct Seen {
    read: Stamp,
    last: Stamp,
}

/// The faults and warnings of the configured file, for `check-config`.
pub fn check(config: &Presence) -> Vec<Diagnostic> {
    match config.rules.as_deref().map(load) {
        Some(Ok(good)) => good.warnings,
        Some(Err(diagnostics)) => diagnostics,
        None => Vec::new(),
    }
}

fn load(path: &Path) -> Result<LoadedRules, Vec<Diagnostic>> {
    let of_file = |diagnostic: Diagnostic| Diagnostic { file: Some(path.display().to_string()), ..diagnostic };
    let whole = |rule, reason: String, hint: &str| {
        let diagnostic = Diagnostic::fault(rule, KEY).value(format!("{:?}", path.display().to_string()));
        vec![diagnostic.allowed(reason).remedy(hint)]
    };
    let bytes = files::read_at_most(path, RULES_BYTES_MAX as u64 + 1).map_err(|reason| {
        whole("unreadable", format!("the file cannot be read: {reason}"), "check the path and its permissions")
    })?;
    if bytes.len() > RULES_BYTES_MAX {
        let reason = format!("the file has more than {RULES_BYTES_MAX} bytes");
        return Err(whole("too_long", reason, "check that it is the right file"));
    }
    let text = decode_xml(bytes).map_err(|reason| whole("no_text", reason.to_string(), SAVE_AS_UTF8))?;
    if let Some(line) = unreadable_line(&text) {
        let remedy =
            format!(r#"{SAVE_AS_UTF8}, or state its encoding in line 1: <?xml version="1.0" encoding="NAME"?>"#);
        let diagnostics = whole("encoding", "this line is not valid UTF-8".to_owned(), &remedy).into_iter();
        return Err(diagnostics.map(|diagnostic| of_file(diagnostic.at(Some(line)))).collect());
    }
    match read(&text) {
        Ok((rules, warnings)) => Ok(LoadedRules { rules, text, warnings: warnings.into_iter().map(of_file).collect() }),
        Err(diagnostics) => Err(diagnostics.into_iter().map(of_file).collect()),
    }
}

/// Decodes the file as Unicode, or else in the encoding that it declares.
fn decode_xml(bytes: Vec<u8>) -> Result<String, NotText> {
    let text = decode_with_remarks(bytes.clone(), None)?;
    let declared = declared_encoding(&text).filter(|_| text.contains(UNREADABLE));
    let declared = declared.and_then(|encoding| decode(bytes, Some(encoding)).ok());
    // A file that declares UTF-16 may be saved in a code page.
    Ok(declared.filter(|declared| declared.starts_with("<?xml")).unwrap_or(text))
}

/// Reads `<?xml version="1.0" encoding="windows-1250"?>`.
fn declared_encoding(text: &str) -> Option<Encoding> {
    let (declaration, _) = text.strip_prefix("<?xml")?.split_once("?>")?;
    let (_, value) = declaration.split_once("encoding")?;
    value.split(['"', '\'']).nth(1)?.parse().ok()
}

/// The first line with invalid bytes. Remarks do not count.
fn unreadable_line(text: &str) -> Option<usize> {
    let mut rest = text;
    loop {
        let (before, after) = rest.split_once("<!--").unwrap_or((rest, ""));
        if let Some(at) = before.find(UNREADABLE) {
            let before = &text[..text.len() - rest.len() + at];
            return Some(1 + before.matches('\n').count());
        }
        rest = after.split_once("-->")?.1;
    }
}

impl RulesFile {
    /// Reads the file. If it is faulty, the copy of the last good one is used, and without a copy no rule at all.
    /// `copies`: where this node keeps copies. `None`: nowhere.
    pub(crate) fn open(config: &Presence, copies: Option<LastGood>) -> Self {
        let path = config.rules.clone();
        let file = Self {
            rules: ArcSwap::from_pointee(if path.is_none() { Rules::built_in() } else { Rules::default() }),
            diagnostics: ArcSwap::from_pointee(Vec::new()),
            seen: Mutex::default(),
            path,
            copies,
        };
        if file.path.is_some() {
            if let Some(rules) = file.last_good_rules() {
                file.rules.store(Arc::new(rules));
            }
            let now = file.file_stamp();
            let mut seen = file.seen.lock();
            seen.last = now;
            file.read(&mut seen, now);
        }
        file
    }

    fn last_good_rules(&self) -> Option<Rules> {
        let bytes = self.copies.as_ref()?.read(COPY).ok()?;
        let text = String::from_utf8(bytes).ok()?;
        let (rules, _warnings) = read(&text).ok()?;
        Some(rules)
    }

    pub(crate) fn current(&self) -> Arc<Rules> {
        self.rules.load_full()
    }

    pub(crate) fn diagnostics(&self) -> Arc<Vec<Diagnostic>> {
        self.diagnostics.load_full()
    }

    pub(crate) fn path(&self) -> Option<&Path> {
        self.path.as_deref()
    }

    /// Reads the file if it has changed and is no longer being written. Blocks while it reads.
    pub(crate) fn look(&self) {
        let mut seen = self.seen.lock();
        let now = self.file_stamp();
        let is_at_rest = std::mem::replace(&mut seen.last, now) == now;
        if self.path.is_some() && now != seen.read && is_at_rest {
            self.read(&mut seen, now);
        }
    }

    fn read(&self, seen: &mut Seen, now: Stamp) {
        let Some(path) = &self.path else { return };
        seen.read = now;
        match load(path) {
            Ok(LoadedRules { rules, text, warnings }) => {
                for warning in &warnings {
                    tracing::warn!("{warning}");
                }
                tracing::info!(file = %path.display(), "the rules of presence are in force");
                self.rules.store(Arc::new(rules));
                self.diagnostics.store(Arc::default());
                if let Some(copies) = &self.copies
                    && let Err(error) = copies.keep(COPY, text.as_bytes())
                {
                    tracing::warn!(reason = %error, "no copy of the presence rules can be kept for a start with a faulty file");
                }
            }
            Err(diagnostics) => {
                for diagnostic in &diagnostics {
                    tracing::error!(
                        "the rules of presence stay as they were until the file is corrected: {diagnostic}"
                    );
                }
                self.diagnostics.store(Arc::new(diagnostics));
            }
        }
    }

    fn file_stamp(&self) -> Stamp {
        files::stamp(self.path.as_ref()?).ok()
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use lyncpin_config::Config;
    use lyncpin_core::people::centre::CentreStatus;

    use super::*;
    use crate::machine::rules::Person;

    fn rules(shown: u32) -> String {
        format!(
            "<profiles><profile scope=\"Global\" qualifier=\"Rcc\"><augmentationConfigurations><augmentationConfiguration \
             order=\"1\" enableIcToLyncSync=\"1\" enableLyncToIcSync=\"0\"><presenceMap><presenceMapping icStatus=\"Busy\" \
             lyncPresenceFromIc=\"{shown}\" direction=\"TwoWay\" lyncPresenceToIcStart=\"0\" lyncPresenceToIcEnd=\"9999\"/>\
             </presenceMap></augmentationConfiguration></augmentationConfigurations></profile></profiles>"
        )
    }

    fn shown(file: &RulesFile) -> Option<u32> {
        let status = CentreStatus { id: "Busy".into(), ..CentreStatus::default() };
        file.current().to_lync(&Person::default(), &status).map(|presence| presence.availability)
    }

    #[test]
    fn a_faulty_file_changes_nothing_also_after_a_restart() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("rules.xml");
        let mut config = Config::default();
        config.node.data_dir = folder.path().join("data");
        config.presence.rules = Some(path.clone());
        let open = || RulesFile::open(&config.presence, Some(LastGood::of(&config)));
        fs::write(&path, "<profiles>").unwrap();
        let first = open();
        assert_eq!((shown(&first), first.diagnostics().len()), (None, 1), "no invented rules");
        fs::write(&path, rules(6_500)).unwrap();
        first.look();
        assert_eq!(shown(&first), None, "it may still be written");
        first.look();
        assert_eq!((shown(&first), first.diagnostics().len()), (Some(6_500), 0));
        fs::write(&path, rules(6_900).replace("TwoWay", "Both")).unwrap();
        first.look();
        first.look();
        let diagnostic = first.diagnostics()[0].to_string();
        assert!(diagnostic.contains("rules.xml: line 1: presenceMapping.direction = \"Both\""), "{diagnostic}");
        let second = open();
        assert_eq!([shown(&first), shown(&second)], [Some(6_500); 2]);
        fs::remove_file(&path).unwrap();
        second.look();
        second.look();
        assert_eq!((shown(&second), second.diagnostics()[0].rule), (Some(6_500), "unreadable"));
    }

    /// A status that is misread matches none of the contact centre's, and its people's presence would not change.
    #[test]
    fn a_status_in_an_unknown_code_page_is_named_and_a_remark_is_not() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("rules.xml");
        let latin = |text: &str| -> Vec<u8> { text.chars().map(|letter| letter as u8).collect() };
        let head = "<?xml version=\"1.0\"?>\n<!-- f\u{fc}r B\u{fc}ro -->\n";
        let status = rules(6_500).replace("Busy", "Gesch\u{e4}ft");
        fs::write(&path, latin(&[head, &rules(6_500)].concat())).unwrap();
        assert!(load(&path).is_ok());
        fs::write(&path, latin(&[head, &status].concat())).unwrap();
        let reported: Vec<_> =
            load(&path).err().unwrap().into_iter().map(|diagnostic| (diagnostic.rule, diagnostic.line)).collect();
        assert_eq!(reported, [("encoding", Some(3))]);
        for label in ["utf-8", "utf-16", "latin"] {
            fs::write(&path, latin(&(head.replace("?>", &format!(" encoding=\"{label}\"?>")) + &status))).unwrap();
            assert_eq!(load(&path).err().unwrap()[0].rule, "encoding", "{label}");
        }
        let named = head.replace("?>", " encoding=\"iso-8859-1\"?>");
        for bytes in [latin(&(named.clone() + &status)), [head, &status].concat().into_bytes()] {
            fs::write(&path, bytes).unwrap();
            let good = load(&path).unwrap_or_else(|diagnostics| panic!("{diagnostics:?}"));
            let status = CentreStatus { id: "Gesch\u{e4}ft".into(), ..CentreStatus::default() };
            assert_eq!(good.rules.to_lync(&Person::default(), &status).map(|shown| shown.availability), Some(6_500));
        }
    }

    #[test]
    fn without_a_file_the_built_in_rules_apply() {
        let file = RulesFile::open(&Presence::default(), None);
        assert_eq!(*file.current(), Rules::built_in());
    }
}
