//! `lyncpin certs`: creates certificates and authorities for a laboratory, so that a pair can use TLS before
//! the real certificates exist. The voters' authority may stay in use, because only the voters must trust it.

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Args;
use lyncpin_config::Host;
use lyncpin_node::store::cluster_node::certificates::node_name;
use lyncpin_ops::setup::authority::{Authority, CertificateError, new_key};
use serde::Serialize;

use super::serve::chain;

const VOTERS_CA: &str = "voters-ca";
const SIP_CA: &str = "sip-ca";
/// Days for which an authority is valid.
const CA_DAYS: u32 = 3650;

/// The arguments of `lyncpin certs`.
#[derive(Debug, Args)]
pub struct Certs {
    /// Folder for the files; created if it is missing.
    #[arg(long, value_name = "DIR", default_value = "certs")]
    pub dir: PathBuf,
    /// Ids of the nodes and the witness. Each gets a certificate from the cluster's own CA.
    #[arg(long, value_name = "IDS", value_delimiter = ',', default_value = "1,2,3",
          value_parser = clap::value_parser!(u32).range(1..=255))]
    pub voters: Vec<u32>,
    /// Also create a certificate authority (CA) for SIP, and a certificate for this name, which is the pair's [sip] fqdn.
    #[arg(long, value_name = "NAME")]
    pub fqdn: Option<Host>,
    /// Create a certificate from the SIP CA for a peer of the pair: a laboratory's front end, or a
    /// load balancer's health checks; may be repeated.
    #[arg(long, value_name = "NAME", requires = "fqdn")]
    pub client: Vec<Host>,
    /// Add a certificate for this name, such as the phone page's, from the SIP CA in the folder; may be
    /// repeated. Without --fqdn, the voters get none.
    #[arg(long, value_name = "NAME", conflicts_with = "use_ca")]
    pub name: Vec<Host>,
    /// Use the cluster's CA that is already in the folder, to add a voter later.
    #[arg(long, conflicts_with = "fqdn")]
    pub use_ca: bool,
    /// Days for which the certificates are valid; CAs are valid for ten years.
    #[arg(long, value_name = "N", default_value_t = 825, value_parser = clap::value_parser!(u32).range(1..=3650))]
    pub days: u32,
    /// Report as one JSON object, for programs.
    #[arg(long)]
    pub json: bool,
}

/// A file that was made.
#[derive(Clone, Debug, Serialize)]
pub struct Made {
    pub file: PathBuf,
    #[serde(rename = "what")]
    pub description: String,
    pub is_secret: bool,
    #[serde(skip)]
    text: String,
}

