//! Transfer, deflection, conference.
//!
//! Only the user's direct neighbours are moved, also if they are halves of Local pairs. Everything behind them, such
//! as a queue or a recording, continues as after a transfer with the phone's own key.

use lyncpin_config::SideEffect;
use lyncpin_core::numbers::dial_plan::Origin;
use lyncpin_protocol::csta::{ConnectionId, Failure, LocalState, Outcome};

use super::features::FREEPBX_CONTEXT;
use super::{Finish, Goal, Plan, Planned, Planner, Step, Steps, end, setting};
use crate::asterisk::actions::{NO_MODULE, NORMAL_CLEARING, RECORDING, bridge, check_module, hang_up, read_on, set_on};
use crate::asterisk::block::Action;
use crate::asterisk::channel::{Channel, ChannelId, DialState};
use crate::asterisk::channels::BridgeKind;
use crate::asterisk::dial_plan::joining_pair;
use crate::asterisk::examination::Module;
use crate::asterisk::job::FREE_AFTER_MS;
use crate::asterisk::originated::{hold_id, join_id, second_half};
use crate::asterisk::party::marked;
use crate::asterisk::refusal::Refusal;
use crate::asterisk::report::rows;
use crate::asterisk::route::ANSWERED_ELSEWHERE;
use crate::asterisk::view::Leg;
use crate::asterisk::whole_calls::GROUP_CHANNEL;

/// An application that answers a longer number may be the announcement or the PIN prompt of an outside route.
const INSIDE_KEYS_MAX: usize = 6;

/// One of the two calls that are joined.
struct Side<'a> {
    leg: Leg,
    local: &'a Channel,
    stand_in: &'a Channel,
    /// The other channels in the stand-in's bridge. Empty if it rings, waits, or is in a room.
    peers: Vec<&'a Channel>,
}

