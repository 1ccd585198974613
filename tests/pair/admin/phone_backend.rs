//! The phone of one person, for a node in the test process. It accepts whatever the phone page asks.

use std::future::ready;
use std::sync::{Arc, Mutex};

use futures_util::future::BoxFuture;
use futures_util::stream::{self, BoxStream};
use lyncpin_admin::{Done, NotDone};
use lyncpin_proto::config::Secret;
use lyncpin_proto::machine::access::PersonStatus;
use lyncpin_proto::machine::api_token::Tokens;
use lyncpin_proto::machine::personal_phone::provided::Provided;
use lyncpin_proto::machine::personal_phone::{Choice, PersonalPhone};
use lyncpin_site::accounts::domain_check::{DomainRefusal, FoundAccount};
use lyncpin_site::accounts::page_refusal::PageRefusal;
use lyncpin_site::accounts::phone_problem::{PhoneError, PhoneProblem};
use lyncpin_site::phone_page::people::PeopleChanges;
use lyncpin_site::phone_page::phone_order::{NodeTime, OrderError, PhoneOrder};
use lyncpin_site::phone_page::phone_view::{
    AppearanceView, MissedCallView, PhoneCallState, PhoneCallView, PhoneStatus, PhoneView,
};
use lyncpin_site::phone_page::tokens::TokensChange;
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
            held_since_ms: None,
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
    fn order(&self, _: String, order: PhoneOrder) -> BoxFuture<'_, Result<Done, OrderError>> {
        Box::pin(ready(Ok(Done::new(format!("{:?}", order.action)))))
    }
    fn has_domain(&self) -> bool {
        true
    }
    fn find_domain_account(&self, _: String) -> BoxFuture<'_, Result<Option<FoundAccount>, DomainRefusal>> {
        Box::pin(ready(Ok(None)))
    }
    fn is_address_of(&self, _: &str, _: &str) -> bool {
        true
    }
    fn is_confirmed(&self, _: Option<&Provided>) -> bool {
        false
    }
    fn trusts_password(&self, _: u64) -> bool {
        true
    }
    fn person_status(&self, _: &str) -> PersonStatus {
        PersonStatus::Active
    }
    fn listed_account(&self, _: String) -> BoxFuture<'_, Option<String>> {
        Box::pin(ready(None))
    }
    fn note_refusal(&self, _: &str, _: PageRefusal) {}
    fn note_sign_in(&self, _: &str) {}
    fn people(&self, _: &str) -> PeopleChanges {
        Box::new(|| None)
    }
    fn call_events(&self, _: Option<&str>) -> BoxStream<'static, (String, serde_json::Value)> {
        Box::pin(stream::empty())
    }
    fn site_tokens(&self) -> Result<Tokens, NotDone> {
        Ok(Tokens::default())
    }
    fn change_tokens(&self, _: Option<String>, _: TokensChange) -> BoxFuture<'_, Result<(), PhoneError>> {
        Box::pin(ready(Err(PhoneProblem::NotSupported.refused())))
    }
    fn time(&self) -> Option<NodeTime> {
        Some(NodeTime::default())
    }
    fn serves_alone(&self) -> bool {
        false
    }
}
