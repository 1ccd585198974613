//! `lyncpin init`: sets up the first machine, as a cluster of one voter.

use std::io::{self, Write};
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::Args;
use lyncpin_config::site::{Merged, SettingsFolder};
use lyncpin_config::{Host, Network, Pace, PairFile, PhonePage, WithoutQuorum};
use lyncpin_core::alert::AlertKind;
use lyncpin_http::{NodeView, Role};
use lyncpin_node::clock::now_ms;
use lyncpin_node::transport::{any_address, is_own_address, source_address};
use lyncpin_ops::setup::admission::SharedKeys;
use lyncpin_ops::setup::authority::Authority;
use lyncpin_ops::setup::token::MachineRole;
use lyncpin_ops::setup::{ADMIN_PORT, HTTP_PORT, HTTPS_PORT, PHONE_PAGE_PORT, SIP_PORT, page_url, random_bytes};
use lyncpin_ops::virtual_ip::address_agent;
use lyncpin_ops::virtual_ip::protocol::Placement;
use lyncpin_people::accounts::routes::accounts::AccountView;
use serde_json::{Map, Value, json};

use super::SetupError;
use super::check_backup::Backup;
use super::installation::{Installation, MachineFile, MachineOptions};
use super::restore::{self, RestoreOptions};
use super::service::Service;
use crate::cli::ctl::{Call, Failed, Method, create_join_token, exit_status, read};

const ADMINISTRATOR: &str = "admin";
const ACCOUNTS: &str = "/api/v1/accounts";
/// The authority is not renewed.
const AUTHORITY_DAYS: u32 = 30 * 365;
/// No network has this address (RFC 5737), so it selects the default route.
const ELSEWHERE: IpAddr = IpAddr::V4(Ipv4Addr::new(203, 0, 113, 1));
/// The address is probed first, and keepalived then listens for another holder. That takes about 3 s.
const ADDRESS_TIMEOUT: Duration = Duration::from_secs(15);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The arguments of `lyncpin init`.
#[derive(Debug, Args)]
pub struct Init {
    /// The DNS name under which people and Lync will reach the pair. You can set it later, as sip.fqdn.
    #[arg(long, value_name = "NAME")]
    pub(super) name: Option<Host>,
    /// The virtual IP: a free address in the network of both nodes. You can set it later, as pair_address.ip.
    #[arg(long, value_name = "IP")]
    pub(super) pair_address: Option<IpAddr>,
    /// A network that may open the pages and join, besides the private ones; may be repeated.
    #[arg(long, value_name = "NETWORK")]
    allow: Vec<Network>,
    #[command(flatten)]
    pub(super) restore: RestoreOptions,
    #[command(flatten)]
    pub(super) machine: MachineOptions,
}

impl Init {
    pub(crate) fn run(&self, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        exit_status(self.execute(out), "init", false, out, err)
    }

    fn execute(&self, out: &mut impl Write) -> Result<(), Failed> {
        if let Some(backup) = &self.restore.backup {
            return restore::run(self, backup, out);
        }
        let installation = Installation::open(&self.machine, MachineRole::Node)?;
        if installation.earlier_authority()?.is_none() {
            let own = self.own_address(self.pair_address)?;
            if let Some(address) = self.pair_address {
                address_agent::examine(Placement { address, own, peer: None }).map_err(SetupError::PairAddress)?;
            }
            self.write_files(&installation, own, None)?;
        }
        installation.check_address(&self.machine)?;
        installation.repair().map_err(SetupError::Io)?;
        let mut service = Service::new(&installation);
        if self.machine.no_start {
            return service.print_how_to_start(out);
        }
        let call = service.start(out)?;
        if has_accounts(&call)? {
            let message = "This machine is set up already, and its service runs. No setting was changed.";
            return Ok(writeln!(out, "{message}\nTo begin again, see docs/operate/recovery.md#empty-a-machine.")?);
        }
        welcome(&installation, &call, out)?;
        Ok(installation.restore_mark().remove().map_err(SetupError::Io)?)
    }

    /// This machine's address beside `pair_address`. It must be in an allowed network, and its ports must be free.
    pub(super) fn own_address(&self, pair_address: Option<IpAddr>) -> Result<IpAddr, SetupError> {
        // The default route may lead through another card.
        let neighbour = pair_address.filter(|address| source_address(*address).is_ok());
        let address = self.machine.free_address(MachineRole::Node, neighbour.unwrap_or(ELSEWHERE))?;
        if !self.networks().iter().any(|network| network.contains(address)) {
            return Err(SetupError::NotAllowed(address));
        }
        Ok(address)
    }

    fn networks(&self) -> Vec<Network> {
        [PhonePage::default().trusted_peers, self.allow.clone()].concat()
    }

    pub(super) fn write_files(
        &self,
        installation: &Installation,
        address: IpAddr,
        backup: Option<&Backup>,
    ) -> Result<(), SetupError> {
        let shared = SharedKeys {
            cluster: format!("pair-{}", readable_random::<5>()?),
            pace: Pace::Default.keyword().to_owned(),
            // With two machines, the loss of either one would otherwise stop the service.
            without_quorum: WithoutQuorum::ServeAlone.keyword().to_owned(),
            trusted_peers: self.networks().iter().map(ToString::to_string).collect(),
        };
        let authority = Authority::create(&shared.cluster, AUTHORITY_DAYS)?;
        let credentials = &installation.credentials;
        installation.begin(&authority.certificate, Some(&authority.key))?;
        if let Some(backup) = backup {
            installation.restore_mark().begin(backup)?;
        }
        let certificate = credentials.certify_voter(1, &credentials.create_key()?.public_key_pem())?;
        credentials.folder.write(PairFile::VoterCertificate, &certificate)?;
        credentials.folder.keep_machines(&[])?;
        let sections = self.first_settings(installation, address, &shared.trusted_peers);
        SettingsFolder::of(&installation.data_dir).seed(sections, "lyncpin init", now_ms())?;
        installation.complete(&MachineFile { role: MachineRole::Node, number: 1, address, shared })
    }

