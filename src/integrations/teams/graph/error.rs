//! The effect of a failed request to Microsoft on Teams, and what an administrator can do.

use lyncpin_node::entra::EntraError;
use lyncpin_node::transport::HttpError;

use crate::teams::machine::Outcome;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    SignIn,
    Lookup,
    Presence,
}

/// Even a failure to connect is not definite: it may follow an attempt on a reused connection.
pub(crate) fn outcome_of(error: &EntraError) -> Outcome {
    let is_definite = !matches!(error, EntraError::Http(_) | EntraError::Refused { status: 500.., .. });
    Outcome::Failed { is_definite, retry_after_ms: error.retry_after_ms() }
}

impl Step {
    pub fn remedy(self, error: &EntraError) -> &'static str {
        use EntraError::{Http, Refused};
        if let Some(remedy) = error.sign_in_remedy() {
            return remedy;
        }
        match (error, self) {
            (Http(HttpError::Tls(_)), _) => "if a proxy inspects TLS, name its authority in [teams] authorities",
            (Http(HttpError::Authorities(_)), _) => "install ca-certificates, and check [teams] authorities",
            (Http(HttpError::ProxyLogin | HttpError::ProxyPassword(_)), _) => "enter the proxy's account in [teams]",
            (Http(_), _) => "allow HTTPS from this node to sign_in_url and graph_url, or set [teams] proxy",
            (Refused { status: 429, .. }, _) => {
                "lower [teams] requests_per_second, and use the registration for this site only"
            }
            (Refused { status: 500.., .. }, _) => "see the service health in the Microsoft 365 admin center",
            (Refused { .. }, Self::SignIn) => {
                "compare [teams] with the registration in Entra ID, as docs/features/teams.md describes"
            }
            (Refused { status: 401 | 403, .. }, Self::Lookup) => {
                "add the application permission User.Read.All, and grant admin consent"
            }
            (Refused { status: 401 | 403, .. }, Self::Presence) => {
                "add the application permission Presence.ReadWrite.All, and grant admin consent; \
                 if only some people fail, check their licences for Teams"
            }
            (Refused { status: 404, .. }, Self::Presence) => "check that the person has a licence for Teams",
            _ => "check sign_in_url, graph_url and proxy in [teams]",
        }
    }
}
