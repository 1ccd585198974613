//! Changes in Active Directory arrive with the next reads.

use lyncpin_people::active_directory::WhyLeftOut;

use super::administrator::Administrator;
use super::lab::{Lab, read_until};
use super::reading::user;

#[tokio::test]
#[ignore = "needs Samba and root"]
async fn changed_accounts_arrive_with_the_next_read_and_deleted_ones_soon_after() {
    let lab = Lab::start();
    let mut administrator = Administrator::of(&lab).await;
    let mut directory = lab.directory("licensed_group = \"Phones\"\nlicensed_attribute = \"company\"");
    directory.read().await.unwrap();
    assert!(!user(&directory, 8).unwrap().appearance.licensed, "not in the group");
    let before = directory.users().count();
    let id = user(&directory, 11).unwrap().id.clone();

    administrator.set(1, "displayName", "O'Neill (*), \"Zoë\"").await;
    administrator.set(2, "msRTCSIP-Line", "tel:+493023125777;ext=777").await;
    administrator.set(5, "userAccountControl", "514").await;
    administrator.set(8, "company", "Contoso").await;
    administrator.set(7, "msRTCSIP-OptionFlags", "257").await;
    administrator.move_to(11, "CN=Weiß\\, Zoë (new)", "OU=Berlin,OU=People,DC=contoso,DC=test").await;
    administrator.move_to(12, "CN=Left the base", "CN=Users,DC=contoso,DC=test").await;
    assert_eq!(directory.read().await, Ok(true));
    assert_eq!(user(&directory, 1).unwrap().person.name, "O'Neill (*), \"Zoë\"");
    assert_eq!(user(&directory, 2).unwrap().appearance.device, "777");
    assert!([5, 7, 12].iter().all(|number| user(&directory, *number).is_none()));
    assert!(user(&directory, 8).unwrap().appearance.licensed, "the attribute is enough");
    let disabled = directory.left_out().find(|account| account.user == "sip:user5@contoso.test").unwrap();
    assert_eq!(disabled.why, WhyLeftOut::AccountDisabled);
    assert_eq!(user(&directory, 11).unwrap().id, id, "a moved account is the same one");
    assert_eq!(directory.users().count(), before - 3);

    assert!(user(&directory, 21).unwrap().appearance.licensed);
    administrator.delete(15).await;
    administrator.leave_group(21, "CN=Berlin Phones,OU=Groups,DC=contoso,DC=test").await;
    read_until("the deleted user is gone", &mut directory, |directory| user(directory, 15).is_none()).await;
    read_until("the license is gone", &mut directory, |directory| !user(directory, 21).unwrap().appearance.licensed)
        .await;
    assert_eq!(directory.users().count(), before - 4);
}
