//! Finds the form in which a phone system reports callers: from an administrator's test call, and from daily calls.
//!
//! Digits alone cannot prove a form, because they are often another valid number in a wrong one. So the test compares
//! them with the number that the administrator has typed. It reveals no other caller, and sends no command to the call.

use std::sync::Arc;
use std::time::Duration;

use lyncpin_config::{CallerNumbers, Cti};
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_core::numbers::dial_plan::{DialPlan, Origin};
use lyncpin_core::numbers::party::Party;
use lyncpin_core::numbers::tel::Tel;
use lyncpin_core::numbers::written_number::WrittenNumber;
use lyncpin_http::{ApiError, Trouble};
use lyncpin_node::actor::node::links::{LinkEntry, LinkMail};
use lyncpin_node::actor::node::recent_callers::{Misfits, ringing_caller};
use lyncpin_protocol::csta::{Event, Failure};
use serde::Serialize;
use utoipa::ToSchema;

use super::conversation::{self, Conversation};
use super::phone_systems::refused;
use super::{PhoneCheck, TestRefusal};

/// A load balancer usually ends a request after a minute.
const CALL_TIMEOUT: Duration = Duration::from_secs(50);
/// The test call is recognised by this many final digits, because forms differ only in their prefixes.
const COMPARED_DIGITS: usize = 6;

/// How the phone system has reported a test call, and how the dial plan in use reads it.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct CallerTestView {
    /// The typed number in E.164.
    number: String,
    /// The caller ID from the phone system.
    reported: String,
    /// What users see, as a `tel:` URI.
    shown: String,
    /// Users see the typed number.
    is_right: bool,
    /// The value of `caller_numbers` that is in effect.
    stated: &'static str,
    /// The values of `caller_numbers` that fit this call. With several, the call cannot tell them apart.
    fitting: Vec<&'static str>,
}

impl PhoneCheck {
    /// Waits until `phone` rings for a call from the outside number `typed`.
    pub(super) async fn test_caller(&self, link: &str, phone: String, typed: &str) -> Result<CallerTestView, ApiError> {
        let (config, _) = self.link_tests.link(link)?;
        let session_config = self.node.session_config.load_full();
        let numbers = session_config.numbers(link);
        let expected = to_e164(numbers.plan, typed).map_err(ApiError::refused)?;
        let ending = expected.number[expected.number.len() - COMPARED_DIGITS..].to_owned();
        let running = self.link_tests.running(link);
        let waiting = self.link_tests.exclusively(move || wait_for_caller(config, running, phone, ending));
        let (party, reported) = waiting.await?.map_err(refused)?;

        let shown = numbers.shown_from(&party, Origin::Caller);
        let fitting = numbers.plan.forms_of_caller(&reported, &expected);
        Ok(CallerTestView {
            is_right: Tel::parse(&shown).is_ok_and(|tel| tel.number == expected.number),
            number: expected.number,
            reported: reported.number,
            shown,
            stated: numbers.plan.caller_numbers().keyword(),
            fitting: fitting.into_iter().map(CallerNumbers::keyword).collect(),
        })
    }

    /// `None`: the callers of this link's phone system fit the dial plan.
    pub(super) fn caller_form_alert(&self, link: &LinkEntry) -> Option<Alert> {
        let Misfits { count, total, suggested } = self.node.recent_callers.misfits(link.system.as_deref())?;
        let stated = self.node.session_config.load().numbers(&link.name).plan.caller_numbers();
        let problem = match stated {
            CallerNumbers::Unknown => "are not in national format, and the dial plan states no other form".to_owned(),
            _ => format!("are not {}, as the dial plan states", describe(stated)),
        };
        let suggestion = if suggested.is_empty() {
            "no other form fits them, so check the country and the outside line".to_owned()
        } else {
            let forms: Vec<&str> = suggested.into_iter().map(describe).collect();
            format!("they seem to be {}", forms.join(" or "))
        };
        let message = format!(
            "{count} of the last {total} callers at {} {problem}. So callers with several readings are uncertain: \
                 the phone page asks before a call-back, and Lync cannot call them",
            link.name
        );
        let remedy = format!(
            "{suggestion}. Find the form with a test call (docs/phone-systems/dial-plan.md#callers), or set \
                 caller_numbers in [dial_plan]"
        );
        Some(Alert::new(AlertKind::CallerNumbers, message, remedy))
    }
}

/// Completes "callers are …", with the words of the admin page.
fn describe(form: CallerNumbers) -> &'static str {
    match form {
        CallerNumbers::Unknown => "in an unknown form",
        CallerNumbers::National => "in national format",
        CallerNumbers::WithOutsideLine => "reported with the outside line",
        CallerNumbers::WithoutPlus => "in E.164 without the plus",
        CallerNumbers::WithoutNationalPrefix => "reported without the national prefix",
    }
}

/// The result has more than [`COMPARED_DIGITS`] characters.
fn to_e164(plan: &DialPlan, typed: &str) -> Result<Tel, TestRefusal> {
    if plan.settings().country_code.is_none() {
        return Err(TestRefusal::NoCountry);
    }
    let mut tel = WrittenNumber::read(typed).map_err(|_| TestRefusal::NotE164)?.tel;
    if !tel.is_global() {
        tel = Tel::parse(&plan.shown_from(&tel, Origin::Written, "").number).map_err(|_| TestRefusal::NotE164)?;
    }
    if !tel.is_global() || tel.number.len() <= COMPARED_DIGITS {
        return Err(TestRefusal::NotE164);
    }
    Ok(tel)
}

/// The first caller of `phone` whose number has this ending: as the driver has named it, and parsed.
async fn wait_for_caller(
    link: Cti,
    running: Option<Arc<LinkMail>>,
    phone: String,
    ending: String,
) -> Result<(String, Tel), Trouble> {
    let mut conversation = Conversation::over(&link, running).await?;
    let caller = match conversation.monitor(&phone).await {
        Ok(_) => Ok(conversation.event(CALL_TIMEOUT, |event| caller_with_ending(event, &ending)).await),
        Err(error) => Err(error),
    };
    conversation.end().await;
    match caller {
        Ok(Some(caller)) => Ok(caller),
        Ok(None) => Err(Trouble::new(
            format!("the phone system has reported no call from that number at {phone}"),
            "check the number and that your mobile does not withhold it, and call only after the test has begun",
        )),
        Err(conversation::ServiceError::Refused(failure)) if failure == Failure::object_monitor_limit_exceeded() => {
            Err(Trouble::new(
                format!("the phone system allows no further monitor of {phone}"),
                "open the admin page of the other node, or name another phone",
            ))
        }
        Err(error) => Err(error.trouble(&phone)),
    }
}

fn caller_with_ending(event: &Event, ending: &str) -> Option<(String, Tel)> {
    let party = ringing_caller(&event.body)?;
    let tel = Tel::of_device(Party::parse(party, Origin::Caller).device).ok()?;
    if !tel.number.ends_with(ending) {
        return None;
    }
    Some((party.to_owned(), tel))
}
