//! Problems with the clocks of the machines, and with the certificates between them.

use std::ops::RangeInclusive;

use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_node::clock::{now_ms, utc};
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_node::store::cluster_node::certificates::{Dates, TlsFailure};
use lyncpin_node::store::pair_clock::Differences;
use lyncpin_protocol::text::counted;

pub(super) fn alerts(pair: &ClusterNode) -> Vec<Alert> {
    let mut alerts = clock_alerts(pair.clock_differences());
    alerts.extend(date_alerts(&pair.certificate_dates().unwrap_or_default(), now_ms() / 1_000));
    alerts
        .extend(pair.tls_failures().iter().map(|(name, failure)| tls_alert(name, failure, pair.witness().as_deref())));
    alerts
}

fn clock_alerts(Differences { own_ms, pair_ms }: Differences) -> Vec<Alert> {
    let own = own_ms.map(|ms| {
        let remedy = "compare `timedatectl` on all machines, and fix NTP. No restart is needed";
        Alert::new(AlertKind::Clock, format!("its clock is {} the other machines", ahead_of(ms)), remedy)
    });
    let pair = pair_ms.map(|ms| {
        let remedy = "if the clocks are right, it follows them by 3 minutes an hour. To set it at once, stop all \
                      machines, then start them";
        let message = format!("the pair's time, which calls show, is {} the clocks", ahead_of(ms));
        Alert::new(AlertKind::Clock, message, remedy)
    });
    own.into_iter().chain(pair).collect()
}

/// "2 hours ahead of", "40 seconds behind".
fn ahead_of(ms: i64) -> String {
    let seconds = (ms.unsigned_abs() + 500) / 1_000;
    let (unit_s, unit) = match seconds {
        0..100 => (1, "second"),
        100..6_000 => (60, "minute"),
        6_000..172_800 => (3_600, "hour"),
        _ => (86_400, "day"),
    };
    format!("{} {}", counted((seconds + unit_s / 2) / unit_s, unit), if ms > 0 { "ahead of" } else { "behind" })
}

/// The end of this machine's own certificate is reported with those of its other certificates.
fn date_alerts(Dates { own, authorities }: &Dates, now_s: u64) -> Vec<Alert> {
    let fault = |valid: &RangeInclusive<u64>| {
        if now_s < *valid.start() {
            format!("is not valid before {} UTC", utc(valid.start() * 1_000))
        } else {
            format!("has expired at {} UTC", utc(valid.end() * 1_000))
        }
    };
    let remedy = "check the clock. If it is right, see docs/operate/certificates.md";
    let mut alerts = Vec::new();
    if let Some(own) = own.as_ref().filter(|own| now_s < *own.start()) {
        let message = format!("the certificate of [cluster] {}", fault(own));
        alerts.push(Alert::new(AlertKind::VoterCertificate, message, remedy));
    }
    if let Some(first) = authorities.first()
        && !authorities.iter().any(|valid| valid.contains(&now_s))
    {
        let message = format!("the authority of [cluster] {}", fault(first));
        alerts.push(Alert::new(AlertKind::VoterCertificate, message, remedy));
    }
    alerts
}

fn tls_alert(name: &str, failure: &TlsFailure, witness: Option<&str>) -> Alert {
    let renew = |machine: &str| {
        format!(
            "renew the certificate of {machine}: docs/operate/certificates.md. A witness of `lyncpin join` must join \
             again"
        )
    };
    let alert = Alert::naming(AlertKind::VoterTls, witness, |labels| {
        let remedy = match failure {
            TlsFailure::Expired => renew(labels.of(name)),
            TlsFailure::OwnExpired => renew("this machine"),
            TlsFailure::Other(_) => {
                "check that both machines have certificates of the same authority, each for its own node".to_owned()
            }
        };
        [format!("TLS with {} fails: {failure}", labels.of(name)), remedy]
    });
    alert.concerning([name])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_difference_is_rounded_to_its_unit() {
        let texts = [6_400, -119_700, 7_199_000, 365 * 86_400_000].map(ahead_of);
        assert_eq!(texts, ["6 seconds ahead of", "2 minutes behind", "2 hours ahead of", "365 days ahead of"]);
    }

    #[test]
    fn a_certificate_or_an_authority_outside_its_dates_is_named() {
        let message = |authorities, now_s| -> Vec<String> {
            let dates = Dates { own: Some(60..=600), authorities };
            date_alerts(&dates, now_s).into_iter().map(|alert| alert.message).collect()
        };
        assert!(message(vec![0..=60, 60..=600], 100).is_empty());
        assert_eq!(
            message(vec![0..=60, 0..=70], 100),
            ["the authority of [cluster] has expired at 1970-01-01 00:01:00 UTC"]
        );
        let early = ["certificate", "authority"]
            .map(|description| format!("the {description} of [cluster] is not valid before 1970-01-01 00:01:00 UTC"));
        assert_eq!(message(vec![60..=600, 70..=600], 0), early);
    }
}
