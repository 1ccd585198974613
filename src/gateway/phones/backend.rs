//! Carries out the requests of the phone page.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use serde::Deserialize;
use tokio::sync::{oneshot, watch};

use super::Phones;
use super::client::outcome;
use crate::actor::link::phone_probe::{PhoneProbe, Registered};
use crate::actor::record;
use crate::admin::{AppearanceView, DomainRefusal, Done, NotDone, PhoneBackend, PhoneChange, PhoneCommand, PhoneView};
use crate::client::Phase;
use crate::config::Secret;
use crate::directory::active_directory::NotSignedIn;
use crate::id::SessionId;
use crate::machine::directory::Appearance;
use crate::machine::personal_phone::{Choice, PersonalPhone};
use crate::machine::session::Session;

/// Longest number, address or digits in a command.
const TEXT_BYTES_MAX: usize = 256;
/// Phones of one person that are asked whether they are registered.
const PROBED_MAX: usize = 16;

impl PhoneBackend for Phones {
    fn check_domain_account(
        &self,
        name: String,
        password: Secret,
    ) -> BoxFuture<'_, Option<Result<(String, String), DomainRefusal>>> {
        Box::pin(async move {
            let checked = self.domain.as_ref()?.sign_in(&name, &password, &[]).await;
            let refused = |why: NotSignedIn| DomainRefusal {
                reason: why.to_string(),
                is_down: matches!(why, NotSignedIn::Down(_)),
            };
            Some(checked.map_err(refused).map(|account| {
                // People without Lync are listed by the name of their account.
                let named = format!("sip:{}", account.name);
                let user = account.sip.filter(|sip| self.has_phone(sip)).unwrap_or(named);
                (account.id, user)
            }))
        })
    }

    fn has_phone(&self, user: &str) -> bool {
        self.node.rules.load().directory.appearances_of(user).next().is_some()
    }

    fn load(&self, user: &str) -> Result<PersonalPhone, NotDone> {
        Ok(self.record(user))
    }

    fn change(&self, user: String, change: PhoneChange) -> BoxFuture<'_, Result<(), NotDone>> {
        Box::pin(async move { self.change_record(&user, change).await })
    }

    fn watch(&self, user: &str) -> Result<watch::Receiver<Arc<PhoneView>>, NotDone> {
        Ok(self.client(user)?.watch())
    }

    fn appearances(&self, user: String) -> BoxFuture<'_, Vec<AppearanceView>> {
        Box::pin(async move {
            let directory = self.node.rules.load().directory.clone();
            let own = directory.appearances_of(&user).filter(|entry| entry.licensed).map(Appearance::from);
            let own: Vec<Appearance> = own.take(PROBED_MAX).collect();
            let present = self.own_phone(&user).ok();
            let registered = self.registered(&own).await;
            let device_id = |phone: &Appearance| self.node.rules.load().device_id(phone);
            let view = |appearance: Appearance| AppearanceView {
                is_chosen: present.as_ref() == Some(&appearance),
                is_registered: registered.get(&(appearance.system.clone(), device_id(&appearance))).copied(),
                choice: Choice::of(&appearance),
            };
            own.into_iter().map(view).collect()
        })
    }

    fn choose(&self, user: String, choice: Choice) -> BoxFuture<'_, Result<Done, NotDone>> {
        Box::pin(async move {
            let directory = self.node.rules.load().directory.clone();
            let Some(appearance) = directory.entry_of(&user, &choice) else {
                return Err(NotDone::Refused("this phone is not one of yours".to_owned()));
            };
            if self.is_taken(&user, &appearance).await {
                return Err(NotDone::Refused("another person is signed in at this phone".to_owned()));
            }
            self.change_record(&user, |phone| phone.chosen = Some(choice.clone())).await?;
            Ok(Done::new(format!("you control {} now", choice.device)))
        })
    }

    fn execute(&self, user: String, command: PhoneCommand) -> BoxFuture<'_, Result<Done, NotDone>> {
        Box::pin(async move {
            self.carry_out(&user, command).await?;
            Ok(Done::new("done"))
        })
    }
}

/// The only member of a session's record that is read.
#[derive(Deserialize)]
struct Controlled {
    appearance: Appearance,
}