/// Why nothing was made.
#[derive(Debug, thiserror::Error)]
enum CertsError {
    #[error("{} is there already, and nothing is overwritten; choose another --dir, or move it away", .0.display())]
    IsThere(PathBuf),
    #[error("{} cannot be read; --use-ca needs the authority that an earlier run made", .0.display())]
    NoAuthority(PathBuf, #[source] io::Error),
    #[error("{} cannot be written", .0.display())]
    Write(PathBuf, #[source] io::Error),
    #[error(transparent)]
    Make(#[from] CertificateError),
}

impl Certs {
    /// Returns exit status 1 after an error, and prints the reason.
    pub fn run(&self, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        let made = match self.make().and_then(|made| self.write(&made).map(|()| made)) {
            Ok(made) => made,
            Err(problem) => {
                writeln!(err, "lyncpin: {}", chain(&problem))?;
                return Ok(ExitCode::FAILURE);
            }
        };
        if self.json {
            let report = serde_json::json!({ "dir": self.dir, "days": self.days, "files": made });
            writeln!(out, "{}", serde_json::to_string_pretty(&report).map_err(io::Error::from)?)?;
        } else {
            self.print(&made, out)?;
        }
        Ok(ExitCode::SUCCESS)
    }

    /// With `--name` alone, only that certificate is added.
    fn voters(&self) -> BTreeSet<u32> {
        if !self.name.is_empty() && self.fqdn.is_none() {
            return BTreeSet::new();
        }
        self.voters.iter().copied().collect()
    }

    fn make(&self) -> Result<Vec<Made>, CertsError> {
        let mut made = Vec::new();
        if !self.voters().is_empty() {
            let voters = if self.use_ca {
                self.load_authority(VOTERS_CA)?
            } else {
                self.authority(VOTERS_CA, "the voters' authority", &mut made)?
            };
            for id in self.voters() {
                self.issue(&voters, &format!("node-{id}"), &node_name(id.into()), &mut made)?;
            }
        }

        let sip = match &self.fqdn {
            None if self.name.is_empty() => return Ok(made),
            None if self.dir.join(format!("{SIP_CA}.pem")).exists() => self.load_authority(SIP_CA)?,
            _ => self.authority(SIP_CA, "the SIP side's authority, for a laboratory", &mut made)?,
        };
        if let Some(fqdn) = &self.fqdn {
            self.issue(&sip, "sip", fqdn.as_str(), &mut made)?;
        }
        for client in &self.client {
            self.issue(&sip, &format!("client-{client}"), client.as_str(), &mut made)?;
        }
        for name in &self.name {
            let file = name.to_string();
            self.issue(&sip, &file, name.as_str(), &mut made)?;
        }
        Ok(made)
    }

    fn authority(&self, name: &str, description: &str, made: &mut Vec<Made>) -> Result<Authority, CertsError> {
        let authority = Authority::create(name, CA_DAYS)?;
        made.push(self.file(&format!("{name}.pem"), description, authority.certificate.clone(), false));
        made.push(self.file(&format!("{name}.key"), &format!("{description}: its key"), authority.key.clone(), true));
        Ok(authority)
    }

    fn load_authority(&self, name: &str) -> Result<Authority, CertsError> {
        let read = |extension: &str| {
            let path = self.dir.join(name).with_extension(extension);
            fs::read_to_string(&path).map_err(|error| CertsError::NoAuthority(path, error))
        };
        Ok(Authority::from_pem(read("pem")?, read("key")?)?)
    }

    fn issue(
        &self,
        authority: &Authority,
        file: &str,
        name: &str,
        made: &mut Vec<Made>,
    ) -> Result<(), CertificateError> {
        let key = new_key()?;
        let certificate = authority.issue(&key, &[name.to_owned()], self.days)?;
        made.push(self.file(&format!("{file}.pem"), &format!("certificate of {name}"), certificate, false));
        made.push(self.file(&format!("{file}.key"), &format!("its key ({name})"), key.serialize_pem(), true));
        Ok(())
    }

    fn file(&self, name: &str, description: &str, text: String, is_secret: bool) -> Made {
        Made { file: self.dir.join(name), description: description.to_owned(), is_secret, text }
    }

    /// Writes nothing if one of the files exists already. Never overwrites a file.
    fn write(&self, made: &[Made]) -> Result<(), CertsError> {
        if let Some(there) = made.iter().find(|made| made.file.symlink_metadata().is_ok()) {
            return Err(CertsError::IsThere(there.file.clone()));
        }
        fs::create_dir_all(&self.dir).map_err(|error| CertsError::Write(self.dir.clone(), error))?;
        for one in made {
            write_new(one).map_err(|error| CertsError::Write(one.file.clone(), error))?;
        }
        Ok(())
    }

    fn print(&self, made: &[Made], out: &mut impl Write) -> io::Result<()> {
        for Made { file, description, .. } in made {
            writeln!(out, "{:<40} {description}", file.display().to_string())?;
        }
        if self.voters().is_empty() {
            return Ok(());
        }
        let dir = self.dir.canonicalize().unwrap_or_else(|_| self.dir.clone());
        let at = |name: &str| dir.join(name).display().to_string();
        writeln!(
            out,
            "\nFor the configurations, as long as the files lie here; the package's examples have them in /etc/lyncpin:"
        )?;
        for id in self.voters() {
            writeln!(out, "\n# voter {id}")?;
            section(
                out,
                "cluster.tls",
                [at(&format!("node-{id}.pem")), at(&format!("node-{id}.key")), at("voters-ca.pem")],
            )?;
        }
        if self.fqdn.is_some() {
            writeln!(out, "\n# both nodes")?;
            section(out, "sip.tls", [at("sip.pem"), at("sip.key"), at("sip-ca.pem")])?;
        }
        writeln!(
            out,
            "\nEach voter needs its own files and the authority's certificate. The authorities' keys (*-ca.key) belong on"
        )?;
        writeln!(out, "none of them: with {VOTERS_CA}.key, any machine can become a voter.")
    }
}

fn section(out: &mut impl Write, name: &str, [cert, key, ca]: [String; 3]) -> io::Result<()> {
    writeln!(out, "[{name}]\ncert = {cert:?}\nkey = {key:?}\nca = {ca:?}")
}

/// Creates the file. Only its owner may read a key.
fn write_new(made: &Made) -> io::Result<()> {
    use std::os::unix::fs::OpenOptionsExt;
    let mode = if made.is_secret { 0o600 } else { 0o644 };
    let mut file = fs::OpenOptions::new().write(true).create_new(true).mode(mode).open::<&Path>(&made.file)?;
    file.write_all(made.text.as_bytes())?;
    file.sync_all()
}
