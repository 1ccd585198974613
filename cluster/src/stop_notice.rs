//! Reports that a voter has stopped. The voter itself does so after an orderly stop; a process that watches
//! it does so after a kill.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::join_all;
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

use crate::peer::{Links, Security};
use crate::wire::{self, Hello, Kind, StopNotice};

/// Time limit for the others to accept it.
const DELIVERY_TIMEOUT: Duration = Duration::from_millis(200);

/// Everything that another process needs to send a voter's stop notice.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExitMessage {
    pub(crate) hello: Hello,
    #[serde(rename = "farewell")]
    pub(crate) stop_notice: StopNotice,
    /// The other voters' ids and addresses.
    pub(crate) others: BTreeMap<u64, String>,
}

impl ExitMessage {
    /// Keeps connections to the other voters open until `ended` resolves. `true`: the voter has certainly stopped.
    /// Only then is the stop notice sent.
    pub async fn send_after(&self, security: Security, ended: impl Future<Output = bool>) {
        let links = Links::new(security, self.hello.clone(), mpsc::channel(1).0);
        self.others.iter().for_each(|(id, address)| links.add_peer(*id, address));
        if ended.await {
            send(&links, self.others.keys().copied(), self.stop_notice).await;
        }
        links.close();
    }
}

/// Returns when each of the others has accepted the stop notice or failed to.
pub(crate) async fn send(links: &Links, others: impl Iterator<Item = u64>, stop_notice: StopNotice) {
    let stop_notice = wire::encode(&stop_notice);
    let sending = others.filter_map(|id| links.to(id)).map(|link| {
        let stop_notice = &stop_notice;
        // Err: that voter has stopped, too, or cannot be reached. It waits for the lease to expire.
        async move { drop(link.request(Kind::StopNotice, stop_notice, DELIVERY_TIMEOUT).await) }
    });
    join_all(sending).await;
}