impl<'a> Planner<'a> {
    fn side(&self, call: &ConnectionId, failure: fn() -> Failure) -> Planned<Side<'a>> {
        let (leg, channel) = self.leg(call)?;
        let has_failed = leg.call.parties.values().any(|state| *state == LocalState::Fail);
        if !matches!(leg.call.local, LocalState::Connected | LocalState::Hold) || has_failed {
            return Err(failure().into());
        }
        self.settled(channel)?;
        let stand_in = self.channels.stand_in(channel);
        let hold_channel = hold_id(&channel.id);
        let is_call = self.channels.bridge_kind(stand_in) == Some(BridgeKind::Call);
        let peers = self.channels.bridged_with(stand_in).filter(|peer| is_call && *peer.id != hold_channel).collect();
        Ok(Side { leg, local: channel, stand_in, peers })
    }

    /// Two calls that lead to each other cannot be joined: that would close a loop.
    fn sides(&self, held: &ConnectionId, active: &ConnectionId) -> Planned<(Side<'a>, Side<'a>)> {
        let first = self.side(held, Failure::invalid_held_connection_state)?;
        let second = self.side(active, Failure::invalid_active_connection_state)?;
        if held.call == active.call || self.channels.are_connected(first.local, second.local) {
            return Err(Failure::request_incompatible_with_connection().into());
        }
        Ok((first, second))
    }

    pub(super) fn transfer(&self, held: &ConnectionId, active: &ConnectionId) -> Plan {
        let (first, second) = self.sides(held, active)?;
        self.may_transfer(&held.device)?;
        let steps = match (&first.peers[..], &second.peers[..]) {
            (_, []) => self.send_again(&first, &second, &held.device)?,
            ([], _) => self.send_again(&second, &first, &held.device)?,
            (one, other) => {
                self.may_leave(first.local)?;
                self.may_leave(second.local)?;
                let join = if let ([one], [other]) = (one, other) {
                    self.connect(one, other)?
                } else {
                    self.join(second.local, first.stand_in)?
                };
                [join, end([first.local, second.local], NORMAL_CLEARING)].concat()
            }
        };

        let parties = first.leg.call.parties.keys().chain(second.leg.call.parties.keys());
        let parties: Vec<&str> = parties.map(String::as_str).collect();
        let transferred = ConnectionId::new(active.call.as_str(), parties.last().copied().unwrap_or_default());
        let connections = rows(&active.call, parties.into_iter());
        Ok((steps, Finish::Is(Outcome::TransferCall { transferred, connections })))
    }

    /// Asterisk checks `allow_transfer` for a phone's REFER, but not for a manager's action.
    pub(super) fn allows_transfer(&self, device: &str) -> Planned<bool> {
        Ok(self.query([setting(device, "allow_transfer")])? != ["false"])
    }

    fn may_transfer(&self, device: &str) -> Planned<()> {
        if self.allows_transfer(device)? { Ok(()) } else { Err(Failure::request_incompatible_with_device().into()) }
    }

    /// Transfers to a number that still rings, or that an application has answered. No action can put the caller into
    /// the running `Dial` or `Queue`. So that call ends, and the caller is sent to the same number: ring time,
    /// voicemail and fallbacks apply as for any call.
    fn send_again(&self, caller: &Side<'a>, target: &Side<'a>, device: &str) -> Steps {
        let Some(number) = self.channels.number_dialled(target.stand_in) else {
            return Err(Failure::request_incompatible_with_connection().into());
        };
        if !self.stays_inside(target, &number) || caller.peers.is_empty() {
            return Err(Failure::request_incompatible_with_connection().into());
        }

        let send = self.send_to(caller, self.context(device)?, &number)?;
        let held = ConnectionId::new(&*caller.local.call, device);
        let mut steps = [vec![Step::ResumeOnFailure(held)], end([target.local], ANSWERED_ELSEWHERE)].concat();
        let ringing = self.channels.ringing_for(target.stand_in);
        for phone in &ringing {
            steps.push(Step::Until(Goal::Ended(phone.id.clone())));
        }
        if !ringing.is_empty() {
            steps.push(Step::Pause(FREE_AFTER_MS));
        }

        let (Some(space), [peer]) = (&target.stand_in.parking_space, &caller.peers[..]) else {
            return Ok([steps, send].concat());
        };
        // The user has heard the number of this parking space. The wish for it must not outlast the transfer.
        let wish = |space: &str| vec![set_on(&peer.id, "PARKINGEXTEN", space)];
        let before = vec![Step::OnFailure(wish("")), Step::Send(wish(space))];
        let after = vec![Step::AwaitPhone(Goal::Bridged(peer.id.clone()), Ok(Vec::new())), Step::Try(wish(""))];
        Ok([steps, before, send, after].concat())
    }

    /// Whether this call has reached only phones or an application. An outside line must not be dialled again: the
    /// provider would get a second call in the caller's name, and a route for the staff would drop the caller.
    fn stays_inside(&self, target: &Side<'a>, number: &str) -> bool {
        let ringing = self.channels.ringing_for(target.stand_in);
        if ringing.is_empty() {
            target.stand_in.bridge.is_some() || (target.leg.was_answered && number.len() <= INSIDE_KEYS_MAX)
        } else {
            !ringing.iter().any(|called| called.is_called_line())
        }
    }

    fn send_to(&self, side: &Side<'a>, context: &str, number: &str) -> Steps {
        let Some(peer) = side.peers.first() else { return Err(Failure::request_incompatible_with_connection().into()) };
        if !self.takes_caller(context, number, peer)? {
            return Err(Failure::invalid_destination().into());
        }
        let transfer = Action::new("BlindTransfer")
            .with("Channel", &side.stand_in.id)
            .with("Context", context)
            .with("Exten", number);
        let sent = Step::Sent(side.local.call.to_string(), number.to_owned());
        // Asterisk parks a caller only after its response, and drops the caller if the user's channel has ended.
        let parted = Step::Until(Goal::Parted(side.stand_in.id.clone(), peer.id.clone()));
        let steps = vec![Step::Send(vec![transfer]), sent, parted];
        // With the channel that plays the music, Asterisk would transfer the call as a conference.
        Ok([self.release(side.local), steps, end([side.local], NORMAL_CLEARING)].concat())
    }

    pub(super) fn single_step_transfer(&self, active: &ConnectionId, to: &str) -> Plan {
        let side = self.side(active, Failure::invalid_active_connection_state)?;
        self.may_transfer(&active.device)?;
        let steps = self.send_to(&side, self.context_of_call(side.local, "TRANSFER_CONTEXT")?, to)?;
        let target = marked(to, Origin::Called);
        let transferred = ConnectionId::new(active.call.as_str(), target.as_str());
        let connections = rows(&active.call, side.leg.call.parties.keys().map(String::as_str).chain([target.as_str()]));
        Ok((steps, Finish::Is(Outcome::SingleStepTransferCall { transferred, connections })))
    }

    /// Redirects the channel that calls the phone. To redirect the ringing phone would answer the call.
    pub(super) fn deflect(&self, call: &ConnectionId, to: &str) -> Steps {
        let (leg, channel) = self.leg(call)?;
        if leg.call.local != LocalState::Alerting || !channel.dial_is(DialState::Pending) {
            return Err(Failure::invalid_connection_state().into());
        }
        let Some(caller) = self.channels.caller_of(channel) else {
            return Err(Failure::invalid_connection_state().into());
        };

        let [application, group_channel] =
            self.query([read_on(&caller.id, "CHANNEL(appname)"), read_on(&caller.id, GROUP_CHANNEL)])?;
        // A queue logs the caller as lost. In a ring group, the other phones only stop ringing.
        if application.eq_ignore_ascii_case("Queue") {
            self.allowed(SideEffect::Redirect)?;
        }

        // A group of FreePBX bars mailboxes, and may bar forwarding, until a member answers. This call leaves the group,
        // so it is sent on as after an answer (`macro-auto-blkvm`).
        let leaves_group = *group_channel == *caller.name;
        let mut actions = Vec::new();
        if leaves_group {
            let lifted = [("SHARED(BLKVM)", ""), ("CFIGNORE", ""), ("FORWARD_CONTEXT", FREEPBX_CONTEXT)];
            actions.extend(lifted.map(|(variable, value)| set_on(&caller.id, variable, value)));
        }
        let context =
            self.context_of_call(channel, if leaves_group { "TRANSFER_CONTEXT" } else { "FORWARD_CONTEXT" })?;
        if !self.takes_caller(context, to, caller)? {
            return Err(Failure::invalid_destination().into());
        }

        let redirect = Action::new("Redirect").with("Channel", &caller.id).with("Context", context).with("Exten", to);
        let sent = Step::Sent(call.call.clone(), to.to_owned());
        // As after the phone's own forwarding. A provider and a mailbox identify the user by it.
        if let Some(user) = self.extension(&call.device)? {
            actions.push(set_on(&caller.id, "CALLERID(rdnis)", &user));
        }
        actions.push(redirect.with("Priority", "1"));
        Ok(vec![Step::Send(actions), sent, Step::Until(Goal::Ended(channel.id.clone()))])
    }

    /// Connects the two bridges. The phone keeps the active call, or the held one if only that is recorded.
    pub(super) fn conference(&self, held: &ConnectionId, active: &ConnectionId) -> Plan {
        let (first, second) = self.sides(held, active)?;
        if second.leg.call.local != LocalState::Connected || !second.leg.was_answered {
            return Err(Failure::invalid_active_connection_state().into());
        }
        if first.peers.is_empty() || second.peers.is_empty() {
            return Err(Failure::request_incompatible_with_connection().into());
        }

        // One of the phone's channels ends, and its recording with it.
        let [held_file, active_file] =
            self.query([first.stand_in, second.stand_in].map(|channel| read_on(&channel.id, RECORDING)))?;
        let (mut conference, mut stays, mut ends) = (active, &second, &first);
        let mut steps = Vec::new();
        if !held_file.is_empty() && active_file.is_empty() {
            if self.can_resume_in_place(first.local)? {
                steps = [self.hold(active)?, self.retrieve(held, false)?].concat();
                (conference, stays, ends) = (held, &first, &second);
            } else {
                self.allowed(SideEffect::Transfer)?;
            }
        }
        self.may_leave(ends.local)?;

        steps.extend(self.join(stays.local, ends.stand_in)?);
        steps.extend(end([ends.local], NORMAL_CLEARING));
        let parties = first.leg.call.parties.keys().chain(second.leg.call.parties.keys()).map(String::as_str);
        let connections = rows(&conference.call, std::iter::once(&*active.device).chain(parties));
        Ok((steps, Finish::Is(Outcome::ConferenceCall { conference: conference.clone(), connections })))
    }

    /// Whether a held call keeps this channel when it is resumed.
    fn can_resume_in_place(&self, channel: &Channel) -> Planned<bool> {
        Ok(!channel.is_hold_channel() && (!channel.is_held || self.obeys(channel)?))
    }

    /// A queue that has called the phone without a Local channel logs the end of that channel as the end of the call.
    pub(super) fn may_leave(&self, channel: &Channel) -> Planned<()> {
        if self.is_queue_member(channel)? { self.allowed(SideEffect::Transfer) } else { Ok(()) }
    }

    /// Puts one half of a Local pair into the bridge of each channel.
    fn join(&self, host: &Channel, added: &Channel) -> Steps {
        self.loaded(Module::BridgeAdd)?;
        if !self.can_mix(host)? || !self.can_mix(added)? {
            return Err(no_translator().into());
        }
        let device = host.device().ok_or_else(Failure::invalid_connection_id)?;
        let [caller_id] = self.query([setting(device, "callerid")])?;
        let id: ChannelId = join_id(&host.id, &added.id).into();
        let (writes, originate) = joining_pair(&id, &host.name, &added.name);
        Ok(vec![
            Step::Send(writes),
            Step::OnFailure(vec![hang_up(&id, NORMAL_CLEARING)]),
            // With Asterisk's own choice, `slin`, no music passes through the pair.
            Step::Send(vec![self.with_codecs_of(host, originate)?.with("CallerID", caller_id)]),
            Step::Until(Goal::Begun(id.clone())),
            Step::Until(Goal::Together(id.clone(), host.id.clone())),
            Step::Until(Goal::Together(second_half(&id).into(), added.id.clone())),
            Step::OnFailure(Vec::new()),
        ])
    }

    /// Moves two channels from their bridges into a new one. Both stay in their applications. After `Bridge` they
    /// would continue in the dial plan when the call ends, for example to voicemail.
    fn connect(&self, one: &Channel, other: &Channel) -> Steps {
        if !self.can_connect(one, other)? {
            return Err(no_translator().into());
        }
        let ends_with_call = |channel: &Channel| set_on(&channel.id, "CHANNEL(after_bridge_goto)", "");
        Ok(vec![
            Step::Send(vec![bridge(one, other), ends_with_call(one), ends_with_call(other)]),
            Step::Until(Goal::Together(one.id.clone(), other.id.clone())),
        ])
    }
}

