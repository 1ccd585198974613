//! The sections that `lyncpin ctl balancer` and the examples in `deploy/haproxy` share.

pub const STATS_SOCKET: &str = "stats socket /run/haproxy/lyncpin.sock mode 660 level operator";

/// The sections `global` and `defaults`, with further lines for the first, and further options for every server.
pub fn head(global: &[&str], server_options: &str) -> String {
    let global: String = global.iter().flat_map(|line| ["    ", line, "\n"]).collect();
    format!(
        "global
    log /dev/log local0
    # After a reload, the old process checks no node. So it must close its connections, which clients then open again.
    hard-stop-after 2s
    # Otherwise checks that have timed out together are repeated together, and a busy node never passes one again.
    spread-checks 20
{global}
defaults
    mode tcp
    log global
    option tcplog
    option dontlognull
    option tcpka
    timeout connect 1s
    timeout check 500ms
    # Longer than the keep-alives of dialogs and pages.
    timeout client 20m
    timeout server 20m
    retries 3
    option redispatch 1
    balance leastconn
    # A frozen node still accepts connections, so they are closed when its check fails.
    default-server check inter 500ms fastinter 100ms downinter 500ms fall 2 rise 1 on-marked-down shutdown-sessions
    default-server {server_options}
"
    )
}

/// The frontend that fails if none of these backends has a node.
pub fn alive(host: &str, backends: &[&str]) -> String {
    let conditions = Vec::from_iter(backends.iter().map(|name| format!("{{ nbsrv({name}) eq 0 }}"))).join(" ");
    format!(
        "# For keepalived: 200 while this balancer reaches a node.
frontend alive
    mode http
    option httplog
    bind {host}:5066
    monitor-uri /
    monitor fail if {conditions}
"
    )
}

/// The lines of the health checks of a backend and of its last resort.
pub struct Checks {
    pub ready: String,
    pub last_resort: String,
}

impl Checks {
    /// `alone`: a word in the response of a node that serves alone.
    pub fn http(backend: &str, alone: &str) -> Self {
        let last_resort = format!(
            r#"option httpchk GET /readyz?last-resort
    http-check expect status 200
    http-check expect string-lf "%[nbsrv({backend}),iif(none,{alone})]""#
        );
        Self { ready: "option httpchk GET /readyz".to_owned(), last_resort }
    }
}

/// Continues a frontend with its backend and the last resort. `servers` has a line for each node.
pub fn backends(name: &str, checks: &Checks, servers: &str) -> String {
    let Checks { ready, last_resort } = checks;
    let mut in_order = String::new();
    for (place, server) in servers.lines().enumerate() {
        let rank = if place == 0 { "on-marked-up shutdown-backup-sessions" } else { "backup" };
        in_order += &format!("{server} {rank}\n");
    }
    format!(
        "    use_backend {name}_last_resort if {{ nbsrv({name}) eq 0 }}

backend {name}
    {ready}
{servers}
# The first node that serves alone. While the pair has a quorum, this backend has no server, which is no emergency.
backend {name}_last_resort
    no log
    log /dev/log local0 info notice
    {last_resort}
{in_order}"
    )
}
