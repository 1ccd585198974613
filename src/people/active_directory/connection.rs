//! LDAP to one domain controller, with the crate `ldap3`.
//!
//! Every operation has a time-out, because the crate has none. After an error the connection is dropped: an operation
//! that was given up may still be running on it.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use ldap3::controls::{ControlType, PagedResults, RawControl};
use ldap3::{
    Ldap, LdapConnAsync, LdapConnSettings, LdapError, LdapResult, Scope, SearchResult, StdStream, ldap_escape,
};
use lyncpin_cluster::dns;
use lyncpin_config::{ActiveDirectory, LdapAddress, Secret};
use lyncpin_node::runtime::{run_blocking, spawn_task};
use lyncpin_node::transport::{has_hung_up, has_no_common_suite, shares};
use rustls::{CertificateError, ClientConfig};
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout};

use super::cause::{Cause, LogOn};
use super::entry::{Entry, Guid};
use super::forest::{DOMAINS, Domain, SchemaAttribute};
use super::reader::{Controller, State};

/// For TCP, to all addresses of the name together. A sign-in gives a domain controller only five seconds.
const TCP_TIMEOUT: Duration = Duration::from_secs(4);
/// For StartTLS and the handshake.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);
/// Time-out for a page. Before the first one, the domain controller may search for long.
const PAGE_TIMEOUT: Duration = Duration::from_secs(120);
/// Active Directory returns at most 1000 entries in one answer.
const PAGE_ENTRIES: i32 = 1000;
/// The control with which a search also finds deleted objects.
const SHOW_DELETED: &str = "1.2.840.113556.1.4.417";

/// Loads the TLS settings for a connection. `Err`: why the authorities cannot be used.
pub type LoadTls = Arc<dyn Fn() -> Result<Arc<ClientConfig>, String> + Send + Sync>;

/// An LDAP client: its settings, and its connection while one is open.
pub(super) struct Connection {
    settings: ActiveDirectory,
    tls: LoadTls,
    open: Option<Open>,
    /// The password of the last log-on.
    password: Option<Secret>,
}

/// An established LDAP connection, and the identity of the domain controller behind it.
struct Open {
    ldap: Ldap,
    invocation_id: Vec<u8>,
    is_global_catalog: bool,
}

impl Connection {
    pub fn new(settings: ActiveDirectory, tls: LoadTls) -> Self {
        Self { settings, tls, open: None, password: None }
    }

    fn load_password(&self) -> Result<Secret, Cause> {
        let source =
            self.settings.password().ok_or_else(|| Cause::Password { why: "none is configured".to_owned() })?;
        // An empty password would be an anonymous log-on. It is refused here.
        source.load().map_err(|error| Cause::Password { why: error.to_string() })
    }

    async fn log_on(&mut self, server: &LdapAddress) -> Result<Open, Cause> {
        let password = self.load_password()?;
        let mut ldap = connect(server, &self.tls, !self.settings.password_without_tls).await?;
        let user = self.settings.user.clone().unwrap_or_default();
        let bound = within(REQUEST_TIMEOUT, ldap.simple_bind(&user, password.reveal())).await?;
        self.password = Some(password);
        succeeded(&bound)?;
        Ok(Open { ldap, invocation_id: Vec::new(), is_global_catalog: server.is_global_catalog() })
    }

    fn ldap(&mut self) -> Result<&mut Ldap, Cause> {
        self.open.as_mut().map(|open| &mut open.ldap).ok_or(Cause::Lost)
    }

    /// Drops the connection if an operation has failed, and passes its result on.
    fn close_on_error<T>(&mut self, result: Result<T, Cause>) -> Result<T, Cause> {
        if result.is_err() {
            self.open = None;
        }
        result
    }

    /// Reads one object.
    pub async fn object(&mut self, name: &str, attributes: &[&str]) -> Result<Entry, Cause> {
        let ldap = self.ldap()?;
        let reading = ldap.search(name, Scope::Base, "(objectClass=*)", attributes);
        let SearchResult(mut entries, result) = within(REQUEST_TIMEOUT, reading).await?;
        succeeded(&result)?;
        entries.pop().and_then(entry).ok_or(Cause::NoRights)
    }

    /// The domain's distinguished name.
    pub async fn domain(&mut self) -> Result<String, Cause> {
        let root = self.object("", &["defaultNamingContext"]).await?;
        root.text("defaultNamingContext").map(str::to_owned).ok_or(Cause::Unreadable)
    }

    /// The base of a search for everything that the server has: `domain`, or the whole forest in a global catalogue.
    pub fn root(&self, domain: &str) -> String {
        if self.open.as_ref().is_some_and(|open| open.is_global_catalog) { String::new() } else { domain.to_owned() }
    }

