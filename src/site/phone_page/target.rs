//! What a text would call. Commands read their numbers here, and so does the page before a click.

use lyncpin_admin::{PhoneCommand, PhoneError, PhoneProblem};
use lyncpin_proto::machine::directory::user_hash;
use lyncpin_proto::machine::number::Numbers;
use lyncpin_proto::machine::tel::Tel;
use lyncpin_proto::machine::written_number::{Pin, ReadError, WrittenNumber};
use serde::Serialize;
use utoipa::ToSchema;

use super::PhonePage;
use super::orders::checked;

/// What a text is.
#[derive(Serialize, ToSchema)]
pub(super) struct ReadingView {
    /// Null: the text cannot be called.
    #[schema(required)]
    target: Option<TargetView>,
    /// It cannot be called because it has more than one number.
    has_several: bool,
    /// The text as keys of a keypad, with a comma for each pause. Null: it has none.
    #[schema(required)]
    keys: Option<String>,
}

/// What a call to a text does.
#[derive(Serialize, ToSchema)]
pub(super) struct TargetView {
    /// For a command, without the PIN.
    number: String,
    /// The party that it reaches, as a `tel:` URI.
    shown: String,
    /// The digits that the phone system gets.
    dialled: String,
    /// From the phone book. Empty: not known.
    name: String,
    /// The company and department of an outside contact. Empty: not known.
    company: String,
    /// An extension that these digits do not reach. It is not sent.
    #[schema(required)]
    extension: Option<String>,
    /// The keys that are sent after the answer, with a comma for each pause. A call takes them after `number`.
    #[schema(required)]
    pin: Option<String>,
}

/// The number or the colleague's address for a session, and the keys that follow it.
pub(crate) fn read(numbers: Option<Numbers<'_>>, text: &str) -> Result<(String, Option<Pin>), ReadError> {
    let written = match WrittenNumber::read(text) {
        Err(ReadError::NoNumber) if user_hash(text).is_some() => return Ok((text.to_owned(), None)),
        written => written?,
    };
    let joined = numbers.and_then(|numbers| {
        let context = written.tel.phone_context.as_deref()?;
        let is_of_site = context.eq_ignore_ascii_case(numbers.phone_context) || numbers.station(&written.tel).is_some();
        written.joined_to_context(numbers.plan.settings().country_code.as_deref()).filter(|_| !is_of_site)
    });
    let written = joined.unwrap_or(written);
    if numbers.is_some_and(|numbers| written.is_doubtful_emergency(numbers.plan, numbers.phone_context)) {
        return Err(ReadError::NoNumber);
    }
    // A failed call shows its number as it was typed. A session reads that text too, unless it has more than a number.
    let is_only_number = written.pin.is_none() && Tel::parse(text).is_ok_and(|tel| tel == written.tel);
    Ok((if is_only_number { text.to_owned() } else { written.text }, written.pin))
}

impl PhonePage {
    /// The link whose dial plan applies to this person's calls.
    fn link_name(&self, user: &str) -> Option<&str> {
        let of_first_phone =
            || Some(self.node.rules.load().directory.appearances_of(user).next()?.system.map(str::to_owned));
        let system = self.own_phone(user).ok().map(|phone| phone.system).or_else(of_first_phone)?;
        Some(&self.systems.get(&system)?.name)
    }

    /// A number that this person has typed, as the phone system would report it.
    pub(super) fn shown_number(&self, user: &str, typed: &str) -> Option<String> {
        Some(self.node.rules.load().numbers(self.link_name(user)?).target(typed).ok()?.shown)
    }

    /// The command with its number as a session reads it, and the keys to send after the answer. Only the person's own
    /// call can have such keys.
    pub(super) async fn read_command(
        &self,
        user: &str,
        command: &PhoneCommand,
    ) -> Result<(PhoneCommand, Option<Pin>), PhoneError> {
        let mut command = command.clone();
        let (number, may_have_pin) = match &mut command {
            PhoneCommand::Call { number } | PhoneCommand::Consult { number, .. } => (number, true),
            PhoneCommand::Transfer { number, .. }
            | PhoneCommand::Forward { number: Some(number) }
            | PhoneCommand::PickUp { number }
            | PhoneCommand::ToMailbox { number, .. } => (number, false),
            _ => return Ok((command, None)),
        };
        *number = self.names.to_sip(number).await;
        let rules = self.node.rules.load();
        let numbers = self.link_name(user).map(|link| rules.numbers(link));
        let (text, pin) = read(numbers, checked(number)?).map_err(|_| PhoneProblem::InvalidNumber.refused())?;
        if pin.is_some() && !may_have_pin {
            return Err(PhoneProblem::InvalidNumber.refused());
        }
        *number = text;
        Ok((command, pin))
    }

    pub(super) fn reading_view(&self, user: &str, text: &str) -> ReadingView {
        let rules = self.node.rules.load();
        let numbers = self.link_name(user).map(|link| rules.numbers(link));
        let reading = checked(text).map_err(|_| ReadError::NoNumber).and_then(|text| read(numbers, text));
        ReadingView {
            has_several: reading == Err(ReadError::SeveralNumbers),
            target: reading.ok().and_then(|(number, pin)| self.target_view(numbers?, number, pin)),
            keys: Pin::read(text).map(|keys| keys.as_str().to_owned()),
        }
    }

    fn target_view(&self, numbers: Numbers<'_>, number: String, pin: Option<Pin>) -> Option<TargetView> {
        let number = numbers.suggested(&number).unwrap_or(number);
        let target = numbers.target(&number).ok()?;
        let book = self.users.phone_book_at_hand();
        // A colleague's line may have an extension, and so may a rule of the dial plan.
        let without_extension = number.split(";ext=").next().unwrap_or_default();
        let is_reached = |tel: &Tel| {
            numbers.station(tel).is_some()
                || book.contact_of(&tel.shown()).is_some_and(|contact| !contact.sip.is_empty())
                || numbers.dialled(without_extension).is_ok_and(|digits| digits != target.digits)
        };
        let extension =
            Tel::parse(&number).ok().filter(|tel| tel.ext.is_some() && !is_reached(tel)).and_then(|tel| tel.ext);
        let shown = match Tel::parse(&target.shown) {
            Ok(tel) if extension.is_some() => Tel { ext: extension.clone(), ..tel }.shown(),
            _ => target.shown,
        };
        let outside = book.contact_of(&shown).filter(|contact| contact.sip.is_empty());
        Some(TargetView {
            number,
            dialled: target.digits,
            name: book.name_of(&shown).unwrap_or_default().to_owned(),
            company: outside.map(|contact| contact.person.department).unwrap_or_default(),
            shown,
            extension,
            pin: pin.map(|pin| pin.as_str().to_owned()),
        })
    }
}
