//! Forwarding, do-not-disturb and messages. Asterisk has neither of the first two: the site's dial plan provides them,
//! and stores them in Asterisk's database under the extension of the user.

use lyncpin_config::{AstDb, SideEffect};
use lyncpin_protocol::csta::{FORWARDING_TYPES, Failure, Features, ForwardItem, Outcome, Service};

use super::{Finish, Plan, Planned, Planner, Step, device_of, is_plain, logged_in_user, setting, state_of};
use crate::asterisk::actions::{read, read_database};
use crate::asterisk::block::Action;
use crate::asterisk::examination::Module;
use crate::asterisk::monitors::Endpoint;
use crate::asterisk::refusal::Refusal;

/// The context in which FreePBX forwards, and its code for a forwarding with a number behind it.
pub(super) const FREEPBX_CONTEXT: &str = "from-internal";
const FREEPBX_FORWARDING: &str = "*720123456789";
/// In `forward_outside`.
const ALL_CONTEXTS: &str = "all";
/// Forwardings that are followed in the search for a loop.
const HOPS_MAX: usize = 8;

/// forwardImmediate, forwardBusy and forwardNoAns with their database families and FreePBX's lamps, if the site has them.
fn kinds(astdb: &AstDb) -> impl Iterator<Item = (&'static str, &str, &'static str)> {
    let families = [(&astdb.always, "CF"), (&astdb.busy, "CFB"), (&astdb.no_answer, "CFU")];
    let kinds = FORWARDING_TYPES.iter().zip(families).map(|(kind, (family, lamp))| (*kind, family.as_str(), lamp));
    kinds.filter(|(_, family, _)| !family.is_empty())
}

fn family_and_lamp<'a>(astdb: &'a AstDb, kind: &str) -> Planned<(&'a str, &'static str)> {
    let supported = kinds(astdb).find(|(candidate, ..)| *candidate == kind);
    let (_, family, lamp) = supported.ok_or_else(Failure::invalid_forwarding_type)?;
    Ok((family, lamp))
}

fn family_of_do_not_disturb(astdb: &AstDb) -> Planned<&str> {
    let family = astdb.do_not_disturb.as_str();
    if family.is_empty() { Err(Failure::service_not_supported().into()) } else { Ok(family) }
}

/// The features of this link: without those that Asterisk lacks, and those without a database family at this site.
pub fn offered(astdb: &AstDb) -> Features {
    let astdb = if astdb.is_auto() { &AstDb::freepbx() } else { astdb };
    let mut missing = vec![
        "singleStepConference",
        "setMessageWaitingIndicator",
        "systemRegister",
        "systemStatus",
        "bridged",
        "callInformation",
        "digitsDialed",
        "digitsGenerated",
        "netwReached",
        "offered",
        "queued",
    ];
    if kinds(astdb).next().is_none() {
        missing.extend(["setForwarding", "getForwarding", "forwarding"]);
    }
    if astdb.do_not_disturb.is_empty() {
        missing.extend(["setDoNotDisturb", "getDoNotDisturb", "doNotDisturb"]);
    }
    Features::standard().without(&missing.join(" "))
}

/// An empty value deletes the key. A missing key counts as deleted.
fn store(family: &str, key: &str, value: &str) -> Step {
    let action = |name| Action::new(name).with("Family", family).with("Key", key);
    Step::Send(vec![if value.is_empty() { action("DBDel") } else { action("DBPut").with("Val", value) }])
}

