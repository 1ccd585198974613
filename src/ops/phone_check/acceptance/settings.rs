//! Forwarding and do not disturb. The test begins only if both are off, so to restore one means to switch it off.
//!
//! A record exists while one may be on. If the test's node fails meanwhile, any node finds that record.

use std::sync::Arc;
use std::time::Duration;

use lyncpin_cluster::runtime::polls;
use lyncpin_core::people::user_index::Appearance;
use lyncpin_http::Trouble;
use lyncpin_node::store::RecordBody;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::Edit;
use lyncpin_protocol::csta::{FORWARDING_TYPES, Outcome, Service};
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};
use tracing::{error, info};

use super::Acceptance;
use super::phone::{EVENT_TIMEOUT, Phone};
use super::trial::{Break, Trial};

const KEY: &str = RecordType::TestedSetting.prefix();
const READ_EVERY: Duration = Duration::from_millis(250);
const LOOK_EVERY: Duration = Duration::from_secs(5);
/// Until then, the test itself may still be at work.
const RESTORE_AFTER_MS: u64 = 30_000;
/// Later, the setting may be the person's own.
const RESTORE_WITHIN_MS: u64 = 3_600_000;

/// A feature of a phone that the test switches on and off.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Setting {
    Forwarding,
    DoNotDisturb,
}

/// Records that the test changes a phone's setting, so that it can be switched off again.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct TestedSetting {
    phone: Appearance,
    setting: Setting,
    at_ms: u64,
}

impl RecordBody for TestedSetting {
    const KIND: u8 = RecordType::TestedSetting as u8;
}

impl Phone {
    /// The test's calls must reach this phone, and no other.
    pub(super) async fn check_settings(&self) -> Result<(), Trouble> {
        for (setting, state) in
            [(Setting::Forwarding, "forwards its calls"), (Setting::DoNotDisturb, "is not to be disturbed")]
        {
            if self.is_on(setting).await == Ok(true) {
                return Err(Trouble::new(format!("{} {state}", self.name()), "switch that off, or name another phone"));
            }
        }
        Ok(())
    }

    async fn is_on(&self, setting: Setting) -> Result<bool, Trouble> {
        match setting {
            Setting::Forwarding => Ok(!self.immediate_forwardings().await?.is_empty()),
            Setting::DoNotDisturb => match self.query(|device| Service::GetDoNotDisturb { device }).await? {
                Outcome::Failed(failure) => Err(self.refusal(&failure)),
                answer => Ok(answer == Outcome::GetDoNotDisturb { on: true }),
            },
        }
    }

    /// The types of immediate forwarding that are on: for all callers, for external ones, or for internal ones.
    async fn immediate_forwardings(&self) -> Result<Vec<String>, Trouble> {
        match self.query(|device| Service::GetForwarding { device }).await? {
            Outcome::GetForwarding { list } => {
                let types = list.into_iter().filter(|item| item.on).map(|item| item.forwarding_type);
                Ok(types.filter(|kind| kind.starts_with("forwardImm")).collect())
            }
            Outcome::Failed(failure) => Err(self.refusal(&failure)),
            _ => Ok(Vec::new()),
        }
    }

    /// `None` ends each immediate forwarding that is on. Returns the first refusal.
    async fn forward(&self, to: Option<&str>) -> Result<(), Trouble> {
        let mut types = if to.is_some() { Vec::new() } else { self.immediate_forwardings().await.unwrap_or_default() };
        if types.is_empty() {
            types.push(FORWARDING_TYPES[0].to_owned());
        }
        let mut result = Ok(());
        for forwarding_type in types {
            let (device, activate, to) = (self.line(), to.is_some(), to.map(str::to_owned));
            result = result.and(self.does(Service::SetForwarding { device, forwarding_type, activate, to }).await);
        }
        result
    }

