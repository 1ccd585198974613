//! The phone of one person, for a node in the test process. It accepts whatever the phone page asks.

use std::future::ready;
use std::sync::{Arc, Mutex};

use futures_util::future::BoxFuture;
use lyncpin_admin::{
    AppearanceView, DomainRefusal, Done, MissedCallView, NotDone, PhoneBackend, PhoneCallState, PhoneCallView,
    PhoneChange, PhoneCommand, PhoneStatus, PhoneView,
};
use lyncpin_proto::config::Secret;
use lyncpin_proto::machine::personal_phone::{Choice, PersonalPhone};
use tokio::sync::watch;

pub struct OnePhone {
    record: Mutex<PersonalPhone>,
    shown: watch::Sender<Arc<PhoneView>>,
}

impl Default for OnePhone {
    fn default() -> Self {
        let call = PhoneCallView {
            id: "7".into(),
            state: PhoneCallState::Talking,
            is_outgoing: false,
            number: "tel:+14255550102".into(),
            name: "Bob Ager".into(),
            others: 1,
            since_ms: 1_700_000_000_000,
            failure: None,
            crm_url: None,
            consults_for: None,
            route: None,
        };
        let missed = MissedCallView { number: String::new(), name: String::new(), at_ms: 1, is_seen: false };
        let phone = PhoneView {
            status: PhoneStatus::Ready,
            can: vec!["call".into()],
            calls: vec![call],
            missed: vec![missed],
            ..PhoneView::default()
        };
        Self { record: Mutex::default(), shown: watch::Sender::new(Arc::new(phone)) }
    }
}

impl PhoneBackend for OnePhone {
    fn check_domain_account(
        &self,
        _: String,
        _: Secret,
    ) -> BoxFuture<'_, Option<Result<(String, String), DomainRefusal>>> {
        Box::pin(ready(None))
    }
    fn has_phone(&self, _: &str) -> bool {
        true
    }
    fn load(&self, _: &str) -> Result<PersonalPhone, NotDone> {
        Ok(self.record.lock().unwrap().clone())
    }
    fn change(&self, _: String, change: PhoneChange) -> BoxFuture<'_, Result<(), NotDone>> {
        change(&mut self.record.lock().unwrap());
        Box::pin(ready(Ok(())))
    }
    fn watch(&self, _: &str) -> Result<watch::Receiver<Arc<PhoneView>>, NotDone> {
        Ok(self.shown.subscribe())
    }
    fn appearances(&self, _: String) -> BoxFuture<'_, Vec<AppearanceView>> {
        let (line, device) = ("tel:+14255550101;ext=5101".into(), "5101".into());
        let choice = Choice { line, device, partition: Some("Lab".into()), system: Some("plant".into()) };
        Box::pin(ready(vec![AppearanceView { choice, is_chosen: true, is_registered: None }]))
    }
    fn choose(&self, _: String, choice: Choice) -> BoxFuture<'_, Result<Done, NotDone>> {
        Box::pin(ready(Ok(Done::new(choice.device))))
    }
    fn execute(&self, _: String, command: PhoneCommand) -> BoxFuture<'_, Result<Done, NotDone>> {
        Box::pin(ready(Ok(Done::new(format!("{command:?}")))))
    }
}
