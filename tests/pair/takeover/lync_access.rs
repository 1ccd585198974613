//! The user list changes while its people are signed in to Lync.

use lyncpin_lab::client::{RccUser, SignInError, Unanswered, UserOptions};

use crate::admin::restore::ctl;
use crate::support::pair::{PATIENCE, Pair, account, run, until};
use crate::support::retry::{insist, sign_in};
use crate::support::wait::WAIT;

/// Gives each user, in order, the phone with this number. The lines stay the same.
fn table(phones: [usize; 3]) -> String {
    let mut table = "sip,line,device\n".to_owned();
    for (user, phone) in (10_001..).zip(phones) {
        table += &format!("sip:user{user}@contoso.com,tel:+1425555{user};ext={user},{phone}\n");
    }
    table
}

async fn publish(pair: &Pair, table: &str) {
    std::fs::write(pair.folder().join("users.new"), table).unwrap();
    std::fs::rename(pair.folder().join("users.new"), pair.folder().join("users.csv")).unwrap();
    pair.until_ctl(2, &["reload"], |output| output["done"].is_string()).await;
}

/// A node applies a change shortly after it is stored, so the first attempts may be refused.
async fn until_admitted(user: &RccUser) {
    WAIT.every_ms(100).until_async(format!("{} signs in", user.name()), async || user.sign_in().await).await;
}

#[test]
fn a_shared_phone_signs_nobody_out_but_a_missing_row_does() {
    run(async {
        let mut pair = Pair::start(3).await;
        let users = pair.users(3, 1).await;
        let (anna, bert) = (&users[0], &users[1]);
        ctl(&pair, &["account", "add", "anna", "--role", "user", "--user", "user10001@contoso.com"]).await;
        sign_in(anna).await;
        sign_in(bert).await;
        let user_agent = Some("Lyncpin-phone-page/0.9.0".to_owned());
        let imitation = pair.user(UserOptions { user_agent, epid: "1a2b".to_owned(), ..account(0) });
        sign_in(&imitation).await;
        assert!(insist(anna, async || anna.make_call("tel:+12065550100").await).await.is_done());

        let shared = table([10_001, 10_001, 10_003]);
        publish(&pair, &shared).await;
        until("Bert's session at his former phone ends", || !bert.is_signed_in()).await;
        assert!(anna.is_signed_in() && imitation.is_signed_in());

        publish(&pair, &shared.replace("user10001@", "dora@")).await;
        until("Anna's session ends with her row", || !anna.is_signed_in()).await;
        until("the page's User-Agent exempts no outside client", || !imitation.is_signed_in()).await;
        pair.kill(1);
        let is_refused =
            async || matches!(anna.sign_in().await, Err(SignInError::Invite(Unanswered::Sip { status: 403, .. })));
        WAIT.every_ms(100).until_async("her sign-in is refused", is_refused).await;

        publish(&pair, &shared).await;
        until_admitted(anna).await;
        anna.until(PATIENCE, |view| view.calls().first().map(|call| call.id.clone()))
            .await
            .expect("her call continues");
        pair.stop();
    });
}