    /// SIP accepts no connection until the administrator names the front ends.
    fn first_settings(
        &self,
        installation: &Installation,
        address: IpAddr,
        trusted_peers: &[String],
    ) -> Map<String, Value> {
        let listen = |scheme: &str, port| [format!("{scheme}://{}", SocketAddr::new(any_address(address), port))];
        let name = match &self.name {
            Some(name) => name.to_string(),
            None => self.pair_address.unwrap_or(address).to_string(),
        };
        let sip = json!({ "fqdn": name, "listen": listen("tcp", SIP_PORT) });

        let is_free = |port| TcpListener::bind((any_address(address), port)).is_ok();
        let mut phone_page = if Service::new(installation).has_unit() && is_free(HTTPS_PORT) && is_free(HTTP_PORT) {
            json!({ "listen": listen("tls", HTTPS_PORT), "redirect_port": HTTP_PORT })
        } else {
            json!({ "listen": listen("tls", PHONE_PAGE_PORT) })
        };
        phone_page["trusted_peers"] = json!(trusted_peers);

        let mut sections = Map::new();
        sections.insert("sip".to_owned(), sip);
        sections.insert("phone_page".to_owned(), phone_page);
        sections.insert("calls".to_owned(), json!({ "list": "full" }));
        if let Some(virtual_ip) = self.pair_address {
            sections.insert("pair_address".to_owned(), json!({ "ip": virtual_ip }));
        } else if self.name.is_some() {
            sections.insert("pair_address".to_owned(), json!({ "test_name": true }));
        }
        sections
    }
}

/// Waits until this machine has the virtual IP, and the admin page accepts a connection there.
fn wait_for_address(address: IpAddr, call: &Call) -> Result<(), Failed> {
    let page = SocketAddr::new(address, ADMIN_PORT);
    let started_at = Instant::now();
    let mut reason = "keepalived has not taken it, or the firewall refuses the admin port".to_owned();
    while !(is_own_address(address) && TcpStream::connect_timeout(&page, POLL_INTERVAL).is_ok()) {
        let alerts = read::<NodeView>(call.get("/api/v1/node")?)?.alerts;
        if let Some(alert) = alerts.into_iter().find(|alert| alert.is(AlertKind::PairAddress)) {
            reason = alert.message;
        }
        if started_at.elapsed() > ADDRESS_TIMEOUT {
            return Err(SetupError::AddressSilent { address, reason }.into());
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    Ok(())
}

/// Waits for the virtual IP, then creates the tokens and the first account, and prints them. The account is last: it
/// marks the set-up as complete.
pub(super) fn welcome(installation: &Installation, call: &Call, out: &mut impl Write) -> Result<(), Failed> {
    let config = Merged::load(&installation.config()).checked.config;
    // Once a second node has joined, it may have the address.
    let is_alone = installation.credentials.folder.machines().map_err(SetupError::Io)?.len() <= 1;
    if is_alone && let Some(address) = config.pair_address.ip {
        wait_for_address(address, call)?;
    }

    let node = create_join_token(call, MachineRole::Node, None)?.command;
    let witness = create_join_token(call, MachineRole::Witness, None)?.command;
    let (next, account) = if has_accounts(call)? {
        ("Sign in with an account of the backup", String::new())
    } else {
        let password = create_administrator(call)?;
        (
            "Open its admin page to connect your phone system",
            format!("\n  Name         {ADMINISTRATOR}\n  Password     {password}"),
        )
    };

    let machine = config.own_machine();
    let own_host = machine.as_ref().map_or("localhost", |machine| machine.host());
    let page_port = config.phone_page.secure_listener().map_or(PHONE_PAGE_PORT, |listener| listener.port);
    // An installed certificate is served only for the name. The admin page must also open before DNS has it.
    let (admin_page, phone_page) = match config.pair_address.ip {
        Some(address) => (page_url(&address.to_string(), ADMIN_PORT), page_url(config.sip.fqdn.as_str(), page_port)),
        None => (page_url(own_host, ADMIN_PORT), page_url(own_host, page_port)),
    };
    Ok(writeln!(
        out,
        "Lyncpin is running. {next}:

  Admin page   {admin_page}{account}
  Phone page   {phone_page}

Browsers warn until they trust a certificate: see docs/operate/certificates.md.

To survive the loss of a machine, install Lyncpin on two more. On the second node, run:

  {node}

On the witness:

  {witness}

Each command works once, within 24 hours. `lyncpin ctl join-token` creates new ones."
    )?)
}

fn has_accounts(call: &Call) -> Result<bool, Failed> {
    Ok(!read::<Vec<AccountView>>(call.get(ACCOUNTS)?)?.is_empty())
}

/// Returns the password.
fn create_administrator(call: &Call) -> Result<String, Failed> {
    let password = (0..4).map(|_| readable_random::<5>()).collect::<io::Result<Vec<_>>>()?.join("-");
    let account = json!({ "name": ADMINISTRATOR, "role": Role::Administrator, "password": password });
    call.send(Method::Post, ACCOUNTS, account.to_string().as_bytes())?;
    Ok(password)
}

/// Five random bits for each character. Characters that look alike are left out.
fn readable_random<const N: usize>() -> io::Result<String> {
    const ALPHABET: &[u8; 32] = b"abcdefghijkmnpqrstuvwxyz23456789";
    Ok(random_bytes::<N>()?.iter().map(|byte| char::from(ALPHABET[usize::from(byte % 32)])).collect())
}
