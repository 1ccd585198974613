//! The data of the phone page, and what it can request.

use lyncpin_core::call_records::call_journal::CallFailure;
use lyncpin_core::people::user_profile::Choice;
use lyncpin_people::accounts::phone_problem::PhoneErrorCode;
use lyncpin_people::phone_book::view::PhoneState;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A person's phone and its calls.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PhoneView {
    /// The SIP address, which need not exist in Lync.
    pub user: String,
    /// Empty: not known.
    pub name: String,
    pub status: PhoneStatus,
    /// Why the phone cannot be controlled, for its user.
    #[schema(required)]
    pub problem: Option<String>,
    #[schema(required)]
    pub problem_code: Option<PhoneErrorCode>,
    /// The line that is controlled: `tel:+14255550101;ext=5101`. Empty: none.
    pub line: String,
    /// The phone's name in the phone system.
    pub device: String,
    pub calls: Vec<PhoneCallView>,
    pub is_do_not_disturb: bool,
    /// Where all calls are forwarded to.
    #[schema(required)]
    pub forwarded_to: Option<String>,
    #[schema(required)]
    pub forwarded_if_busy: Option<String>,
    #[schema(required)]
    pub forwarded_if_no_answer: Option<String>,
    /// The line that colleagues see while the phone is forwarded or has do not disturb. Otherwise it is empty.
    #[serde(default)]
    #[schema(required)]
    pub away_text: String,
    /// The name of the person at the front desk who has set that. Empty: this person has.
    #[serde(default)]
    #[schema(required)]
    pub away_set_by: String,
    #[serde(default)]
    #[schema(required)]
    pub has_voicemail: bool,
    /// The commands that this phone supports: names of `PhoneCommand`, and `deflect` and `decline` for the transfer and
    /// the end of a ringing call. `ask_call_back`: the person can give a colleague a call-back. `cover`: the person can
    /// send commands for a colleague.
    pub can: Vec<String>,
    /// Newest first.
    pub missed: Vec<MissedCallView>,
    /// Newest first: the last 50 calls, and all earlier ones that are pending.
    #[serde(default)]
    #[schema(required)]
    pub recent: Vec<RecentCallView>,
    /// The setting `[calls] list`: `off`, `masked` or `full`.
    #[serde(default)]
    #[schema(required)]
    pub recent_list: String,
    /// The last outgoing call, for ten seconds after it has failed.
    #[schema(required)]
    pub failed: Option<FailedCallView>,
}

/// Whether the page can control the phone, or why it cannot.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PhoneStatus {
    #[default]
    Connecting,
    Ready,
    /// The phone is not registered, or its phone system cannot be reached.
    OutOfService,
    /// The person has several phones and has not chosen one.
    NotChosen,
    Refused,
}

/// A call that the phone has now.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PhoneCallView {
    pub id: String,
    pub state: PhoneCallState,
    pub is_outgoing: bool,
    /// The other party: a `tel:` URI or what the phone system shows. Empty: not known.
    pub number: String,
    /// From the phone book, or else from the phone system. Empty: not known.
    pub name: String,
    /// Number of the other parties: more than one in a conference.
    pub others: usize,
    /// When the call was answered, or else when it began, in milliseconds since 1970.
    pub since_ms: u64,
    /// When the present hold began, in milliseconds since 1970. Null: the call is not held.
    #[serde(default)]
    #[schema(required)]
    pub held_since_ms: Option<u64>,
    #[schema(required)]
    pub failure: Option<CallFailure>,
    /// The other party in the CRM.
    #[schema(required)]
    pub crm_url: Option<String>,
    /// The id of the held call that this one asks about.
    #[serde(default)]
    #[schema(required)]
    pub consults_for: Option<String>,
    #[serde(default)]
    #[schema(required)]
    pub route: Option<CallRouteView>,
}

/// How an incoming call has reached this phone, if it was not called directly.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CallRouteView {
    /// The number that the caller has dialled. Empty: not known.
    pub called: String,
    /// Its name in the phone book, and the label that the phone system has put before the caller's name. Empty: there is
    /// neither.
    pub called_name: String,
    /// The queue's name, or the group's number. Empty: there is none.
    pub group: String,
}

/// An outgoing call that has just failed, with the reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FailedCallView {
    pub id: String,
    /// As it was typed.
    pub number: String,
    pub name: String,
    pub reason: CallFailure,
}