impl Planner<'_> {
    /// The features of the link, without those that would be refused for every call of this phone.
    pub(super) fn features(&self, device: &str) -> Plan {
        if !is_plain(device) {
            return Err(Failure::invalid_device_id().into());
        }
        self.features_with(device, &self.families(device)?, self.extension(device)?.is_some())
    }

    fn features_with(&self, device: &str, families: &AstDb, has_user: bool) -> Plan {
        let can_pick_up = self.allowed(SideEffect::Answer).and(self.loaded(Module::Pickup)).is_ok();
        let can_mute = self.loaded(Module::Mute).is_ok();
        let obeys =
            || self.contacts(device)?.first().map_or(Ok(true), |phone| self.contact_obeys(device, phone.user_agent));
        let needs = [
            ("answerCall", can_pick_up || obeys()?),
            ("holdCall consultationCall alternateCall", can_mute || obeys()?),
            ("transferCall singleStepTransfer", self.allows_transfer(device)?),
            ("conferenceCall", self.loaded(Module::BridgeAdd).is_ok()),
            ("setForwarding setDoNotDisturb", has_user),
        ];
        let missing: Vec<&str> = needs.into_iter().filter(|(_, is_met)| !is_met).map(|(leaves, _)| leaves).collect();
        let features = offered(families).without(&missing.join(" "));
        Ok((Vec::new(), Finish::Is(Outcome::GetCstaFeatures { features })))
    }

    pub(super) fn endpoint(&self, device: &str) -> Planned<Endpoint> {
        if !is_plain(device) {
            return Err(Failure::invalid_device_id().into());
        }
        let [state, ..] = self.query([state_of(device), setting(device, "callerid"), setting(device, "mailboxes")])?;
        Ok(Endpoint { is_unavailable: Endpoint::is_unavailable(state), ..self.configuration(device)? })
    }

    /// Starts a monitor, and reads only the phone's state and user. `former`: what the link's last connection has read.
    pub fn monitor_again(&self, device: &str, former: &Endpoint) -> Plan {
        let of_user = former.expected_user.as_ref().map(|_| logged_in_user(device));
        let endpoint = match self.request_all([state_of(device)].into_iter().chain(of_user).collect())?[..] {
            [state, ref user @ ..] if !matches!(state, "" | "INVALID") => Endpoint {
                is_former: true,
                is_unavailable: Endpoint::is_unavailable(state),
                is_lent: user.first().map_or(former.is_lent, |user| former.is_lent_to(user)),
                ..former.clone()
            },
            _ => self.endpoint(device)?,
        };
        Ok((Vec::new(), Finish::Monitor(endpoint)))
    }

    /// The endpoint without its state.
    pub fn configuration(&self, device: &str) -> Planned<Endpoint> {
        let [caller_id, _] = self.query([setting(device, "callerid"), setting(device, "mailboxes")])?;
        self.loaded(Module::Endpoint)?;
        // An endpoint without a caller ID has `<unknown>`.
        if caller_id.is_empty() {
            return Err(Failure::invalid_device_id().into());
        }
        let user = self.user_for_monitor(device)?;
        Ok(Endpoint {
            read_at: Some(self.now),
            caller_id: caller_id.to_owned(),
            families: self.families(device)?,
            mailboxes: self.mailboxes(device, user.extension.as_deref())?,
            ..user
        })
    }

    /// Plans a service for which no user waits. `recent`: what the phone's monitor has just read.
    pub fn routine(&self, service: &Service, recent: Option<&Endpoint>) -> Plan {
        let Some(Endpoint { families, extension: Some(extension), mailboxes, .. }) = recent else {
            return self.plan(service);
        };
        match service {
            Service::GetForwarding { .. } => self.read_forwarding(families, || Ok(extension.clone())),
            Service::GetDoNotDisturb { .. } => self.read_do_not_disturb(families, || Ok(extension.clone())),
            Service::GetMessageWaitingIndicator { .. } => self.count_messages(mailboxes),
            Service::GetCstaFeatures { line: Some(device) } => self.features_with(device, families, true),
            _ => self.plan(service),
        }
    }

    pub fn has_forwarding(&self, device: &str) -> Planned<bool> {
        Ok(kinds(&self.families(device)?).next().is_some())
    }

    fn user(&self, device: &str) -> Planned<String> {
        Ok(self.extension(device)?.ok_or_else(Failure::request_incompatible_with_device)?)
    }

    /// Lists of mailboxes: that of the AOR with the phone's name, at which nearly every phone registers. Without such an
    /// AOR, one list for each of the endpoint's AORs.
    fn mailboxes_of_aors(&self, device: &str) -> Planned<Vec<&str>> {
        if self.loaded(Module::Sorcery).is_ok() {
            // Half of the separator remains if the AOR exists. `PJSIP_AOR` would log a warning if it does not.
            let [list] = self.query([read(&format!("AST_SORCERY(res_pjsip,aor,{device},mailboxes,concat,--)"))])?;
            if let Some(list) = list.strip_suffix('-') {
                return Ok(vec![list]);
            }
        }
        let [aors] = self.query([setting(device, "aors")])?;
        self.request_all(aors.split(',').map(|aor| read(&format!("PJSIP_AOR({},mailboxes)", aor.trim()))).collect())
    }

    fn mailboxes(&self, device: &str, extension: Option<&str>) -> Planned<Vec<String>> {
        let [own] = self.query([setting(device, "mailboxes")])?;
        let lists = if own.is_empty() { self.mailboxes_of_aors(device)? } else { vec![own] };
        let mut names: Vec<&str> = lists.iter().flat_map(|list| list.split(',')).map(str::trim).collect();
        names.retain(|name| !name.is_empty());
        if names.is_empty() {
            names.extend(extension);
        }
        Ok(names
            .iter()
            .map(|name| if name.contains('@') { (*name).to_owned() } else { format!("{name}@default") })
            .collect())
    }

    pub(super) fn messages(&self, device: &str) -> Plan {
        self.count_messages(&self.mailboxes(device, self.extension(device)?.as_deref())?)
    }

    fn count_messages(&self, mailboxes: &[String]) -> Plan {
        let count = |mailbox: &String| Action::new("MailboxCount").with("Mailbox", mailbox);
        let counts = self.request_all(mailboxes.iter().map(count).collect())?;
        let on = Some(counts.iter().any(|count| !matches!(*count, "" | "0")));
        Ok((Vec::new(), Finish::Is(Outcome::GetMessageWaitingIndicator { on })))
    }

    /// Sets the device states that lamps and hints show. Their change is also the event that informs all nodes.
    /// FreePBX has one for the user, and one for each of the user's devices.
    fn lamps(&self, lamp: &str, device: &str, extension: &str, state: &str) -> Planned<Step> {
        let mut names = vec![format!("{lamp}{extension}")];
        if self.is_freepbx(device)? {
            let [devices] = self.query([read_database("AMPUSER", &format!("{extension}/device"))])?;
            let devices = devices.split('&').filter(|other| is_plain(other) && *other != device);
            let own = (!self.is_lent(device)?).then_some(device);
            names.extend(devices.chain(own).map(|device| format!("DEV{lamp}{device}")));
        }
        let set = |name: &String| {
            Action::new("Setvar").with("Variable", &format!("DEVICE_STATE(Custom:{name})")).with("Value", state)
        };
        Ok(Step::Try(names.iter().map(set).collect()))
    }

    /// The dial plan forwards with its own rights, and a context may bar a number by an extension. So only the site can
    /// decide this, unless the phone can set the same forwarding itself.
    fn may_forward_outside(&self, device: &str) -> Planned<bool> {
        let (context, allowed) = (self.context(device)?, &self.link.forward_outside);
        if !allowed.is_empty() {
            return Ok(allowed.iter().any(|allowed| allowed == ALL_CONTEXTS || allowed == context));
        }
        Ok(context == FREEPBX_CONTEXT
            && self.is_freepbx(device)?
            && !self.is_for_emergencies(device)?
            && self.may_dial(device, FREEPBX_FORWARDING)?)
    }

    /// Whether a call to this number reaches the extension, also by the forwardings of all calls in this family.
    fn leads_to(&self, number: &str, extension: &str, family: &str) -> Planned<bool> {
        let mut number = number;
        for _ in 0..HOPS_MAX {
            if number == extension || number.is_empty() || family.is_empty() {
                break;
            }
            [number] = self.query([read_database(family, number)])?;
        }
        Ok(number == extension)
    }

    /// `to`: `None` switches the forwarding off.
    pub(super) fn set_forwarding(&self, device: &str, kind: &str, to: Option<&str>) -> Plan {
        let families = self.families(device)?;
        family_and_lamp(&families, kind)?;
        let extension = self.user(device)?;
        if let Some(to) = to {
            if !self.may_forward_to(device, to)? || self.leads_to(to, &extension, &families.always)? {
                return Err(Failure::invalid_forwarding_destination().into());
            }
            if !self.is_colleague(to)? && !self.may_forward_outside(device)? {
                return Err(Refusal::outside_forwarding(self.link.forward_outside.is_empty()).into());
            }
        }
        self.store_forwarding(device, extension, kind, to)
    }

    /// Repeats a change that the user with this extension has made at another server, which has checked it. Any other
    /// service is planned as usual.
    pub fn copy(&self, service: &Service, extension: &str) -> Plan {
        let ((steps, finish), outcome) = match service {
            Service::SetForwarding { device, forwarding_type, activate, to } => {
                let to = to.as_deref().filter(|_| *activate);
                (self.store_forwarding(device, extension.to_owned(), forwarding_type, to)?, Outcome::SetForwarding)
            }
            Service::SetDoNotDisturb { device, on } => {
                (self.store_do_not_disturb(device, extension.to_owned(), *on)?, Outcome::SetDoNotDisturb)
            }
            _ => return self.plan(service),
        };
        // The phone's monitor must not report the setting of another user.
        let is_own_phone = self.extension(device_of(service))?.as_deref() == Some(extension);
        Ok((steps, if is_own_phone { finish } else { Finish::Is(outcome) }))
    }

    fn store_forwarding(&self, device: &str, extension: String, kind: &str, to: Option<&str>) -> Plan {
        let families = self.families(device)?;
        let (family, lamp) = family_and_lamp(&families, kind)?;
        let lamps = self.lamps(lamp, device, &extension, if to.is_some() { "BUSY" } else { "NOT_INUSE" })?;
        let to = to.unwrap_or_default().to_owned();
        let steps = vec![store(family, &extension, &to), lamps];
        Ok((steps, Finish::Forwarded { extension, forwarding_type: kind.to_owned(), to }))
    }

    pub(super) fn forwarding(&self, device: &str) -> Plan {
        self.read_forwarding(&self.families(device)?, || self.user(device))
    }

    fn read_forwarding(&self, families: &AstDb, user: impl FnOnce() -> Planned<String>) -> Plan {
        let kinds: Vec<_> = kinds(families).collect();
        if kinds.is_empty() {
            return Err(Failure::service_not_supported().into());
        }
        let extension = user()?;
        let numbers =
            self.request_all(kinds.iter().map(|(_, family, _)| read_database(family, &extension)).collect())?;
        let item = |((kind, ..), number): (&(&str, _, _), &str)| ForwardItem {
            forwarding_type: (*kind).to_owned(),
            on: !number.is_empty(),
            to: Some(number.to_owned()).filter(|number| !number.is_empty()),
        };
        let list = kinds.iter().zip(numbers).map(item).collect();
        Ok((Vec::new(), Finish::ForUser(extension, Outcome::GetForwarding { list })))
    }

    pub(super) fn set_do_not_disturb(&self, device: &str, on: bool) -> Plan {
        family_of_do_not_disturb(&self.families(device)?)?;
        self.store_do_not_disturb(device, self.user(device)?, on)
    }

    fn store_do_not_disturb(&self, device: &str, extension: String, on: bool) -> Plan {
        let families = self.families(device)?;
        let family = family_of_do_not_disturb(&families)?;
        // The lamp is part of the phone's hint. With NOT_INUSE, an unplugged phone would count as free.
        let lamps = self.lamps("DND", device, &extension, if on { "BUSY" } else { "UNAVAILABLE" })?;
        let steps = vec![store(family, &extension, if on { "YES" } else { "" }), lamps];
        Ok((steps, Finish::ForUser(extension, Outcome::SetDoNotDisturb)))
    }

    pub(super) fn do_not_disturb(&self, device: &str) -> Plan {
        self.read_do_not_disturb(&self.families(device)?, || self.user(device))
    }

    fn read_do_not_disturb(&self, families: &AstDb, user: impl FnOnce() -> Planned<String>) -> Plan {
        let (family, extension) = (family_of_do_not_disturb(families)?, user()?);
        let [value] = self.query([read_database(family, &extension)])?;
        let on = !matches!(value, "" | "0");
        Ok((Vec::new(), Finish::ForUser(extension, Outcome::GetDoNotDisturb { on })))
    }
}