    /// The objects below `base` that match, at most one page of them.
    pub async fn find(&mut self, base: &str, filter: &str, attributes: &[&str]) -> Result<Vec<Entry>, Cause> {
        let reading = self.ldap()?.search(base, Scope::Subtree, filter, attributes);
        let SearchResult(entries, result) = within(REQUEST_TIMEOUT, reading).await?;
        succeeded(&result)?;
        Ok(entries.into_iter().filter_map(entry).collect())
    }

    async fn read_state(&mut self) -> Result<State, Cause> {
        let root = self.object("", &["highestCommittedUSN", "dsServiceName", "defaultNamingContext"]).await?;
        let service = root.text("dsServiceName").ok_or(Cause::Unreadable)?;
        let domain = root.text("defaultNamingContext").ok_or(Cause::Unreadable)?;
        let usn = root.number("highestCommittedUSN").ok_or(Cause::Unreadable)?;
        let Ok(usn) = usn.try_into() else { return Err(Cause::Unreadable) };

        let mut invocation_id = self.open.as_ref().map(|open| open.invocation_id.clone()).unwrap_or_default();
        if invocation_id.is_empty() {
            let settings = self.object(service, &["invocationId"]).await?;
            invocation_id = settings.bytes("invocationId").ok_or(Cause::NoRights)?.to_owned();
            // It only changes when the domain controller is restored, which ends the connection.
            if let Some(open) = &mut self.open {
                open.invocation_id.clone_from(&invocation_id);
            }
        }
        Ok(State { invocation_id, usn, domain: domain.to_owned(), root: self.root(domain) })
    }

    /// `more`: controls of every page.
    async fn read_pages(
        &mut self,
        more: &[RawControl],
        base: &str,
        filter: &str,
        attributes: &[&str],
        found: &mut (dyn FnMut(Entry) + Send),
    ) -> Result<(), Cause> {
        let mut cookie = Vec::new();
        loop {
            let mut controls = vec![RawControl::from(PagedResults { size: PAGE_ENTRIES, cookie })];
            controls.extend_from_slice(more);
            let ldap = self.ldap()?;
            let reading = ldap.with_controls(controls).search(base, Scope::Subtree, filter, attributes);
            let SearchResult(entries, result) = within(PAGE_TIMEOUT, reading).await?;
            succeeded(&result)?;
            for read in entries.into_iter().filter_map(entry) {
                found(read);
            }
            cookie = next_page(&result);
            if cookie.is_empty() {
                return Ok(());
            }
        }
    }

    /// The first object that matches, with the result of the search. `more`: further controls.
    async fn first(
        &mut self,
        more: &[RawControl],
        base: &str,
        filter: &str,
    ) -> Result<(Option<Entry>, LdapResult), Cause> {
        let mut page = async |size, cookie| {
            let controls = [&[RawControl::from(PagedResults { size, cookie })], more].concat();
            let reading =
                self.ldap()?.with_controls(controls).search(base, Scope::Subtree, filter, ["objectGUID", "uSNChanged"]);
            within(PAGE_TIMEOUT, reading).await
        };
        let SearchResult(entries, result) = page(1, Vec::new()).await?;
        let cookie = next_page(&result);
        // The server stores the rest of the result until a page of size 0 ends the search (RFC 2696 §3).
        if !cookie.is_empty() {
            page(0, cookie).await?;
        }
        Ok((entries.into_iter().find_map(entry), result))
    }

    /// Missing rights give no error, so one deleted account is the proof.
    async fn finds_deleted(&mut self, domain: &str) -> Result<bool, Cause> {
        // The result does not count: without the right, some domain controllers answer that there is no such container.
        let (found, _) = self.first(&[show_deleted()], &deleted_objects(domain), "(objectClass=user)").await?;
        Ok(found.is_some_and(|found| found.guid().is_some() && found.number("uSNChanged").is_some()))
    }
}

impl Controller for Connection {
    async fn connect(&mut self, server: &LdapAddress) -> Result<(), Cause> {
        self.open = None;
        self.open = Some(self.log_on(server).await?);
        Ok(())
    }

    fn has_new_password(&self) -> bool {
        self.load_password().is_ok_and(|password| self.password.as_ref() != Some(&password))
    }

    async fn state(&mut self) -> Result<State, Cause> {
        let state = self.read_state().await;
        self.close_on_error(state)
    }

    async fn search(
        &mut self,
        base: &str,
        filter: &str,
        attributes: &[&str],
        found: &mut (dyn FnMut(Entry) + Send),
    ) -> Result<(), Cause> {
        let read = self.read_pages(&[], base, filter, attributes, found).await;
        self.close_on_error(read)
    }