/// An ended call in the person's call history.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RecentCallView {
    pub id: String,
    pub number: String,
    pub name: String,
    pub is_outgoing: bool,
    pub result: RecentResult,
    /// When it began, in milliseconds since 1970.
    pub at_ms: u64,
    /// From the answer to the end.
    pub duration_s: u64,
    /// Its call-back is open: neither the person nor the team has talked to this caller since, or has pressed Done.
    pub is_pending: bool,
    /// Its call-back is settled, and can be reopened.
    #[serde(default)]
    #[schema(required)]
    pub can_reopen: bool,
    /// When its call-back was settled, in milliseconds since 1970.
    #[serde(rename = "settled_ms", default)]
    #[schema(required)]
    pub closed_ms: Option<u64>,
    /// It is pending, and the person has it only as the front desk.
    #[serde(default)]
    #[schema(required)]
    pub is_for_front_desk: bool,
    /// It is pending or was missed without a number, and has not been looked at.
    pub is_new: bool,
    /// False: the number is masked, uncertain or not known.
    pub can_redial: bool,
    /// The text that a click sends instead of `number`: the digits that were dialled, or an uncertain party among whose
    /// readings a person can choose.
    #[serde(default)]
    #[schema(required)]
    pub redial_number: Option<String>,
    #[serde(default)]
    #[schema(required)]
    pub route: Option<CallRouteView>,
    /// The name or number of the colleague who has answered instead, or has settled a missed call. Empty: not known.
    #[serde(default)]
    #[schema(required)]
    pub answered_by: String,
    /// The name or number of the party with whom the person has talked before a transfer. Empty: there is none.
    #[serde(default)]
    #[schema(required)]
    pub talked_first: String,
    #[serde(default)]
    #[schema(required)]
    pub failure: Option<CallFailure>,
    /// It began or ended while the phone system could not be reached, so its times are estimates.
    #[serde(default)]
    #[schema(required)]
    pub is_estimated: bool,
    #[schema(required)]
    pub crm_url: Option<String>,
    /// Null: it is no message that a person has taken for a colleague.
    #[serde(default)]
    #[schema(required)]
    pub message: Option<MessageView>,
}

/// What a person has added to a call-back for a colleague.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MessageView {
    /// The name of the person who has taken it. Empty: not known.
    pub sender: String,
    /// The colleague who owes the call. Null: that is this person.
    #[schema(required)]
    pub recipient: Option<String>,
    pub text: String,
    /// The mail server has not accepted its mail yet.
    pub is_mail_waiting: bool,
    /// The mail server has refused the colleague's address.
    #[serde(default)]
    #[schema(required)]
    pub is_mail_refused: bool,
    /// The colleague has left or cannot sign in, so this person has the message instead.
    #[serde(default)]
    #[schema(required)]
    pub is_returned: bool,
}

/// How a call in the call history has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RecentResult {
    Answered,
    Missed,
    /// Declined or sent elsewhere on the page.
    Declined,
    /// Answered in Lync, or at another phone.
    AnsweredElsewhere,
    /// The called party did not answer.
    NoAnswer,
    Failed,
    /// It has ended while the phone system could not be reached.
    Unknown,
}

/// The people whose phones a person sees.
#[derive(Clone, Debug, Default, Serialize, ToSchema)]
pub struct PeopleView {
    pub favourites: Vec<ColleagueView>,
    /// The first 100 of the person's department, or for the front desk the first 1,000 of all. Then those of the next
    /// 900 whose phones ring.
    pub colleagues: Vec<ColleagueView>,
    /// There are more colleagues than those that are always listed.
    pub has_more: bool,
    pub front_desk: FrontDeskView,
}

/// The callers who wait, and the numbers with which the person's phone reaches them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, ToSchema)]
pub struct FrontDeskView {
    /// A call is parked by a transfer to this number.
    #[schema(required)]
    pub park_number: Option<String>,
    #[schema(required)]
    pub own_mailbox_number: Option<String>,
    pub parked: Vec<ParkedCallView>,
    /// Those that the person is in, or may log in to. The front desk has all.
    pub queues: Vec<QueueView>,
}

/// A caller who waits in a parking space of the phone system.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
pub struct ParkedCallView {
    /// Names this caller in a command's `parked_call`. Two servers may use the same space at the same time.
    pub id: String,
    /// A call to this number retrieves it.
    pub space: String,
    pub caller: WaitingCallerView,
}

/// Number and name are empty if they are withheld, or if this person may not see them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
pub struct WaitingCallerView {
    pub number: String,
    pub name: String,
    /// In milliseconds since 1970.
    pub since_ms: u64,
}

