//! Waits for a phone that its phone system refuses to monitor.

use tokio::time::timeout;

use super::{PhoneClient, RETRY};
use crate::client::RccUser;
use crate::csta::{MonitorObject, Service};
use crate::machine::directory::Appearance;

impl PhoneClient {
    /// Repeats MonitorStart in the same session, which shows the problem to administrators. A sign-in for each attempt
    /// would fill the history. Returns when a new sign-in is worth trying.
    pub(super) async fn wait_while_refused(&self, session: &RccUser, phone: &Appearance) {
        let monitor = Service::MonitorStart { object: MonitorObject::Device(session.line()), line: None };
        for attempt in 1..u32::MAX {
            // Err: nothing has changed here, but the phone may exist by now.
            let _ = timeout(RETRY.delay(attempt), self.nudge.notified()).await;
            let controlled = self.phones.upgrade().and_then(|phones| self.phone_to_control(&phones).ok());
            if controlled.as_ref() != Some(phone) {
                return;
            }
            let is_due = session.refresh_in().is_some_and(|left| left <= RETRY.delay(attempt + 1));
            if is_due && session.refresh().await.is_err() {
                return;
            }
            if !session.invoke(monitor.clone()).await.is_ok_and(|reply| reply.refusal().is_some()) {
                return;
            }
        }
    }
}