// Which channels Asterisk can put into one bridge.
//
// Two channels with the same codec need no translation. A third channel, such as the music of a hold, makes Asterisk
// mix the sound. It then ends each channel whose codec it cannot translate, often G.729, and the call with it.

/// Beginnings of codec names, and the modules that translate them. Every other codec has the module `codec_NAME`.
const TRANSLATORS: [(&str, &[&str]); 6] = [
    ("g726", &["codec_g726"]),
    ("g729", &["codec_g729", "codec_g729a"]),
    ("opus", &["codec_opus", "codec_opus_open_source"]),
    ("silk", &["codec_silk"]),
    ("slin", &["codec_resample"]),
    ("speex", &["codec_speex"]),
];

impl<'a> Planner<'a> {
    /// The codecs of a channel. Asterisk writes them as in `(ulaw|alaw)`.
    fn codecs(&self, channel: &Channel) -> Planned<Vec<&'a str>> {
        let [formats] = self.query([formats_of(channel)])?;
        Ok(formats.trim_matches(['(', ')']).split('|').collect())
    }

    fn can_translate(&self, channels: &[&Channel]) -> Planned<bool> {
        self.request_all(channels.iter().map(|channel| formats_of(channel)).collect())?;
        for channel in channels {
            for codec in self.codecs(channel)? {
                let checks = match TRANSLATORS.iter().find(|(name, _)| codec.starts_with(name)) {
                    _ if codec == "slin" => continue,
                    Some((_, modules)) => modules.iter().map(|module| check_module(module)).collect(),
                    None => vec![check_module(&format!("codec_{codec}"))],
                };
                if self.request_all(checks)?.iter().all(|answer| *answer == NO_MODULE) {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }

    /// Whether a further channel may enter the bridge of this one.
    pub(super) fn can_mix(&self, channel: &Channel) -> Planned<bool> {
        let members: Vec<&Channel> = self.channels.bridged_with(channel).chain([channel]).collect();
        self.can_translate(&members)
    }

    /// Whether two channels can talk in a bridge of their own.
    pub(super) fn can_connect(&self, one: &Channel, other: &Channel) -> Planned<bool> {
        self.query([formats_of(one), formats_of(other)])?;
        Ok(self.codecs(one)? == self.codecs(other)? || self.can_translate(&[one, other])?)
    }

    /// Lets a call that takes the place of this channel ask for its codec, which the other party is known to accept.
    pub(super) fn with_codecs_of(&self, channel: &Channel, originate: Action) -> Planned<Action> {
        Ok(originate.with("Codecs", &self.codecs(channel)?.join(",")))
    }
}

fn formats_of(channel: &Channel) -> Action {
    read_on(&channel.id, "CHANNEL(audionativeformat)")
}

pub(super) fn no_translator() -> Refusal {
    let advice = "a client could not join two calls, because Asterisk cannot translate the codec of one of them. \
                  Install a translator for it, or allow only codecs that Asterisk can translate";
    Refusal { failure: Failure::request_incompatible_with_connection(), advice: Some(advice) }
}
