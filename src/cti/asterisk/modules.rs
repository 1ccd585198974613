//! The modules of Asterisk that the driver uses, and what is lost without each.

macro_rules! modules {
    ($($name:ident: $file:literal, $effect:literal;)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Module { $($name),* }

        impl Module {
            pub const ALL: &[Self] = &[$(Self::$name),*];

            pub fn file(self) -> &'static str {
                match self { $(Self::$name => $file),* }
            }

            pub fn advice(self) -> &'static str {
                match self { $(Self::$name => concat!("Asterisk has not loaded the module ", $file, ". ", $effect)),* }
            }
        }
    };
}

modules! {
    Endpoint: "func_pjsip_endpoint", "Without it, no phone can be used";
    Aor: "func_pjsip_aor", "Without it, no phone is known to have remote control";
    Contact: "func_pjsip_contact", "Without it, no phone is known to have remote control";
    Headers: "res_pjsip_header_funcs", "Without it, phones do not pick up by themselves";
    Notify: "res_pjsip_notify", "It needs the file pjsip_notify.conf, which may be empty. Without it, no phone has remote control";
    DeviceStateEvents: "res_manager_devicestate", "Without it, clients miss changes of registration, forwarding and do-not-disturb";
    DeviceState: "func_devstate", "Without it, the lamps of forwarding and do-not-disturb are not set";
    CallerId: "func_callerid", "Without it, withheld numbers may be shown";
    Channel: "func_channel", "Without it, transferred callers continue in the dial plan after their call, held callers hear silence, and clients cannot make conferences";
    CallRecords: "func_cdr", "Without it, a hold on a phone without remote control adds call records";
    Sorcery: "func_sorcery", "Without it, FreePBX bills the ring time of calls from clients";
    Config: "func_config", "Without it, FreePBX bills the ring time of calls from the clients of phones with a set_var";
    Mute: "res_mutestream", "Without it, clients cannot hold calls on phones without remote control";
    Music: "res_musiconhold", "Without it, held callers hear silence";
    BridgeAdd: "app_bridgeaddchan", "Without it, clients cannot make conferences";
    Pickup: "app_directed_pickup", "Without it, clients cannot answer on phones without remote control";
    Digits: "app_senddtmf", "Without it, clients cannot send digits";
}
