//! Problems that a node words itself.

use lyncpin_proto::alert_name::AlertName;
use lyncpin_proto::text::plural::counted;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A problem that a node or a pair works around until an administrator has fixed it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TroubleView {
    /// A stable name, e.g. `users_file` or `users_differ`.
    pub what: String,
    pub says: String,
    /// How to fix it.
    pub remedy: String,
}

/// Warn this long before a certificate expires. An authority may need some days to renew it.
pub const EXPIRES_SOON_S: i64 = 14 * 86_400;

impl TroubleView {
    /// For the section of a certificate and the seconds until it expires. `None`: that is not soon.
    pub fn for_expiry((section, left_s): (&str, i64)) -> Option<Self> {
        let (what, when) = match left_s {
            ..0 => (AlertName::CertificateExpired, "has expired".to_owned()),
            0..EXPIRES_SOON_S => {
                (AlertName::CertificateExpires, format!("expires within {}", counted(left_s / 86_400 + 1, "day")))
            }
            _ => return None,
        };
        let remedy = "replace its files, then run `lyncpin ctl reload`";
        let says = format!("the certificate of [{section}] {when}");
        Some(Self { what: what.into(), says, remedy: remedy.to_owned() })
    }
}
