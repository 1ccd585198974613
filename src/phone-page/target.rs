//! Finds the party that a text calls. The preview and every command get it from [`Numbers::readings`].
//!
//! A command with an ambiguous number is refused, and the page then offers the readings. So the page sends a number
//! without waiting for its preview, and the called party does not depend on the speed of typing.

use lyncpin_core::numbers::dial_plan::is_uncertain;
use lyncpin_core::numbers::number::{NumberError, Numbers, Readings, Source, Target};
use lyncpin_core::numbers::tel::Tel;
use lyncpin_core::numbers::written_number::{Pin, ReadError, WrittenNumber, punctuated_emergency};
use lyncpin_core::people::user_index::user_hash;
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use serde::Serialize;
use utoipa::ToSchema;

use crate::PhonePage;
use crate::commands::checked;
use crate::view::PhoneCommand;

/// What a text is.
#[derive(Serialize, ToSchema)]
pub(super) struct ReadingView {
    /// The first reading. Null: the text cannot be called, or it is an uncertain party.
    #[schema(required)]
    target: Option<TargetView>,
    /// The readings among which the person must choose. Empty: the text is not ambiguous.
    choices: Vec<TargetView>,
    /// It cannot be called because it has more than one number.
    has_several: bool,
    /// Why the dial plan refuses its number. Null: it does not, or the text has none.
    #[schema(required)]
    problem_code: Option<PhoneErrorCode>,
    /// The text as keys of a keypad, with a comma for each pause. Null: it has none.
    #[schema(required)]
    keys: Option<String>,
}

/// What a call to a text does.
#[derive(Clone, Serialize, ToSchema)]
pub(super) struct TargetView {
    /// For a command, without the PIN. It has only this reading.
    number: String,
    /// The party that it reaches, as a `tel:` URI.
    shown: String,
    /// The main country of its country code, as in `DE`. Null: it is no E.164 number.
    #[schema(required)]
    region: Option<String>,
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

/// A text to call, without its label and its remark.
#[derive(PartialEq)]
pub struct TypedNumber {
    /// The number or the colleague's address, for a session.
    pub text: String,
    /// The keys that follow it.
    pub pin: Option<Pin>,
    /// See [`WrittenNumber::shorter_text`].
    shorter_text: Option<String>,
}

impl TypedNumber {
    /// A text in which nothing stands beside the number.
    pub fn plain(text: &str) -> Self {
        Self { text: text.to_owned(), pin: None, shorter_text: None }
    }

    pub fn readings(&self, numbers: Numbers<'_>, source: Source) -> Result<Readings, NumberError> {
        let mut readings = numbers.readings(&self.text, source)?;
        if let Some(shorter_text) = &self.shorter_text {
            // The longer number stays in doubt even if the shorter one is refused.
            readings.needs_choice = true;
            if let Ok(shorter) = numbers.readings(shorter_text, source) {
                readings.targets.extend(shorter.targets);
            }
        }
        Ok(readings)
    }
}

pub fn read(numbers: Option<Numbers<'_>>, text: &str) -> Result<TypedNumber, ReadError> {
    if let Some(digits) = numbers.and_then(|numbers| punctuated_emergency(text, numbers.plan)) {
        return Ok(TypedNumber::plain(&digits));
    }
    let mut written = match WrittenNumber::read(text) {
        Err(ReadError::NoNumber) if user_hash(text).is_some() => return Ok(TypedNumber::plain(text)),
        written => written?,
    };
    if let Some(numbers) = numbers
        && let Some(context) = &written.tel.phone_context
        && !context.eq_ignore_ascii_case(numbers.phone_context)
        && numbers.station(&written.tel).is_none()
        && let Some(joined) = written.joined_to_context(numbers.plan.settings().country_code.as_deref())
    {
        written = joined;
    }
    if numbers.is_some_and(|numbers| written.is_doubtful_emergency(numbers.plan, numbers.phone_context)) {
        return Err(ReadError::NoNumber);
    }
    let shorter_text = numbers.and_then(|numbers| written.shorter_text(numbers.plan)).map(str::to_owned);
    // A failed call shows its number as it was typed. A session reads that text too, unless it has more than a number.
    let is_only_number = written.pin.is_none() && Tel::parse(text).is_ok_and(|tel| tel == written.tel);
    if is_only_number && shorter_text.is_none() {
        return Ok(TypedNumber::plain(text));
    }
    Ok(TypedNumber { text: written.text, pin: written.pin, shorter_text })
}

/// The only reading of a text. `None`: it is invalid or ambiguous.
fn only_target(numbers: Numbers<'_>, text: &str, source: Source) -> Option<Target> {
    let mut readings = numbers.readings(text, source).ok()?;
    if readings.needs_choice {
        return None;
    }
    readings.targets.pop()
}

fn error_code_of(error: &NumberError) -> PhoneErrorCode {
    match error {
        NumberError::Ambiguous => PhoneErrorCode::AmbiguousNumber,
        NumberError::NoInternationalPrefix => PhoneErrorCode::NoInternationalPrefix,
        _ => PhoneErrorCode::InvalidNumber,
    }
}

/// A text with which the session reaches the party that `source` means.
fn unambiguous(numbers: Numbers<'_>, typed: &TypedNumber, source: Source) -> Result<String, PhoneError> {
    let mut readings = typed.readings(numbers, source).map_err(|error| error_code_of(&error).refused())?;
    if readings.needs_choice {
        return Err(PhoneErrorCode::AmbiguousNumber.refused());
    }
    let target = readings.targets.pop().ok_or_else(|| PhoneErrorCode::InvalidNumber.refused())?;
    // The text is kept if possible, because a failed call shows it.
    let is_read_alike = numbers.dialled(&typed.text).is_ok_and(|digits| digits == target.digits)
        && only_target(numbers, &typed.text, Source::Program).is_some_and(|other| other.digits == target.digits);
    Ok(if is_read_alike { typed.text.clone() } else { target.number })
}

/// The number that a command dials.
fn number_in(command: &mut PhoneCommand) -> Option<&mut String> {
    match command {
        PhoneCommand::Call { number }
        | PhoneCommand::Consult { number, .. }
        | PhoneCommand::Transfer { number, .. }
        | PhoneCommand::Forward { number: Some(number) }
        | PhoneCommand::PickUp { number }
        | PhoneCommand::ToMailbox { number, .. } => Some(number),
        _ => None,
    }
}

impl PhonePage {
    /// The link whose dial plan applies to this person's calls.
    pub(super) fn link_name(&self, user: &str) -> Option<&str> {
        let system = match self.own_phone(user) {
            Ok(phone) => phone.system,
            // If the person controls no phone now, the first entry decides.
            Err(_) => {
                let config = self.node.session_config.load();
                let first = config.user_index.appearances_of(user).next()?;
                first.system.map(str::to_owned)
            }
        };
        Some(&self.systems.get(&system)?.name)
    }

