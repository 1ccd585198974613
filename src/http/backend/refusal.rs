//! Why a machine refuses a command, or fails at it. A feature has an enum of its own for its reasons.

use std::error::Error;
use std::io;

use lyncpin_node::transport::TlsError;

use super::{ApiError, NotReady};

/// The reasons that belong to no feature.
#[derive(Debug, thiserror::Error)]
pub enum Refusal {
    #[error("this machine serves no users; send the request to a node")]
    ServesNoUsers,
    #[error("nothing was changed: this node serves alone; wait for a quorum")]
    ServesAlone,
    #[error("{node} is being stopped")]
    IsStopping { node: String },
    #[error("this needs a pair, and this node is alone: it has no [[cluster.voter]]")]
    NoPair,
    #[error("this machine has no accounts; sign in at a node that serves users, or use the token")]
    NoAccounts,
    #[error("there is no node {node} that serves users")]
    NoSuchNode { node: String },
    #[error("this node has no link {link}")]
    NoSuchLink { link: String },
    #[error("this feature is off")]
    FeatureOff,
    #[error("the phone page is off; [phone_page] listen turns it on")]
    PhonePageOff,
    #[error("no mail server is configured; set [mail] server")]
    MailOff,
    #[error("only a running node sends mail")]
    SendsNoMail,
    #[error("send a backup to a node that has started and serves users")]
    TakesNoBackup,
    #[error("this node serves no users; ask a data node about {who}")]
    TracesNoUser { who: String },
    #[error(
        "no user is known as {who}: expected a user's SIP address or its part before the @, a Line URI, a number or a \
         device, as in the users file"
    )]
    UnknownUser { who: String },
    #[error("{} does not answer, and may be of an older version", names.join(", "))]
    SilentVoters { names: Vec<String> },
    #[error("a witness serves no users")]
    WitnessServesNoUsers,
    #[error("a witness has no list of users; send the request to a node")]
    WitnessHasNoUserList,
}

/// The failures that belong to no feature. The command may work later.
#[derive(Debug, thiserror::Error)]
pub enum Failure {
    #[error("this node is {0}")]
    NotStarted(NotReady),
    #[error("there is no randomness")]
    NoRandomness,
    #[error("it is not known whether it was done: {0}")]
    Unresolved(Box<dyn Error + Send + Sync>),
    #[error("the certificates are rejected, the old ones stay in use: {0}")]
    Certificates(TlsError),
    #[error("the certificate of the admin API is rejected, the old one stays in use: {0}")]
    AdminCertificate(TlsError),
    #[error("the certificates between voters are rejected, the old ones stay in use: {0}")]
    VoterCertificates(io::Error),
}

/// The text of an [`ApiError`] is only shown. It is the form in which a reason reaches a client or another node.
impl ApiError {
    pub fn refused(reason: impl Error) -> Self {
        Self::Refused(reason.to_string())
    }

    pub fn failed(error: impl Error) -> Self {
        Self::Failed(error.to_string())
    }
}

impl From<Refusal> for ApiError {
    fn from(reason: Refusal) -> Self {
        Self::refused(reason)
    }
}

impl From<Failure> for ApiError {
    fn from(failure: Failure) -> Self {
        Self::failed(failure)
    }
}