    /// `to`: the number for a forwarding. `None` switches either setting off.
    async fn set(&self, setting: Setting, to: Option<&str>) -> Result<(), Trouble> {
        match setting {
            Setting::Forwarding => self.forward(to).await?,
            Setting::DoNotDisturb => {
                self.does(Service::SetDoNotDisturb { device: self.line(), on: to.is_some() }).await?
            }
        }
        let until = Instant::now() + EVENT_TIMEOUT;
        while self.is_on(setting).await? != to.is_some() {
            if Instant::now() > until {
                return Err(Trouble::new(
                    "the command was accepted, but has changed nothing",
                    "see the phone system's log",
                ));
            }
            sleep(READ_EVERY).await;
        }
        Ok(())
    }

    /// The command is sent in any case, because a failed one may still take effect.
    async fn switch_off(&self, setting: Setting) -> Result<(), Trouble> {
        match self.set(setting, None).await {
            Err(trouble) if self.is_on(setting).await != Ok(false) => Err(trouble),
            _ => Ok(()),
        }
    }
}

impl Trial<'_> {
    pub(super) async fn try_setting(&self, name: &str, setting: Setting) -> Result<(), Break> {
        let [first, second, _] = &self.phones;
        // A setting that cannot be read could not be restored.
        if let Err(unreadable) = first.is_on(setting).await {
            return self.step(name, async { Err(unreadable) }).await;
        }
        let tested = TestedSetting { phone: first.entry.clone(), setting, at_ms: self.test.node.clock.now().0 };
        let note = |stored: Option<&TestedSetting>| match stored {
            Some(other) if *other != tested => Err("the setting of another test is not restored yet"),
            _ => Ok(Edit::Put(tested.clone())),
        };
        let noted = self.test.node.records.edit(KEY, note).await;
        noted.map_err(|error| Break::Test(Trouble::new(error.to_string(), "run it again later")))?;
        let tried = self.step(name, first.set(setting, Some(&second.entry.line))).await;
        if let Err(trouble) = first.switch_off(setting).await {
            self.note(name, super::StepResult::Fails, Some(trouble));
            let cause = format!("\"{name}\" may still be on at {}", first.name());
            return Err(Break::Test(Trouble::new(cause, "switch it off at that phone")));
        }
        if tried.is_ok() {
            // The setting was only read back. A dial plan may ignore it.
            self.note(name, super::StepResult::Accepted, None);
        }
        self.test.forget(&tested).await;
        tried
    }
}

impl Acceptance {
    async fn forget(&self, tested: &TestedSetting) {
        let remove =
            |stored: Option<&TestedSetting>| Ok::<_, !>(if stored == Some(tested) { Edit::Remove } else { Edit::Keep });
        // Err: the setting is switched off once more.
        let _ = self.node.records.edit(KEY, remove).await;
    }

    pub(super) async fn restore_after_crashes(self: Arc<Self>) {
        loop {
            polls::pause(LOOK_EVERY).await;
            let Ok(Some(stored)) = self.node.records.load::<TestedSetting>(KEY) else { continue };
            let TestedSetting { phone, setting, at_ms } = &stored.value;
            let age_ms = self.node.clock.now().0.saturating_sub(*at_ms);
            if age_ms < RESTORE_AFTER_MS || self.view.lock().is_running {
                continue;
            }
            if age_ms > RESTORE_WITHIN_MS {
                error!(user = %phone.sip, ?setting, "an acceptance test may have left this setting on; check it at the phone");
            } else if self.restore(phone, *setting).await {
                info!(user = %phone.sip, ?setting, "the setting of an interrupted acceptance test is switched off");
            } else {
                polls::pause(Duration::from_millis(RESTORE_AFTER_MS)).await;
                continue;
            }
            self.forget(&stored.value).await;
        }
    }

    async fn restore(&self, entry: &Appearance, setting: Setting) -> bool {
        let phone = self.phone(entry.clone());
        let is_restored = phone.borrow().await.is_ok() && phone.switch_off(setting).await.is_ok();
        phone.give_back().await;
        is_restored
    }
}
