//! Warnings about a configuration that may rely on access for programs on its own machine, which no default grants.

use lyncpin_proto::config::{Config, Diagnostic, Lines, Network};

const PEERS: &str = "sip.trusted_peers";

pub(super) fn check_access(config: &Config, lines: &Lines) -> Vec<Diagnostic> {
    let diagnostics = [new_token(config), no_front_ends(config, lines), whole_machine(config)].into_iter().flatten();
    diagnostics.map(|diagnostic| Diagnostic { line: lines.of(&diagnostic.key), ..diagnostic }).collect()
}

/// Ends with the next start, which creates the file.
fn new_token(config: &Config) -> Option<Diagnostic> {
    let file = config.own_token_file().filter(|file| !file.exists())?;
    let diagnostic = Diagnostic::warning("new_token", "admin.secret_file").allowed(format!(
        "the admin port needs a token, also on this machine; the next start writes one to {}",
        file.display()
    ));
    Some(diagnostic.remedy("`lyncpin ctl` finds it there; give it to other programs that use the port"))
}

/// The settings seem to be meant for Lync, but no front end may connect.
fn no_front_ends(config: &Config, lines: &Lines) -> Option<Diagnostic> {
    let sip = &config.sip;
    let has_other_users = config.phone_page.is_on() || config.trunk.is_on();
    let has_tls = sip.listen.iter().any(|address| address.security.is_secure());
    let expects_lync = !has_other_users || has_tls || lines.has("sip.listen");
    (expects_lync && sip.trusted_peers.is_empty() && !lines.has(PEERS) && !config.is_witness()).then(|| {
        Diagnostic::warning("no_front_ends", PEERS)
            .allowed("no front end may connect, not even one on this machine")
            .remedy("list their addresses, with \"127.0.0.1\" for a proxy on this machine; without Lync, write []")
    })
}

/// The admin page of the previous release has filled these two addresses in, and has stored them with the front ends.
fn whole_machine(config: &Config) -> Option<Diagnostic> {
    let is_listed = |text: &str| text.parse::<Network>().is_ok_and(|own| config.sip.trusted_peers.contains(&own));
    (is_listed("127.0.0.1") && is_listed("::1")).then(|| {
        Diagnostic::warning("machine_trusted", PEERS)
            .allowed("with 127.0.0.1 and ::1, every program on this machine can call from any phone")
            .remedy("remove both; keep one only for a proxy on this machine")
    })
}

#[cfg(test)]
mod tests {
    use lyncpin_proto::config::examine;

    use super::*;

    #[test]
    fn only_a_file_that_may_rely_on_local_access_is_named() {
        const TOKEN: &str = "[admin]\nsecret_file = 'token'\n";
        const PAGE: &str = "[phone_page]\nlisten = ['tcp://127.0.0.1:8080']\n";
        for (parts, expected) in [
            (["", ""], "new_token no_front_ends"),
            (["[admin]\nlisten = []\n", PAGE], ""),
            ([TOKEN, PAGE], ""),
            ([TOKEN, "[sip]\ntrusted_peers = []"], ""),
            ([TOKEN, "[sip]\ntrusted_peers = ['127.0.0.1']"], ""),
            ([TOKEN, "[sip]\ntrusted_peers = ['127.0.0.1', '::1', '192.0.2.10']"], "machine_trusted"),
            ([PAGE, "[sip]\nlisten = ['tcp://127.0.0.1:5070']"], "new_token no_front_ends"),
        ] {
            let checked = examine(&parts.concat());
            let rules: Vec<_> =
                check_access(&checked.config, &checked.lines).iter().map(|diagnostic| diagnostic.rule).collect();
            assert_eq!(rules.join(" "), expected, "{parts:?}");
        }
    }
}
