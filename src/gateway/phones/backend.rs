//! Carries out the requests of the phone page.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use serde::Deserialize;
use tokio::sync::{oneshot, watch};

use super::Phones;
use crate::actor::link::phone_probe::{PhoneProbe, Registered};
use crate::actor::record;
use crate::admin::{AppearanceView, DomainRefusal, Done, NotDone, PhoneBackend, PhoneChange, PhoneCommand, PhoneView};
use crate::admin::{NodeTime, OrderError, PhoneAction, PhoneOrder};
use crate::config::Secret;
use crate::directory::active_directory::NotSignedIn;
use crate::id::SessionId;
use crate::machine::directory::Appearance;
use crate::machine::personal_phone::{Choice, PersonalPhone};
use crate::machine::session::Session;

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
            let order = PhoneOrder { action: PhoneAction::Command(command), id: None, deadline: None };
            self.order_anywhere(&user, order).await.map_err(|why| match why {
                OrderError::NotDone(why) => why,
                why => NotDone::Failed(why.to_string()),
            })
        })
    }

    fn time(&self) -> Option<NodeTime> {
        self.home_time()
    }

    fn serves_alone(&self) -> bool {
        self.node.serves_alone
    }

    fn order(&self, user: String, order: PhoneOrder) -> BoxFuture<'_, Result<Done, OrderError>> {
        Box::pin(async move { self.order_anywhere(&user, order).await })
    }
}

/// The only member of a session's record that is read.
#[derive(Deserialize)]
struct Controlled {
    appearance: Appearance,
}

impl Phones {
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
