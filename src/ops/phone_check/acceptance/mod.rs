//! The acceptance test: borrows three users' phones, and tries every service with real calls.
//!
//! The node runs it, so it ends in order without the administrator who began it.

mod phone;
mod scenes;
mod settings;
mod trial;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use lyncpin_config::Cti;
use lyncpin_core::people::generated_address::is_generated;
use lyncpin_core::people::user_index::Appearance;
use lyncpin_http::feature::{Context, Feature};
use lyncpin_http::{ApiError, Done, Trouble};
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::user_profile::choice;
use lyncpin_node::actor::worker_threads::WorkerThreads;
use lyncpin_node::runtime::spawn_task;
use lyncpin_node::supervision::spec::ChildSpec;
use lyncpin_protocol::text::counted;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use self::phone::Phone;
use self::trial::Trial;

/// Runs one acceptance test at a time, and keeps its results.
pub struct Acceptance {
    node: Arc<Node>,
    threads: WorkerThreads,
    /// Each with its phone system.
    links: Vec<(Cti, Option<String>)>,
    view: Mutex<AcceptanceView>,
    is_stopped: AtomicBool,
}

/// Why an acceptance test cannot begin.
#[derive(Debug, thiserror::Error)]
enum Unfit {
    #[error("an acceptance test is running")]
    Running,
    #[error("expected three phones of one phone system, each with another user and number")]
    NotThree,
    #[error("no user controls the phone {name:?}; add its user, or name another phone")]
    NoUser { name: String },
    #[error("{name:?} names several phones or users; enter the SIP address of one user instead")]
    Several { name: String },
}

impl Feature for Acceptance {
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        vec![ChildSpec::task("acceptance", self, Self::restore_after_crashes)]
    }
}

impl Acceptance {
    pub fn new(context: &Context<'_>) -> Self {
        let Context { config, node, threads, .. } = *context;
        let links = config.cti.iter().map(|link| (link.clone(), config.system_of(link))).collect();
        Self {
            node: node.clone(),
            threads: threads.for_others(),
            links,
            view: Mutex::default(),
            is_stopped: AtomicBool::new(false),
        }
    }

    pub(super) fn view(&self) -> AcceptanceView {
        self.view.lock().clone()
    }

    pub fn stop(&self) -> Done {
        self.is_stopped.store(true, Ordering::Relaxed);
        Done::new("a running test stops after its present step, and ends its calls")
    }

    pub(super) fn begin(self: Arc<Self>, request: &AcceptanceRequest) -> Result<AcceptanceView, ApiError> {
        let entries = self.entries_of(&request.phones).map_err(ApiError::refused)?;
        let [first, second, third] = entries.each_ref().map(|entry| self.phone_words(entry));
        let message = format!(
            "the phones {first}, {second} and {third} will ring and answer for some minutes. For a moment, the first one \
             forwards its calls to the second, and is not to be disturbed. Recent calls and a CRM get the test's calls. \
             If one of these phones has Follow Me or a twinned mobile, that rings too"
        );
        let plan = AcceptanceView { is_running: !request.dry_run, message, ..AcceptanceView::default() };
        let mut view = self.view.lock();
        if view.is_running {
            return Err(ApiError::refused(Unfit::Running));
        }
        if plan.is_running {
            view.clone_from(&plan);
            self.is_stopped.store(false, Ordering::Relaxed);
            spawn_task(self.clone().run(entries));
        }
        Ok(plan)
    }

    /// A phone with its user's name, or else with the address, unless that was generated.
    fn phone_words(&self, Appearance { device, sip, .. }: &Appearance) -> String {
        match (self.node.name_of)(sip) {
            name if !name.is_empty() => format!("{device} ({name})"),
            _ if is_generated(sip) => device.clone(),
            _ => format!("{device} ({sip})"),
        }
    }

