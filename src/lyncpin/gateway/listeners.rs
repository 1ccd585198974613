//! SIP connections: those that front ends open, and those to front ends.

use std::sync::Arc;

use lyncpin_node::actor::node::{Connect, Node};
use lyncpin_node::actor::worker_threads::WorkerThreads;
use lyncpin_node::transport::{ConnectOptions, Connector, Listener, TlsEngine};
use tokio::sync::watch;

pub(super) fn network(tls: Option<Arc<dyn TlsEngine>>) -> Connect {
    let connector = Connector::new(ConnectOptions::default(), tls);
    Arc::new(move |hop| {
        let connector = connector.clone();
        Box::pin(async move { connector.connect(&hop.host, hop.port, hop.secure).await })
    })
}

/// Accepts connections until `closing` changes. Ends earlier only if the listener has failed.
pub(super) async fn accept(
    mut listener: Listener,
    node: Arc<Node>,
    threads: WorkerThreads,
    mut closing: watch::Receiver<bool>,
) {
    loop {
        tokio::select! {
            accepted = listener.accept() => match accepted {
                Some(accepted) => threads.serve(node.clone(), accepted),
                None => return,
            },
            // Err: the gateway was dropped without a stop. Its threads continue.
            Ok(()) = closing.changed() => return listener.close().await,
        }
    }
}