fn checked(text: &str) -> Result<&str, NotDone> {
    match text.trim() {
        "" => Err(NotDone::Refused("enter a number or a name".to_owned())),
        text if text.len() > TEXT_BYTES_MAX => Err(NotDone::Refused("this is too long for a number".to_owned())),
        text => Ok(text),
    }
}

impl Phones {
    async fn carry_out(&self, user: &str, command: PhoneCommand) -> Result<(), NotDone> {
        if command == PhoneCommand::SeeMissed {
            return self.change_record(user, PersonalPhone::see_missed).await;
        }
        let client = self.client(user)?;
        let session = client.session().await?;
        outcome(match command {
            PhoneCommand::Call { number } => {
                let number = checked(&number)?;
                let talking = session.with_view(|view| {
                    let call = view.calls().iter().find(|call| call.phase() == Phase::Talking);
                    call.map(|call| call.id.clone())
                });
                match talking {
                    // The phone system holds the present call.
                    Some(call) if client.can("consultationCall") => session.consult(&call, number).await,
                    _ => session.make_call(number).await,
                }
            }
            PhoneCommand::Answer { call } => session.answer(&call).await,
            PhoneCommand::Hold { call } => session.hold(&call).await,
            PhoneCommand::Resume { call } => session.retrieve(&call).await,
            PhoneCommand::End { call } => client.dismiss(&session, &call, session.hang_up(&call)).await,
            PhoneCommand::Transfer { call, number } => {
                let number = checked(&number)?;
                let is_ringing = session.with_view(|view| view.phase(&call) == Some(Phase::Alerting));
                match is_ringing {
                    true => client.dismiss(&session, &call, session.deflect(&call, number)).await,
                    false => session.blind_transfer(&call, number).await,
                }
            }
            PhoneCommand::Connect { held, active } => session.transfer(&held, &active).await,
            PhoneCommand::Digits { call, digits } => session.send_digits(&call, checked(&digits)?).await,
            PhoneCommand::Forward { number } => {
                let number = number.as_deref().map(checked).transpose()?;
                session.forward(number).await
            }
            PhoneCommand::DoNotDisturb { is_on } => session.set_do_not_disturb(is_on).await,
            PhoneCommand::SeeMissed => return Ok(()),
        })?;
        client.show();
        Ok(())
    }

    /// Whether another person is signed in at this phone. Reads every session.
    async fn is_taken(&self, user: &str, appearance: &Appearance) -> bool {
        let (records, user, wanted) = (self.node.records.clone(), user.to_owned(), appearance.clone());
        let looking = tokio::task::spawn_blocking(move || {
            let is_same_phone = |other: &Appearance| {
                (&other.device, &other.partition, &other.system) == (&wanted.device, &wanted.partition, &wanted.system)
            };
            let mut sessions = records.load_partial::<Session, Controlled>(record::PREFIX).filter_map(Result::ok);
            sessions.any(|session| {
                let controlled = session.value.appearance;
                is_same_phone(&controlled) && !controlled.sip.eq_ignore_ascii_case(&user)
            })
        });
        // Err: it has panicked. The sign-in checks it again.
        looking.await.unwrap_or(false)
    }

    /// Whether each phone is registered, by phone system and device id.
    async fn registered(&self, phones: &[Appearance]) -> BTreeMap<(Option<String>, String), bool> {
        let mut of_systems: BTreeMap<&Option<String>, Vec<String>> = BTreeMap::new();
        for phone in phones {
            of_systems.entry(&phone.system).or_default().push(self.node.rules.load().device_id(phone));
        }
        let mut found = BTreeMap::new();
        for (system, devices) in of_systems {
            let registered = self.probe(system.as_deref(), devices).await.unwrap_or_default();
            found.extend(registered.into_iter().map(|(device, is)| ((system.clone(), device), is)));
        }
        found
    }

    async fn probe(&self, system: Option<&str>, devices: Vec<String>) -> Option<Registered> {
        let link = self.node.links.pick(system).filter(|link| link.is_up())?;
        let mail = link.mail()?;
        let id = SessionId::new(format!("phones@{:016x}", getrandom::u64().ok()?));
        let (answer, answered) = oneshot::channel();
        let probe = move || {
            actix::Actor::start(PhoneProbe::new(id, mail, devices, answer));
        };
        self.threads.arbiters.first().filter(|arbiter| arbiter.spawn_fn(probe))?;
        answered.await.ok()
    }
}
