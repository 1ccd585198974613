//! The log of a run, in order: as text, and as one hash by which two runs are compared.

use std::cell::RefCell;
use std::fmt;
use std::hash::{DefaultHasher, Hasher};
use std::rc::Rc;

use tokio::time::Instant;

/// Maximum number of stored lines. The hash covers all of them.
const LINES_MAX: usize = 20_000;

/// Clones share the log.
#[derive(Clone)]
pub struct RunLog(Rc<RefCell<Inner>>);

struct Inner {
    began: Instant,
    keeps: bool,
    lines: Vec<String>,
    hash: DefaultHasher,
}

impl RunLog {
    /// Starts at the clock's current time. `keeps`: store the lines, too, not only their hash.
    pub(crate) fn new(keeps: bool) -> Self {
        let hash = DefaultHasher::new();
        Self(Rc::new(RefCell::new(Inner { began: Instant::now(), keeps, lines: Vec::new(), hash })))
    }

    pub(crate) fn now_ms(&self) -> u64 {
        u64::try_from(self.0.borrow().began.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    pub(crate) fn add(&self, description: fmt::Arguments<'_>) {
        let line = self.line(description);
        self.0.borrow_mut().hash.write(line.as_bytes());
        self.keep(line);
    }

    /// Adds a line that exists only in runs whose log is kept. The hash does not cover it.
    pub(crate) fn annotate(&self, description: fmt::Arguments<'_>) {
        self.keep(self.line(description));
    }

    fn line(&self, description: fmt::Arguments<'_>) -> String {
        format!("{:>9.3}  {description}", self.0.borrow().began.elapsed().as_secs_f64() * 1_000.0)
    }

    fn keep(&self, line: String) {
        let mut inner = self.0.borrow_mut();
        if inner.keeps && inner.lines.len() < LINES_MAX {
            inner.lines.push(line);
        }
    }

    pub(crate) fn is_kept(&self) -> bool {
        self.0.borrow().keeps
    }

    pub(crate) fn lines(&self) -> Vec<String> {
        self.0.borrow().lines.clone()
    }

    /// A hash that is equal for equal logs.
    pub(crate) fn fingerprint(&self) -> u64 {
        self.0.borrow().hash.finish()
    }
}

/// Adds a formatted line.
macro_rules! log_line {
    ($run_log:expr, $($format:tt)*) => { $run_log.add(format_args!($($format)*)) };
}
pub(super) use log_line;
