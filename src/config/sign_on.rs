//! `[sign_on]`: single sign-on by OpenID Connect.

use std::path::PathBuf;

use crate::Config;
use crate::diagnostic::Diagnostic;
use crate::proxy::{HttpUrl, ProxyKeys};
use crate::reader::settings;
use crate::secret::SecretSource;
use crate::value::choice;

choice! {
    /// The product, which decides the usual scopes and claims.
    pub enum Provider {
        Entra = "entra",
        Adfs = "adfs",
        Keycloak = "keycloak",
        Other = "other",
    }
}

settings! {
    /// People sign in to both pages with the company's account, by OpenID Connect. docs/operate/sign-on.md describes the
    /// set-up.
    pub struct SignOn {
        /// The product: "entra", "adfs", "keycloak" or "other". It selects the defaults of `scopes` and of both claims.
        provider: Provider = Provider::Other;
        /// The issuer, exactly as the provider's discovery document has it. Without one, this is off.
        issuer: Option<HttpUrl> = None;
        /// The id of Lyncpin's registration at the provider.
        client_id: Option<String> = None;
        /// A file whose first line is the client secret.
        password_file: Option<PathBuf> = None;
        /// Whether people may also sign in with a password. The token of `lyncpin ctl` always works.
        passwords: bool = true;
        /// For how long a sign-in at the provider lets a person use the phone page and personal tokens. If an account is
        /// disabled only at the provider, its access ends after this time. It does not end while the provider is down.
        access_s: u32 = 86_400, 1 to 31_536_000;
        /// The claim that names an account: its log-on name, its mail address, or the address that the user list has.
        address_claim: Option<String> = None;
        /// The claim with the roles for the admin page. A dot leads into an object: "realm_access.roles".
        roles_claim: Option<String> = None;
        /// The value of that claim which makes an administrator.
        administrator_role: String = "lyncpin-administrator".to_owned();
        /// The value which makes an operator.
        operator_role: String = "lyncpin-operator".to_owned();
        /// The value which makes a viewer.
        viewer_role: String = "lyncpin-viewer".to_owned();
        /// The scopes that are requested, separated by spaces.
        scopes: Option<String> = None;
        /// Another proxy than that of [web_services].
        proxy: Option<HttpUrl> = None;
        /// The account at the proxy, if it demands a log-in (Basic).
        proxy_user: Option<String> = None;
        /// A file whose first line is the password of that account.
        proxy_password_file: Option<PathBuf> = None;
        /// A PEM file with the authorities of the provider or the proxy. They are trusted besides this machine's.
        authorities: Option<PathBuf> = None;
    }
}

impl SignOn {
    pub fn accepts_passwords(&self) -> bool {
        self.passwords || self.issuer.is_none()
    }

    pub fn password(&self) -> Option<SecretSource> {
        self.password_file.clone().map(SecretSource::File)
    }

    pub fn address_claim(&self) -> &str {
        self.address_claim.as_deref().unwrap_or(match self.provider {
            Provider::Entra => "preferred_username",
            Provider::Adfs => "upn",
            Provider::Keycloak | Provider::Other => "email",
        })
    }

    pub fn roles_claim(&self) -> &str {
        self.roles_claim.as_deref().unwrap_or(match self.provider {
            Provider::Adfs => "role",
            Provider::Keycloak => "realm_access.roles",
            Provider::Entra | Provider::Other => "roles",
        })
    }

    pub fn scopes(&self) -> &str {
        self.scopes.as_deref().unwrap_or(match self.provider {
            Provider::Entra => "openid profile",
            Provider::Adfs => "openid profile allatclaims",
            Provider::Keycloak | Provider::Other => "openid profile email",
        })
    }

    pub fn proxy_keys(&self) -> ProxyKeys<'_> {
        ProxyKeys { url: &self.proxy, user: &self.proxy_user, password_file: &self.proxy_password_file }
    }

    pub(super) fn paths(&mut self) -> [&mut Option<PathBuf>; 3] {
        [&mut self.password_file, &mut self.authorities, &mut self.proxy_password_file]
    }
}

pub(super) fn check(Config { sign_on, .. }: &Config, found: &mut Vec<Diagnostic>) {
    let Some(issuer) = &sign_on.issuer else { return };
    let mut fault = |rule, key: &str, allowed: &str, remedy: &str| {
        found.push(Diagnostic::fault(rule, format!("sign_on.{key}")).allowed(allowed).remedy(remedy));
    };
    if !issuer.is_secure() && !issuer.is_loopback() {
        fault("form", "issuer", "the provider's keys must be read with TLS", "use https://");
    }
    let is_any_tenant = ["/common/", "/organizations/"].iter().any(|tenant| issuer.as_str().contains(tenant));
    if sign_on.provider == Provider::Entra && is_any_tenant {
        let remedy = "enter https://login.microsoftonline.com/TENANT_GUID/v2.0";
        fault("form", "issuer", "the issuer must name your own tenant", remedy);
    }
    let copy = "copy it from the registration at the provider";
    if sign_on.client_id.as_deref().is_none_or(str::is_empty) {
        fault("no_credentials", "client_id", "single sign-on needs a client id", copy);
    }
    if sign_on.password_file.is_none() {
        fault("no_credentials", "password_file", "single sign-on needs a client secret", copy);
    }
    if !sign_on.scopes().split(' ').any(|scope| scope == "openid") {
        fault("form", "scopes", "the scopes must include openid", "add it");
    }
    sign_on.proxy_keys().check("sign_on", found);
}
