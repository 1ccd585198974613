//! The user has chosen another phone. The dialog stays, and the client sees the calls of the new phone.

use super::super::{Context, Session};
use super::View;
use crate::csta::Service;
use crate::machine::appearance::Appearance;
use crate::machine::call::Calls;
use crate::machine::effect::Effect;
use crate::machine::reconcile::reconcile;

impl Session {
    /// `link`: that of the new phone's system.
    pub(in crate::machine::session) fn on_chosen(
        &mut self,
        cx: Context<'_>,
        appearance: Appearance,
        link: String,
        effects: &mut Vec<Effect>,
    ) {
        if appearance == self.appearance && link == self.link {
            return;
        }
        // No snapshot of the new phone shows whether the former one has carried out its open commands.
        for pending in &mut self.pending_commands {
            pending.is_unresolved = true;
        }
        self.resolve_without_snapshot(cx, effects);

        for event in reconcile(&self.line, &self.calls, &Calls::default()) {
            self.report(cx, event, effects);
        }

        self.calls = Calls::default();
        self.pbx_call_ids.clear();
        self.pbx.forget_events();
        self.pbx.begun.clear();
        self.pbx.again = false;
        self.pbx.may_lack_settings = true;
        self.monitor_refusal = None;
        if let Some(xref) = self.pbx.xref.take() {
            let request_id = self.invoke(cx, Service::MonitorStop { xref }, effects);
            self.pbx.stopping = Some(request_id);
        }

        let previous = Box::new(std::mem::replace(&mut self.appearance, appearance));
        let former_link = std::mem::replace(&mut self.link, link);
        let is_same_link = former_link == self.link;
        effects.push(Effect::PhoneChanged { former: previous, former_link });
        if !is_same_link {
            // The new link reports whether it is up.
            self.pbx.view = View::Unknown;
        } else if self.pbx.is_ready() && !self.monitors.is_empty() {
            self.start_sync(cx, effects);
        }
        self.flush_events(cx, effects);
    }
}
