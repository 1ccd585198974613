//! GetCSTAFeatures: the features of the gateway, without those that the PBX or the user's phone lacks.

use super::request::{reply, xml};
use super::{Context, Session, Waiting};
use crate::csta::{Features, Outcome, Payload, Service};
use crate::machine::effect::Effect;
use crate::machine::transaction::{AnswerBody, OpenRequest};
use crate::sip::reason_of;

impl Session {
    /// `by_phone`: the PBX reports the features of a single phone.
    pub fn set_features_by_phone(&mut self, by_phone: bool) {
        self.pbx.has_features_by_phone = by_phone;
    }

    pub(super) fn serve_features(&mut self, cx: Context<'_>, request: Waiting, effects: &mut Vec<Effect>) {
        if self.pbx.has_features_by_phone && !self.pbx.is_down() && cx.now < request.until {
            let service = Service::GetCstaFeatures { line: Some(cx.config.device_id(&self.appearance)) };
            self.put_to_pbx(cx, Waiting { service, ..request }, effects);
        } else {
            self.answer_features(cx, &request.open, &request.namespace, None, effects);
        }
    }

    /// Without the features of the phone, those of its link apply. A refusal would end the client's sign-in.
    pub(super) fn answer_features(
        &mut self,
        cx: Context<'_>,
        open: &OpenRequest,
        namespace: &str,
        of_phone: Option<&Features>,
        effects: &mut Vec<Effect>,
    ) {
        let offered = of_phone.or(self.pbx.features());
        let lacking = offered.map(|offered| cx.config.features.lacking(offered)).unwrap_or_default();
        let body = features_body(cx, namespace, &lacking);
        let response = self.dialog.answer(open, 200, reason_of(200), cx.config, Some(&body));
        self.remember(open, 200, AnswerBody::Features { namespace: namespace.to_owned(), lacking });
        effects.push(reply(open, response));
    }
}

/// `lacking`: features of the gateway that the PBX does not offer.
pub(super) fn features_body(cx: Context<'_>, namespace: &str, lacking: &str) -> String {
    let features = cx.config.features.without(lacking);
    xml(&Payload::Outcome(Outcome::GetCstaFeatures { features }), namespace)
}
