//! Shows the cause of an alert instead of the alert. Without this, a bad certificate or disk would also look like a
//! fault of the network, whose remedy does not help.

use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_core::alert::{Alert, AlertId, AlertKind};

/// The position of the alert that explains `symptom`. Any cause explains a symptom without a subject.
pub(super) fn find(alerts: &[Alert], symptom: &AlertId) -> Option<usize> {
    if mutant(Mutant::NetworkAlwaysBlamed) {
        return None;
    }
    let causes = alerts.iter().enumerate().filter(|(_, cause)| {
        symptom.kind.caused_by(cause.id.kind) && symptom.subject.iter().all(|machine| cause.is_about(machine))
    });
    causes.min_by_key(|(_, cause)| cause.id.kind).map(|(at, _)| at)
}

/// Returns the symptoms that no alert explains. A cause is as grave as its symptom.
pub(super) fn unexplained(alerts: &mut [Alert], mut symptoms: Vec<Alert>) -> Vec<Alert> {
    symptoms.retain(|symptom| {
        let Some(cause) = find(alerts, &symptom.id) else { return true };
        alerts[cause].is_outage |= symptom.is_outage;
        false
    });
    symptoms
}

/// A machine judges its certificates by its own clock. If that is wrong, new certificates would not help.
pub(super) fn blame_clocks(alerts: &mut [Alert]) {
    let reporters = |kind| Vec::from_iter(alerts.iter().filter(|alert| alert.is(kind)).map(|one| one.reporter.clone()));
    let (wrong_clocks, expired) = (reporters(AlertKind::Clock), reporters(AlertKind::CertificateExpired));
    for alert in alerts {
        if alert.is(AlertKind::CertificateExpired) && wrong_clocks.contains(&alert.reporter) {
            alert.remedy = format!("correct its clock first. If the certificate has still expired, {}", alert.remedy);
        } else if alert.is(AlertKind::Clock) {
            alert.is_outage = expired.contains(&alert.reporter);
        }
    }
}
