//! Finds entries without reading the files. It takes 16 bytes for each entry, and has each searched text once.

use std::borrow::Cow;
use std::cell::LazyCell;
use std::collections::{BTreeMap, HashMap};
use std::hash::BuildHasher;
use std::io;

use lyncpin_core::people::generated_address::any_text_has;
use lyncpin_core::people::phone_book::sort_key;
use lyncpin_core::people::user_index::user_hash;
use serde::Deserialize;

use super::entry::{Entry, Filter, Kind};
use super::log::{self, LATE_MAX_MS, Segment};

/// A refusal may name any text. Beyond this limit, each search reads the entries with further ones.
const SUBJECT_BYTES_MAX: usize = 32 * 1024 * 1024;
/// The number of a subject that did not fit.
const UNKNOWN: u32 = u32::MAX;
/// Bytes that are read together, because neighbours often fit too.
const WINDOW_BYTES: u64 = 64 * 1024;

#[derive(Default)]
pub(super) struct Index {
    /// By the time of the file's first entry.
    files: BTreeMap<u64, Lines>,
    subjects: Subjects,
}

/// The entries in the first `bytes` of a file, oldest first.
#[derive(Default)]
struct Lines {
    bytes: u64,
    entries: Vec<Line>,
}

struct Line {
    start: u32,
    kind: Kind,
    /// The numbers of the subjects of its user, and of its other party.
    subjects: [u32; 2],
}

/// The members of an entry that a search reads.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Searched<'l> {
    kind: Kind,
    #[serde(borrow)]
    user: Cow<'l, str>,
    #[serde(borrow)]
    user_name: Cow<'l, str>,
    #[serde(borrow)]
    by: Cow<'l, str>,
    #[serde(borrow)]
    device: Cow<'l, str>,
    #[serde(borrow)]
    name: Cow<'l, str>,
}

/// The texts that many entries share, as they are compared.
struct Subject {
    user: Box<str>,
    user_hash: Option<u64>,
    texts: Box<str>,
    name_key: Box<str>,
}

#[derive(Default)]
struct Subjects {
    all: Vec<Subject>,
    by_hash: HashMap<u64, u32>,
    bytes: usize,
}

impl Subjects {
    /// `texts`: the user, the administrator and the phone.
    fn number_of(&mut self, texts @ [user, ..]: [&str; 3], name: &str) -> u32 {
        let hash = self.by_hash.hasher().hash_one((texts, name));
        match self.by_hash.get(&hash) {
            Some(number) => return *number,
            None if self.bytes > SUBJECT_BYTES_MAX => return UNKNOWN,
            None => {}
        }
        let (texts, name_key) = (texts.join("\n").to_lowercase().into_boxed_str(), sort_key(name).unwrap_or_default());
        self.bytes += size_of::<Subject>() + user.len() + texts.len() + name_key.len();
        self.all.push(Subject { user: user.into(), user_hash: user_hash(user), texts, name_key: name_key.into() });
        *self.by_hash.entry(hash).or_insert(self.all.len() as u32 - 1)
    }
}

impl Index {
    /// Forgets the deleted files, and reads the newest one that has further lines.
    pub fn follow(&mut self, segments: &[Segment]) -> io::Result<()> {
        let count = self.files.len();
        let bytes_of = |first_ms: &u64| segments.iter().find(|one| one.first_ms == *first_ms).map(|one| one.bytes);
        self.files.retain(|first_ms, lines| bytes_of(first_ms) >= Some(lines.bytes));
        if self.files.len() < count && self.subjects.bytes > SUBJECT_BYTES_MAX {
            *self = Self::default();
        }
        let is_behind = |one: &&Segment| self.files.get(&one.first_ms).is_none_or(|lines| lines.bytes < one.bytes);
        segments.iter().rfind(is_behind).map_or(Ok(()), |segment| self.read(segment))
    }

    fn read(&mut self, segment: &Segment) -> io::Result<()> {
        let lines = self.files.entry(segment.first_ms).or_default();
        if lines.bytes >= segment.bytes {
            return Ok(());
        }
        let mut start = lines.bytes as u32;
        for line in read_if_present(segment, lines.bytes, segment.bytes)?.split_inclusive(|byte| *byte == b'\n') {
            if line.starts_with(b"{")
                && let Ok(Searched { kind, user, user_name, by, device, name }) = serde_json::from_slice(line)
            {
                let of_user = self.subjects.number_of([&user, &by, &device], &user_name);
                lines.entries.push(Line { start, kind, subjects: [of_user, self.subjects.number_of([""; 3], &name)] });
            }
            start += line.len() as u32;
        }
        lines.bytes = segment.bytes;
        Ok(())
    }

    /// Adds the selected entries of these files, newest first, until there are `query.max`.
    pub fn select(&mut self, segments: &[Segment], filter: &Filter, found: &mut Vec<Entry>) -> io::Result<()> {
        let query = &filter.query;
        let candidates = LazyCell::new(|| filter.people.borrow().candidates(filter.names.as_ref()));
        let may_fit = |Subject { user, user_hash, texts, name_key }: &Subject| {
            any_text_has(texts, &query.like)
                || filter.names.as_ref().is_some_and(|names| names.finds_name_key(name_key))
                || (user_hash.is_some_and(|hash| candidates.contains(&hash)) && filter.finds_person_at(user))
        };
        let mut verdicts: Vec<Option<bool>> = Vec::new();

        for segment in segments.iter().rev() {
            if found.len() >= query.max {
                break;
            }
            if segment.last_ms < query.since_ms || segment.first_ms > query.until_ms.saturating_add(LATE_MAX_MS) {
                continue;
            }
            self.read(segment)?;
            let subjects = &self.subjects.all;
            verdicts.resize(subjects.len(), None);
            let mut is_found = |number: u32| match verdicts.get_mut(number as usize) {
                Some(verdict) => *verdict.get_or_insert_with(|| may_fit(&subjects[number as usize])),
                None => true,
            };
            let is_wanted = |line: &Line| filter.has_kind(line.kind) && line.subjects.into_iter().any(&mut is_found);
            self.files[&segment.first_ms].select(segment, is_wanted, filter, found)?;
        }
        Ok(())
    }
}

impl Lines {
    /// Decodes only the wanted lines.
    fn select(
        &self,
        segment: &Segment,
        mut is_wanted: impl FnMut(&Line) -> bool,
        filter: &Filter,
        found: &mut Vec<Entry>,
    ) -> io::Result<()> {
        let (mut window, mut window_start, mut next) = (Vec::new(), u64::MAX, segment.bytes);
        // The caller has the later ones among the entries that wait for the disk.
        for line in self.entries.iter().rev().skip_while(|line| u64::from(line.start) >= segment.bytes) {
            let start = u64::from(line.start);
            let end = std::mem::replace(&mut next, start);
            if !is_wanted(line) {
                continue;
            }
            if start < window_start {
                window_start = start.min(end.saturating_sub(WINDOW_BYTES));
                window = read_if_present(segment, window_start, end)?;
            }
            let text = window.get((start - window_start) as usize..).unwrap_or_default();
            let entry = serde_json::Deserializer::from_slice(text).into_iter::<Entry>().next();
            found.extend(entry.and_then(Result::ok).filter(|entry| filter.fits(entry)));
            if found.len() >= filter.query.max {
                break;
            }
        }
        Ok(())
    }
}

/// A file that was deleted meanwhile has no entries.
fn read_if_present(segment: &Segment, start: u64, end: u64) -> io::Result<Vec<u8>> {
    match log::read_part(&segment.path, start..end) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        text => text,
    }
}