    async fn domains(&mut self) -> Result<Vec<Domain>, Cause> {
        let root = self.object("", &["configurationNamingContext"]).await?;
        let partitions = format!("CN=Partitions,{}", root.text("configurationNamingContext").ok_or(Cause::Unreadable)?);
        let found = self.find(&partitions, DOMAINS, &Domain::ATTRIBUTES).await?;
        Ok(found.iter().filter_map(Domain::from_entry).collect())
    }

    async fn finds(&mut self, base: &str, filter: &str) -> Result<bool, Cause> {
        let answer = self.first(&[], base, filter).await;
        let (found, result) = self.close_on_error(answer)?;
        self.close_on_error(succeeded(&result))?;
        Ok(found.is_some())
    }

    async fn schema(&mut self, names: &[&str]) -> Result<Vec<SchemaAttribute>, Cause> {
        let root = self.object("", &["schemaNamingContext"]).await?;
        let schema = root.text("schemaNamingContext").ok_or(Cause::Unreadable)?;
        let names: String = names.iter().map(|name| format!("(lDAPDisplayName={})", ldap_escape(*name))).collect();
        match self.find(schema, &format!("(|{names})"), &SchemaAttribute::ATTRIBUTES).await {
            Ok(found) => Ok(found.iter().filter_map(SchemaAttribute::from_entry).collect()),
            Err(Cause::NoBase | Cause::NoRights) => Ok(Vec::new()),
            Err(cause) => Err(cause),
        }
    }

    async fn sees_deleted(&mut self, domain: &str) -> Result<bool, Cause> {
        let found = self.finds_deleted(domain).await;
        self.close_on_error(found)
    }

    async fn deleted(&mut self, domain: &str, condition: &str) -> Result<BTreeSet<Guid>, Cause> {
        let base = deleted_objects(domain);
        let filter = format!("(&(objectClass=person){condition})");
        let mut deleted = BTreeSet::new();
        let mut note = |found: Entry| deleted.extend(found.guid());
        let read = self.read_pages(&[show_deleted()], &base, &filter, &["objectGUID"], &mut note).await;
        self.close_on_error(read)?;
        Ok(deleted)
    }
}

fn show_deleted() -> RawControl {
    RawControl { ctype: SHOW_DELETED.to_owned(), crit: true, val: None }
}

/// The container of what was deleted in a domain.
fn deleted_objects(domain: &str) -> String {
    format!("CN=Deleted Objects,{domain}")
}

/// Connects without a log-on. `is_encrypted`: with ldap://, by StartTLS.
async fn connect(server: &LdapAddress, tls: &LoadTls, is_encrypted: bool) -> Result<Ldap, Cause> {
    let load = tls.clone();
    let tls = run_blocking(move || load()).await.map_err(|reason| Cause::Authorities { why: reason })?;
    let has_start_tls = !server.secure && is_encrypted;
    let socket = open(server).await.map_err(|error| match error.kind() {
        io::ErrorKind::TimedOut => Cause::TimedOut,
        _ => io_cause(&error),
    })?;
    let settings =
        LdapConnSettings::new().set_conn_timeout(CONNECT_TIMEOUT).set_config(tls).set_starttls(has_start_tls);
    let settings = settings.set_std_stream(StdStream::Tcp(socket));
    let connecting = LdapConnAsync::with_settings(settings, &server.to_string()).await;
    let (connection, ldap) = connecting.map_err(|reason| match reason {
        LdapError::LdapResult { result } => Cause::NoStartTls { code: result.rc },
        LdapError::Io { source } if has_hung_up(&source) && (server.secure || has_start_tls) => Cause::HandshakeEnded,
        reason => ldap_cause(reason),
    })?;
    // Err: the connection is lost, which the next operation reports.
    spawn_task(connection.drive());
    Ok(ldap)
}

/// The library would look the name up by itself, and wait for a silent name server.
async fn open(server: &LdapAddress) -> io::Result<std::net::TcpStream> {
    let addresses = dns::lookup(&server.host, server.port).await?;
    let mut failure = io::ErrorKind::NotFound.into();
    for (address, share) in shares(&addresses, Instant::now() + TCP_TIMEOUT) {
        failure = match timeout(share, TcpStream::connect(address)).await {
            Ok(Ok(socket)) => return socket.into_std(),
            Ok(Err(error)) => error,
            Err(elapsed) => elapsed.into(),
        };
    }
    Err(failure)
}

