//! `lyncpin join`: sets up a further machine, or one that replaces a lost one.

use std::io::{self, Write};
use std::net::{IpAddr, SocketAddr, TcpListener, TcpStream};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::Args;
use lyncpin_config::site::SettingsFolder;
use lyncpin_config::{PairFile, load};
use lyncpin_http::ClusterView;
use lyncpin_node::store::cluster_node::{FEATURE_LEVEL, timers_of};
use lyncpin_ops::setup::admission::{AUTHORITY_PATH, Admission, JOIN_PATH, JoinRequest};
use lyncpin_ops::setup::token::{Fingerprint, JoinToken};
use lyncpin_ops::setup::{JOIN_PORT, VOTER_PORT};
use serde_json::Value;
use ureq::Agent;
use ureq::http::StatusCode;
use ureq::tls::{Certificate, RootCerts, TlsConfig};

use super::SetupError;
use super::installation::{Installation, MachineFile, MachineOptions};
use super::service::Service;
use crate::cli::ctl::{Failed, exit_status, read};
use crate::cli::tls_config;
use crate::gateway::distance_remedy;

/// The time limit of one request, and of the retries while the node starts or applies settings.
const TIMEOUT: Duration = Duration::from_secs(30);
const RETRY_DELAY: Duration = Duration::from_millis(500);

/// The arguments of `lyncpin join`.
#[derive(Debug, Args)]
pub struct Join {
    /// From `lyncpin init`, `lyncpin ctl join-token` or the admin page. It decides between node and witness.
    #[arg(env = "LYNCPIN_JOIN_TOKEN", hide_env_values = true)]
    token: String,
    #[command(flatten)]
    machine: MachineOptions,
}

impl Join {
    pub(crate) fn run(&self, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        exit_status(self.execute(out), "join", false, out, err)
    }

    fn execute(&self, out: &mut impl Write) -> Result<(), Failed> {
        let token: JoinToken = self.token.trim().parse().map_err(SetupError::Token)?;
        let installation = Installation::open(&self.machine, token.role)?;
        match installation.earlier_authority()? {
            None => self.write_files(&installation, &token)?,
            Some(authority) if token.pins(&authority) => {
                installation.check_address(&self.machine)?;
                writeln!(out, "This machine has its files already.")?;
            }
            Some(_) => return Err(SetupError::IsSetUp(installation.config()).into()),
        }
        installation.repair().map_err(SetupError::Io)?;
        if let Some(warning) = distance_warning(&installation, token.node) {
            writeln!(out, "{warning}")?;
        }
        let mut service = Service::new(&installation);
        if self.machine.no_start {
            return service.print_how_to_start(out);
        }
        let call = service.start(out)?;
        writeln!(out, "This machine is a {} of the pair.", token.role.name())?;
        // None: it has just begun to apply new settings.
        if let Some(cluster) = call.get_if_any("/api/v1/cluster")? {
            writeln!(out, "{}", next_step(&read(cluster)?))?;
        }
        Ok(())
    }

    fn write_files(&self, installation: &Installation, token: &JoinToken) -> Result<(), SetupError> {
        let address = self.machine.free_address(token.role, token.node)?;
        let node = SocketAddr::new(token.node, JOIN_PORT);
        let unreachable = |error| SetupError::Unreachable { node, source: Box::new(error) };
        let authority = fetch_authority(node).map_err(unreachable)?;
        if !token.pins(&authority) {
            return Err(SetupError::Foreign(node));
        }

        let key = installation.credentials.create_key()?;
        let _listener = TcpListener::bind((address, VOTER_PORT))?;
        let request = JoinRequest {
            token: token.to_string(),
            address,
            is_listening: true,
            public_key: key.public_key_pem(),
            retry_secret: Fingerprint::of(key.serialize_pem()),
            feature_level: FEATURE_LEVEL,
        };
        let Admission { number, certificate, others, shared, secrets } =
            request_admission(node, &authority, &request).map_err(unreachable)??;

        installation.begin(&authority, secrets.as_ref().map(|secrets| secrets.authority_key.as_str()))?;
        installation.credentials.folder.write(PairFile::VoterCertificate, &certificate)?;
        installation.credentials.folder.keep_machines(&others)?;
        if let Some(secrets) = secrets {
            SettingsFolder::of(&installation.data_dir).import(secrets.settings)?;
        }
        installation.complete(&MachineFile { role: token.role, number, address, shared })
    }
}

