//! Simulated callers: the steps of their calls, and the tasks of many users at the same time. `lyncpin lab users`,
//! `lab office`, the tests and `chaos` use them; they differ in the mix, and in what they do with the [`Results`].

mod ask;
mod blind_time;
mod call;
mod caller;
mod results;
mod services;
mod shift;
mod tasks;

pub use ask::{RequestCounts, send_request};
pub use blind_time::blind_times_ms;
pub use call::{Plan, Players};
pub use caller::{CallFailure, Caller, talk};
pub use results::{Results, Step};
pub use shift::Shift;
pub use tasks::{Mix, PATIENCE, Workload};
