//! Answers the requests of other voters, as the product's acceptor does.

use std::rc::Rc;

use lyncpin_cluster::replica::Replica;
use tokio::sync::mpsc;

use super::gateway::Gateways;
use super::net::{Answer, Arrived, PeerRequest};

/// Answers until the node is dropped. Requests run concurrently.
pub async fn serve(replica: Replica, mut arriving: mpsc::UnboundedReceiver<Arrived>, gateways: Rc<Gateways>) {
    while let Some(arrived) = arriving.recv().await {
        let (replica, gateways) = (replica.clone(), gateways.clone());
        tokio::task::spawn_local(async move {
            let Arrived { from, request, reply } = arrived;
            if let Some(answer) = answer(&replica, &gateways, from, request).await {
                reply.send(answer);
            }
        });
    }
}

/// `None`: the voter has stopped, or refuses the sender.
async fn answer(replica: &Replica, gateways: &Gateways, from: u64, peer_request: PeerRequest) -> Option<Answer> {
    let raft = replica.raft();
    match peer_request {
        PeerRequest::Append(request) | PeerRequest::Heartbeat(request) => {
            replica.answer_append(request).await.ok().map(Answer::Append)
        }
        PeerRequest::VoterState(voter_state) => {
            Some(Answer::VoterState(replica.answer_voter_state(from, &voter_state)))
        }
        _ if replica.refuses(from) => None,
        PeerRequest::Vote(request) => replica.answer_vote(request).await.ok().map(Answer::Vote),
        PeerRequest::PreVote(request) => replica.answer_pre_vote(request).await.ok().map(Answer::Vote),
        PeerRequest::Snapshot(vote, snapshot) => {
            replica.answer_snapshot(vote, snapshot).await.ok().map(Answer::Snapshot)
        }
        PeerRequest::TransferLeader(request) => {
            raft.handle_transfer_leader(request).await.ok().map(Answer::TransferLeader)
        }
        PeerRequest::Propose(command) => Some(Answer::Propose(replica.propose_here(command).await)),
        PeerRequest::ReadIndex => Some(Answer::ReadIndex(replica.read_index_here().await)),
        PeerRequest::Probe(_) => Some(Answer::Probe),
        PeerRequest::PeerMessage(message) => {
            Some(Answer::PeerMessage(gateways.receive(replica.id(), from, message).await))
        }
    }
}
