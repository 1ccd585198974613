//! Domain controllers that restart, hang or are replaced by another one.

use lyncpin_people::active_directory::Cause;

use super::administrator::Administrator;
use super::lab::{Lab, read_until};
use super::reading::user;

#[tokio::test]
#[ignore = "needs Samba and root"]
async fn users_stay_while_the_only_controller_restarts_or_hangs() {
    let mut lab = Lab::start();
    let mut directory = lab.directory("");
    directory.read().await.unwrap();
    let before = directory.users().count();
    lab.run_command("stop");
    let not_read = directory.read().await.unwrap_err();
    assert!(matches!(not_read.0[0].1, Cause::Unreachable { .. }), "{not_read}");
    assert_eq!(directory.users().count(), before);
    lab.run_command("start");
    Administrator::of(&lab).await.set(1, "displayName", "after the restart").await;
    directory.read().await.unwrap();
    assert_eq!(user(&directory, 1).unwrap().person.name, "after the restart");
    lab.run_command("freeze");
    let not_read = directory.read().await.unwrap_err();
    assert_eq!((&not_read.0[0].1, directory.users().count()), (&Cause::TimedOut, before));
    lab.run_command("continue");
    directory.read().await.unwrap();
    assert_eq!(directory.users().count(), before);
}

#[tokio::test]
#[ignore = "needs Samba and root"]
async fn another_controller_is_read_if_the_first_one_is_lost() {
    let (mut first, second) = (Lab::start(), Lab::start());
    // Each lab has an authority of its own.
    let authorities = tempfile::NamedTempFile::new().unwrap();
    let both = [&first, &second].map(|lab| std::fs::read_to_string(lab.authority()).unwrap());
    std::fs::write(authorities.path(), both.concat()).unwrap();
    let servers = format!("servers = [\"ldaps://{}\", \"ldaps://{}\"]", first.address, second.address);
    let mut directory = first.directory(&format!("{servers}\nauthorities = {:?}", authorities.path()));
    directory.read().await.unwrap();
    let before = directory.users().count();
    Administrator::of(&second).await.delete(1).await;
    first.run_command("stop");
    read_until("the second controller's list", &mut directory, |directory| user(directory, 1).is_none()).await;
    assert_eq!(directory.server().map(|server| server.host.clone()), Some(second.address.clone()));
    assert_eq!(directory.users().count(), before - 1);
}
