//! Names the change that a request makes, or the data that it downloads, for the log and the history.

use axum::extract::{FromRequestParts, RawPathParams, Request};
use axum::http::Method;
use axum::response::Response;
use lyncpin_node::history::{Entry, Kind};

use crate::exchange::{AuditDetail, AuditTarget, Unchanged, is_preview};

/// The entry that a route adds to the history. The text follows the operator's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Audit {
    /// The route changes nothing, or other code records the change.
    None,
    /// The value of the path's parameter follows the text.
    Change(&'static str),
    /// A change that is recorded like `Change`, followed by the handler's [`AuditDetail`]: the path alone does not show
    /// who gained a right.
    DetailedChange(&'static str),
    /// The handler names the user with an [`AuditTarget`]: the id in the path means nothing to people.
    UserChange(&'static str),
    /// A file with secrets or personal data.
    Download(&'static str),
}

impl Audit {
    /// The entry for a request, if it is executed. `None`: it changes nothing.
    pub(crate) async fn change(self, request: Request) -> (Request, Option<Entry>) {
        let (mut parts, body) = request.into_parts();
        let text = match self {
            _ if is_preview(&parts.uri) => None,
            Self::None | Self::Download(_) => None,
            Self::UserChange(text) => Some(text.to_owned()),
            Self::Change(text) | Self::DetailedChange(text) => {
                let parameters = RawPathParams::from_request_parts(&mut parts, &()).await.ok();
                let first = parameters.iter().flatten().next();
                Some(first.map_or_else(|| text.to_owned(), |(_, value)| format!("{text} {value}")))
            }
        };
        (Request::from_parts(parts, body), text.map(|text| Entry::new(Kind::Change, text)))
    }

    /// Completes the entry of [`Self::change`] with the response. `None`: the request was refused, or changed nothing.
    pub(crate) fn with_outcome(self, entry: Entry, response: &Response) -> Option<Entry> {
        if response.status().is_server_error() {
            let message = format!("{}: this failed, and may have been done in part", entry.message);
            return Some(Entry { message, is_problem: true, ..entry });
        }
        let target = response.extensions().get::<AuditTarget>();
        let (user, user_name) = target.map(|target| (target.user.clone(), target.name.clone())).unwrap_or_default();
        let message = match (self, response.extensions().get::<AuditDetail>()) {
            (Self::DetailedChange(_), Some(AuditDetail(detail))) => format!("{}: {detail}", entry.message),
            _ => entry.message.clone(),
        };
        let has_changed = response.status().is_success() && response.extensions().get::<Unchanged>().is_none();
        has_changed.then_some(Entry { user, user_name, message, ..entry })
    }

    /// The entry for a request that downloads a file. A HEAD request receives none.
    pub(crate) fn download(self, request: &Request) -> Option<Entry> {
        match self {
            Self::Download(text) if request.method() == Method::GET => Some(Entry::new(Kind::Change, text)),
            _ => None,
        }
    }
}
