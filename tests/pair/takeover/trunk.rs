//! Calls between a Mediation Server and a phone system through a pair, while a node is killed, frozen or drained. No
//! call ends because of that, and none is left at one side only.

use futures_util::future::join_all;
use lyncpin_lab::process::free_address;
use lyncpin_lab::trunk::{Answering, PeerOptions, Phase, TrunkPeer};

use crate::support::pair::{self, Beside, Pair, until};

/// Calls that are up, and calls that ring, when a node fails. Half of them have begun at either node.
const UP: usize = 6;
const RINGING: usize = 4;

/// A pair between a Mediation Server and a phone system.
pub struct Site {
    pub pair: Pair,
    pub lync: TrunkPeer,
    pub phones: TrunkPeer,
}

/// A call's number at the Mediation Server and at the phone system.
type Ends = (usize, usize);

impl Site {
    pub async fn start(beside: Beside) -> Self {
        let gateways = vec![free_address().unwrap(), free_address().unwrap()];
        let peer = async |host: [u8; 4], is_lync| {
            let (listen, gateways, answering) = ((host, 0).into(), gateways.clone(), Answering::Rings);
            TrunkPeer::start(PeerOptions { listen, gateways, is_lync, answering }).await.unwrap()
        };
        let (lync, phones) = (peer([127, 0, 0, 2], true).await, peer([127, 0, 0, 3], false).await);
        let trunk = |gateway| {
            format!(
                "[trunk]\nlisten = [\"tcp://{gateway}\"]\noptions_s = 1\n\
                 [[trunk.peers]]\nname = \"med01\"\nside = \"lync\"\naddress = \"tcp://{}\"\n\
                 [[trunk.peers]]\nname = \"pbx1\"\naddress = \"tcp://{}\"\n",
                lync.address(),
                phones.address()
            )
        };
        let links = (1..).zip(gateways.iter().map(trunk)).collect();
        let pair = Pair::start_beside("wan", 1, false, None, Beside { links, ..beside }).await;
        Self { pair, lync, phones }
    }

    async fn rings(&self, node: usize) -> Ends {
        let known = self.phones.calls().len();
        let ours = self.lync.call_through(Some(node), "+14255550101", "+14255550199").await;
        let newest = || self.phones.calls().into_iter().nth(known).filter(|call| call.phase == Phase::Ringing);
        until("it rings", || newest().is_some()).await;
        (ours, newest().expect("it rings").id)
    }

    fn phases(&self, (ours, theirs): Ends) -> [Phase; 2] {
        [self.lync.seen(ours).unwrap().phase, self.phones.seen(theirs).unwrap().phase]
    }

    async fn until(&self, ends: Ends, phase: Phase) {
        until(&format!("both sides see {phase:?}: {:?}", self.phases(ends)), || self.phases(ends) == [phase; 2]).await;
    }

    async fn answered(&self, ends: Ends) {
        self.phones.answer(ends.1, 200);
        self.until(ends, Phase::Talking).await;
    }

    /// Everything that people do with a call works, and then it ends on both sides.
    async fn works(&self, n: usize, ends: Ends) {
        let remote_media = |peer: &TrunkPeer, id| peer.seen(id).unwrap().remote_media.unwrap().1;
        self.lync.offer(ends.0, "sendonly").await;
        until("Lync holds the call", || remote_media(&self.phones, ends.1) == "sendonly").await;
        until("Lync gets an answer", || remote_media(&self.lync, ends.0) == "recvonly").await;
        self.lync.offer(ends.0, "sendrecv").await;
        until("it goes on", || {
            remote_media(&self.phones, ends.1) == "sendrecv" && remote_media(&self.lync, ends.0) == "sendrecv"
        })
        .await;
        match n % 2 {
            0 => self.lync.hang_up(ends.0).await,
            _ => self.phones.hang_up(ends.1).await,
        }
        self.until(ends, Phase::Ended(200)).await;
    }

    /// Calls at both nodes, then the fault, then their remaining steps.
    async fn outlives(&self, fault: impl AsyncFnOnce()) {
        let (mut up, mut ringing) = (Vec::new(), Vec::new());
        for n in 0..UP {
            let ends = self.rings(n % 2).await;
            self.answered(ends).await;
            up.push(ends);
        }
        for n in 0..RINGING {
            ringing.push(self.rings(n % 2).await);
        }
        fault().await;
        join_all(up.into_iter().enumerate().map(|(n, ends)| self.works(n, ends))).await;
        join_all(ringing.into_iter().enumerate().map(async |(n, ends)| {
            self.answered(ends).await;
            self.works(n, ends).await;
        }))
        .await;
    }

    async fn no_call_is_left(&self, nodes: &[u32]) {
        let left = || nodes.iter().map(|id| self.pair.metric(*id, "lyncpin_trunk_calls")).sum::<f64>();
        until("no call is left", || left() == 0.0).await;
        until("each request has its answer", || self.lync.faults().is_empty() && self.phones.faults().is_empty()).await;
    }
}

#[test]
fn calls_outlive_the_node_that_handles_them() {
    pair::run(async {
        let site = Site::start(Beside::default()).await;
        site.outlives(async || site.pair.kill(1)).await;
        site.no_call_is_left(&[2]).await;
        site.pair.start_again(&[1]).await;

        let is_planned = async || {
            let (is_done, output) = site.pair.ctl(2, &["drain"]).await;
            assert!(is_done, "{output}");
        };
        site.outlives(is_planned).await;
        site.no_call_is_left(&[1, 2]).await;
        assert!(site.pair.ctl(2, &["undrain"]).await.0);

        let freezes = async || {
            site.pair.freeze(1);
            site.lync.avoid(0, true);
            site.phones.avoid(0, true);
        };
        site.outlives(freezes).await;
        site.no_call_is_left(&[2]).await;
        site.pair.thaw(1);
        site.pair.stop();
    });
}
