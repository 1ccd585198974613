//! Calls that ring at idle phones and end again, as fast as possible. They cause events for
//! otherwise idle sessions.

use std::collections::VecDeque;

use lyncpin_lab::pbx::{Reply, Request};

use super::site::Site;

/// New calls in each step, and the maximum number of calls that ring at the same time.
const CALLS: usize = 3;
const RINGING_MAX: usize = 12;

#[derive(Default)]
pub struct Storm {
    /// Calls that ring now: device and call.
    ringing: VecDeque<(String, String)>,
    pub calls: usize,
}

impl Storm {
    /// Starts some more calls, and ends the oldest ones.
    pub async fn go_on(&mut self, site: &Site) {
        for _ in 0..CALLS {
            let device = site.idle_device(self.calls);
            self.calls += 1;
            let from = Some(format!("+1425888{:04}", self.calls % 10_000));
            if let Reply::Call { call } = site.pbx.control(Request::Ring { device: device.clone(), from }).await {
                self.ringing.push_back((device, call));
            }
        }
        self.end_all_but(site, RINGING_MAX).await;
    }

    pub async fn end_all_but(&mut self, site: &Site, count: usize) {
        while self.ringing.len() > count
            && let Some((device, call)) = self.ringing.pop_front()
        {
            // It may have ended by itself.
            site.pbx.control(Request::Hangup { device, call: Some(call) }).await;
        }
    }
}