    fn entries_of(&self, names: &[String]) -> Result<[Appearance; 3], Unfit> {
        let [first, second, third] = names else { return Err(Unfit::NotThree) };
        let entries = [self.entry_of(first.trim())?, self.entry_of(second.trim())?, self.entry_of(third.trim())?];
        let [first, second, third] = &entries;
        for (one, other) in [(first, second), (second, third), (third, first)] {
            let are_distinct = one.sip != other.sip && one.line != other.line && one.device != other.device;
            if one.system != other.system || !are_distinct {
                return Err(Unfit::NotThree);
            }
        }
        Ok(entries)
    }

    /// A session controls the phone that its user has chosen, so no other entry counts.
    fn entry_of(&self, name: &str) -> Result<Appearance, Unfit> {
        let users = self.node.session_config.load().user_index.clone();
        let by_device = self.node.links.systems().flat_map(|system| users.entries_of_device(name, system.as_deref()));
        let mut only = None;
        for entry in by_device.chain(users.appearances_of(name)).map(Appearance::from) {
            let chosen = choice(&self.node.records, &entry.sip);
            let Ok(found) = users.chosen_appearance(&entry.sip, Some(&entry.line), chosen.as_ref()) else { continue };
            if found.device != entry.device && found.without_phone().device != entry.device {
                continue;
            }
            if only.is_some() {
                return Err(Unfit::Several { name: name.to_owned() });
            }
            only = Some(found);
        }
        only.ok_or_else(|| Unfit::NoUser { name: name.to_owned() })
    }

    fn phone(&self, entry: Appearance) -> Phone {
        let link = self.links.iter().find(|(_, system)| *system == entry.system).map(|(link, _)| link.clone());
        Phone::new(self.node.clone(), self.threads.clone(), entry, link.unwrap_or_default())
    }

    async fn run(self: Arc<Self>, entries: [Appearance; 3]) {
        let trial = Trial::new(&self, entries.map(|entry| self.phone(entry)));
        let ended = trial.run().await;
        for phone in &trial.phones {
            phone.give_back().await;
        }
        let mut view = self.view.lock();
        for name in scenes::PREPARATIONS.into_iter().chain(scenes::SCENES.map(|(_, name, _)| name)) {
            if view.steps.iter().all(|step| step.name != name) {
                view.steps.push(StepView { name: name.to_owned(), result: StepResult::NotTried, trouble: None });
            }
        }
        let count = |result| view.steps.iter().filter(|step| step.result == result).count();
        let (failed, untried) = (count(StepResult::Fails), count(StepResult::NotTried));
        view.is_running = false;
        view.has_passed = ended.is_ok() && failed + untried == 0;
        view.message = match ended {
            Err(Trouble { cause, remedy, .. }) => format!("the test has ended early, because {cause}; {remedy}"),
            Ok(()) if view.has_passed => "the test has passed".to_owned(),
            Ok(()) => format!(
                "the test has not passed: {} failed, and {untried} could not be tried",
                counted(failed, "service")
            ),
        };
    }
}

/// The phones with which to run an acceptance test.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AcceptanceRequest {
    /// Three extensions of users, or their mail or SIP addresses. The first phone is tested.
    pub phones: Vec<String>,
    /// Only describe what would happen.
    #[serde(default)]
    pub dry_run: bool,
}

/// The progress and the result of an acceptance test.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AcceptanceView {
    pub is_running: bool,
    /// Each service that is offered was tried, and none has failed.
    pub has_passed: bool,
    /// The plan, the present step, or the conclusion. Empty: this node has run no test.
    #[serde(rename = "says")]
    pub message: String,
    pub steps: Vec<StepView>,
    /// The numbers that users would see.
    pub numbers: Vec<String>,
}

/// One step of an acceptance test, with its result.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct StepView {
    pub name: String,
    pub result: StepResult,
    #[schema(required)]
    pub trouble: Option<Trouble>,
}

/// `works`: its effect was seen. `accepted`: no event could show its effect. `not_tried`: an earlier step has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum StepResult {
    Works,
    Accepted,
    Fails,
    NotOffered,
    NotTried,
}
