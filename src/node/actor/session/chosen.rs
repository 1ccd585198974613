//! The user of a session has chosen another phone.

use actix::Context;
use lyncpin_proto::machine::directory::Appearance;
use lyncpin_proto::machine::input::Input;
use tracing::info;

use super::SessionActor;
use crate::actor::node::phone_links;
use crate::actor::personal_phone;
use crate::trace::masked;

impl SessionActor {
    /// The record with this key has changed; `None`: any of them.
    pub(super) fn phone_chosen(&mut self, key: Option<&str>, ctx: &mut Context<Self>) {
        let phone_key = personal_phone::key(&self.session.appearance.sip);
        if self.is_over || key.is_some_and(|key| key != phone_key) {
            return;
        }
        if let Some((appearance, link)) = self.chosen_phone() {
            self.step(Input::Chosen { appearance: Box::new(appearance), link }, ctx);
        }
    }

    /// The chosen phone and a link to it. `None`: the session controls it already, or may not.
    fn chosen_phone(&self) -> Option<(Appearance, String)> {
        let present = &self.session.appearance;
        let choice = personal_phone::choice(&self.node.records, &present.sip)?;
        let appearance = self.node.session_config.load().user_index.entry_of(&present.sip, &choice)?;
        if appearance == *present {
            return None;
        }
        let link = if appearance.system == present.system {
            self.session.link.clone()
        } else {
            phone_links::link_of(&self.node, &appearance)?.name.clone()
        };
        Some((appearance, link))
    }

    pub(super) fn phone_changed(&mut self, previous: &Appearance, former_link: &str, ctx: &mut Context<Self>) {
        let Appearance { sip, device, .. } = &self.session.appearance;
        info!(
            session = %self.session.id, user = %sip, device = %masked(device), link = %self.session.link,
            "the user has chosen another phone"
        );
        self.node.counters.count("session", "phone_chosen");
        self.node.tap.meets(&self.session.id, sip, device);
        self.node.routes.phone_changed(&self.session, previous);
        if self.session.link != former_link {
            self.unbind();
            self.bind(ctx);
        } else {
            self.note_link_in_use();
        }
    }
}