/// A call queue, and the person's state as its agent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
pub struct QueueView {
    /// The name of the contact with the queue's number, or else the phone system's name for the queue.
    pub name: String,
    pub is_logged_in: bool,
    pub is_paused: bool,
    /// A call to this number logs in or out. A fixed member has none.
    #[schema(required)]
    pub log_in_number: Option<String>,
    /// A call to this number begins or ends a pause.
    #[schema(required)]
    pub pause_number: Option<String>,
    /// The next one first. Empty unless the person is logged in, or is the front desk.
    pub callers: Vec<WaitingCallerView>,
    /// Those who are logged in, by name. Only the front desk sees them.
    pub agents: Vec<AgentView>,
}

/// A phone that is logged in to a queue.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
pub struct AgentView {
    /// The name of its person, or else its number.
    pub name: String,
    pub is_paused: bool,
}

/// A colleague or favourite, with the state of their phone.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct ColleagueView {
    /// A SIP address or a number, for `add_favourite` and `remove_favourite`.
    pub id: String,
    pub name: String,
    pub number: String,
    pub department: String,
    pub state: PhoneState,
    /// The colleague is listed only while the phone rings.
    pub is_passing: bool,
    /// The same text for all phones at which one call rings. Null: none rings, or the person is in that call.
    #[schema(required)]
    pub ringing_call: Option<String>,
    /// Who is calling, while the phone rings and this person may see it.
    #[schema(required)]
    pub caller: Option<WaitingCallerView>,
    /// The number to which all calls are forwarded. Only the front desk sees it.
    #[schema(required)]
    pub forwarded_to: Option<String>,
    /// The colleague's line of text while the phone is forwarded or has do not disturb. Otherwise it is empty.
    pub away_text: String,
}

/// The state of a call at the person's own phone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PhoneCallState {
    /// This phone rings.
    Incoming,
    Dialling,
    /// The other phone rings.
    Ringing,
    Talking,
    Held,
    Failed,
}

/// An incoming call that ended while the phone rang.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MissedCallView {
    pub number: String,
    pub name: String,
    pub at_ms: u64,
    pub is_seen: bool,
}

/// A line on a phone that the person may control.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AppearanceView {
    /// Sent back to choose it.
    pub choice: Choice,
    pub is_chosen: bool,
    /// `None`: the phone system does not report it.
    #[schema(required)]
    pub is_registered: Option<bool>,
}

/// A new sign-in to the phone page.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PhoneSignedInView {
    /// Sent as `Authorization: Bearer` with each request, to any node.
    pub token: String,
    /// The SIP address.
    pub user: String,
}

/// Something to do with the own phone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(tag = "do", rename_all = "snake_case", deny_unknown_fields)]
pub enum PhoneCommand {
    /// A number, or a colleague's SIP address. A present call is held.
    Call {
        number: String,
    },
    Answer {
        call: String,
    },
    Hold {
        call: String,
    },
    Resume {
        call: String,
    },
    End {
        call: String,
    },
    /// Sends a call to another number, whether it is answered already or not.
    Transfer {
        call: String,
        number: String,
    },
    /// Connects the other parties of two calls.
    Connect {
        held: String,
        active: String,
    },
    Digits {
        call: String,
        digits: String,
    },
    /// Without a number, calls ring here again.
    Forward {
        #[schema(required)]
        number: Option<String>,
    },
    DoNotDisturb {
        is_on: bool,
    },
    /// One line of at most 200 characters. Colleagues see it until the phone is neither forwarded nor has do not disturb.
    AwayText {
        text: String,
    },
    /// The missed calls have been looked at.
    SeeMissed,
    /// Holds a call, and calls a number to ask first.
    Consult {
        call: String,
        number: String,
    },
    /// Joins two calls, with this phone in them.
    Conference {
        held: String,
        active: String,
    },
    /// Holds the active call, and resumes the held one.
    Swap {
        held: String,
        active: String,
    },
    /// Ends the active call, and resumes the held one.
    Reconnect {
        held: String,
        active: String,
    },
    /// Empties the person's list of recent and missed calls.
    ClearRecent,
    /// A number, or a colleague's SIP address.
    AddFavourite {
        number: String,
    },
    RemoveFavourite {
        number: String,
    },
    /// Answers the call that rings at a colleague's phone. A present call is held.
    PickUp {
        number: String,
    },
    /// Sends a call to a colleague's mailbox.
    ToMailbox {
        call: String,
        number: String,
    },
    /// Reads forwarding, do-not-disturb, voicemail and the supported commands again. Changes follow as events.
    Refresh,
}
