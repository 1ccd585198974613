//! A node finds its pool by the SRV records of a real DNS server, dnsmasq, which knows no other server.

use std::net::{SocketAddr, TcpStream};
use std::process::{Child, Command, Stdio};

use lyncpin_lab::pool::{PoolLab, PoolOptions};
use lyncpin_lab::process::free_address;

use super::client::WAIT_FOR_POOL;
use super::connection::{certificates, engine};
use super::front_ends::tls_keys;
use super::site::{Plan, front_ends, person, run};
use crate::support::programs::{Program, require};

struct Dns(Child);

impl Drop for Dns {
    fn drop(&mut self) {
        // Err: it has already ended.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

impl Dns {
    /// `records`: target, port, priority and weight.
    async fn start(address: SocketAddr, records: &[String]) -> Self {
        require(Program::Dnsmasq);
        let mut command = Command::new("/usr/sbin/dnsmasq");
        command.args(["--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--local=/contoso.com/"]);
        command.args(["--bind-interfaces", "--listen-address=127.0.0.1", "--port", &address.port().to_string()]);
        command.args(records.iter().map(|record| format!("--srv-host=_sipinternaltls._tcp.contoso.com,{record}")));
        let dns = Self(command.stderr(Stdio::null()).spawn().unwrap());
        WAIT_FOR_POOL.until("dnsmasq listens", || TcpStream::connect(address).is_ok()).await;
        dns
    }
}

/// The pools' certificate has the name `localhost`, which needs no DNS server.
#[test]
#[ignore = "needs dnsmasq"]
fn the_pool_is_the_best_trusted_target_of_the_domains_records() {
    run(async {
        let folder = certificates();
        let options = || PoolOptions { tls: Some(engine(folder.path(), "client-localhost")), ..front_ends(1) };
        let (mut plan, backup) = (Plan::new(options()).await, PoolLab::start(options()).await.unwrap());
        let (unused, address) = (free_address().unwrap(), free_address().unwrap());
        plan.pool_keys = format!(
            "dns_servers = [\"{unused}\", \"{address}\"]\nserver_names_allowed = [\"localhost\"]\n{}",
            tls_keys(folder.path())
        );
        let [first, second] = [&plan.pool, &backup].map(|pool| pool.addresses()[0].port());
        let dns = Dns::start(address, &[]).await;
        let site = plan.start().await;
        site.until_status_has("_sipinternaltls._tcp.contoso.com: DNS has no such record").await;
        drop(dns);

        let stranger = format!("127.0.0.1,{second},0,0");
        let dns = Dns::start(address, std::slice::from_ref(&stranger)).await;
        site.until_status_has(&format!("names 127.0.0.1 (port {second}), which is not trusted")).await;
        drop(dns);

        // Too many for one datagram. No server listens at the best one.
        let mut records: Vec<String> = (1..30).map(|port| format!("127.0.0.2,{port},0,0")).collect();
        records.extend(
            [(unused.port(), 5), (first, 10), (second, 20)].map(|(port, at)| format!("localhost,{port},{at},1")),
        );
        records.push(stranger);
        let dns = Dns::start(address, &records).await;
        site.until_all_are_available().await;
        drop(dns);

        // The last records serve while DNS is away.
        site.pool.set_down(0, true);
        site.set_status(0, "At Lunch").await;
        site.until("the backup pool shows the status", || backup.seen(&person(0)).text == "At Lunch").await;
    });
}
