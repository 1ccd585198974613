//! A busy Asterisk sends `OriginateResponse` before the events of that channel.

use super::*;

const ID: &str = "lyncpin-a1";
const NUMBER: &str = "0301234";

#[test]
fn a_call_from_the_client_has_its_number_wherever_the_response_arrives() {
    let channel = format!("Channel: PJSIP/5101-1\nCallerIDNum: 5101\nUniqueid: {ID}\nLinkedid: {ID}");
    // A number that exists only for this caller is not shown on the phone.
    for (context, extension, shown) in [("lyncpin", "call", NUMBER), ("from-internal", NUMBER, "5101")] {
        for position in 0..=4 {
            let mut events = vec![
                format!("Newchannel\n{channel}\nChannelState: 0"),
                format!("DialBegin\nDestUniqueid: {ID}\nDestConnectedLineNum: {shown}\nDialString: 5101"),
                format!("Newstate\n{channel}\nChannelState: 6"),
                format!("DialEnd\nDestUniqueid: {ID}\nDialStatus: ANSWER"),
            ];
            let response = format!("Response: Success\nContext: {context}\nExten: {extension}\nUniqueid: {ID}");
            events.insert(position, format!("OriginateResponse\n{response}"));
            let mut site = Site::new(NOW);
            site.set("LYNCPIN_DIALLED", NUMBER);
            site.receive("Event: StatusComplete\nActionID: status\n\n");
            for event in events {
                site.receive(&format!("Event: {event}\n\n"));
            }
            let snapshot = site.driver.snapshot_call(&ConnectionId::new(ID, "5101"), NOW);
            let Outcome::SnapshotCall { called, .. } = snapshot else { panic!("{snapshot:?}") };
            assert_eq!(
                called,
                Some(DeviceRef::device(format!("{NUMBER};phone-context=called.invalid"))),
                "{context}, at {position}"
            );
        }
    }
}
