//! Stops the clients of the phone page while the process continues.

use super::PhonePage;

impl PhonePage {
    /// Ends the event stream of each open page and program, which then connects again.
    pub(crate) fn close(&self) {
        self.is_closed.send_replace(true);
        for (_, running) in self.clients().drain() {
            running.task.abort();
        }
    }
}
