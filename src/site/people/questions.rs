//! Lists the questions "same person, or successor?", and carries out answers, imports and removals.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures_util::future::BoxFuture;
use lyncpin_admin::{Done, NotDone, Refusal, TroubleView};
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::changes::Changed;
use lyncpin_proto::alert_name::AlertName;
use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::text::plural::counted;
use lyncpin_users::identity::{Answer, Answers, Description, Identities, PeopleRegister, Question};
use tokio::time::sleep;
use tracing::{info, warn};

use super::entries::Revision;
use super::machine::{AddressRecord, State};
use super::register::{PREFIX, key};
use super::review::AddressRecords;
use super::succession::{Fact, Order, address_of};
use super::{ATTEMPTS_MAX, CHECK_INTERVAL, People};

#[derive(Debug, thiserror::Error)]
#[error("the user list is being changed; try again")]
struct ListChanges;

pub(super) struct OpenQuestions {
    pub questions: Vec<Question>,
    /// The register from which they were read.
    records: AddressRecords,
}

impl OpenQuestions {
    fn new(records: AddressRecords) -> Self {
        let question = |record: &AddressRecord| {
            let candidates = record.holder.candidates.iter().filter_map(|person| address_of(&records, person));
            Question {
                address: record.address.clone(),
                before: describe(record),
                candidates: candidates.map(|address| (address.clone(), describe(&records[&address]))).collect(),
                is_listed: record.holder.state == State::Listed,
            }
        };
        // The question about a missing person also settles the contested rows of a candidate.
        let candidates = records.values().flat_map(|record| &record.holder.candidates);
        let candidates: BTreeSet<Address> = candidates.filter_map(|person| address_of(&records, person)).collect();
        let is_asked = |AddressRecord { address, holder, .. }: &&AddressRecord| {
            holder.is_in_doubt() || (holder.awaits_answer() && !candidates.contains(address))
        };
        let mut questions = Vec::from_iter(records.values().filter(is_asked).map(question));
        questions.sort_by_cached_key(|question| question.before.to_string());
        Self { questions, records }
    }
}

/// An older version has stored only the row of the file.
fn describe(AddressRecord { holder, .. }: &AddressRecord) -> Description {
    holder.description.clone().unwrap_or_else(|| Description {
        address: holder.former.last().map(|stay| stay.address.clone()),
        names: holder.marks.in_file.iter().map(|row| row.name.clone()).filter(|name| !name.is_empty()).collect(),
        mails: Vec::new(),
        phones: holder.marks.in_file.iter().map(|row| row.device.clone()).collect(),
    })
}

pub(super) fn alert(questions: usize) -> Option<TroubleView> {
    (questions > 0).then(|| TroubleView {
        what: AlertName::PeopleInDoubt.into(),
        says: format!("the phone page is closed to {} after a change of the user list", counted(questions, "user")),
        remedy: "answer \"same person, or successor?\" under Users, or run `lyncpin users questions`".to_owned(),
    })
}

impl People {
    /// Follows the register, because the other node asks and answers too. Returns when the store is closed.
    pub(super) async fn count_questions(self: Arc<Self>) {
        let mut changes = self.register.0.follow(PREFIX);
        let mut next = Some(Changed::All);
        while let Some(changed) = next {
            match changed {
                Changed::Put(key) | Changed::Deleted(key) => match self.register.0.load::<AddressRecord>(&key) {
                    Ok(Some(stored)) if stored.value.holder.awaits_answer() => {
                        _ = self.in_doubt.lock().insert(key, stored.value)
                    }
                    _ => _ = self.in_doubt.lock().remove(&key),
                },
                Changed::All => {
                    let register = self.register.clone();
                    let read = move || {
                        register
                            .all()
                            .filter(|one| one.holder.awaits_answer())
                            .map(|one| (key(&one.address), one))
                            .collect()
                    };
                    let in_doubt = run_blocking(read).await;
                    *self.in_doubt.lock() = in_doubt;
                }
            }
            let in_doubt = self.in_doubt.lock().values().map(|record| record.address.clone()).collect();
            self.calls.users_in_doubt.store(Arc::new(in_doubt));
            next = changes.next().await;
        }
    }

    /// The address of a person in doubt who had this mail address, which is in lower case.
    pub(crate) fn in_doubt_with_mail(&self, mail: &str) -> Option<Address> {
        let had_it = |record: &&AddressRecord| {
            let mut mails = record.holder.description.iter().flat_map(|one| &one.mails);
            record.holder.is_in_doubt() && mails.any(|own| own == mail)
        };
        self.in_doubt.lock().values().find(had_it).map(|record| record.address.clone())
    }

    pub(super) async fn open_questions(&self) -> Result<OpenQuestions, NotDone> {
        self.catch_up().await?;
        let register = self.register.clone();
        Ok(run_blocking(move || OpenQuestions::new(register.all().map(|one| (one.address.clone(), one)).collect()))
            .await)
    }