/// Checks the password of an account by a log-on of its own, which is encrypted in any case. `Ok`: it is right.
pub(super) async fn check_password(
    server: &LdapAddress,
    tls: &LoadTls,
    account: &str,
    password: &Secret,
) -> Result<(), Cause> {
    // A log-on without a password succeeds as an anonymous one (RFC 4513 §5.1.2).
    if password.reveal().is_empty() {
        return Err(Cause::LogOn(LogOn::Wrong));
    }
    let mut ldap = connect(server, tls, true).await?;
    succeeded(&within(REQUEST_TIMEOUT, ldap.simple_bind(account, password.reveal())).await?)
}

/// Opens a new connection, and asks for what a domain controller shows without a log-on (RFC 4512 §5.1). Any answer
/// counts.
pub(super) async fn check_reachable(server: &LdapAddress, tls: &LoadTls, is_encrypted: bool) -> Result<(), Cause> {
    let mut ldap = connect(server, tls, is_encrypted).await?;
    within(REQUEST_TIMEOUT, ldap.search("", Scope::Base, "(objectClass=*)", ["supportedLDAPVersion"])).await?;
    // Err: the connection is closed anyway.
    let _ = within(REQUEST_TIMEOUT, ldap.unbind()).await;
    Ok(())
}

/// Whether a filter has the form of RFC 4515.
pub(super) fn is_filter(text: &str) -> bool {
    ldap3::parse_filter(text).is_ok()
}

async fn within<T>(limit: Duration, operation: impl Future<Output = Result<T, LdapError>>) -> Result<T, Cause> {
    timeout(limit, operation).await.map_err(|_| Cause::TimedOut)?.map_err(ldap_cause)
}

fn succeeded(result: &LdapResult) -> Result<(), Cause> {
    if result.rc == 0 { Ok(()) } else { Err(Cause::from_result_code(result.rc, &result.text)) }
}

/// The position after this page; empty after the last one.
fn next_page(result: &LdapResult) -> Vec<u8> {
    let page = result.ctrls.iter().find(|control| matches!(control.0, Some(ControlType::PagedResults)));
    page.map(|control| control.1.parse::<PagedResults>().cookie).unwrap_or_default()
}

/// Reads an entry of an answer: its name, then each attribute with its values. `None`: it has another form.
fn entry(answer: ldap3::ResultEntry) -> Option<Entry> {
    let mut entry = Entry::default();
    let mut parts = answer.0.expect_constructed()?.into_iter();
    // Unlike the attribute, the name needs no right.
    entry.add("distinguishedName", parts.next()?.expect_primitive()?);
    for attribute in parts.next()?.expect_constructed()? {
        let mut parts = attribute.expect_constructed()?.into_iter();
        let name = String::from_utf8(parts.next()?.expect_primitive()?).ok()?;
        for value in parts.next()?.expect_constructed()? {
            entry.add(&name, value.expect_primitive()?);
        }
    }
    Some(entry)
}

fn ldap_cause(error: LdapError) -> Cause {
    match error {
        LdapError::Io { source } => io_cause(&source),
        LdapError::Rustls { source } => tls_cause(&source),
        LdapError::Timeout { .. } => Cause::TimedOut,
        LdapError::LdapResult { result } => Cause::from_result_code(result.rc, &result.text),
        LdapError::FilterParsing => Cause::Filter,
        LdapError::EndOfStream
        | LdapError::OpSend { .. }
        | LdapError::ResultRecv { .. }
        | LdapError::IdScrubSend { .. }
        | LdapError::MiscSend { .. } => Cause::Lost,
        other => Cause::Unreachable { why: other.to_string() },
    }
}

fn io_cause(error: &io::Error) -> Cause {
    match error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>()) {
        Some(tls) => tls_cause(tls),
        None => Cause::Unreachable { why: error.to_string() },
    }
}

fn tls_cause(error: &rustls::Error) -> Cause {
    match error {
        rustls::Error::InvalidCertificate(bad) => match bad {
            CertificateError::UnknownIssuer => Cause::UnknownIssuer,
            CertificateError::NotValidForName => Cause::OtherName { names: String::new() },
            CertificateError::NotValidForNameContext { presented, .. } => {
                Cause::OtherName { names: presented.join(", ") }
            }
            CertificateError::Expired | CertificateError::ExpiredContext { .. } => Cause::CertificateExpired,
            CertificateError::UnsupportedSignatureAlgorithmContext { .. }
            | CertificateError::UnsupportedSignatureAlgorithmForPublicKeyContext { .. } => Cause::WeakSignature,
            other => Cause::Tls { why: other.to_string() },
        },
        other if has_no_common_suite(other) => Cause::OldTls,
        other => Cause::Tls { why: other.to_string() },
    }
}
