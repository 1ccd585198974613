//! The answer to GetCSTAFeatures: the services and events that a line offers.

use serde::{Deserialize, Serialize};

use super::{EventBody, Service};

/// A list name and its leaf names, in the schema's order.
pub type Capabilities = (&'static str, &'static [&'static str]);

/// `supportedServices` in the schema's order. Lists that the gateway never offers are empty.
pub const SERVICES: &[Capabilities] = &[
    (
        "capExchangeServList",
        &[
            "getCSTAFeatures",
            "getLogicalDeviceInformation",
            "getPhysicalDeviceInformation",
            "getSwitchingFunctionCaps",
            "getSwitchingFunctionDevices",
            "switchingFunctionDevices",
        ],
    ),
    (
        "systemStatServList",
        &[
            "changeSystemStatusFilter",
            "systemRegister",
            "systemStatusRegisterAbort",
            "systemStatusRegisterCancel",
            "requestSystemStatus",
            "systemStatus",
            "swFunctionCapsChanged",
            "swFunctionDevicesChanged",
        ],
    ),
    ("monitoringServList", &["changeMonitorFilter", "monitorStart", "monitorStop"]),
    ("snapshotServList", &["snapshotCall", "snapshotDevice", "snapshotCallData", "snapshotDeviceData"]),
    (
        "callControlServList",
        &[
            "acceptCall",
            "alternateCall",
            "answerCall",
            "callBack",
            "callBackMessage",
            "campOnCall",
            "clearCall",
            "clearConnection",
            "conferenceCall",
            "consultationCall",
            "deflectCall",
            "dialDigits",
            "directedPickupCall",
            "groupPickupCall",
            "holdCall",
            "intrudeCall",
            "joinCall",
            "makeCall",
            "makePredictiveCall",
            "parkCall",
            "reconnectCall",
            "retrieveCall",
            "sendMessage",
            "singleStepConference",
            "singleStepTransfer",
            "transferCall",
        ],
    ),
    (
        "callAssociatedServList",
        &[
            "associateData",
            "cancelTelephonyTones",
            "changeConnectionInformation",
            "generateDigits",
            "generateTelephonyTones",
            "sendUserInformation",
        ],
    ),
    ("mediaServList", &[]),
    ("routeingServList", &[]),
    (
        "physDevServList",
        &[
            "buttonPress",
            "getAuditoryApparatusInfo",
            "getButtonInformation",
            "getDisplay",
            "getHookSwitchStatus",
            "getLampInfo",
            "getLampMode",
            "getMessageWaitingIndicator",
            "getMicrophoneGain",
            "getMicrophoneMute",
            "getRingerStatus",
            "getSpeakerMute",
            "getSpeakerVolume",
            "setButtonInformation",
            "setDisplay",
            "setHookSwitchStatus",
            "setLampMode",
            "setMessageWaitingIndicator",
            "setMicrophoneGain",
        ],
    ),
    (
        "logicalServList",
        &[
            "callBackNonCallRel",
            "callBackMsgNonCallRel",
            "cancelCallBack",
            "cancelCallBackMsg",
            "getAgentState",
            "getAutoAnswer",
            "getAutoWorkMode",
            "getCallerIDStatus",
            "getDoNotDisturb",
            "getForwarding",
            "getLastNumberDialed",
            "getRouteingMode",
            "setAgentState",
            "setAutoAnswer",
            "setAutoWorkMode",
            "setCallerIDStatus",
            "setDoNotDisturb",
            "setForwarding",
            "setRouteingMode",
        ],
    ),
    ("iOServicesServList", &[]),
    ("dataCollectionServList", &[]),
    ("voiceServList", &[]),
    ("cDRServList", &[]),
    ("vendorSpecificServList", &[]),
];

/// `supportedEvents` in the schema's order.
pub const EVENTS: &[Capabilities] = &[
    (
        "callControlEvtsList",
        &[
            "bridged",
            "callCleared",
            "conferenced",
            "connectionCleared",
            "delivered",
            "digitsDialed",
            "diverted",
            "established",
            "failed",
            "held",
            "netwCapsChanged",
            "netwReached",
            "offered",
            "originated",
            "queued",
            "retrieved",
            "serviceInitiated",
            "transferred",
        ],
    ),
    (
        "callAssociatedEvtsList",
        &["callInformation", "charging", "digitsGenerated", "telephonyTonesGenerated", "serviceCompletionFailure"],
    ),
    ("mediaEvtsList", &[]),
    (
        "physDevEvtsList",
        &["buttonInformation", "buttonPress", "displayUpdated", "hookswitch", "lampMode", "messageWaiting"],
    ),
    (
        "logicalEvtsList",
        &[
            "agentBusy",
            "agentLoggedOff",
            "agentLoggedOn",
            "agentNotReady",
            "agentReady",
            "agentWorkingAfterCall",
            "autoAnswer",
            "autoWorkMode",
            "callBack",
            "callBackMessage",
            "callerIDStatus",
            "doNotDisturb",
            "forwarding",
            "routeingMode",
        ],
    ),
    ("deviceMaintEvtsList", &["backInService", "deviceCapsChanged", "outOfService", "partiallyInService"]),
    ("voiceEvtsList", &[]),
    ("vendorSpecificEvtsList", &[]),
];

/// Spells the leaf of each variant, and lists all of them: a service or event cannot be added without its leaf.
macro_rules! leaves {
    ($(#[$doc:meta])* $function:ident, $all:ident: $kind:ident { $($variant:ident => $leaf:literal,)* }) => {
        const $all: &[&str] = &[$($leaf),*];

        impl Features {
            $(#[$doc])*
            pub fn $function(of: &$kind) -> Option<&'static str> {
                Some(match of {
                    $($kind::$variant { .. } => $leaf,)*
                })
            }
        }
    };
}

leaves! {
    /// The leaf under which a service is listed; not always the service's own name.
    of_service, SERVICE_LEAVES: Service {
        RequestSystemStatus => "requestSystemStatus",
        SystemStatus => "systemStatus",
        SystemRegister => "systemRegister",
        GetCstaFeatures => "getCSTAFeatures",
        MonitorStart => "monitorStart",
        MonitorStop => "monitorStop",
        MakeCall => "makeCall",
        AnswerCall => "answerCall",
        ClearConnection => "clearConnection",
        ClearCall => "clearCall",
        HoldCall => "holdCall",
        RetrieveCall => "retrieveCall",
        AlternateCall => "alternateCall",
        ReconnectCall => "reconnectCall",
        ConsultationCall => "consultationCall",
        TransferCall => "transferCall",
        SingleStepTransferCall => "singleStepTransfer",
        DeflectCall => "deflectCall",
        ConferenceCall => "conferenceCall",
        SingleStepConferenceCall => "singleStepConference",
        GenerateDigits => "generateDigits",
        SetForwarding => "setForwarding",
        GetForwarding => "getForwarding",
        SetDoNotDisturb => "setDoNotDisturb",
        GetDoNotDisturb => "getDoNotDisturb",
        SnapshotDevice => "snapshotDevice",
        SnapshotCall => "snapshotCall",
        SetMessageWaitingIndicator => "setMessageWaitingIndicator",
        GetMessageWaitingIndicator => "getMessageWaitingIndicator",
    }
}

leaves! {
    /// The leaf under which an event is listed. MonitorStop is a service, even if the switch sends it.
    of_event, EVENT_LEAVES: EventBody {
        ServiceInitiated => "serviceInitiated",
        Originated => "originated",
        DigitsDialed => "digitsDialed",
        NetworkReached => "netwReached",
        Delivered => "delivered",
        Offered => "offered",
        Established => "established",
        Held => "held",
        Retrieved => "retrieved",
        ConnectionCleared => "connectionCleared",
        CallCleared => "callCleared",
        Transferred => "transferred",
        Conferenced => "conferenced",
        Diverted => "diverted",
        Failed => "failed",
        Queued => "queued",
        Bridged => "bridged",
        CallInformation => "callInformation",
        DigitsGenerated => "digitsGenerated",
        Forwarding => "forwarding",
        DoNotDisturb => "doNotDisturb",
        MessageWaiting => "messageWaiting",
        BackInService => "backInService",
        OutOfService => "outOfService",
        MonitorStopped => "monitorStop",
    }
}

/// Answered, but not offered: after a registration, no reports of the system's status would follow.
const NOT_OFFERED: &[&str] = &["systemRegister", "systemStatus"];

/// Services that the gateway answers by itself, with any switch.
const ANSWERED_HERE: &[&str] = &["getCSTAFeatures", "requestSystemStatus", "monitorStart", "monitorStop"];

/// Events of a feature, and the services of the same feature: a switch that has one of them has the feature.
const FEATURE_EVENTS: &[Capabilities] = &[
    ("doNotDisturb", &["setDoNotDisturb", "getDoNotDisturb"]),
    ("forwarding", &["setForwarding", "getForwarding"]),
    ("messageWaiting", &["setMessageWaitingIndicator", "getMessageWaitingIndicator"]),
];

/// Capability lists by their ECMA-323 leaf names, e.g. `callControlServList` → `makeCall`. A leaf that is present is
/// supported. Communicator shows only the functions listed here. Lists and leaves are written in the schema's order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Features {
    /// (list name, leaf names) under `supportedServices`.
    pub services: Lists,
    /// (list name, leaf names) under `supportedEvents`.
    pub events: Lists,
}

impl Features {
    /// Everything that this gateway supports: each service it answers, each event it sends.
    pub fn standard() -> Self {
        let supported = |schema: &[Capabilities], carried: &[&str]| -> Lists {
            let is_supported = |leaf: &&&str| carried.contains(leaf) && !NOT_OFFERED.contains(leaf);
            let of = |(list, leaves): &Capabilities| {
                let supported: Vec<String> =
                    leaves.iter().filter(is_supported).map(|leaf| (*leaf).to_owned()).collect();
                (!supported.is_empty()).then(|| ((*list).to_owned(), supported))
            };
            schema.iter().filter_map(of).collect()
        };
        Self { services: supported(SERVICES, SERVICE_LEAVES), events: supported(EVENTS, EVENT_LEAVES) }
    }

    /// The leaves to remove in front of a switch that offers `switch`, separated by spaces;
    /// [`Features::without`] removes them. Events of calls stay, because the gateway forwards all of them, and
    /// switches report more than they list.
    pub fn lacking(&self, switch: &Self) -> String {
        let leaves = |lists: &Lists| -> Vec<String> { lists.iter().flat_map(|(_, leaves)| leaves.clone()).collect() };
        let reports = leaves(&switch.events);
        let is_offered = |leaf: &str| ANSWERED_HERE.contains(&leaf) || switch.offers(leaf);
        let is_reported = |leaf: &str| {
            let feature = FEATURE_EVENTS.iter().find(|(event, _)| *event == leaf);
            feature.is_none_or(|(_, services)| {
                reports.iter().any(|event| event == leaf) || services.iter().any(|service| switch.offers(service))
            })
        };
        let services = leaves(&self.services).into_iter().filter(|leaf| !is_offered(leaf));
        let events = leaves(&self.events).into_iter().filter(|leaf| !is_reported(leaf));
        services.chain(events).collect::<Vec<_>>().join(" ")
    }

    /// Removes these leaves, named as in [`Features::lacking`], and lists that are then empty.
    pub fn without(&self, leaves: &str) -> Self {
        let taken: Vec<&str> = leaves.split(' ').collect();
        let left = |lists: &Lists| -> Lists {
            let of = |(list, leaves): &(String, Vec<String>)| {
                let left: Vec<String> = leaves.iter().filter(|leaf| !taken.contains(&leaf.as_str())).cloned().collect();
                (!left.is_empty()).then(|| (list.clone(), left))
            };
            lists.iter().filter_map(of).collect()
        };
        Self { services: left(&self.services), events: left(&self.events) }
    }

    /// Whether this leaf is among the services, e.g. `makeCall`.
    pub fn offers(&self, service_leaf: &str) -> bool {
        self.services.iter().any(|(_, leaves)| leaves.iter().any(|leaf| leaf == service_leaf))
    }

    /// Returns these capabilities in the schema's order; names that are not in the schema come last.
    pub fn in_schema_order(&self) -> Self {
        Self { services: ordered(&self.services, SERVICES), events: ordered(&self.events, EVENTS) }
    }
}

type Lists = Vec<(String, Vec<String>)>;

fn ordered(lists: &Lists, schema: &[Capabilities]) -> Lists {
    let mut lists = lists.clone();
    let list_place = |list: &str| schema.iter().position(|(known, _)| *known == list).unwrap_or(schema.len());
    lists.sort_by_key(|(list, _)| list_place(list));
    for (list, leaves) in &mut lists {
        let in_schema = schema.get(list_place(list)).map_or(&[][..], |(_, leaves)| leaves);
        leaves.sort_by_key(|leaf| in_schema.iter().position(|name| name == leaf).unwrap_or(in_schema.len()));
    }
    lists
}
