//! Copies the log lines of the product's actors into the log of a run.

use std::cell::{Cell, RefCell};
use std::fmt::{Debug, Write};

use tracing::field::Field;
use tracing::level_filters::LevelFilter;
use tracing::span::{Attributes, Id, Record};
use tracing::subscriber::Interest;
use tracing::{Event, Metadata, Subscriber};

use super::run_log::RunLog;

thread_local! {
    static RUN_LOG: RefCell<Option<RunLog>> = const { RefCell::new(None) };
    static MACHINE: Cell<u64> = const { Cell::new(0) };
}

/// A run begins on this thread. Its lines are copied if its log is kept.
pub fn copy_to(run_log: &RunLog) {
    RUN_LOG.set(run_log.is_kept().then(|| run_log.clone()));
    // For the whole process, because `tracing` caches which lines are wanted across threads. Err: it is set already.
    let _ = tracing::subscriber::set_global_default(ToRunLog);
}

/// The next lines are those of this machine.
pub fn is_from(machine: u64) {
    MACHINE.set(machine);
}

struct ToRunLog;

impl Subscriber for ToRunLog {
    fn register_callsite(&self, metadata: &'static Metadata<'static>) -> Interest {
        match metadata.is_event() && metadata.target().starts_with("lyncpin_node::actor") {
            true => Interest::sometimes(),
            false => Interest::never(),
        }
    }

    fn enabled(&self, _: &Metadata<'_>) -> bool {
        RUN_LOG.with_borrow(Option::is_some)
    }

    fn max_level_hint(&self) -> Option<LevelFilter> {
        Some(LevelFilter::DEBUG)
    }

    fn event(&self, event: &Event<'_>) {
        let mut line = String::new();
        event.record(&mut |field: &Field, value: &dyn Debug| {
            // Err: never, for a string.
            let _ = match field.name() {
                "message" => write!(line, " {value:?}"),
                name => write!(line, " {name}={value:?}"),
            };
        });
        if let Some(run_log) = RUN_LOG.with_borrow(Clone::clone) {
            run_log.annotate(format_args!("node {} logs:{line}", MACHINE.get()));
        }
    }

    fn new_span(&self, _: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}

    fn record_follows_from(&self, _: &Id, _: &Id) {}

    fn enter(&self, _: &Id) {}

    fn exit(&self, _: &Id) {}
}
