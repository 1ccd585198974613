//! Backup and restore of a node that serves users: their routes, and the nightly backup.
//!
//! A backup has all records. A restore adds by meaning, and changes nothing that is here:
//!
//! | in the backup | restored |
//! |---|---|
//! | accounts, entered users and contacts | if they are missing, and were not removed after the backup |
//! | chosen phones, favourites | if the person has none here |
//! | open call-backs | if they are missing |
//! | past calls, settled call-backs | never |
//! | tokens of people and of the site | if they are missing, and were not revoked after the backup |
//! | sessions of Lync clients, calls of the trunk | once, into a pair that has lost its store |
//! | the site's settings | as a version; into the one in use, each section that was not changed here |
//! | the certificate of the pages | if there is none, and the saved one has not expired |
//! | the register of people | except where a person was removed or renamed here |
//! | open questions of imports | together with their people |
//! | sign-ins at the pages | never |
//! | users and contacts of files and Active Directory, presence | never: their sources are read again |

mod accounts;
mod call_backs;
mod choices;
mod contents;
pub(crate) mod nightly;
mod people;
mod questions;
mod recovery_key;
mod report;
pub mod routes;
mod saved_site;
mod sessions;
mod settings;
mod store_mark;
mod tokens;

use std::error::Error;
use std::mem::DropGuard;
use std::sync::Arc;

use lyncpin_admin::AccountBook;
use lyncpin_admin::feature::{Context, Feature};
use lyncpin_admin::{BackupParts, NotDone, RestoredView, ServiceView, TroubleView};
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::personal_phone;
use lyncpin_node::memory_limit::{ListSize, MemoryLimit};
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::Record;
use lyncpin_node::store::backup::{self, Snapshot};
use lyncpin_node::store::removals::{self, Removals};
use lyncpin_node::supervision::spec::ChildSpec;
use lyncpin_proto::config::Problem;
use lyncpin_proto::machine::person_id::Address;
use lyncpin_proto::machine::restore::Skip;
use lyncpin_proto::machine::restore::Tally;
use lyncpin_users::UserList;
use lyncpin_users::feature::Users;
use lyncpin_users::identity::PeopleRegister;

use self::contents::Contents;
use self::nightly::NightlyBackups;
use self::people::SavedPeople;
use self::report::Report;
pub use self::saved_site::SavedSite;
use crate::accounts::Accounts;
use crate::accounts::records::Parts;
use crate::accounts::records::SiteAccounts;
use crate::page_certificate::PageCertificate;
use crate::people::People;
use crate::settings::{NodeSettings, Settings};

/// The feature behind the backup routes. It holds the parts of the node that a restore changes.
pub struct Backups {
    node: Arc<Node>,
    users: Arc<Users>,
    accounts: Arc<SiteAccounts>,
    people: Arc<People>,
    certificate: Arc<PageCertificate>,
    /// `None`: the node has no configuration file.
    settings: Option<Arc<NodeSettings>>,
    /// `None`: the node writes no nightly backups.
    nightly: Option<Arc<NightlyBackups>>,
    /// Locked during a restore, which holds the records of a backup in memory.
    restoring: tokio::sync::Mutex<()>,
}

impl Feature for Backups {
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        let Some(nightly) = self.nightly.clone() else { return Vec::new() };
        let parts = (nightly, self.node.clone());
        vec![ChildSpec::task("backup", parts, |(nightly, node)| async move { nightly.run(&node).await })]
    }

    fn alerts(&self) -> Vec<TroubleView> {
        self.nightly.iter().filter_map(|nightly| nightly.alert()).collect()
    }

    fn describe(&self, service: &mut ServiceView) {
        service.backup = self.nightly.as_ref().map(|nightly| nightly.view());
    }
}

/// All records of this node's copy, and their approximate size.
async fn snapshot(node: &Node) -> (Snapshot, usize) {
    // Err: there is no quorum. An earlier backup has usually marked the store.
    let _ = store_mark::set(node).await;
    node.records.snapshot()
}

/// Why a restore was not carried out, or only in part.
#[derive(Debug, thiserror::Error)]
enum RestoreRefusal {
    #[error("nothing was restored: this node serves alone; wait for a quorum")]
    ServesAlone,
    #[error("nothing was restored: another restore runs at this node")]
    Busy,
    #[error("nothing was restored: {}; raise the memory limit of each node and of the witness", .0.allowed)]
    TooLarge(Box<Problem>),
    #[error("nothing was restored: {0}")]
    Unreadable(Box<dyn Error + Send + Sync>),
    #[error("the restore is not complete; run it again: {0}")]
    Interrupted(Box<dyn Error + Send + Sync>),
    #[error("the settings were not restored, because another administrator was changing them; run the restore again")]
    SettingsChanged,
}

fn unreadable(error: impl Error + Send + Sync + 'static) -> NotDone {
    NotDone::refused(RestoreRefusal::Unreadable(Box::new(error)))
}

/// A restore has stopped half-way.
fn interrupted(error: impl Error + Send + Sync + 'static) -> NotDone {
    NotDone::failed(RestoreRefusal::Interrupted(Box::new(error)))
}

