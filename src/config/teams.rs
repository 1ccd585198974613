//! `[teams]`: "In a call" in Microsoft Teams.

use std::path::PathBuf;

use crate::Config;
use crate::diagnostic::Diagnostic;
use crate::entra::{EntraApplication, service_url_diagnostic, usual_sign_in_url};
use crate::proxy::{HttpUrl, ProxyKeys};
use crate::reader::settings;
use crate::secret::SecretSource;

settings! {
    /// Shows people as "In a call" in Microsoft Teams while they use their desk phone. docs/features/teams.md describes
    /// the set-up.
    pub struct Teams {
        /// The directory (tenant) ID, or a domain of the tenant: "contoso.onmicrosoft.com". Without one, this is off.
        tenant: Option<String> = None;
        /// The application (client) ID of the registration in Entra ID.
        client_id: Option<String> = None;
        /// A file whose first line is the client secret.
        password_file: Option<PathBuf> = None;
        /// Instead of a client secret: a PEM file with the application's certificate.
        cert: Option<PathBuf> = None;
        /// A PEM file with the certificate's RSA key.
        key: Option<PathBuf> = None;
        /// The sign-in service. It differs in the clouds of the US government.
        sign_in_url: HttpUrl = usual_sign_in_url();
        /// Microsoft Graph. It differs in the clouds of the US government.
        graph_url: HttpUrl = "https://graph.microsoft.com".parse().unwrap_or_default();
        /// Another proxy than that of [web_services].
        proxy: Option<HttpUrl> = None;
        /// The account at the proxy, if it demands a log-in (Basic).
        proxy_user: Option<String> = None;
        /// A file whose first line is the password of that account.
        proxy_password_file: Option<PathBuf> = None;
        /// A PEM file with the authorities of a proxy that inspects TLS. They are trusted besides this machine's.
        authorities: Option<PathBuf> = None;
        /// The rate limit for changes of presence. Microsoft's lowest published limit is 50.
        requests_per_second: u32 = 45, 2 to 300;
    }
}

impl Teams {
    pub fn is_on(&self) -> bool {
        self.tenant.is_some()
    }

    pub fn password(&self) -> Option<SecretSource> {
        self.password_file.clone().map(SecretSource::File)
    }

    pub fn application(&self) -> EntraApplication {
        EntraApplication {
            tenant: self.tenant.clone().unwrap_or_default(),
            client_id: self.client_id.clone().unwrap_or_default(),
            secret: self.password(),
            cert: self.cert.clone(),
            key: self.key.clone(),
            sign_in_url: self.sign_in_url.clone(),
        }
    }

    pub fn proxy_keys(&self) -> ProxyKeys<'_> {
        ProxyKeys { url: &self.proxy, user: &self.proxy_user, password_file: &self.proxy_password_file }
    }

    pub(super) fn paths(&mut self) -> [&mut Option<PathBuf>; 5] {
        [&mut self.password_file, &mut self.cert, &mut self.key, &mut self.authorities, &mut self.proxy_password_file]
    }
}

pub(super) fn check(Config { teams, calls, .. }: &Config, found: &mut Vec<Diagnostic>) {
    if !teams.is_on() {
        return;
    }
    teams.application().check("teams", found);
    if calls.watch == Some(false) {
        let diagnostic = Diagnostic::fault("phones_not_watched", "teams.tenant")
            .allowed("Teams shows calls only if all phones are watched");
        found.push(diagnostic.remedy("remove watch = false from [calls]"));
    }
    found.extend(service_url_diagnostic(&teams.graph_url, "teams.graph_url".to_owned()));
    teams.proxy_keys().check("teams", found);
}
