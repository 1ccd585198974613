//! Sites with dial plans of their own, written by a test or drawn from a seed.

use lyncpin_lab::random::Rng;

use crate::support::asterisk::{lab, lab_command};
use crate::support::asterisk_lab::Lab;

/// Parks a call in one of the spaces from 701 on.
pub const PARK: &str = "70";

/// A function with an effect. It stores the number under the length of its channel's name, which is 0 without a call.
pub const NOTES_ITS_RUN: &str = "NoOp(${SET(GLOBAL(RAN_ON_${LEN(${CHANNEL(name)})})=${EXTEN})})";
/// Crashes Asterisk on a channel without a technology.
pub const READS_ITS_CHANNEL: &str = "GotoIf($[\"${CHANNEL(channeltype)}\" = \"DAHDI\"]?denied)";
pub const CHECKS_THE_CALLER: &str = "GotoIf($[\"${DB(BARRED/${CALLERID(num)})}\" = \"1\"]?denied)";
const OTHER_STEPS: [&str; 4] =
    ["NoOp(Outside call to ${EXTEN})", "NoOp()", "Set(CDR(userfield)=no-route)", "Set(MODE=${PJSIP_DTMF_MODE()})"];

/// The beginning of FreePBX's catch-all, and two others. Each ends the call at once.
pub const CATCH_ALLS: [&str; 3] = [
    "exten => _X.,1,ResetCDR()\n same => n,Set(CDR_PROP(disable)=true)\n same => n,Progress()\n same => n,Hangup(1)",
    "exten => _X!,1,NoOp(${EXTEN} is invalid)\n same => n,Hangup(1)",
    "exten => _[0-9*#].,1,Hangup(1)",
];

/// The differences from the lab's ordinary site.
#[derive(Debug)]
pub struct Plan {
    /// A context that every phone reaches before the others.
    pub extensions: String,
    pub catch_all: &'static str,
    pub parking_spaces: usize,
    pub parking_s: u32,
    /// Of all phones and of the provider.
    pub codec: &'static str,
}

impl Default for Plan {
    fn default() -> Self {
        Self { extensions: String::new(), catch_all: CATCH_ALLS[0], parking_spaces: 99, parking_s: 3600, codec: "ulaw" }
    }
}

/// The prefixes of the outside routes of a drawn plan.
pub const ROUTES: [&str; 3] = ["91", "92", "93"];

/// An outside route for the numbers behind this prefix of two digits.
pub fn route(prefix: &str, steps: &[&str]) -> String {
    let last = ["Dial(PJSIP/${EXTEN:2}@1234567,60)", "Hangup()"];
    let mut text = String::new();
    for (at, step) in steps.iter().chain(&last).enumerate() {
        text += &format!("exten => _{prefix}X.,{},{step}\n", at + 1);
    }
    text + " same => n(denied),Congestion(2)\n"
}

impl Plan {
    pub fn drawn(random: &mut Rng, codec: &'static str) -> Self {
        let mut extensions = String::new();
        for (prefix, first) in ROUTES.into_iter().zip([NOTES_ITS_RUN, READS_ITS_CHANNEL, CHECKS_THE_CALLER]) {
            let mut steps = vec![first];
            for step in OTHER_STEPS.into_iter().chain([NOTES_ITS_RUN]) {
                if random.percent(40) {
                    steps.insert(random.draw() as usize % (steps.len() + 1), step);
                }
            }
            extensions += &route(prefix, &steps);
        }
        Self { extensions, catch_all: random.pick(&CATCH_ALLS).unwrap(), codec, ..Self::default() }
    }

    /// Starts an Asterisk with this plan.
    pub fn start(&self) -> Lab {
        let lab = lab(&[]);
        let includes = "[from-internal-xfer]\ninclude => generated\ninclude => parkedcalls\n";
        replace(&lab, "extensions.conf", "[from-internal-xfer]\n", includes);
        let contexts = format!("[generated]\n{}\n[bad-number]\n{}\n[unused]\n", self.extensions, self.catch_all);
        replace(&lab, "extensions.conf", "[bad-number]\n", &contexts);
        replace(&lab, "pjsip.conf", "allow = ulaw", &format!("allow = {}", self.codec));
        let lot = format!(
            "[general]\n[default]\nparkext = {PARK}\nparkpos = 701-{}\ncontext = parkedcalls\nfindslot = next\n\
             parkingtime = {}\n",
            700 + self.parking_spaces,
            self.parking_s
        );
        std::fs::write(lab.folders[0].join("etc/res_parking.conf"), lot).unwrap();
        for command in ["dialplan reload", "module reload res_parking.so", "module reload res_pjsip.so"] {
            lab_command(&lab, &format!("cli {command}"));
        }
        lab
    }
}

pub fn replace(lab: &Lab, file: &str, old: &str, new: &str) {
    let path = lab.folders[0].join("etc").join(file);
    let text = std::fs::read_to_string(&path).unwrap();
    assert!(text.contains(old), "{file} lacks {old}");
    std::fs::write(path, text.replacen(old, new, 1)).unwrap();
}

/// Asterisk is alive, and no function of the site has run without a call.
pub fn assert_unharmed(lab: &Lab) {
    assert_eq!(lab_command(lab, "variable GLOBAL(RAN_ON_0)")["value"], "");
}
