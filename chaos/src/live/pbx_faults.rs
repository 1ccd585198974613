//! Faults of the PBX itself, on all its links.

use lyncpin_lab::pbx::Request;

use super::LiveError;
use super::pbx_history::Seen;
use super::proof::Proof;
use super::site::Site;
use super::undo::Undo;
use crate::fault::Kind;
use crate::random::Rng;

pub async fn inject(site: &Site, kind: Kind, rng: &mut Rng) -> Result<(Proof, Undo), LiveError> {
    let Seen { services, unanswered, sessions } = site.pbx_history.seen;
    let proof = match kind {
        Kind::PbxSlow => Proof::Pbx(|seen| seen.services, services, "services were answered late so far"),
        Kind::PbxTwice => Proof::Pbx(|seen| seen.services, services, "services were answered twice so far"),
        Kind::PbxDrops => Proof::Pbx(|seen| seen.unanswered, unanswered, "services were not answered so far"),
        Kind::PbxRestart => Proof::Pbx(|seen| seen.sessions, sessions, "sessions have started again so far"),
        _ => Proof::Silence(services, site.recorder.now_us()),
    };
    let links = ["n1cm1", "n1cm2", "n2cm1", "n2cm2"].map(str::to_owned);
    let ms = rng.between(50, 400);
    let every = rng.between(3, 8);
    let requests: Vec<Request> = match kind {
        Kind::PbxRestart => vec![Request::Restart { link: None, forget_calls: false }],
        kind => links
            .into_iter()
            .map(|link| match kind {
                Kind::PbxSlow => Request::Delay { link, ms },
                Kind::PbxDrops => Request::DropAnswers { link, every },
                Kind::PbxTwice => Request::AnswerTwice { link, on: true },
                _ => Request::Freeze { link, on: true },
            })
            .collect(),
    };
    for request in requests {
        if !site.pbx.control(request).await.is_ok() {
            return Err(LiveError::Unavailable("a fault of the PBX: it refused"));
        }
    }
    Ok((proof, Undo::Pbx(vec![Request::Heal { link: None }])))
}
