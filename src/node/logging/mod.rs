//! Log lines on standard error: text, or one JSON object a line. The filter can be changed while the process runs.

mod output;

use std::io::{self, IsTerminal, Write};
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use lyncpin_config::{Log, LogFormat};
use parking_lot::{Mutex, MutexGuard};
use tracing::warn;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;
use tracing_subscriber::{EnvFilter, Registry, fmt, reload};

use self::output::Output;
pub use self::output::PATH;

/// Log target of administrators' actions. These lines are written whatever the filter is.
pub const AUDIT: &str = "lyncpin::audit";

const LEVELS: [&str; 6] = ["off", "error", "warn", "info", "debug", "trace"];
/// Longest filter accepted.
const FILTER_BYTES_MAX: usize = 1_024;

/// The crate of each module that logs. A filter names the module as `lyncpin::actor`, but its log target is
/// `lyncpin_node::actor`. A module with the name of its crate is that crate's root.
const CRATES: [(&str, &str); 10] = [
    ("cti", "cti"),
    ("http", "http"),
    ("integrations", "mail teams watches webhooks"),
    ("lab", "lab"),
    ("node", "actor calls client history logging store supervision trace transport"),
    ("ops", "backup failover_test page_certificate phone_check restart_lock settings setup virtual_ip"),
    ("people", "accounts active_directory contacts files migration phone_book registry sign_on user_list"),
    ("phone_page", "phone_page"),
    ("presence", "presence"),
    ("trunk", "trunk"),
];

/// One for the process, as there is one standard error.
static FILTER: OnceLock<Filter> = OnceLock::new();
static OUTPUT: OnceLock<Output<io::Stderr>> = OnceLock::new();

/// Selects the log lines that are written. Levels are those of [`Log`]; a filter has the form of
/// `tracing_subscriber::EnvFilter`, e.g. `info,lyncpin::actor=debug`.
#[derive(Debug)]
pub struct Filter {
    handle: reload::Handle<EnvFilter, Registry>,
    configured: String,
    now: Mutex<CurrentFilter>,
}

/// The log filter that is in force.
#[derive(Debug)]
struct CurrentFilter {
    filter: String,
    /// When the configured filter returns; `None`: the current one is permanent.
    until: Option<Instant>,
    /// Number of changes so far. A temporary filter only reverts if no later change was made.
    changes: u64,
}

/// The text is not a filter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "this is not a valid filter: expected a level (off, error, warn, info, debug, trace), or levels for parts, such as info,lyncpin::actor=debug"
)]
pub struct BadFilter;

/// Starts logging until the process exits. `LYNCPIN_LOG` overrides the configured level.
pub fn start(log: &Log) {
    let requested = std::env::var("LYNCPIN_LOG").ok();
    let is_wrong = requested.as_ref().is_some_and(|filter| parsed(filter).is_err());
    let configured = match requested {
        Some(requested) if !is_wrong => requested,
        _ => log.level.keyword().to_owned(),
    };
    let Ok(filter) = parsed(&configured) else { return };
    let (filter, handle) = reload::Layer::new(filter);
    let is_terminal = io::stderr().is_terminal();
    let output = OUTPUT.get_or_init(|| Output::new(io::stderr()));
    // If the log's reader has gone, reporting the write error to standard error would panic.
    let lines = fmt::layer()
        .log_internal_errors(false)
        .with_writer(move || OneLine(output.clone()))
        .with_ansi(is_terminal)
        .with_target(false);
    let registry = tracing_subscriber::registry().with(filter);
    let is_json = match log.format {
        LogFormat::Auto => !is_terminal,
        LogFormat::Human => false,
        LogFormat::Json => true,
    };
    let started = if is_json { registry.with(lines.json()).try_init() } else { registry.with(lines).try_init() };
    // Err: a subscriber is set already, as in tests; that one stays.
    if started.is_ok() {
        let now = Mutex::new(CurrentFilter { filter: configured.clone(), until: None, changes: 0 });
        // Cannot fail: `try_init` succeeds only once in a process.
        let _ = FILTER.set(Filter { handle, configured, now });
        if is_wrong {
            warn!("LYNCPIN_LOG is rejected, the configured level applies: {BadFilter}");
        }
    }
}

/// Writes the queued lines before the process exits. It gives up if the log hangs.
pub fn flush() {
    if let Some(output) = OUTPUT.get() {
        output.wait_until_written();
    }
}

