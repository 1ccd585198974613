//! Active Directory as a source of users: one node of a pair reads it for all.

use std::sync::Arc;
use std::time::Duration;

use lyncpin_cluster::runtime::polls;
use lyncpin_config::Config;
use lyncpin_core::alert::AlertKind;
use lyncpin_core::people::phone_book::Contact;
use lyncpin_core::people::user_list::{ListedUser, Source};
use lyncpin_http::feature::alerts::file_alert;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::transport::{chain, library_tls};
use tokio::time::{Instant, sleep, timeout};
use tracing::{error, info, warn};

use super::phone_holders::admit;
use super::{ActiveDirectory, LeftOut, LoadTls, NotRead, attribute_faults, by_reason};
use crate::contacts::translated;
use crate::user_list::feature::Users;
use crate::user_list::{Head, SourceTrouble, UserList, UserRefused};

const SOURCE: Source = Source::ActiveDirectory;
/// A list that stays the same is stored again after this time, which shows that it is still read.
const STORE_EVERY: Duration = Duration::from_secs(600);
const READER_CHECK_EVERY: Duration = Duration::from_millis(500);

/// The users in the Active Directory of a configuration. Nothing is read yet.
pub fn active_directory(config: &Config) -> ActiveDirectory {
    ActiveDirectory::new(config, tls(config))
}

/// TLS to the domain controllers, with the authorities that the file contains then.
pub fn tls(config: &Config) -> LoadTls {
    let authorities = config.active_directory.authorities.clone();
    Arc::new(move || library_tls(authorities.as_deref()).map_err(|error| chain(&error)))
}

/// Reads Active Directory every `poll_s`, while this node is the one that does so.
pub(crate) async fn follow(users: Arc<Users>) -> ! {
    Poll { users, reading: None }.run().await
}

struct Poll {
    users: Arc<Users>,
    /// `None`: another node reads.
    reading: Option<Reading>,
}

struct Reading {
    directory: ActiveDirectory,
    has_users: bool,
    /// When the list was stored. `None`: the present one is not stored yet.
    stored: Option<Instant>,
    /// The trouble that was reported last.
    trouble: Option<SourceTrouble>,
    gaps: Vec<SourceTrouble>,
    /// The users of the whole domain while `base` is missing, until the list is narrowed to them.
    anywhere: Option<Vec<ListedUser>>,
    /// The digest of the list in use when an account was left out for its phone. Another list may free that phone.
    contested_in: Option<u64>,
}

impl Poll {
    async fn run(&mut self) -> ! {
        let period = Duration::from_secs(u64::from(self.users.config.active_directory.poll_s));
        loop {
            self.check_attribute_file().await;
            if !self.users.list.reads_active_directory() {
                self.reading = None;
                // Err: another node still reads.
                let _ = timeout(period, self.until_reader()).await;
                continue;
            }
            if self.users.config.active_directory.is_used() {
                self.read().await;
                if !self.users.config.active_directory.all_people && self.users.list.has_contacts() {
                    store_contacts(&self.users, Vec::new()).await;
                }
            } else {
                self.leave().await;
            }
            sleep(period).await;
        }
    }

    /// The next reader must not wait for a whole period: it may have new settings.
    async fn until_reader(&self) {
        while !self.users.list.reads_active_directory() {
            polls::pause(READER_CHECK_EVERY).await;
        }
    }

    /// On each node, because any of them may be the next to read Active Directory.
    async fn check_attribute_file(&self) {
        let config = self.users.config.clone();
        let checking = spawn_blocking(move || attribute_faults(&config));
        // Err: it has panicked. The reader reports it again.
        let faults = checking.await.unwrap_or_default();
        let message = "the attribute file of Active Directory is rejected, the last good attributes stay in use";
        self.users.alerts.set(AlertKind::AttributeFile, file_alert(AlertKind::AttributeFile, message, &faults));
    }

    async fn read(&mut self) {
        let Users { config, list, file, .. } = &*self.users;
        let reading = self.reading.get_or_insert_with(|| {
            let mut directory = active_directory(config);
            directory.use_dial_plan(self.users.dial_plan());
            directory.expect(list.head(SOURCE).map_or(0, |head| head.count));
            if let Some(copies) = file.copies() {
                directory.keep_copies(copies.clone());
            }
            Reading {
                directory,
                has_users: false,
                stored: None,
                trouble: None,
                gaps: Vec::new(),
                anywhere: None,
                contested_in: None,
            }
        });
        match reading.directory.poll().await {
            Ok(is_new) => {
                reading.has_users |= is_new;
                reading.anywhere = None;
                let has_other_gaps = reading.note_gaps();
                let has_other_holders = reading.contested_in.is_some_and(|digest| digest != list.in_use().digest);
                if is_new || has_other_gaps || has_other_holders || reading.trouble.is_some() {
                    reading.stored = None;
                }
                reading.store(list).await;
                if let Some(contacts) = reading.directory.read_contacts().await {
                    store_contacts(&self.users, contacts).await;
                }
            }
            Err(error) => {
                let failure = SourceTrouble { problem: error.to_string(), remedy: error.remedy().to_owned() };
                reading.report(list, failure.clone()).await;
                reading.narrow(list, &error, failure).await;
            }
        }
    }