fn distance_warning(installation: &Installation, node: IpAddr) -> Option<String> {
    let timers = timers_of(load(&installation.config()).config.cluster.pace);
    let round_trip = round_trip(node)?;
    if timers.carry(round_trip) {
        return None;
    }
    let ms = round_trip.as_millis();
    let remedy = distance_remedy(round_trip);
    Some(format!("Warning: the round trip to {node} takes {ms} ms, which is too long for the pace; {remedy}."))
}

/// A connection takes one round trip. The quickest of three counts.
fn round_trip(node: IpAddr) -> Option<Duration> {
    let mut times = Vec::new();
    for _ in 0..3 {
        let started_at = Instant::now();
        let connection = TcpStream::connect_timeout(&SocketAddr::new(node, VOTER_PORT), RETRY_DELAY * 2);
        if connection.is_ok() {
            times.push(started_at.elapsed());
        }
    }
    times.into_iter().min()
}

/// The server is not verified, so this sends nothing secret. The caller must compare the result with the token.
fn fetch_authority(node: SocketAddr) -> Result<String, ureq::Error> {
    let agent = agent(tls_config().disable_verification(true).build());
    let mut response = agent.get(format!("https://{node}{AUTHORITY_PATH}")).call()?;
    match response.status() {
        StatusCode::OK => response.body_mut().read_to_string(),
        status => Err(ureq::Error::StatusCode(status.as_u16())),
    }
}

/// Sends the token, over a new connection that trusts only `authority`. The inner error is the node's refusal.
fn request_admission(
    node: SocketAddr,
    authority: &str,
    request: &JoinRequest,
) -> Result<Result<Admission, SetupError>, ureq::Error> {
    let roots = RootCerts::new_with_certs(&[Certificate::from_pem(authority.as_bytes())?]);
    let agent = agent(tls_config().root_certs(roots).build());
    let started_at = Instant::now();
    loop {
        let mut response = agent.post(format!("https://{node}{JOIN_PATH}")).send_json(request)?;
        match response.status() {
            StatusCode::OK => return response.body_mut().read_json().map(Ok),
            StatusCode::SERVICE_UNAVAILABLE if started_at.elapsed() < TIMEOUT => std::thread::sleep(RETRY_DELAY),
            status => {
                let problem: Value = response.body_mut().read_json()?;
                let reason = problem["error"].as_str().unwrap_or(status.as_str()).to_owned();
                return Ok(Err(SetupError::Refused { reason }));
            }
        }
    }
}

fn agent(tls: TlsConfig) -> Agent {
    let config = Agent::config_builder().tls_config(tls).timeout_global(Some(TIMEOUT));
    config.http_status_as_error(false).max_redirects(0).proxy(None).build().into()
}

fn next_step(cluster: &ClusterView) -> &'static str {
    let nodes = cluster.nodes.iter().filter(|node| node.role == "data").count();
    let mut access_paths =
        cluster.nodes.iter().filter_map(|node| node.status.as_ref()?.service.as_ref()?.way_in.as_ref());
    let has_address = access_paths.any(|access_path| access_path.address.is_some());
    match (nodes, cluster.nodes.len() - nodes) {
        (..2, _) => "Join the second node next. Until then, no machine can take over.",
        (_, 0) => "Join the witness next. Until then, clients must sign in again if a node fails.",
        _ if has_address => {
            "All three machines have joined. Test the failover next: run `lyncpin ctl rehearse` on a node."
        }
        _ => "All three machines have joined. The pair needs one address next: see docs/install/address.md.",
    }
}