    pub(super) async fn answer(&self, answers: &Answers) -> Result<Done, NotDone> {
        if self.serves_alone {
            return Err(Refusal::ServesAlone.into());
        }
        self.register.0.store().catch_up().await.map_err(NotDone::failed)?;
        let OpenQuestions { questions, records } = self.open_questions().await?;
        let answers = answers.assign(&questions).map_err(NotDone::refused)?;
        let answered = answers.iter().flatten().count();
        let (mut orders, mut confirmations) = (Vec::new(), Vec::new());
        let mut revisions = BTreeMap::new();
        for (Question { address, before, .. }, answer) in questions.iter().zip(answers) {
            let person = records[address].holder.id.clone();
            let fact = match answer {
                None => continue,
                Some(Answer::Same(own)) if own == *address => Fact::IsOne,
                Some(Answer::Same(other)) => {
                    revisions.insert(address.clone(), Revision::Join(other.clone()));
                    revisions.entry(other.clone()).or_insert_with(|| Revision::Complete(before.clone()));
                    confirmations
                        .push(Order { person: person.clone(), fact: Fact::HasRows(describe(&records[&other])) });
                    Fact::Is(records[&other].holder.id.clone())
                }
                Some(Answer::Successor) => {
                    revisions.insert(address.clone(), Revision::Remove);
                    Fact::HasLeft
                }
                Some(Answer::Colleague) => Fact::IsAnother,
            };
            info!(%person, answer = ?fact, "an administrator has answered who a person is");
            orders.push(Order { person, fact });
        }
        // The entries come first, so that the questions stay open after an interruption.
        self.revise_entries(revisions).await?;
        self.carry_out(&[orders, confirmations].concat()).await?;
        Ok(Done::new(format!("answered {answered} of {}", counted(questions.len(), "question"))))
    }

    /// Carries out the removal of the entry with this id. If it was a person's last one, the person ends at once.
    pub async fn around_removal<T>(
        &self,
        id: &str,
        removal: impl Future<Output = Result<T, NotDone>>,
    ) -> Result<T, NotDone> {
        self.review().await?;
        let address = self.list.address_of_entry(id).filter(|address| self.has_belongings(address));
        let order = address.map(|address| self.order(&address, Fact::HasLostEntry));
        let removed = self.around(removal).await?;
        if let Err(error) = self.carry_out(order.as_slice()).await {
            warn!(reason = %error, "the removed person has no access, but the account ends only after a week");
        }
        Ok(removed)
    }

    fn order(&self, address: &Address, fact: Fact) -> Order {
        Order { person: self.register.person_at(address), fact }
    }

    async fn carry_out(&self, orders: &[Order]) -> Result<(), NotDone> {
        if orders.is_empty() {
            return Ok(());
        }
        if self.serves_alone {
            return Err(Refusal::ServesAlone.into());
        }
        let _no_review = self.reviewed.lock().await;
        for _ in 0..ATTEMPTS_MAX {
            if self.compare(orders).await? {
                return Ok(());
            }
            sleep(CHECK_INTERVAL).await;
        }
        Err(NotDone::failed(ListChanges))
    }

    async fn around_import(
        &self,
        identities: Identities,
        write: BoxFuture<'_, Result<(), NotDone>>,
    ) -> Result<(), NotDone> {
        self.review().await?;
        let overwritten = identities.overwritten().filter(|address| self.has_belongings(address));
        let before: Vec<Order> = overwritten.map(|address| self.order(address, Fact::IsOverwritten)).collect();
        let confirmed = identities.confirmed.into_iter().filter(|(address, _)| self.has_belongings(address));
        let mut after: Vec<Order> =
            confirmed.map(|(address, rows)| self.order(&address, Fact::HasRows(rows))).collect();
        let mut leavers = BTreeMap::new();
        for (Question { address, candidates, is_listed, .. }, answer) in identities.doubts {
            if !is_listed && !self.has_belongings(&address) {
                continue;
            }
            if answer == Some(Answer::Successor) {
                after.push(self.order(&address, Fact::HasLeft));
                leavers.extend(is_listed.then_some((address, Revision::Remove)));
            } else {
                after.push(self.order(&address, Fact::MayBe(candidates.into_iter().map(|(other, _)| other).collect())));
                after.extend(answer.map(|_| self.order(&address, Fact::IsAnother)));
            }
        }
        self.carry_out(&before).await?;
        let moves = identities.moves.into_iter().map(|(from, to)| (from, to.map_or(Revision::Remove, Revision::Move)));
        self.revise_entries(moves.chain(leavers).collect()).await?;
        write.await?;
        self.carry_out(&after).await
    }
}

impl PeopleRegister for People {
    fn update(&self) -> BoxFuture<'_, Result<(), NotDone>> {
        Box::pin(self.review())
    }

    fn has_belongings(&self, address: &Address) -> bool {
        self.register.address_record(address).holder.state != State::Vacant
    }

    fn confirmed_rows(&self, address: &Address) -> Option<Description> {
        self.register.address_record(address).holder.confirmed
    }

    fn import<'i>(
        &'i self,
        identities: Identities,
        write: BoxFuture<'i, Result<(), NotDone>>,
    ) -> BoxFuture<'i, Result<(), NotDone>> {
        Box::pin(self.around_import(identities, write))
    }
}
