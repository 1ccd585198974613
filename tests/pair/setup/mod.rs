//! `lyncpin init` and `lyncpin join` on loopback addresses. `tests/setup/pair.sh` runs them from the package, with systemd.

mod addresses;
mod balancer;
mod certificate;
pub mod machine;
mod monitoring;
mod outgoing;
mod pair_name;
mod repairs;
mod restore_checks;
mod reverts;
mod tokens;

use std::fs;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use lyncpin_lab::client::{FrontEnd, FrontEndOptions, RccUser};
use lyncpin_lab::workload;
use lyncpin_node::clock::seconds_until;
use lyncpin_node::transport::CertificateFacts;
use rcgen::{CertificateParams, Issuer, KeyPair};
use serde_json::{Value, json};

use self::machine::{Machine, POLL, tokens_in};
use crate::support::pair::{account, answers};
use crate::support::retry::sign_in;
use crate::support::voters::{PATIENCE, PROGRAM, Phones, Voters, run};

const DAY_S: i64 = 86_400;

/// Gives the site a simulated phone system and two users.
async fn add_phones(node: &Machine) -> Phones {
    let phones = Phones::start(2).await;
    let address = format!("csta://{}", phones.pbx.addresses()[0]);
    node.configure(json!({ "cti": [{ "name": "pbx1", "address": address }] })).await;
    fs::write(node.path("users.csv"), Voters::users_csv(2)).unwrap();
    node.operate(&["users", "import", node.path("users.csv").to_str().unwrap()]).await;
    phones
}

/// Enters this machine as a front end.
async fn add_front_end(node: &Machine) {
    let mut sip = node.until("/api/v1/settings", |settings| settings["version"] != 0).await["sections"]["sip"].take();
    sip["trusted_peers"] = json!(["127.0.0.1"]);
    node.configure(json!({ "sip": sip })).await;
}

/// Two users of one front end, in a call with each other.
struct Callers {
    front_end: FrontEnd,
    users: [RccUser; 2],
    dialogs: [Option<String>; 2],
}

impl Callers {
    async fn sign_in(gateway: IpAddr) -> Self {
        let options = FrontEndOptions { repeats_on_flow_loss: true, ..FrontEndOptions::front_end("fe01.contoso.com") };
        let front_end = FrontEnd::new(options);
        let users = [0, 1].map(|n| front_end.user(account(n)));
        let mut callers = Self { front_end, users, dialogs: [None, None] };
        callers.connect(gateway).await;
        let requests = async {
            for user in &callers.users {
                sign_in(user).await;
            }
            workload::talk(&callers.users[0], &callers.users[1], PATIENCE).await.unwrap();
        };
        callers.at(gateway, requests).await;
        callers.dialogs = callers.users.each_ref().map(RccUser::remote_tag);
        callers
    }

    async fn connect(&self, gateway: IpAddr) {
        let connect = async || self.front_end.connect(SocketAddr::new(gateway, 5065)).await.is_ok();
        if self.front_end.flows().is_empty() {
            POLL.until_async("the front end connects", connect).await;
        }
    }

