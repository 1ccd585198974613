//! `[admin]`: the listener for the admin API, health checks and metrics.

use std::path::PathBuf;

use crate::Config;
use crate::address::{ListenAddress, Network, Security};
use crate::diagnostic::Diagnostic;
use crate::reader::settings;
use crate::secret::SecretSource;

settings! {
    /// The admin API: health, metrics, status, drain and switchover over HTTP.
    pub struct Admin {
        /// Where to listen: tcp:// on this machine only, tls:// on any address. [] turns it off.
        listen: Vec<ListenAddress> = vec!["tcp://127.0.0.1:8480".parse().expect("an address")];
        /// Who may connect: addresses and networks.
        trusted_peers: Vec<Network> = ["127.0.0.1", "::1"].map(|text| text.parse().expect("an address")).to_vec();
        /// A file with the token of the admin API or, better, with its Argon2 hash ("$argon2id$..."). Default:
        /// admin-token in [node] data_dir, which the machine creates.
        secret_file: Option<PathBuf> = None;
        /// The same, in an environment variable.
        secret_env: Option<String> = None;
        /// Certificate and chain for tls://, PEM.
        cert: Option<PathBuf> = None;
        /// Its private key, PEM.
        key: Option<PathBuf> = None;
        /// Most connections at a time.
        connections_max: usize = 256, 8 to 4096;
    }
}

impl Admin {
    /// Where the configured token is stored. `None`: see [`Config::own_token_file`].
    pub fn secret(&self) -> Option<SecretSource> {
        let file = self.secret_file.clone().map(SecretSource::File);
        file.or_else(|| self.secret_env.clone().map(SecretSource::Environment))
    }
}

impl Config {
    /// The token that this machine creates for its admin API. `None`: one is configured, or the API is off.
    pub fn own_token_file(&self) -> Option<PathBuf> {
        let is_needed = self.admin.secret().is_none() && !self.admin.listen.is_empty();
        is_needed.then(|| self.node.data_dir.join("admin-token"))
    }
}

pub(super) fn check(config: &Config, found: &mut Vec<Diagnostic>) {
    let admin = &config.admin;
    for (n, address) in admin.listen.iter().enumerate() {
        if address.security == Security::Mtls {
            found.push(
                Diagnostic::fault("form", format!("admin.listen[{n}]"))
                    .value(format!("{:?}", address.to_string()))
                    .allowed("operators authenticate with a token, not a certificate")
                    .remedy("write tls://"),
            );
        }
    }
    let secure = admin.listen.iter().find(|address| address.security.is_secure());
    if let Some(address) = secure {
        for (name, _) in [("cert", &admin.cert), ("key", &admin.key)].into_iter().filter(|(_, path)| path.is_none()) {
            found.push(
                Diagnostic::fault("no_certificate", format!("admin.{name}"))
                    .allowed(format!("{address} needs a certificate and its key"))
                    .remedy(format!("name the PEM file: {name} = \"{name}.pem\"")),
            );
        }
    }
    if let Some(address) = admin.listen.iter().find(|address| !address.is_loopback())
        && !address.security.is_secure()
    {
        found.push(
            Diagnostic::fault("admin_without_tls", "admin.listen")
                .value(format!("{:?}", address.to_string()))
                .allowed("beyond this machine the admin API requires TLS")
                .remedy("write tls:// and name cert and key, or listen on 127.0.0.1"),
        );
    }
    if admin.secret_file.is_some() && admin.secret_env.is_some() {
        found.push(
            Diagnostic::fault("two_secrets", "admin.secret_env")
                .value(format!("{:?}", admin.secret_env.as_deref().unwrap_or_default()))
                .allowed("the token is in a file or in the environment, not both")
                .remedy("remove secret_file or secret_env"),
        );
    }
}
