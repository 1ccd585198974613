//! The callers of a queue, between two readings of its list.

use super::*;

#[test]
fn a_caller_whom_the_search_finds_in_a_queue_is_listed_at_once() {
    let mut site = Site::new(NOW);
    site.driver.link.queues = vec!["600".into()];
    site.driver.follow_all_calls();
    site.receive(&format!("Event: StatusComplete\nActionID: {}\n\n", login::STATUS));
    let caller = "Channel: PJSIP/provider-1\nCallerIDNum: 0301234560\nExten: 600\nUniqueid: 1\nLinkedid: 1\n";
    site.receive(&format!(
        "Event: Newchannel\nChannelState: 4\n{caller}\nEvent: Newstate\nChannelState: 6\n{caller}\n"
    ));
    site.wait_until(NOW.after_ms(400));
    site.status = "Application: Queue\nData: 600,t\n";
    site.wait_until(NOW.after_ms(900));

    let listed = |news| match news {
        CallNews::FrontDesk(desk) => {
            Some(Vec::from_iter(desk.queues.first()?.callers.iter().map(|one| one.id.clone())))
        }
        _ => None,
    };
    assert_eq!(site.driver.take_call_news().into_iter().rev().find_map(listed), Some(vec!["1".to_owned()]));
}