    /// The party that a text calls from this person's phone, as a URI. `None`: the text is invalid or ambiguous.
    pub(super) fn shown_number(&self, user: &str, text: &str, source: Source) -> Option<String> {
        let config = self.node.session_config.load();
        let target = only_target(config.numbers(self.link_name(user)?), text, source)?;
        Some(target.shown)
    }

    /// The party that a person means with a typed text, as a URI with its extension.
    pub(super) fn typed_party(&self, user: &str, text: &str) -> Result<String, PhoneError> {
        let reading = self.reading_view(user, text, Source::Person);
        if !reading.choices.is_empty() {
            return Err(PhoneErrorCode::AmbiguousNumber.refused());
        }
        reading.target.map(|target| target.shown).ok_or_else(|| PhoneErrorCode::InvalidNumber.refused())
    }

    /// The command with its number as a session reads it, and the keys to send after the answer. Only the person's own
    /// call can have such keys.
    pub(super) async fn read_command(
        &self,
        user: &str,
        command: &PhoneCommand,
        source: Source,
    ) -> Result<(PhoneCommand, Option<Pin>), PhoneError> {
        let mut command = command.clone();
        let may_have_pin = matches!(command, PhoneCommand::Call { .. } | PhoneCommand::Consult { .. });
        let Some(number) = number_in(&mut command) else { return Ok((command, None)) };
        *number = self.names.to_sip(number).await;
        let config = self.node.session_config.load();
        let numbers = self.link_name(user).map(|link| config.numbers(link));
        let typed = read(numbers, checked(number)?).map_err(|_| PhoneErrorCode::InvalidNumber.refused())?;
        if typed.pin.is_some() && !may_have_pin {
            return Err(PhoneErrorCode::InvalidNumber.refused());
        }
        *number = match numbers {
            Some(numbers) => unambiguous(numbers, &typed, source)?,
            None => typed.text,
        };
        Ok((command, typed.pin))
    }

    pub(super) fn reading_view(&self, user: &str, text: &str, source: Source) -> ReadingView {
        let config = self.node.session_config.load();
        let numbers = self.link_name(user).map(|link| config.numbers(link));
        let written = match checked(text) {
            Ok(text) => read(numbers, text),
            Err(_) => Err(ReadError::NoNumber),
        };
        let mut view = ReadingView {
            target: None,
            choices: Vec::new(),
            has_several: written == Err(ReadError::SeveralNumbers),
            problem_code: None,
            keys: Pin::read(text).map(|keys| keys.as_str().to_owned()),
        };
        let (Some(numbers), Ok(typed)) = (numbers, written) else { return view };
        let readings = match typed.readings(numbers, source) {
            Ok(readings) => readings,
            Err(error) => return ReadingView { problem_code: Some(error_code_of(&error)), ..view },
        };
        let targets: Vec<TargetView> =
            readings.targets.into_iter().map(|target| self.target_view(numbers, target, typed.pin.as_ref())).collect();
        if !is_uncertain(&typed.text) {
            view.target = targets.first().cloned();
        }
        if readings.needs_choice {
            view.choices = targets;
        }
        view
    }

    fn target_view(&self, numbers: Numbers<'_>, target: Target, pin: Option<&Pin>) -> TargetView {
        let number = target.number;
        let book = self.users.phone_book_at_hand();
        // A colleague's line may have an extension, and so may a rule of the dial plan.
        let is_reached = |tel: &Tel| {
            let without_extension = number.replace(&format!(";ext={}", tel.ext.as_deref().unwrap_or_default()), "");
            numbers.station(tel).is_some()
                || book.contact_of(&tel.shown()).is_some_and(|contact| !contact.sip.is_empty())
                || numbers.dialled(&without_extension).is_ok_and(|digits| digits != target.digits)
        };
        let extension = match Tel::parse(&number) {
            Ok(tel) if tel.ext.is_some() && !is_reached(&tel) => tel.ext,
            _ => None,
        };
        let shown = match Tel::parse(&target.shown) {
            Ok(tel) if extension.is_some() => Tel { ext: extension.clone(), ..tel }.shown(),
            _ => target.shown,
        };
        let company = match book.contact_of(&shown) {
            Some(contact) if contact.sip.is_empty() => contact.person.department,
            _ => String::new(),
        };
        TargetView {
            number,
            region: target.region.map(str::to_owned),
            dialled: target.digits,
            name: book.name_of(&shown).unwrap_or_default().to_owned(),
            company,
            shown,
            extension,
            pin: pin.map(|pin| pin.as_str().to_owned()),
        }
    }
}