    /// Runs `requests`. Meanwhile the front end replaces a lost connection.
    async fn at(&self, gateway: IpAddr, requests: impl Future<Output = ()>) {
        let reconnecting = async {
            loop {
                self.connect(gateway).await;
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        tokio::select! {
            () = requests => {}
            () = reconnecting => {}
        }
    }

    async fn continue_at(&self, gateway: IpAddr) {
        for user in &self.users {
            self.at(gateway, POLL.until_async("the dialog continues", async || user.refresh().await.map(drop))).await;
        }
        assert_eq!(self.users.each_ref().map(RccUser::remote_tag), self.dialogs);
    }
}

#[test]
fn a_program_on_a_new_node_is_no_front_end_until_it_is_entered() {
    run(async {
        let (node, _) = Machine::set_up(&["init"]).await;
        let _phones = add_phones(&node).await;
        let sip = SocketAddr::new(node.address, 5065);
        let is_refused = async || !answers(sip).await && node.log().contains("peer_not_trusted");
        POLL.until_async("the connection is refused", is_refused).await;
        let checked = std::process::Command::new(PROGRAM).arg("check-config").arg(node.config()).output().unwrap();
        let report = String::from_utf8(checked.stdout).unwrap();
        assert!(report.contains("good"), "{report}");
        assert!(!report.contains("trusted_peers") && !report.contains("token"), "it needs no upgrade step: {report}");
        add_front_end(&node).await;
        Callers::sign_in(node.address).await;
    });
}

#[test]
fn a_node_grows_into_a_pair_and_is_replaced_while_its_users_stay_signed_in() {
    run(async {
        let (mut first, welcome) = Machine::set_up(&["init"]).await;
        let phones = add_phones(&first).await;
        add_front_end(&first).await;
        let callers = Callers::sign_in(first.address).await;

        let tokens = tokens_in(&welcome);
        let (mut second, output) = Machine::set_up(&["join", &tokens[0]]).await;
        assert!(output.contains("Join the witness next"), "{output}");
        callers.continue_at(first.address).await;
        let (witness, output) = Machine::set_up(&["join", &tokens[1]]).await;
        assert!(output.contains("All three machines have joined"), "{output}");
        assert_eq!(second.until_redundant().await["feature_level"], lyncpin_cluster::node::FEATURE_LEVEL);
        assert!(!witness.path("data/pair/authority.key").exists() && !witness.path("data/settings").exists());

        let token = second.token("node", "1h").await;
        let refusal = Machine::new().run(&["join", &token, "--no-start"]).await.unwrap_err().stderr;
        assert!(refusal.contains("needs no further node"), "{refusal}");
        first.kill();
        callers.continue_at(second.address).await;

        let (replacement, _) = Machine::set_up(&["join", &token]).await;
        let cluster = witness.until_redundant().await;
        assert_eq!(cluster["nodes"][0]["address"], format!("{}:7400", replacement.address));

        first.start();
        first.until_excluded().await;
        first.start();
        let (health, _) = first.until_problem("replaced/node1").await;
        assert_eq!(health["headline"], "this machine was replaced or removed, and serves no users");
        let (_, problem) = second.until_problem("replaced_is_running/node1").await;
        assert!(problem["says"].as_str().unwrap().contains(&format!("{}:7400", first.address)), "{problem}");
        first.kill();

        second.kill();
        callers.continue_at(replacement.address).await;
        phones.views_are_true(&callers.users).await;
    });
}

/// Replaces a certificate of `machine` with one that expires tomorrow.
fn shorten(machine: &Machine, file: &str, names: &[String], signer: &Machine) {
    let key = |machine: &Machine, name| KeyPair::from_pem(&machine.read(name)).unwrap();
    let authority = signer.read("data/pair/authority.pem");
    let issuer = Issuer::from_ca_cert_pem(&authority, key(signer, "data/pair/authority.key")).unwrap();
    let mut params = CertificateParams::new(names).unwrap();
    params.not_after = time::OffsetDateTime::now_utc() + Duration::from_secs(DAY_S as u64);
    let certificate = params.signed_by(&key(machine, "data/pair/machine.key"), &issuer).unwrap();
    fs::write(machine.path(file), certificate.pem()).unwrap();
}

fn days_left_in_use(metrics: &Value) -> i64 {
    let mut lines = metrics.as_str().unwrap().lines();
    let seconds = lines.find_map(|line| line.strip_prefix("lyncpin_certificate_expiry_seconds{use=\"cluster\"} "));
    seconds.map_or(0, |seconds| seconds.parse::<i64>().unwrap() / DAY_S)
}

#[test]
fn machines_restart_renew_their_certificates_and_never_found_a_second_pair() {
    run(async {
        let (first, welcome) = Machine::set_up(&["init"]).await;
        let tokens = tokens_in(&welcome);
        let (witness, _) = Machine::set_up(&["join", &tokens[1]]).await;
        let (second, _) = Machine::set_up(&["join", &tokens[0]]).await;
        let mut machines = [first, second, witness];
        let known = || machines[0].read("data/pair/machines.json").matches("7400").count();
        POLL.until("the first machine has stored the others", || known() == 3).await;

        machines.iter_mut().for_each(Machine::kill);
        for (number, machine) in (1..).zip(&machines) {
            shorten(machine, "data/pair/voter.pem", &[lyncpin_cluster::peer::node_name(number)], &machines[0]);
        }
        shorten(&machines[0], "data/pair/page.pem", &[machines[0].address.to_string()], &machines[0]);
        machines.iter_mut().for_each(Machine::start);
        for machine in &machines {
            machine.until("/metrics", |metrics| days_left_in_use(metrics) > 360).await;
        }
        let page = || CertificateFacts::of_file(&machines[0].path("data/pair/page.pem")).unwrap();
        POLL.until("the page's certificate is renewed", || seconds_until(page().not_after_unix_s) > 360 * DAY_S).await;
        machines[0].until_redundant().await;

        // Its file lists no other voter. The new connections also use the renewed certificates.
        machines[0].kill();
        fs::write(machines[0].path("data/identity.json"), "damaged").unwrap();
        machines[0].start();
        assert_ne!(machines[0].until_redundant().await["nodes"][0]["id"], 1);
        machines[0].until("/api/v1/accounts", |accounts| accounts[0]["name"] == "admin").await;
    });
}
