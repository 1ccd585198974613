//! A node at a pool with several front ends.

use std::path::Path;

use lyncpin_lab::pool::PoolOptions;
use lyncpin_lab::process::free_address;
use tokio::net::TcpListener;

use super::connection::{certificates, engine};
use super::site::{PEOPLE, Plan, front_ends, person, run};

#[test]
fn a_pool_that_checks_the_instance_registers_everybody() {
    run(async {
        let site = Plan::strict(front_ends(1)).await.start().await;
        site.until("the pool answers", || site.pool.answers("REGISTER", 200) + site.pool.answers("REGISTER", 400) > 0)
            .await;
        assert_eq!(site.pool.answers("REGISTER", 400), 0);
        site.until_all_are_available().await;
    });
}

#[test]
fn people_follow_their_home_server_also_when_it_fails_and_returns() {
    run(async {
        let plan = Plan::new(front_ends(3)).await;
        [0, 1, 1].into_iter().enumerate().for_each(|(n, home)| plan.pool.set_home(&person(n), home));
        let site = plan.start().await;
        site.until_all_are_available().await;
        assert_eq!(site.pool.connections(2), 0);
        site.pool.set_down(1, true);
        site.change(1, "At Lunch").await;
        site.change(2, "In a Meeting").await;
        assert!(site.pool.connections(2) > 0);
        site.pool.set_down(1, false);
        site.pool.set_down(2, true);
        site.change(2, "At Lunch").await;
        site.until_nothing_to_fix().await;
        assert!((0..PEOPLE).all(|n| site.pool.endpoints(&person(n)) == 1));
        assert_eq!(site.pool.faults(), [""; 0]);
    });
}

#[test]
fn a_circle_of_redirects_costs_one_person_until_it_ends() {
    run(async {
        let plan = Plan::new(front_ends(2)).await;
        plan.pool.set_home(&person(0), 1);
        plan.pool.set_redirect(1, &person(0), Some(format!("<sip:{};transport=tcp>", plan.pool.addresses()[0])));
        let site = plan.start().await;
        site.until_status_has("sip:user0@contoso.com because the front ends redirect in a circle").await;
        site.change(1, "At Lunch").await;
        site.pool.set_redirect(1, &person(0), None);
        site.until_shown(0, "Available (In Queue)").await;
        site.until_nothing_to_fix().await;
    });
}

/// The keys of a pool's table for the files of [`certificates`].
pub fn tls_keys(folder: &Path) -> String {
    let [cert, key, ca] = ["sip.pem", "sip.key", "sip-ca.pem"].map(|name| folder.join(name));
    format!("cert = {cert:?}\nkey = {key:?}\nca = {ca:?}\n")
}

/// The pool's certificate has the name `localhost`, and no address.
#[test]
fn a_redirect_needs_tls_and_a_certificate_with_its_name() {
    run(async {
        let folder = certificates();
        let tls = Some(engine(folder.path(), "client-localhost"));
        let mut plan = Plan::new(PoolOptions { tls, ..front_ends(3) }).await;
        let port = plan.pool.addresses()[0].port();
        plan.pool_keys = format!("address = \"tls://localhost:{port}\"\n{}", tls_keys(folder.path()));
        let plain = TcpListener::bind(free_address().unwrap()).await.unwrap();
        let without_tls = format!("<sip:localhost:{};transport=tcp>", plain.local_addr().unwrap().port());
        plan.pool.set_redirect(0, &person(0), Some(without_tls));
        (1..PEOPLE).for_each(|n| plan.pool.set_home(&person(n), n));
        plan.pool.set_name(1, "localhost");
        let site = plan.start().await;
        site.until_shown(1, "Available (In Queue)").await;
        site.until_status_has("without TLS").await;
        site.until("the certificate is refused", || {
            site.status().lines().any(|line| line.contains("front end 127.0.0.1") && line.contains("certificate"))
        })
        .await;
        assert_eq!((site.pool.endpoints(&person(2)), site.pool.connections(2)), (0, 0));
        assert!(plain.into_std().unwrap().accept().is_err(), "no connection waits there");
    });
}
