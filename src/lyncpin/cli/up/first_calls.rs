//! Alice's first calls in `lyncpin up`. They fill her recent calls while her page is still closed.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_lab::pbx::{Reply, Request};
use lyncpin_lab::pbx_control::PbxControl;
use lyncpin_lab::webhook_receiver::{Received, Receiver};
use tokio::time::{sleep, timeout};

use super::crm::CUSTOMERS;

const WEBHOOK_TIMEOUT: Duration = Duration::from_secs(50);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const TALK: Duration = Duration::from_secs(1);

/// Makes an outgoing, an answered and a missed call. `Err`: the phone system is down.
pub async fn make_first_calls(phone: String, pbx: PbxControl, receiver: Arc<Receiver>) -> io::Result<()> {
    let [missed, answered, dialled] = CUSTOMERS.map(|customer| customer.number);
    for number in [dialled, answered, missed] {
        let request = match number == dialled {
            true => Request::Dial { device: phone.clone(), to: number.into() },
            false => Request::Ring { device: phone.clone(), from: Some(number.into()) },
        };
        let Reply::Call { call } = pbx.request(&request).await? else { continue };
        if number == missed {
            until_webhook(&receiver, "call.ringing", number).await;
        } else {
            pbx.request(&Request::Answer { device: None, call: Some(call.clone()) }).await?;
            until_webhook(&receiver, "call.answered", number).await;
            sleep(TALK).await;
        }
        pbx.hang_up(number, Some(&call)).await;
    }
    Ok(())
}

/// A call must not end before the pair watches its phone. Its webhook shows that the pair does.
async fn until_webhook(receiver: &Receiver, kind: &str, number: &str) {
    let is_wanted =
        |Received { payload, .. }: &Received| payload["type"] == kind && payload["data"]["number"] == number;
    let waiting = async {
        while !receiver.received().iter().any(is_wanted) {
            sleep(POLL_INTERVAL).await;
        }
    };
    // Err: the list may lack this call.
    let _ = timeout(WEBHOOK_TIMEOUT, waiting).await;
}