    /// This node has no Active Directory any more. Its users stay until an administrator confirms that: perhaps
    /// only this node's file lacks the section.
    async fn leave(&mut self) {
        let Some(head) = self.users.list.head(SOURCE).filter(|head| head.count > 0) else { return };
        if self.users.config.active_directory.servers.is_some() {
            match self.users.list.replace(SOURCE, Vec::new(), Vec::new()).await {
                Ok(_) => {
                    info!(users = head.count, "the users of Active Directory are removed, as servers = [] demands")
                }
                Err(error) => warn!(reason = %error, "the users of Active Directory cannot be removed yet"),
            }
            store_contacts(&self.users, Vec::new()).await;
            return;
        }
        let failure = SourceTrouble {
            problem: "lyncpin.toml has no [active_directory] any more".to_owned(),
            remedy: "add the section on both nodes, or write servers = [] in it to remove these users".to_owned(),
        };
        if head.trouble.as_ref() != Some(&failure)
            && let Err(error) = self.users.list.report_trouble(SOURCE, failure).await
        {
            warn!(reason = %error, "a trouble with Active Directory cannot be stored yet");
        }
    }
}

async fn store_contacts(users: &Users, contacts: Vec<(String, Contact)>) {
    let plan = users.dial_plan();
    let contacts = Vec::from_iter(contacts.into_iter().map(|(id, contact)| (id, translated(contact, &plan))));
    let count = contacts.len();
    match users.list.replace_contacts(contacts).await {
        Ok(0) => {}
        Ok(_) => info!(people = count, "people for the phone book read from Active Directory"),
        Err(error) => warn!(reason = %error, "the people of Active Directory cannot be stored; this is tried again"),
    }
}

impl Reading {
    /// Logs new gaps. Returns whether the gaps have changed.
    fn note_gaps(&mut self) -> bool {
        let gaps = self.directory.gaps().into_iter();
        let gaps: Vec<_> = gaps.map(|gap| SourceTrouble { problem: gap.to_string(), remedy: gap.remedy() }).collect();
        for gap in gaps.iter().filter(|gap| !self.gaps.contains(gap)) {
            error!(reason = gap.problem, "Active Directory does not show all that users need: {}", gap.remedy);
        }
        std::mem::replace(&mut self.gaps, gaps) != self.gaps
    }

    /// While `base` is missing, removes the users whom the rest of the domain does not confirm.
    async fn narrow(&mut self, list: &Arc<UserList>, error: &NotRead, problem: SourceTrouble) {
        let Some(users) = self.directory.users_anywhere(error).await.or(self.anywhere.take()) else { return };
        self.stored = None;
        let narrowed = match self.admitted(list, users.clone()).await {
            Ok((admitted, _)) => list.narrow(SOURCE, admitted, problem).await,
            Err(error) => Err(error),
        };
        if let Err(error) = narrowed {
            warn!(reason = %error, "the users of Active Directory cannot be stored; this is tried again");
            self.anywhere = Some(users);
        }
    }

    /// The users who get their phones, and the accounts that name a colleague's.
    async fn admitted(
        &mut self,
        list: &Arc<UserList>,
        users: Vec<ListedUser>,
    ) -> Result<(Vec<ListedUser>, Vec<LeftOut>), UserRefused> {
        // Only administrators write the lines of Lync.
        if !self.directory.reads_phones_from_attribute() {
            return Ok((users, Vec::new()));
        }
        let digest = list.in_use().digest;
        let (users, left_out) = admit(list, users).await?;
        self.contested_in = (!left_out.is_empty()).then_some(digest);
        Ok((users, left_out))
    }

    async fn store(&mut self, list: &Arc<UserList>) {
        // Without a first list, a smaller one waits for its confirmation.
        if !self.has_users || self.stored.is_some_and(|at| at.elapsed() < STORE_EVERY) {
            return;
        }
        match self.replace_users(list).await {
            Ok(()) => {
                self.stored = Some(Instant::now());
                self.trouble = None;
            }
            Err(error) => warn!(reason = %error, "the users of Active Directory cannot be stored; this is tried again"),
        }
    }

    async fn replace_users(&mut self, list: &Arc<UserList>) -> Result<(), UserRefused> {
        let users = self.directory.users().cloned().collect();
        let (users, contested) = self.admitted(list, users).await?;
        let count = users.len();
        let reasons = by_reason(self.directory.left_out().chain(&contested));
        let notes = Head { left_out: reasons, gaps: self.gaps.clone(), ..Head::default() };
        if list.replace_with(SOURCE, users, notes).await? > 0 {
            let left_out = self.directory.left_out().count() + contested.len();
            info!(users = count, left_out, "users read from Active Directory");
        }
        Ok(())
    }

    async fn report(&mut self, list: &UserList, failure: SourceTrouble) {
        if self.trouble.as_ref() == Some(&failure) {
            return;
        }
        error!(reason = failure.problem, "Active Directory cannot be read, its users stay in use: {}", failure.remedy);
        match list.report_trouble(SOURCE, failure.clone()).await {
            Ok(()) => self.trouble = Some(failure),
            Err(error) => warn!(reason = %error, "a trouble with Active Directory cannot be stored yet"),
        }
    }
}
