//! The certificates between voters. If their files are broken at a start, copies of the last good ones are used.

use std::path::PathBuf;
use std::time::Duration;

pub use lyncpin_cluster::peer::{Dates, TlsFailure, node_name};
use lyncpin_cluster::peer::{ReadPem, Security};
use lyncpin_config::{Cluster, LastGood, files, pem};

use super::{ClusterNodeError, tls_files};

/// Names of the copies of certificate and authority. The private key is never copied.
const COPIES: [&str; 2] = ["voter-certificate.pem", "voter-authority.pem"];

const KEY_RETRY_DELAY: Duration = Duration::from_millis(200);
const READ: ReadPem = |path| files::read(path).map(pem);

/// Certificate, key and authority. `None`: every voter is on this machine.
pub(super) type Files = Option<[PathBuf; 3]>;

/// Loads the voters' certificates as a start does.
pub fn check(cluster: &Cluster) -> Result<(), ClusterNodeError> {
    load(&tls_files(cluster)).map(drop)
}

pub(super) fn load(files: &Files) -> Result<Security, ClusterNodeError> {
    match files {
        Some([certificate, key, authority]) => {
            Security::load(certificate, key, authority, READ).map_err(ClusterNodeError::Certificates)
        }
        None => Ok(Security::Loopback),
    }
}

/// Waits while the file of the private key hangs. It has no copy, and a voter cannot start without it.
pub(super) async fn until_key_answers(files: &Files) {
    let Some([_, key, _]) = files else { return };
    while files::stamp(key).is_err() && files::is_unanswered(key) {
        tokio::time::sleep(KEY_RETRY_DELAY).await;
    }
}

/// The certificates of voter `id` for a start, and why they are copies. Only a node that has served before uses
/// copies, and only if they match its present key.
pub(super) fn at_start(
    files: &Files,
    id: u64,
    copies: &LastGood,
) -> Result<(Security, Option<String>), ClusterNodeError> {
    let loaded = load(files);
    let cause = match &loaded {
        Ok(security) if security.is_for(id) => {
            keep(files, copies);
            return Ok((loaded?, None));
        }
        Ok(_) => format!("the certificate is not for {}", node_name(id)),
        Err(ClusterNodeError::Certificates(cause)) => cause.to_string(),
        Err(cause) => cause.to_string(),
    };
    if let Some([certificate, key, authority]) = files
        && copies.has_started()
        && let [own, trusted] = COPIES.map(|name| copies.path(name))
        && let Ok(security) = Security::load_copies([certificate, key, authority], [&own, &trusted], READ)
    {
        tracing::error!(reason = %cause, "the certificate files of [cluster.tls] cannot be used; starting with the last good ones");
        return Ok((security, Some(cause)));
    }
    Ok((loaded?, None))
}

/// Copies files that were loaded.
pub(super) fn keep(files: &Files, copies: &LastGood) {
    let Some([certificate, _, authority]) = files else { return };
    for (name, path) in COPIES.into_iter().zip([certificate, authority]) {
        if let Err(error) = files::read(path).and_then(|bytes| copies.keep(name, &bytes)) {
            tracing::warn!(reason = %error, name, "no copy can be kept for a start with broken files");
        }
    }
}

/// The files of [`at_start`] if it has used copies.
pub(super) fn copied(files: &Files, copies: &LastGood) -> Files {
    let [certificate, authority] = COPIES.map(|name| copies.path(name));
    files.as_ref().map(|[_, key, _]| [certificate, key.clone(), authority])
}