/// Returns the saved records, if the voters have the memory for their users.
async fn if_they_fit(
    list: Arc<UserList>,
    saved: Vec<Record>,
    voters: Option<Vec<MemoryLimit>>,
) -> Result<Vec<Record>, NotDone> {
    let checking = spawn_blocking(move || {
        let mut size = ListSize::default();
        let mut written = 0;
        for (user, is_saved) in list.entered_with(&saved) {
            size.add_user(&user.appearance, &user.person);
            written += usize::from(is_saved);
        }
        match size.too_large(written, 0, voters.as_deref()) {
            Some(problem) => Err(NotDone::refused(RestoreRefusal::TooLarge(Box::new(problem)))),
            None => Ok(saved),
        }
    });
    checking.await.map_err(interrupted)?
}

impl Backups {
    pub fn new(
        context: &Context<'_>,
        users: &Arc<Users>,
        accounts: &Accounts,
        people: &Arc<People>,
        settings: &Settings,
        certificate: Arc<PageCertificate>,
    ) -> Self {
        Self {
            node: context.node.clone(),
            users: users.clone(),
            accounts: accounts.local.clone(),
            people: people.clone(),
            certificate,
            settings: settings.process.clone(),
            nightly: NightlyBackups::from_config(context.config, context.data_dir().is_some()),
            restoring: tokio::sync::Mutex::default(),
        }
    }

    pub async fn backup_file(&self) -> Result<Vec<u8>, NotDone> {
        let records = &self.node.records;
        records.store().catch_up().await.map_err(NotDone::failed)?;
        // Err: the register may lack a person who has just got an account, which is no reason to have no backup.
        let _ = self.people.update().await;
        let (snapshot, _) = snapshot(&self.node).await;
        spawn_blocking(|| backup::write(snapshot)).await.map_err(NotDone::failed)
    }

    /// Reads the whole file before it changes anything. `memory_limits`: those of the other voters.
    pub async fn restore_file(
        &self,
        file: BackupParts,
        also_removed: bool,
        memory_limits: impl Future<Output = Option<Vec<MemoryLimit>>>,
    ) -> Result<RestoredView, NotDone> {
        if self.node.serves_alone {
            return Err(NotDone::refused(RestoreRefusal::ServesAlone));
        }
        let Ok(_only_one) = self.restoring.try_lock() else { return Err(NotDone::refused(RestoreRefusal::Busy)) };

        let contents = Contents::read(file).await.map_err(unreadable)?;
        let records = &self.node.records;
        records.store().catch_up().await.map_err(interrupted)?;
        let saved_users = if_they_fit(self.users.list.clone(), contents.users, memory_limits.await).await?;
        let saved_removals = Arc::new(Removals::from_records(&contents.removals).map_err(unreadable)?);
        let removals = Removals::from_records(&records.store().scan(removals::PREFIX)).map_err(unreadable)?;
        let is_revoked = {
            let removals = Arc::new(removals);
            let saved = saved_removals.clone();
            move |right: &str| removals.has_since(&saved, right)
        };
        let is_removed = {
            let is_revoked = is_revoked.clone();
            move |right: &str| !also_removed && is_revoked(right)
        };

        let mut others = contents.others;
        let book = match Parts::read(&contents.accounts) {
            Ok(parts) => parts.joined(),
            Err(error) => {
                others.skip(Skip::Unreadable, &error.key);
                AccountBook::default()
            }
        };
        let of_records = contents.choices.iter().map(|record| record.key.trim_start_matches(personal_phone::PREFIX));
        let returning = {
            let (list, saved, is_removed) = (self.users.list.clone(), saved_users.clone(), is_removed.clone());
            run_blocking(move || list.returning(&saved, is_removed)).await.map_err(interrupted)?
        };
        self.people.catch_up().await?;
        let register = self.people.register.clone();
        let people = SavedPeople::new(
            register,
            &contents.people,
            of_records.map(Address::of),
            returning,
            also_removed,
            self.node.clock.now().0,
        );
        let people = people.without_forgotten(&is_revoked);

        // Also after an interruption, because the questions and closed pages of an old backup wait for it.
        let migrate = DropGuard::new(&self.people, |people| {
            people.migration.request();
            people.request_review();
        });
        records.add_removals(&saved_removals).await.map_err(interrupted)?;
        people.restore().await.map_err(interrupted)?;
        questions::restore(&self.users.list, &self.people.register, &contents.questions).await.map_err(interrupted)?;
        let accounts = accounts::restore(&self.accounts, &book, &people, &is_removed).await?;
        // Before the people's records, whose older missed calls would be converted a second time.
        let mut call_backs =
            call_backs::restore(&self.node, contents.call_backs, &people).await.map_err(interrupted)?;
        // Before the users: a client that signs in as soon as its user is back must find the chosen phone.
        let (choices, with_calls) =
            choices::restore(records, contents.choices, &people, &is_revoked).await.map_err(interrupted)?;
        call_backs.restored += self.people.restore_missed_calls(with_calls).await.map_err(interrupted)?;
        let tokens = tokens::restore(records, contents.tokens, &is_revoked).await.map_err(interrupted)?;
        let contacts = self.users.restore_contacts(contents.contacts, is_removed.clone()).await?;
        let users = self.users.list.restore(saved_users, is_removed).await.map_err(interrupted)?;
        self.users.list.rebuild().await;
        self.users.use_list();
        drop(migrate);
        let certificate = match &contents.certificate {
            Some(record) => self.certificate.restore(record).await?,
            None => Tally::default(),
        };
        let sessions = sessions::restore(&self.node, contents.dialogs, contents.mark).await?;
        // Last, because a new gateway replaces this one then.
        let settings = settings::restore(records, self.settings.as_deref(), contents.settings).await?;
        Ok(Report { settings, accounts, users, contacts, choices, call_backs, sessions, tokens, certificate, others }
            .view())
    }
}
