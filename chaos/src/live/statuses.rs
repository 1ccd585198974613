//! People who change their status, a few times in the contact centre, then a few times in Lync. Both must soon show the
//! last change.

use std::sync::Arc;
use std::time::Duration;

use lyncpin_lab::workload::Shift;
use lyncpin_presence::machine::LyncPresence;
use tokio::time::sleep;

use super::presence::{CHOICES, PresenceLab, device};
use super::recorder::Recorder;
use crate::history::{EntryKind, PresenceSeen};
use crate::random::Rng;

const LOOK: Duration = Duration::from_millis(50);
/// If a person changes both sides at once, the contact centre's status counts. So they wait this long before they use the
/// other side: longer than a takeover.
const SETTLED_US: u64 = 2_500_000;
/// A change that is not shown after this time is lost.
const LOST_AFTER_US: u64 = 30_000_000;

pub struct StatusUser {
    pub lab: Arc<PresenceLab>,
    /// The person's number.
    pub person: usize,
    /// The last one of the [`CHOICES`].
    pub choice: usize,
    pub recorder: Arc<Recorder>,
    pub rng: Rng,
    pub shift: Shift,
}

impl StatusUser {
    pub async fn go_on(mut self) {
        let mut changed_us = self.recorder.now_us();
        self.until_settled(changed_us, "at first").await;
        while self.shift.goes_on() {
            let is_in_lync = self.rng.percent(50);
            for _ in 0..self.rng.between(1, if is_in_lync { 2 } else { 5 }) {
                self.choice = (self.choice + self.rng.between(1, CHOICES.len() as u64 - 1) as usize) % CHOICES.len();
                changed_us = match is_in_lync {
                    true => self.lab.choose_in_lync(self.person, self.choice, &self.recorder).await,
                    false => self.lab.choose_at_centre(self.person, self.choice, &self.recorder).await,
                };
                self.shift.pause(self.rng.between(100, 600)).await;
            }
            self.until_settled(changed_us, if is_in_lync { "in Lync" } else { "in the contact centre" }).await;
        }
    }

    /// Waits until both sides have shown the last change for a while. Records how long one of them did not.
    async fn until_settled(&self, changed_us: u64, side: &str) {
        let user = device(self.person);
        let (mut differs_since, mut agrees_since) = (Some(changed_us), 0);
        loop {
            let (status, presence) = self.lab.shown(self.person).await;
            let now_us = self.recorder.now_us();
            match ((status.as_str(), presence.availability) == CHOICES[self.choice], differs_since) {
                (true, Some(start_us)) => {
                    self.recorder.add(EntryKind::Presence(PresenceSeen::Agreed { user: user.clone(), start_us }));
                    (differs_since, agrees_since) = (None, now_us);
                }
                (true, None) if now_us - agrees_since >= SETTLED_US => return,
                (false, None) => differs_since = Some(now_us),
                (false, Some(start_us)) if now_us - start_us >= LOST_AFTER_US => {
                    let (wanted, LyncPresence { availability, text, .. }) = (CHOICES[self.choice].0, presence);
                    let shows = format!("{status:?} and {availability} {text:?} after {wanted:?} {side}");
                    return self.recorder.add(EntryKind::Presence(PresenceSeen::Lost { user, start_us, shows }));
                }
                _ => {}
            }
            sleep(LOOK).await;
        }
    }
}
