//! Thousands of people who are signed in to the phone page, and their open pages.

use std::net::Ipv4Addr;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use futures_util::{StreamExt, TryStreamExt, stream};
use lyncpin_http::Role;
use lyncpin_lab::accounts::account;
use lyncpin_node::store::{MemoryStore, Records, backup};
use lyncpin_people::accounts::account_book::{Account, AccountBook};
use lyncpin_people::accounts::records::Parts;
use tokio::runtime::{Builder, Handle, Runtime};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::site::REPEAT_AFTER;
use crate::goals::place::{PATIENCE, Place};
use crate::live::network::node;
use crate::live::page::PageWay;
use crate::live::page_script::PageScript;
use crate::live::shell;

/// The hash of [`crate::live::page::PASSWORD`] with the least memory that Argon2 allows.
const CHEAP_HASH: &str =
    "$argon2id$v=19$m=8,t=2,p=1$bHluY3BpbiBjaGFvcyBnbw$u/NRlCvEMDdjT8ii0XFmpNOwZ4NEq9ZTQF/lvqc89oI";
const SIGN_INS_AT_ONCE: usize = 8;
const OPENING_AT_ONCE: usize = 16;

pub struct Crowd {
    /// For each person, the header with the token.
    authorizations: Vec<String>,
    /// In the order of the extensions.
    pub pages: Vec<Arc<PageScript>>,
    following: JoinSet<()>,
    /// The pages have a thread of their own, so that they do not hold the phone system up.
    pub thread: Handle,
    runtime: Option<Runtime>,
}

impl Crowd {
    /// Signs in all people of a place with [`crate::goals::machines::Machines`]. No page is open yet.
    pub async fn sign_in(place: &Place, folder: &Path) -> Result<Self> {
        let files_max = shell::run("prlimit --nofile --output HARD --noheadings")?;
        shell::run(&format!("prlimit --pid {} --nofile={}:", std::process::id(), files_max.trim()))?;
        let file = folder.join("accounts.bak");
        std::fs::write(&file, backup_of_accounts(place.page_users.clone()).await?)?;
        place.ctl_json(1, &["restore", &file.to_string_lossy()]).await?;

        // Each node limits the sign-ins of one address.
        let ways = [PageWay::unchecked(node(1))?, PageWay::unchecked(node(2))?];
        let signing_in =
            stream::iter(place.page_users.clone()).map(|extension| sign_in(&ways[extension % 2], extension));
        let authorizations = signing_in.buffered(SIGN_INS_AT_ONCE).try_collect().await?;
        let runtime = Builder::new_multi_thread().worker_threads(1).thread_name("pages").enable_all().build()?;
        let thread = runtime.handle().clone();
        Ok(Self { authorizations, pages: Vec::new(), following: JoinSet::new(), thread, runtime: Some(runtime) })
    }

    /// Opens each person's page at this address, and waits until all show their phone.
    pub async fn open_at(&mut self, host: Ipv4Addr) -> Result<()> {
        self.close().await;
        let way = PageWay::unchecked(host)?;
        for some in self.authorizations.chunks(OPENING_AT_ONCE) {
            for authorization in some {
                let page = Arc::new(PageScript::new(vec![way.clone()], authorization.clone()));
                self.pages.push(page.clone());
                self.following.spawn_on(async move { page.follow(|| ()).await }, &self.thread);
            }
            until_usable(&self.pages[self.pages.len() - some.len()..]).await?;
        }
        Ok(())
    }

    pub async fn close(&mut self) {
        self.following.shutdown().await;
        self.pages.clear();
    }
}

/// A runtime must not wait for its threads inside another one.
impl Drop for Crowd {
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

pub async fn until_usable(pages: &[Arc<PageScript>]) -> Result<()> {
    for page in pages {
        let is_usable = page.until(PATIENCE, |seen| seen.usable_since.is_some()).await.is_some();
        ensure!(is_usable, "a page has no node, or its phone is not ready: {}", page.phone());
    }
    Ok(())
}

/// A restore adds all accounts in one change, and hashes no password.
async fn backup_of_accounts(extensions: Range<usize>) -> Result<Vec<u8>> {
    let mut book = AccountBook::default();
    for extension in extensions {
        let (name, user) = (format!("u{extension}"), Some(account(extension).user));
        book.add(Account { name, role: Role::User, password: CHEAP_HASH.to_owned(), user })?;
    }
    let records = Records::join(Arc::new(MemoryStore::new()), "goals").await?;
    let parts = Parts::default().changes(book).into_iter().map(|(key, part)| records.unstored(&key, &*part));
    Ok(backup::write(records.snapshot(parts.collect::<Result<_, _>>()?).0))
}

async fn sign_in(way: &PageWay, extension: usize) -> Result<String> {
    let trying = async {
        loop {
            match way.sign_in(extension).await {
                Some(authorization) => return authorization,
                None => sleep(REPEAT_AFTER).await,
            }
        }
    };
    timeout(PATIENCE, trying).await.context("a person cannot sign in to the page")
}
