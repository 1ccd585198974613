//! Accounts that are deleted, or leave the container that is read.

use lyncpin_people::active_directory::ActiveDirectory;

use super::administrator::Administrator;
use super::lab::{Lab, MANY_PEOPLE, read_until};
use super::reading::{is_user, user};
use crate::support::size;

/// Reads all accounts.
async fn read(lab: &Lab, people: usize, account: &str) -> ActiveDirectory {
    let mut directory = lab.directory(&format!("base = \"DC=contoso,DC=test\"\n{account}"));
    assert_eq!(directory.read().await, Ok(true));
    assert_eq!(directory.users().count(), (1..=people).filter(|number| is_user(*number)).count());
    directory
}

#[tokio::test]
#[ignore = "needs Samba and root"]
async fn a_deleted_account_is_noticed_with_and_without_the_right_to_see_it() {
    let people = size(MANY_PEOPLE, 5000);
    let (lab, deleted) = (Lab::of(&people.to_string()), [15, people - 3]);
    let mut administrator = Administrator::of(&lab).await;
    let password = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(password.path(), "Admin-Passw0rd\n").unwrap();
    let with_right = format!("user = \"Administrator@contoso.test\"\npassword_file = {:?}", password.path());
    let (mut reader, mut trusted) = (read(&lab, people, "").await, read(&lab, people, &with_right).await);

    for number in deleted {
        administrator.delete(number).await;
    }
    assert_eq!((reader.sees_deleted().await, trusted.sees_deleted().await), (false, true));
    assert_eq!(trusted.read().await, Ok(true));
    assert!(deleted.iter().all(|number| user(&trusted, *number).is_none()));
    read_until("the deletions", &mut reader, |reader| deleted.iter().all(|number| user(reader, *number).is_none()))
        .await;
    assert_eq!(reader.users().count(), trusted.users().count());
}

#[tokio::test]
#[ignore = "needs Samba and root"]
async fn accounts_that_are_moved_with_their_container_leave_the_base() {
    let lab = Lab::start();
    let mut administrator = Administrator::of(&lab).await;
    let mut directory = lab.directory("");
    directory.read().await.unwrap();
    assert!(user(&directory, 1).is_some() && user(&directory, 2).is_some());
    administrator.move_container("OU=München,OU=People,DC=contoso,DC=test", "DC=contoso,DC=test").await;
    read_until("the people of the container", &mut directory, |directory| user(directory, 1).is_none()).await;
    assert!(user(&directory, 2).is_some());
    administrator.move_container("OU=München,DC=contoso,DC=test", "OU=People,DC=contoso,DC=test").await;
    read_until("their return", &mut directory, |directory| user(directory, 1).is_some()).await;
}
