//! A person who is away: the line of text beside a forwarding or do not disturb, and the front desk that sets all three for
//! a colleague.
//!
//! The phone system has the forwarding and do not disturb. The person's record has only the [`Absence`].

use std::collections::HashMap;
use std::time::Duration;

use lyncpin_cluster::runtime::polls;
use lyncpin_core::numbers::number::Source;
use lyncpin_core::people::user_index::user_hash;
use lyncpin_core::people::user_profile::{Absence, UserProfile};
use lyncpin_node::history::{Entry, Kind};
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use parking_lot::RwLock;

use crate::PhonePage;
use crate::call_backs::one_line;
use crate::commands::{Attempt, PhoneCommandError};
use crate::front_desk::extension;
use crate::view::PhoneCommand;

const CHECK_EVERY: Duration = Duration::from_secs(1);
/// A change is kept for this long in any case, because the phone's state may follow it.
const GRACE_MS: u64 = 5_000;

/// The absence in each person's record, with that person's address, by [`user_hash`].
#[derive(Default)]
pub(super) struct Absences(RwLock<HashMap<u64, (String, Absence)>>);

impl Absences {
    pub fn set(&self, user: &str, absence: Option<Absence>) {
        let Some(hash) = user_hash(user) else { return };
        match absence {
            Some(absence) => _ = self.0.write().insert(hash, (user.to_owned(), absence)),
            None => _ = self.0.write().remove(&hash),
        }
    }
}

impl PhonePage {
    /// The line that colleagues see now. `user`: from [`user_hash`].
    pub(super) fn away_text(&self, user: Option<u64>) -> String {
        let all = self.absences.0.read();
        let shown = user.and_then(|user| all.get(&user).filter(|_| self.states.is_away(user) == Some(true)));
        shown.map(|(_, absence)| absence.text.clone()).unwrap_or_default()
    }

    /// Carries out a command about a person's absence. `by`: the person at the front desk, if it is not the user.
    pub(super) async fn change_absence(
        &self,
        attempt: Attempt<'_>,
        command: &PhoneCommand,
        source: Source,
        by: Option<&str>,
    ) -> Result<(), PhoneCommandError> {
        let set_by = by.map(|by| self.name_or_line(by)).unwrap_or_default();
        let text = if let PhoneCommand::AwayText { text } = command {
            Some(one_line(text)?)
        } else {
            self.execute(attempt, command, source, None).await?;
            None
        };
        let change = |profile: &mut UserProfile| {
            let text = text.clone().or(profile.absence.take().map(|absence| absence.text)).unwrap_or_default();
            let is_empty = text.is_empty() && set_by.is_empty();
            profile.absence =
                (!is_empty).then(|| Absence { text, set_by: set_by.clone(), changed_ms: self.node.clock.now().0 });
        };
        if text.is_some() {
            self.change_once(attempt, change).await?;
        } else if by.is_some() || self.record(attempt.user).absence.is_some() {
            self.change_record(attempt.user, change).await?;
        }
        Ok(())
    }

    /// Carries out the front desk's command at a colleague's phone.
    pub(super) async fn cover(
        &self,
        attempt: Attempt<'_>,
        colleague: &str,
        command: &PhoneCommand,
        source: Source,
    ) -> Result<(), PhoneCommandError> {
        if !self.is_front_desk(attempt.user) {
            return Err(PhoneErrorCode::NotFrontDesk.refused().into());
        }
        let colleague = self.names.to_sip(colleague).await;
        let listed =
            self.node.session_config.load().user_index.appearances_of(&colleague).next().map(|one| one.sip.to_owned());
        let colleague = listed.ok_or_else(|| PhoneErrorCode::UnknownUser.refused())?;
        let (mut command, _) = self.read_command(&colleague, command, source).await?;
        let change = match &mut command {
            PhoneCommand::Forward { number: Some(number) } => {
                let (line, name) = self.other_colleague(&colleague, number)?;
                *number = line;
                format!("forwarded the calls to {name}")
            }
            PhoneCommand::Forward { number: None } => "ended the forwarding".to_owned(),
            PhoneCommand::DoNotDisturb { is_on } => {
                format!("turned do not disturb {}", if *is_on { "on" } else { "off" })
            }
            PhoneCommand::AwayText { .. } => "changed the text".to_owned(),
            _ => return Err(PhoneErrorCode::NotYourPhone.refused().into()),
        };
        self.change_absence(Attempt { user: &colleague, ..attempt }, &command, Source::Program, Some(attempt.user))
            .await?;
        let entry = Entry::new(Kind::Change, format!("the front desk {change}"));
        let (by, id) = (self.name_or_line(attempt.user), attempt.id.to_owned());
        self.node.history.record(Entry { user: colleague, by, id, ..entry });
        Ok(())
    }

    /// The line and the name of another user at this person's phone system. So no forwarding leads to a paid number.
    fn other_colleague(&self, user: &str, number: &str) -> Result<(String, String), PhoneError> {
        let config = self.node.session_config.load();
        let numbers = self.link_name(user).map(|link| config.numbers(link));
        let line = numbers.and_then(|numbers| Some(numbers.shown(&extension(&numbers, number)?)));
        let line = line.filter(|line| config.user_index.appearances_of(user).all(|own| own.line != line));
        let line = line.ok_or_else(|| PhoneErrorCode::TargetNoColleague.refused())?;
        let name = Some(self.name_of(&line)).filter(|name| !name.is_empty());
        Ok((line, name.unwrap_or_else(|| "a colleague".to_owned())))
    }

    /// Deletes each absence whose phone rings again, so that the next forwarding does not show an old text.
    pub(super) async fn end_absences(&self) -> ! {
        loop {
            polls::pause(CHECK_EVERY).await;
            let until_ms = self.node.clock.now().0.saturating_sub(GRACE_MS);
            let mut ended = Vec::new();
            for (hash, (user, absence)) in &*self.absences.0.read() {
                if absence.changed_ms <= until_ms && self.states.is_away(*hash) == Some(false) {
                    ended.push((user.clone(), absence.changed_ms));
                }
            }
            for (user, changed_ms) in ended {
                let end = |profile: &mut UserProfile| _ = profile.absence.take_if(|one| one.changed_ms == changed_ms);
                // Err: there is no quorum. The next round tries again.
                let _ = self.change_record(&user, end).await;
            }
        }
    }
}
