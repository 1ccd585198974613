//! The link's password: a changed one is used without a restart, and a rest after a refusal can be ended.

use std::time::Duration;

use actix::prelude::*;
use lyncpin_config::Secret;
use lyncpin_core::link::Input;
use lyncpin_cti as cti;

use super::LinkActor;
use crate::clock::utc;

/// Interval at which a resting link reads its password.
const READ_EVERY: Duration = Duration::from_secs(1);

impl LinkActor {
    /// `password`: the one that the driver has. `links`: those of this node that lead to the same phone system.
    pub fn with_password(mut self, password: Secret, links: usize) -> Self {
        if self.config.password().is_some() {
            self.machine.use_password(links);
        }
        Self { password: Some(password), ..self }
    }

    /// Reads the password again, while there is no connection. Returns whether it has changed. If it cannot be
    /// read, the former one stays in use.
    pub(super) fn renew_password(&mut self) -> bool {
        let Some(in_use) = &mut self.password else { return false };
        let Some(source) = self.config.password() else { return false };
        let Ok(new) = source.load() else { return false };
        if new == *in_use {
            return false;
        }

        tracing::info!(link = %self.config.name, "the password has changed; the link uses the new one");
        if cti::driver_has_password(&self.config) {
            self.driver = cti::driver(&self.config, &new);
        }
        *in_use = new;
        true
    }

    /// Why the link is down. During a rest, also until when.
    pub(super) fn last_error(&self) -> Option<String> {
        let error = self.machine.last_down_reason()?;
        match self.rest() {
            Some(rest) => Some(format!("{error}; {rest}")),
            None => Some(error.to_string()),
        }
    }

    /// Describes the pause after a refused password. `None`: there is none, or the link only runs for one check.
    fn rest(&self) -> Option<String> {
        let (Some(until), Some(_)) = (self.machine.rests_until(), &self.password) else { return None };
        Some(format!(
            "the link rests until {} UTC, so that its account is not locked; \
             a changed password_file or `lyncpin ctl reload` ends the rest",
            utc(until.0)
        ))
    }

    /// The link has gone down.
    pub(super) fn begin_rest(&self, ctx: &mut Context<Self>) {
        if let Some(rest) = self.rest() {
            tracing::warn!(link = %self.config.name, "{rest}");
            Self::watch_password(self.machine.generation(), ctx);
        }
    }

    fn watch_password(generation: u64, ctx: &mut Context<Self>) {
        ctx.run_later(READ_EVERY, move |link, ctx| {
            if link.machine.generation() != generation || link.machine.rests_until().is_none() {
                return;
            }
            if link.renew_password() {
                link.step(Input::Start, ctx);
            } else {
                Self::watch_password(generation, ctx);
            }
        });
    }

    pub(super) fn retry_passwords(&mut self, ctx: &mut Context<Self>) {
        self.connector.forget_refusals();
        if self.machine.rests_until().is_some() {
            self.decide(Input::Start, ctx);
        }
    }
}
