//! `lyncpin lab`: simulated parts for trials.

use std::io::{self, BufWriter, Write};
use std::net::SocketAddr;
use std::process::ExitCode;

use clap::{Args, Subcommand};
use lyncpin_config::{Host, Invalid};
use lyncpin_lab::balancer::Balancer;
use lyncpin_lab::load_generator::{self, LoadGeneratorOptions};
use lyncpin_lab::pbx::{DeviceRange, LinkOptions, PbxLab, PbxOptions, Sessions};
use lyncpin_lab::pool::{PoolLab, PoolOptions};
use lyncpin_lab::users::{self, UsersOptions};
use lyncpin_protocol::text::counted;

use super::serve::chain;

/// A subcommand of `lyncpin lab`.
#[derive(Debug, Subcommand)]
pub enum Lab {
    /// A simulated phone system with phones, calls and CTI links, and a control port to operate its phones.
    Pbx(Pbx),
    /// A simulated Lync pool for the presence of people. Standard clients can sign in without a password.
    Pool(PoolPart),
    /// A TCP load balancer for nodes that answer SIP OPTIONS with 200; connections to other nodes are closed.
    Balancer(BalancerPart),
    /// Simulated Lync users that sign in, call each other and measure.
    Users(Box<UsersOptions>),
    /// The simulated Lync users of `lyncpin up`. Only that command starts them.
    #[command(name = "office", hide = true)]
    LoadGenerator(LoadGeneratorOptions),
    /// Print a users file (CSV) with generated users.
    Directory(DirectoryOptions),
}

/// Runs until Ctrl-C.
#[derive(Debug, Args)]
#[command(after_help = CONTROL_HELP)]
pub struct Pbx {
    /// Address for CTI links; may be repeated. All links see the same calls.
    #[arg(long = "listen", value_name = "HOST:PORT", default_values = ["127.0.0.1:8800"])]
    pub listen: Vec<SocketAddr>,
    /// Address of a server of a contact centre (Genesys PureConnect, ICWS) with the same calls; may be repeated. The
    /// first one is active. All must have the same port.
    #[arg(long = "icws", value_name = "HOST:PORT")]
    pub icws: Vec<SocketAddr>,
    /// Address of the control port.
    #[arg(long, value_name = "HOST:PORT", default_value = "127.0.0.1:8899")]
    pub control: SocketAddr,
    /// Extension of the first phone.
    #[arg(long, value_name = "N", default_value_t = 5101, value_parser = clap::value_parser!(u32).range(1..=99_999_999))]
    pub first_extension: u32,
    /// Number of phones.
    #[arg(long, value_name = "N", default_value_t = 99, value_parser = clap::value_parser!(u32).range(1..=200_000))]
    pub phones: u32,
    /// Send SystemStatus first and leave log-ins unanswered, like phone systems without application sessions.
    #[arg(long)]
    pub without_sessions: bool,
}

/// Runs until Ctrl-C.
#[derive(Debug, Args)]
pub struct BalancerPart {
    /// Address for front ends.
    #[arg(long, value_name = "HOST:PORT", default_value = "127.0.0.1:5070")]
    pub listen: SocketAddr,
    /// Address on which a node accepts SIP over TCP; may be repeated.
    #[arg(long = "node", value_name = "HOST:PORT", required = true)]
    pub nodes: Vec<SocketAddr>,
    /// Send all connections to the first healthy node, instead of distributing them.
    #[arg(long)]
    pub first_that_is_well: bool,
}

/// Runs until Ctrl-C.
#[derive(Debug, Args)]
pub struct PoolPart {
    /// Address for SIP over TCP; may be repeated, for several front ends that redirect to each other.
    #[arg(long = "listen", value_name = "HOST:PORT", default_values = ["127.0.0.1:5090"])]
    pub listen: Vec<SocketAddr>,
    /// SIP domain of the users.
    #[arg(long, default_value = "contoso.com", value_parser = domain)]
    pub domain: String,
    /// SIP address in the contact list that every client gets; may be repeated.
    #[arg(long = "contact", value_name = "SIP")]
    pub contacts: Vec<String>,
}

