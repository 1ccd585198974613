//! Emergency calls. No limit refuses one, and no timer of the gateway ends one: only a party does.

use lyncpin_core::numbers::tel::Tel;
use lyncpin_protocol::sip::{Message, Uri};

use super::step::Step;
use super::{Call, Settings, begins_call};

/// The timers apply again after this time. Otherwise a call whose parties have both vanished would keep its record.
const EXEMPT_MS: u64 = 2 * 3_600_000;

/// The digits to dial, if the called number is an emergency number of the site's country, or a listed one. It may follow
/// the access code for an outside line, a plus, or the site's country code: Lync's dial plans make all of these.
pub(super) fn number(user: &str, settings: &Settings) -> Option<String> {
    let tel = Tel::parse(&format!("tel:{user}")).ok()?;
    let (plan, listed) = (&settings.session_config.dial_plan, &settings.trunk.emergency_numbers);
    let is_listed = |digits: &str| listed.iter().any(|emergency| emergency == digits);
    let is_dialled = |digits: &&str| {
        plan.is_emergency(digits)
            || is_listed(digits)
            || digits.strip_prefix(plan.outside_line()).is_some_and(is_listed)
    };
    let global = tel.number.strip_prefix('+');
    let national =
        global.zip(plan.settings().country_code.as_deref()).and_then(|(digits, country)| digits.strip_prefix(country));
    [Some(global.unwrap_or(&tel.number)), national].into_iter().flatten().find(is_dialled).map(str::to_owned)
}

/// Whether an INVITE for `uri` is an emergency call: by its number, or because Lync marks it (MS-SIPRE §2.2.23).
pub(super) fn is_emergency(invite: &Message, uri: &Uri, settings: &Settings) -> bool {
    invite.headers.has_token("Priority", "emergency") || number(&uri.user, settings).is_some()
}

pub(crate) fn begins_emergency_call(message: &Message, settings: &Settings) -> bool {
    let uri = || Uri::parse(message.request_uri().unwrap_or_default());
    begins_call(message) && uri().is_ok_and(|uri| is_emergency(message, &uri, settings))
}

impl Call {
    /// Whether this is an emergency call whose parties cannot talk, or keep talking, without a further message.
    pub(crate) fn is_emergency_in_set_up(&self) -> bool {
        self.emergency_until.is_some() && (self.is_in_set_up() || self.legs.iter().any(|leg| leg.owes_ack.is_some()))
    }
}

impl Step<'_> {
    /// Marks the call if it is an emergency call. A redirection or a transfer can make it one.
    pub fn recognise_emergency(&mut self) {
        let Some(setup) = self.call.setup.as_mut() else { return };
        if Uri::parse(&setup.requested_uri).is_ok_and(|uri| is_emergency(&setup.invite, &uri, self.at.settings)) {
            let until = *self.call.emergency_until.get_or_insert(self.at.now.after_ms(EXEMPT_MS));
            setup.rings_until = setup.rings_until.max(until);
        }
    }

    pub fn is_emergency(&self) -> bool {
        self.call.emergency_until.is_some_and(|until| self.now() < until)
    }
}
