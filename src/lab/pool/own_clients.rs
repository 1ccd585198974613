//! The people's own Lync clients, which the laboratory plays. They publish what Microsoft's schema reference lists under
//! "Aggregation containers" and "Publication behaviors of category instances".

use lyncpin_core::people::lync_presence::LyncPresence;
use lyncpin_presence::document::Publish;
use lyncpin_protocol::csta::writer::Writer;

use super::PoolLab;
use super::model::{Changed, Published};
use super::requests::{Inside, Outgoing};

/// The endpoint of each person's own client.
const OWN_CLIENT: &str = "own-client";
const CHOICE: u32 = 0x2000_0000;
const CHOICE_FOR_A_DAY: u32 = 0x2400_0000;
const COMPUTER: u32 = 0x3ccc_cccc;
const CALENDAR: u32 = 0x4ccc_cccc;
const PHONE: u32 = 0x8ccc_cccc;
const AVAILABLE: u32 = 3_500;
const BUSY: u32 = 6_500;
const DO_NOT_DISTURB: u32 = 9_500;
/// Callers in these containers are blocked during "Do not disturb". The work group is not.
const BLOCKED: [u32; 5] = [0, 2, 100, 200, 400];

/// Something that happens in a person's own Lync client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClientAction {
    /// The computer is in use. A client that is not running starts.
    Unlock,
    Lock,
    /// The client signs out.
    Close,
    /// A call that Lync carries begins or ends.
    Call(bool),
    /// An appointment without other people begins or ends.
    Appointment(bool),
    /// Busy or Do not disturb, as Lync 2010 and 2013 publish it: beside the former choice. 0: the day is over.
    ChooseForADay(u32),
}

/// One publication without its version.
struct Value {
    category: &'static str,
    container: u32,
    instance: u32,
    expire_type: &'static str,
    /// `None` deletes the value.
    xml: Option<String>,
}

/// A state for both aggregation containers. Availability 0 deletes it.
fn state(kind: &str, instance: u32, expire_type: &'static str, availability: u32, activity: &str) -> Vec<Value> {
    let is_manual = kind == "userState";
    let xml = (availability > 0).then(|| {
        format!(
            "<state type='{kind}' manual='{is_manual}'><availability>{availability}</availability>{activity}</state>"
        )
    });
    [2, 3].map(|container| Value { category: "state", container, instance, expire_type, xml: xml.clone() }).into()
}

fn computer(availability: u32) -> Vec<Value> {
    state("machineState", COMPUTER, "endpoint", availability, "")
}

/// A choice, and the blocking of calls that goes with it.
fn choice(published: &Published, instance: u32, presence: &LyncPresence) -> Vec<Value> {
    let activity = Writer::fragment(|writer| match (&*presence.token, &*presence.text) {
        ("", "") => {}
        ("", text) => writer.element("activity", |writer| writer.text("custom", text)),
        (token, _) => writer.tagged("activity", &[("token", token)], |_| {}),
    });
    let expire_type = if instance == CHOICE { "static" } else { "time" };
    let mut values =
        state("userState", instance, expire_type, presence.availability, &String::from_utf8_lossy(&activity));
    let blocks = (9_000..12_000).contains(&presence.availability);
    let availability = if blocks { format!("<availability>{DO_NOT_DISTURB}</availability>") } else { String::new() };
    let xml = Some(format!("<state type='userState' manual='true'>{availability}</state>"));
    let outdated = BLOCKED.into_iter().filter(|container| published.blocks_calls(*container) != blocks);
    let expire_type = "static";
    values.extend(outdated.map(|container| Value {
        category: "dndState",
        container,
        instance: 0,
        expire_type,
        xml: xml.clone(),
    }));
    values
}

/// Publishes these values, whatever their present versions are.
fn publish(published: &mut Published, mut values: Vec<Value>) -> Changed {
    // A client publishes the person's contact card once, for colleagues.
    if published.version("contactCard", 200, 0) == 0 {
        let xml = Some(String::new());
        values.push(Value { category: "contactCard", container: 200, instance: 0, expire_type: "static", xml });
    }
    let publication = |Value { category, container, instance, expire_type, xml }: &Value| {
        let version = published.version(category, *container, *instance);
        let (expires, xml) = xml.as_deref().map_or(("expires='0'", ""), |xml| ("", xml));
        format!(
            "<publication categoryName='{category}' container='{container}' instance='{instance}' version='{version}' \
             expireType='{expire_type}' {expires}>{xml}</publication>"
        )
    };
    let all: String = values.iter().map(publication).collect();
    let body = format!("<publish><publications>{all}</publications></publish>");
    let all = Publish::read(body.as_bytes()).unwrap_or_else(|error| unreachable!("{error}: {body}")).all;
    published.publish(OWN_CLIENT, &all, body.as_bytes()).unwrap_or_default()
}

impl Inside {
    /// The person uses their own Lync client, which is signed in from then on. Availability 0: they take back what they
    /// have chosen.
    pub fn choose(&mut self, person: &str, presence: &LyncPresence) -> Outgoing {
        let person = person.to_ascii_lowercase();
        let published = &mut self.people.entry(person.clone()).or_default().published;
        let mut values = choice(published, CHOICE, presence);
        values.extend(computer(AVAILABLE));
        let changed = publish(published, values);
        self.notify(&person, &changed)
    }

    fn act(&mut self, person: &str, action: ClientAction) -> Outgoing {
        let person = person.to_ascii_lowercase();
        let published = &mut self.people.entry(person.clone()).or_default().published;
        let busy = |is_busy: bool| if is_busy { BUSY } else { 0 };
        let values = match action {
            ClientAction::Unlock => computer(AVAILABLE),
            ClientAction::Lock => computer(15_500),
            ClientAction::Close => {
                let changed = published.sign_out(OWN_CLIENT, false);
                return self.notify(&person, &changed);
            }
            ClientAction::Call(is_on) => {
                let activity = "<activity token='on-the-phone' minAvailability='6500' maxAvailability='8999'/>";
                state("phoneState", PHONE, "endpoint", busy(is_on), activity)
            }
            ClientAction::Appointment(is_on) => state("calendarState", CALENDAR, "time", busy(is_on), ""),
            ClientAction::ChooseForADay(availability) => {
                choice(published, CHOICE_FOR_A_DAY, &LyncPresence { availability, ..LyncPresence::default() })
            }
        };
        let changed = publish(published, values);
        self.notify(&person, &changed)
    }

    /// The publications of these people are lost. Their own clients sign in again, and do not restore the choice.
    pub fn lose(&mut self, is_lost: impl Fn(&str) -> bool) {
        for (_, person) in self.people.iter_mut().filter(|(address, _)| is_lost(address)) {
            let was_signed_in = person.published.version("state", 2, COMPUTER) > 0;
            person.published = Published::default();
            if was_signed_in {
                publish(&mut person.published, computer(AVAILABLE));
            }
        }
    }
}

impl PoolLab {
    pub fn act(&self, person: &str, action: ClientAction) {
        self.shared.with(|inside| inside.act(person, action));
    }

    /// Whether the pool blocks Lync calls of colleagues to this person.
    pub fn blocks_calls(&self, person: &str) -> bool {
        let inside = self.inside();
        inside.people.get(&person.to_ascii_lowercase()).is_some_and(|person| person.published.blocks_calls(200))
    }
}