const CONTROL_HELP: &str = "\
The control port takes one JSON object a line:
  {\"op\":\"ring\",\"device\":\"5101\",\"from\":\"+14255550199\"}
  {\"op\":\"answer\",\"device\":\"5101\"}          hold, retrieve, hangup, dial, dnd
  {\"op\":\"calls\"}                           history, links, stats
  {\"op\":\"switch_over\"}                     fail over to the backup ICWS server
  {\"op\":\"limit\",\"requests_per_s\":200}      for all CTI links together; 0: none
  {\"op\":\"freeze\",\"link\":\"pbx1\",\"on\":true}  drop, refuse, delay, restart, heal";

/// Users `user10001@contoso.com`, ... with extensions counted upwards.
#[derive(Debug, Args)]
pub struct DirectoryOptions {
    /// Number of users.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=200_000))]
    pub count: u32,
    /// Extension and phone of the first user.
    #[arg(long, default_value_t = 10_001, value_parser = clap::value_parser!(u32).range(1..=99_999_999))]
    pub first_extension: u32,
    /// SIP domain of the users.
    #[arg(long, default_value = "contoso.com", value_parser = domain)]
    pub domain: String,
    /// Beginning of a user's global number, before the extension.
    #[arg(long, default_value = "+1425555", value_parser = prefix)]
    pub number_prefix: String,
}

impl Lab {
    pub fn run(&self, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        match self {
            Self::Pbx(pbx) => pbx.run(out, err),
            Self::Pool(pool) => pool.run(out, err),
            Self::Balancer(balancer) => balancer.run(out, err),
            Self::Users(options) => run_users((**options).clone(), out, err),
            Self::LoadGenerator(options) => run_load_generator(options.clone(), err),
            Self::Directory(directory) => directory.run(out),
        }
    }
}

impl Pbx {
    fn run(&self, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        let usual = PbxOptions::default();
        let options = PbxOptions {
            links: numbered_links("pbx", &self.listen),
            icws: numbered_links("ic", &self.icws),
            control: Some(self.control),
            devices: vec![DeviceRange { first: self.first_extension.to_string(), count: self.phones as usize }],
            sessions: if self.without_sessions { Sessions::None } else { Sessions::Needed },
            // A takeover makes four requests for each phone. The drill's own load and the probes of monitors add more.
            history_entries_max: usual.history_entries_max.max(16 * self.phones as usize),
            ..usual
        };
        runtime()?.block_on(async {
            let pbx = match PbxLab::start(options).await {
                Ok(pbx) => pbx,
                Err(error) => {
                    writeln!(err, "lyncpin: {}", chain(&error))?;
                    return Ok(ExitCode::FAILURE);
                }
            };
            for address in pbx.addresses() {
                writeln!(out, "CTI link  csta://{address}")?;
            }
            for address in pbx.icws_addresses() {
                writeln!(out, "server    icws://{address}")?;
            }
            if let Some(address) = pbx.control_address() {
                writeln!(out, "control   tcp://{address}")?;
            }
            writeln!(out, "{} from {} on. Ctrl-C stops it.", counted(self.phones, "phone"), self.first_extension)?;
            out.flush()?;
            tokio::signal::ctrl_c().await?;
            pbx.stop().await;
            Ok(ExitCode::SUCCESS)
        })
    }
}

/// One link at each address. Its name is the prefix with a number, such as `pbx1`.
fn numbered_links(prefix: &str, addresses: &[SocketAddr]) -> Vec<LinkOptions> {
    let mut links = Vec::new();
    for (n, address) in addresses.iter().enumerate() {
        links.push(LinkOptions { name: format!("{prefix}{}", n + 1), address: *address });
    }
    links
}

impl PoolPart {
    fn run(&self, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        let Self { listen, domain, contacts } = self;
        let options = PoolOptions {
            listen: listen.clone(),
            domain: domain.clone(),
            contacts: contacts.clone(),
            ..PoolOptions::default()
        };
        runtime()?.block_on(async {
            let pool = match PoolLab::start(options).await {
                Ok(pool) => pool,
                Err(fault) => {
                    writeln!(err, "lyncpin: cannot listen: {fault}")?;
                    return Ok(ExitCode::FAILURE);
                }
            };
            for address in pool.addresses() {
                writeln!(out, "Lync pool  tcp://{address}")?;
            }
            writeln!(out, "Users of {domain} sign in with any password. Ctrl-C stops it.")?;
            out.flush()?;
            tokio::signal::ctrl_c().await?;
            Ok(ExitCode::SUCCESS)
        })
    }
}

impl BalancerPart {
    fn run(&self, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        runtime()?.block_on(async {
            let balancer = match Balancer::start(self.listen, self.nodes.iter().copied()).await {
                Ok(balancer) => balancer,
                Err(fault) => {
                    writeln!(err, "lyncpin: cannot listen on {}: {fault}", self.listen)?;
                    return Ok(ExitCode::FAILURE);
                }
            };
            if self.first_that_is_well {
                balancer.prefer_the_first();
            }
            writeln!(
                out,
                "Balancer on tcp://{} for {}. Ctrl-C stops it.",
                balancer.address(),
                counted(self.nodes.len(), "node")
            )?;
            out.flush()?;
            tokio::signal::ctrl_c().await?;
            Ok(ExitCode::SUCCESS)
        })
    }
}

/// Returns exit status 0 for success, 1 if something failed or was left over, and 2 if the run could not start.
fn run_users(options: UsersOptions, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
    let json = options.json;
    match runtime()?.block_on(users::run(options)) {
        Ok(report) if json => {
            serde_json::to_writer_pretty(&mut *out, &report)?;
            writeln!(out)?;
            Ok(ExitCode::from(report.exit_code()))
        }
        Ok(report) => {
            writeln!(out, "{report}")?;
            Ok(ExitCode::from(report.exit_code()))
        }
        Err(error) => {
            writeln!(err, "lyncpin: {}", chain(&error))?;
            Ok(ExitCode::from(2))
        }
    }
}

/// Runs until Ctrl-C.
fn run_load_generator(options: LoadGeneratorOptions, err: &mut impl Write) -> io::Result<ExitCode> {
    runtime()?.block_on(async {
        tokio::select! {
            ended = load_generator::run(options) => {
                if let Err(error) = ended {
                    writeln!(err, "lyncpin: {error}")?;
                }
                Ok(ExitCode::FAILURE)
            }
            reported = tokio::signal::ctrl_c() => reported.map(|()| ExitCode::SUCCESS),
        }
    })
}

fn runtime() -> io::Result<tokio::runtime::Runtime> {
    tokio::runtime::Builder::new_multi_thread().enable_all().build()
}

impl DirectoryOptions {
    pub fn run(&self, out: &mut impl Write) -> io::Result<ExitCode> {
        let mut out = BufWriter::new(out);
        writeln!(out, "sip,line,device,partition,licensed")?;
        let Self { domain, number_prefix, .. } = self;
        for n in self.first_extension..self.first_extension + self.count {
            writeln!(out, "sip:user{n}@{domain},tel:{number_prefix}{n};ext={n},{n},,true")?;
        }
        out.flush()?;
        Ok(ExitCode::SUCCESS)
    }
}

fn domain(text: &str) -> Result<String, Invalid> {
    text.parse::<Host>().map(|host| host.as_str().to_owned())
}

/// A text is not the beginning of an E.164 number.
#[derive(Debug, thiserror::Error)]
#[error("expected + and up to 14 digits")]
struct PrefixError;

fn prefix(text: &str) -> Result<String, PrefixError> {
    let digits = text.strip_prefix('+').unwrap_or_default();
    let is_prefix = (1..=14).contains(&digits.len()) && digits.bytes().all(|b| b.is_ascii_digit());
    if is_prefix { Ok(text.to_owned()) } else { Err(PrefixError) }
}

#[cfg(test)]
mod tests {
    use lyncpin_config::{Config, Lines};

    use super::*;

    #[test]
    fn the_printed_users_are_a_users_file() {
        let folder = tempfile::tempdir().expect("folder");
        let path = folder.path().join("users.csv");
        let made = DirectoryOptions {
            count: 20_000,
            first_extension: 10_001,
            domain: "contoso.com".to_owned(),
            number_prefix: "+1425555".to_owned(),
        };
        assert_eq!(made.run(&mut std::fs::File::create(&path).expect("file")).expect("written"), ExitCode::SUCCESS);
        let mut config = Config::default();
        config.users.file = Some(path);
        let loaded = lyncpin_people::files::load(&config, &Lines::default()).expect("good");
        assert_eq!((loaded.users.user_index.len(), loaded.warnings), (20_000, Vec::new()));
        let appearance = loaded.users.user_index.appearance("sip:user30000@contoso.com", None).expect("the last one");
        assert_eq!((appearance.line.as_str(), appearance.device.as_str()), ("tel:+142555530000;ext=30000", "30000"));
        println!("{} bytes on the heap for 20,000 users", loaded.users.user_index.heap_bytes());
    }
}
