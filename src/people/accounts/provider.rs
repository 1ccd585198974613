//! Hashes of the settings of single sign-on. An access stores the hash under which it was given, and ends with it.

use lyncpin_config::sign_on::SignOn;
use lyncpin_http::auth::identity::hashed_token;

/// The settings on which the id of an account depends. `None`: single sign-on is off.
pub(crate) fn registration(settings: &SignOn) -> Option<String> {
    let client_id = settings.client_id.as_deref().unwrap_or_default();
    Some(short_hash(&[settings.issuer.as_ref()?.as_str(), client_id]))
}

/// The settings on which a role at the admin page depends. `None`: single sign-on is off.
pub(crate) fn terms(settings: &SignOn) -> Option<String> {
    let SignOn { administrator_role, operator_role, viewer_role, .. } = settings;
    Some(short_hash(&[
        &registration(settings)?,
        settings.roles_claim(),
        administrator_role,
        operator_role,
        viewer_role,
    ]))
}

fn short_hash(parts: &[&str]) -> String {
    hashed_token(&parts.join("\n")).chars().take(12).collect()
}
