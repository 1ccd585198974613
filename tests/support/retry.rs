//! Repeats a client's request while the response is "try again later". A busy machine may lose its quorum for a moment.

use lyncpin_lab::client::{RccUser, SignInError, Unanswered};

use super::wait::{WAIT, Wait};

const RETRY: Wait = WAIT.every_ms(100);

/// "Try again later" means that nothing was done. Any other error fails the test.
pub async fn insist<T>(user: &RccUser, request: impl AsyncFn() -> Result<T, Unanswered>) -> T {
    let attempt = async || match request().await {
        Err(why) if !why.is_for_now() => panic!("{}: {why}", user.name()),
        result => result,
    };
    RETRY.until_async(format!("{} is served", user.name()), attempt).await
}

/// As [`insist`]. A sign-in that was refused half-way starts again.
pub async fn sign_in(user: &RccUser) {
    let attempt = async || match user.sign_in().await {
        Ok(_) => Ok(()),
        Err(SignInError::Invite(why) | SignInError::Service { why, .. }) if why.is_for_now() => Err(why),
        Err(why) => panic!("{}: {why}", user.name()),
    };
    RETRY.until_async(format!("{} signs in", user.name()), attempt).await;
}
