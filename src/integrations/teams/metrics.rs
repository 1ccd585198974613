//! The metrics of "In a call" in Microsoft Teams.

use lyncpin_admin::metrics::Kind::Counter;
use lyncpin_admin::metrics::Metric;
use lyncpin_admin::metrics::list::counted;

pub const LIST: &[Metric] = &[
    Metric {
        name: "lyncpin_teams_requests_total",
        kind: Counter,
        help: "Requests to Microsoft, by `kind` (sign_in, lookup, presence) and `outcome` (ok, throttled, failed).",
        samples: |scrape| {
            let of_kind = |kind: &'static str| {
                let samples = counted(scrape, &format!("teams_{kind}"), "outcome", &["ok", "throttled", "failed"]);
                samples.into_iter().map(move |sample| sample.and("kind", kind))
            };
            ["sign_in", "lookup", "presence"].into_iter().flat_map(of_kind).collect()
        },
    },
    Metric {
        name: "lyncpin_teams_skipped_total",
        kind: Counter,
        help: "Times that a user was left out of Teams for an hour, with the `reason` no_account.",
        samples: |scrape| counted(scrape, "teams", "reason", &["no_account"]),
    },
];
