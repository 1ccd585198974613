//! Writes a person's failed commands to the history, each with the error that the page or the program got.

use lyncpin_core::numbers::number::Source;
use lyncpin_node::history::{Action, FailedCommand};
use lyncpin_people::accounts::phone_problem::PhoneError;
use serde_json::json;

use crate::PhonePage;
use crate::commands::PhoneAction;
use crate::view::PhoneCommand;

impl PhonePage {
    /// `id`: that of the command. If both nodes record its failure, the history shows it once.
    pub(super) fn record_failure(&self, user: &str, request: &PhoneAction, id: Option<&str>, error: &PhoneError) {
        let Some((action, target)) = action_of(request) else { return };
        let source = if let PhoneAction::Command { source, .. } = request { *source } else { Source::Program };
        let number = self.shown_number(user, target, source).unwrap_or_else(|| leading_number(target));
        self.node.record_failed_command(&FailedCommand {
            user,
            device: &self.own_phone(user).map(|phone| phone.device).unwrap_or_default(),
            action,
            number: &number,
            place: if matches!(request, PhoneAction::Dial { .. }) { "through the API" } else { "on the phone page" },
            error: &error.to_string(),
            code: json!(error.code).as_str().unwrap_or_default(),
            id: id.unwrap_or_default(),
        });
    }
}

/// The action of a command, and its target or an empty text. `None`: it does nothing at the phone.
fn action_of(request: &PhoneAction) -> Option<(Action, &str)> {
    let command = match request {
        PhoneAction::Command { command, .. } | PhoneAction::Cover { command, .. } => command,
        PhoneAction::Dial { number, .. } => return Some((Action::Call, number)),
        PhoneAction::Choose(_) => return Some((Action::ChoosePhone, "")),
    };
    Some(match command {
        PhoneCommand::Call { number } | PhoneCommand::Consult { number, .. } => (Action::Call, number),
        PhoneCommand::Transfer { number, .. } | PhoneCommand::ToMailbox { number, .. } => (Action::Transfer, number),
        PhoneCommand::PickUp { number } => (Action::PickUp, number),
        PhoneCommand::Forward { number } => (Action::Forward, number.as_deref().unwrap_or_default()),
        PhoneCommand::Answer { .. } => (Action::Answer, ""),
        PhoneCommand::Hold { .. } => (Action::Hold, ""),
        PhoneCommand::Resume { .. } | PhoneCommand::Reconnect { .. } => (Action::Resume, ""),
        PhoneCommand::End { .. } => (Action::End, ""),
        PhoneCommand::Connect { .. } => (Action::Transfer, ""),
        PhoneCommand::Digits { .. } => (Action::SendDigits, ""),
        PhoneCommand::DoNotDisturb { .. } => (Action::DoNotDisturb, ""),
        PhoneCommand::Conference { .. } => (Action::Conference, ""),
        PhoneCommand::Swap { .. } => (Action::Swap, ""),
        PhoneCommand::SeeMissed
        | PhoneCommand::ClearRecent
        | PhoneCommand::AddFavourite { .. }
        | PhoneCommand::RemoveFavourite { .. }
        | PhoneCommand::AwayText { .. }
        | PhoneCommand::Refresh => return None,
    })
}

/// The digits with which an invalid text begins. Its rest may have a PIN.
fn leading_number(text: &str) -> String {
    let signs = text.trim().trim_start_matches("tel:").chars().filter(|c| !" -./()".contains(*c));
    signs.take_while(|c| c.is_ascii_digit() || *c == '+').collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_pin_of_an_invalid_number_is_recorded() {
        for (text, number) in [("+49 (69) 555,,8204#", "+4969555"), ("tel:0815 PIN 1234", "0815"), ("*97*1234#", "")] {
            assert_eq!(leading_number(text), number);
        }
    }
}
