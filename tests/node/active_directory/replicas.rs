//! Two domain controllers that copy each other's changes. Each counts changes on its own, so a gateway that moves from one to
//! the other must not miss any.

use super::administrator::Administrator;
use super::lab::{Lab, WAIT_FOR_DOMAIN, read_until};
use super::reading::user;

/// Waits until this controller has a change that was made at the other one.
async fn has_copied(controller: &mut Administrator, number: usize, name: &str) {
    let has_it = async || controller.get(number, "displayName").await.as_deref() == Some(name);
    WAIT_FOR_DOMAIN.every_ms(100).until_async(format!("the change of user{number} is copied"), has_it).await;
}

#[tokio::test]
#[ignore = "needs Samba and root"]
async fn no_change_is_missed_while_one_of_two_controllers_restarts() {
    let mut lab = Lab::replicas();
    let second = lab.address.replace(".0.1", ".0.2");
    let servers = format!("servers = [\"ldaps://{}\", \"ldaps://{second}\"]", lab.address);
    let mut directory = lab.directory(&servers);
    let mut at_second = Administrator::at(&second, &lab.authority()).await;
    directory.read().await.unwrap();
    let before = directory.users().count();

    at_second.set(1, "displayName", "before the restart").await;
    read_until("a change at the other controller", &mut directory, |directory| {
        user(directory, 1).unwrap().person.name == "before the restart"
    })
    .await;
    lab.run_command("stop 1");
    at_second.set(2, "msRTCSIP-Line", "tel:+493023125777;ext=777").await;
    at_second.set(5, "msRTCSIP-OptionFlags", "257").await;
    directory.read().await.unwrap();
    assert_eq!(directory.server().map(|server| server.host.clone()), Some(second.clone()));
    assert_eq!((user(&directory, 2).unwrap().appearance.device.as_str(), user(&directory, 5)), ("777", None));

    lab.run_command("start 1");
    at_second.set(7, "displayName", "after the restart").await;
    let mut at_first = Administrator::of(&lab).await;
    has_copied(&mut at_first, 7, "after the restart").await;
    at_first.set(8, "displayName", "at the first again").await;
    at_first.delete(11).await;
    lab.run_command("stop 2");
    read_until("the first controller's list", &mut directory, |directory| user(directory, 11).is_none()).await;
    assert_eq!(directory.server().map(|server| server.host.clone()), Some(lab.address.clone()));
    let names = [7, 8].map(|number| user(&directory, number).unwrap().person.name.clone());
    assert_eq!(names, ["after the restart", "at the first again"]);
    assert_eq!(
        (user(&directory, 2).unwrap().appearance.device.as_str(), directory.users().count()),
        ("777", before - 2)
    );
}