/// Writes each event as one line. A line break in a name or in a request must not begin a line that looks like another
/// event, such as an audit line.
struct OneLine<W>(W);

impl<W: Write> Write for OneLine<W> {
    /// The logging library passes a whole event.
    fn write(&mut self, event: &[u8]) -> io::Result<usize> {
        let is_break = |byte: &u8| matches!(byte, b'\n' | b'\r');
        let (line, end) = event.split_at(event.len() - usize::from(event.ends_with(b"\n")));
        if !line.iter().any(is_break) {
            return self.0.write(event);
        }
        let mut escaped = Vec::with_capacity(event.len() + 16);
        for byte in line {
            match byte {
                b'\n' => escaped.extend(b"\\n"),
                b'\r' => escaped.extend(b"\\r"),
                byte => escaped.push(*byte),
            }
        }
        escaped.extend(end);
        self.0.write_all(&escaped)?;
        Ok(event.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

/// `None`: logging was not started with [`start`].
pub fn filter() -> Option<&'static Filter> {
    FILTER.get()
}

impl Filter {
    /// The filter of the configuration or of `LYNCPIN_LOG`.
    pub fn configured(&self) -> &str {
        &self.configured
    }

    /// The current filter, and the time left if it is temporary.
    pub fn now(&self) -> (String, Option<Duration>) {
        let now = self.lock();
        (now.filter.clone(), now.until.map(|until| until.saturating_duration_since(Instant::now())))
    }

    /// Sets `filter` for `length`, or until the next change. Returns the number of this change for
    /// [`Self::come_back`].
    pub fn take(&self, filter: &str, length: Option<Duration>) -> Result<u64, BadFilter> {
        self.put(&mut self.lock(), filter, length)
    }

    /// Restores the configured filter, unless it was changed again after `change`. Returns whether it did.
    pub fn come_back(&self, change: u64) -> bool {
        let mut now = self.lock();
        now.changes == change && self.put(&mut now, &self.configured, None).is_ok()
    }

    fn put(&self, now: &mut CurrentFilter, filter: &str, length: Option<Duration>) -> Result<u64, BadFilter> {
        let filter = filter.trim();
        // Err of the handle: the subscriber is gone, and no line is written any more.
        self.handle.reload(parsed(filter)?).map_err(|_| BadFilter)?;
        let changes = now.changes + 1;
        *now =
            CurrentFilter { filter: filter.to_owned(), until: length.map(|length| Instant::now() + length), changes };
        Ok(changes)
    }

    fn lock(&self) -> MutexGuard<'_, CurrentFilter> {
        self.now.lock()
    }
}

/// Lowers the level of openraft. It logs every vote at `info` and every normal shutdown as an error, and the
/// voter already logs its warnings (a silent peer, a failing store) once and in plain words.
fn parsed(filter: &str) -> Result<EnvFilter, BadFilter> {
    let is_level = |word: &&str| LEVELS.iter().any(|level| level.eq_ignore_ascii_case(word));
    let pieces: Vec<&str> = filter.split(',').map(str::trim).collect();
    // `EnvFilter` reads a single word as a target. Typed by a person, it is a misspelt level.
    let is_sound = |piece: &&str| is_level(piece) || piece.contains('=') || piece.contains('[');
    if filter.len() > FILTER_BYTES_MAX || !pieces.iter().all(is_sound) {
        return Err(BadFilter);
    }
    let level = pieces.iter().copied().find(is_level).unwrap_or("error");
    let openraft = match level.to_ascii_lowercase().as_str() {
        "debug" => "info",
        "trace" => "debug",
        _ => "off",
    };
    let raft = if filter.contains("openraft") { String::new() } else { format!(",openraft={openraft}") };
    // First, so that a piece with the name of a crate overrides them.
    let targets: String = pieces.iter().flat_map(|piece| in_crates(piece)).map(|piece| piece + ",").collect();
    EnvFilter::builder().parse(format!("{targets}{}{raft},{AUDIT}=info", pieces.join(","))).map_err(|_| BadFilter)
}

/// The pieces with the log targets that a piece such as `lyncpin::actor=debug` means. A filter selects each target that
/// begins with its path.
fn in_crates(piece: &str) -> Vec<String> {
    let Some((path, level)) = piece.strip_prefix("lyncpin::").and_then(|rest| rest.split_once('=')) else {
        return Vec::new();
    };
    let mut selected = Vec::new();
    for (module, target) in targets_of_modules() {
        if let Some(inside) = path.strip_prefix(module) {
            selected.push(format!("{target}{inside}={level}"));
            break;
        }
        if module.starts_with(path) {
            selected.push(format!("{target}={level}"));
        }
    }
    selected
}

fn targets_of_modules() -> impl Iterator<Item = (&'static str, String)> {
    CRATES.into_iter().flat_map(|(name, modules)| {
        let target =
            move |module| if module == name { format!("lyncpin_{name}") } else { format!("lyncpin_{name}::{module}") };
        modules.split(' ').map(move |module| (module, target(module)))
    })
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use tracing::info;

    use super::*;

    #[derive(Clone, Default)]
    struct Written(Arc<Mutex<Vec<u8>>>);

    impl Write for Written {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.lock().write(bytes)
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    #[test]
    fn a_filter_names_a_module_without_its_crate() {
        assert_eq!(in_crates("lyncpin::actor[flow]=debug"), ["lyncpin_node::actor[flow]=debug"]);
        assert_eq!(in_crates("lyncpin::cti::icws=debug"), ["lyncpin_cti::icws=debug"]);
    }

    #[test]
    fn a_filter_selects_the_lines_of_another_crate() {
        for (filter, is_written) in [("off,lyncpin::logging=info", true), ("lyncpin=info,lyncpin::logging=off", false)]
        {
            let written = Written::default();
            let writer = written.clone();
            let registry = tracing_subscriber::registry().with(parsed(filter).unwrap());
            let lines = fmt::layer().with_writer(move || writer.clone());
            tracing::subscriber::with_default(registry.with(lines), || info!("a line"));
            assert_eq!(!written.0.lock().is_empty(), is_written, "{filter}");
        }
    }

    #[test]
    fn a_line_break_in_a_text_begins_no_line() {
        let written = Written::default();
        let writer = written.clone();
        let lines = fmt::layer().with_writer(move || OneLine(writer.clone())).with_ansi(false).without_time();
        tracing::subscriber::with_default(tracing_subscriber::registry().with(lines), || {
            info!(user = %"alice\r\n INFO audit: an operator changed something", "audit: an operator follows a user");
            info!("the next one");
        });
        let text = String::from_utf8(written.0.lock().clone()).unwrap();
        assert_eq!(text.lines().count(), 2, "{text}");
        assert!(text.contains(r"user=alice\r\n INFO audit: an operator changed"), "{text}");
    }

    #[test]
    fn a_level_or_levels_for_parts_are_a_filter_and_a_typing_error_is_none() {
        for good in ["info", "DEBUG", "off", "info,lyncpin::actor=debug", "warn, lyncpin=trace", "lyncpin[flow]=debug"]
        {
            assert!(parsed(good).is_ok(), "{good}");
        }
        for wrong in
            ["", "inof", "info;debug", "lyncpin::actor", "info,lyncpin=loud", "info,,debug", &"x=info,".repeat(200)]
        {
            assert_eq!(parsed(wrong).err(), Some(BadFilter), "{wrong}");
        }
    }

    #[test]
    fn the_audit_is_written_and_openraft_is_quiet_unless_it_is_named() {
        let text = |filter: &str| parsed(filter).map(|filter| filter.to_string()).unwrap_or_default();
        for filter in ["off", "error", "info", "trace", "lyncpin::actor=debug"] {
            assert!(text(filter).contains("lyncpin::audit=info"), "{}", text(filter));
        }
        assert!(text("info").contains("openraft=off") && text("trace").contains("openraft=debug"), "{}", text("trace"));
        assert!(text("info,openraft=warn").contains("openraft=warn"));
    }

    #[test]
    fn only_the_last_change_comes_back() {
        let (_layer, handle) = reload::Layer::<EnvFilter, Registry>::new(parsed("info").unwrap());
        let now = Mutex::new(CurrentFilter { filter: "info".into(), until: None, changes: 0 });
        let filter = Filter { handle, configured: "info".into(), now };
        let first = filter.take("debug", Some(Duration::from_secs(60))).unwrap();
        assert!(filter.now().1.is_some_and(|left| left > Duration::from_secs(50)));
        let second = filter.take("lyncpin=trace", Some(Duration::from_secs(600))).unwrap();
        assert!(!filter.come_back(first), "it was changed again since");
        assert_eq!(filter.now().0, "lyncpin=trace");
        assert_eq!(filter.take("loud", None), Err(BadFilter));
        assert!(filter.come_back(second));
        assert_eq!(filter.now(), ("info".to_owned(), None));
    }
}
