//! A simulated Lync client for Remote Call Control over SIP, as strict as a real one.
//!
//! [`FrontEnd`] has the connections, [`RccUser`] is one signed-in line, and [`CallView`] is its view of the
//! calls. Each fault of a gateway becomes a [`Violation`]. A user has no task of its own: the connection's
//! task answers and applies events. So 20,000 users fit in one process.

mod call_view;
mod core;
mod dialog;
#[cfg(test)]
pub(crate) mod fake;
mod flow;
mod front_end;
mod history;
mod incoming;
mod options;
mod services;
#[cfg(test)]
mod tests;
mod user;
mod violation;

pub use call_view::{Call, CallView, Party, Phase, UnexpectedEvent};
pub use dialog::is_for_now;
pub use flow::FlowEnd;
pub use front_end::{ConnectError, FLOWS_MAX, FlowId, FrontEnd};
pub use history::{Entry, EntryKind, History, Operation, OperationResult, RecentHistory, StreamedHistory};
pub use options::{
    Direction, EventAnswer, FrontEndOptions, Io, Product, RefreshMethod, Secure, Spread, Tap, UserOptions,
};
pub use services::{Reply, Unanswered};
pub use user::{RccUser, Refreshed, SignInError, SignedIn, VIOLATIONS_MAX};
pub use violation::Violation;
