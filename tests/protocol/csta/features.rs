//! GetCSTAFeatures.

use lyncpin_protocol::csta::{
    ConnectionId, ED3, EVENTS, Features, Outcome, Payload, SERVICES, Service, decode, encode,
};

fn names(lists: &[(String, Vec<String>)]) -> Vec<(&str, &str)> {
    lists.iter().flat_map(|(list, leaves)| leaves.iter().map(move |leaf| (list.as_str(), leaf.as_str()))).collect()
}

#[test]
fn the_standard_set_is_spelled_and_ordered_as_the_schema() {
    let standard = Features::standard();
    assert_eq!(standard, standard.in_schema_order());
    for (lists, schema) in [(&standard.services, SERVICES), (&standard.events, EVENTS)] {
        for (list, leaf) in names(lists) {
            let known = schema.iter().find(|(name, _)| *name == list);
            assert!(known.is_some_and(|(_, leaves)| leaves.contains(&leaf)), "{list}/{leaf}");
        }
    }
}

#[test]
fn capabilities_are_written_in_schema_order_and_only_as_xml_names() {
    let own = |list: &str, leaves: &[&str]| (list.to_owned(), leaves.iter().map(|leaf| (*leaf).to_owned()).collect());
    let features = Features {
        services: vec![
            own("logicalServList", &["setForwarding", "getForwarding", "own", "x><y"]),
            own("not a name", &["makeCall"]),
            own("monitoringServList", &["monitorStop", "monitorStart"]),
        ],
        events: Vec::new(),
    };
    let written = encode(&Payload::Outcome(Outcome::GetCstaFeatures { features }), ED3);
    let expected = Features {
        services: vec![
            own("monitoringServList", &["monitorStart", "monitorStop"]),
            own("logicalServList", &["getForwarding", "setForwarding", "own"]),
        ],
        events: Vec::new(),
    };
    let read = decode(&written).map(|document| document.payload);
    assert_eq!(read, Ok(Payload::Outcome(Outcome::GetCstaFeatures { features: expected })));
}

/// A phone system may list very few features, although it sends its events. The gateway's own services are added.
#[test]
fn a_client_is_offered_the_answered_services_and_all_events() {
    let own = |list: &str, leaves: &[&str]| (list.to_owned(), leaves.iter().map(|leaf| (*leaf).to_owned()).collect());
    let switch = Features {
        services: vec![
            own("callControlServList", &["parkCall", "makeCall", "clearConnection"]),
            own("logicalServList", &["getDoNotDisturb"]),
        ],
        events: vec![own("callControlEvtsList", &["established"]), own("logicalEvtsList", &["forwarding"])],
    };
    let standard = Features::standard();
    let offered = standard.without(&standard.lacking(&switch));
    assert_eq!(
        names(&offered.services),
        [
            ("capExchangeServList", "getCSTAFeatures"),
            ("systemStatServList", "requestSystemStatus"),
            ("monitoringServList", "monitorStart"),
            ("monitoringServList", "monitorStop"),
            ("callControlServList", "clearConnection"),
            ("callControlServList", "makeCall"),
            ("logicalServList", "getDoNotDisturb"),
        ]
    );
    let of_features = names(&offered.events);
    assert!(of_features.contains(&("logicalEvtsList", "doNotDisturb")), "it can be asked for");
    assert!(of_features.contains(&("logicalEvtsList", "forwarding")), "it is reported");
    assert!(!of_features.contains(&("physDevEvtsList", "messageWaiting")), "the switch has no such lamp");
    let of_calls =
        |features: &Features| features.events.iter().find(|(list, _)| list == "callControlEvtsList").cloned();
    assert_eq!(of_calls(&offered), of_calls(&standard));
    assert_eq!(standard.lacking(&standard), "");
}

/// From the list of Communicator's functions, not from the code: a missing leaf hides a button in the client.
#[test]
fn the_standard_set_is_all_that_the_gateway_answers_and_sends() {
    let standard = Features::standard();
    let spelled = |lists: &[(String, Vec<String>)]| {
        lists.iter().map(|(_, leaves)| leaves.join(" ")).collect::<Vec<_>>().join("\n")
    };
    assert_eq!(
        spelled(&standard.services),
        "getCSTAFeatures\nrequestSystemStatus\nmonitorStart monitorStop\nsnapshotCall snapshotDevice\n\
         alternateCall answerCall clearCall clearConnection conferenceCall consultationCall deflectCall holdCall makeCall \
         reconnectCall retrieveCall singleStepConference singleStepTransfer transferCall\ngenerateDigits\n\
         getMessageWaitingIndicator setMessageWaitingIndicator\n\
         getDoNotDisturb getForwarding setDoNotDisturb setForwarding"
    );
    assert_eq!(
        spelled(&standard.events),
        "bridged callCleared conferenced connectionCleared delivered digitsDialed diverted established failed held netwReached \
         offered originated queued retrieved serviceInitiated transferred\ncallInformation digitsGenerated\nmessageWaiting\n\
         doNotDisturb forwarding\nbackInService outOfService"
    );
}

/// Some leaves differ from the names of their services (ECMA-323, capability exchange).
#[test]
fn every_service_has_a_leaf_of_the_schema() {
    let call = ConnectionId::default();
    let transfer = Service::SingleStepTransferCall { active: call.clone(), to: String::new() };
    assert_eq!(Features::of_service(&transfer), Some("singleStepTransfer"));
    let conference = Service::SingleStepConferenceCall { active: call, join: String::new(), participation: None };
    assert_eq!(Features::of_service(&conference), Some("singleStepConference"));
    assert!(Features::standard().offers("singleStepTransfer") && Features::standard().offers("singleStepConference"));
}
