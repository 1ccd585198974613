//! `[[profile]]`: settings for one kind of client, selected by the beginning of its User-Agent.

use super::reader::settings;

/// Most profiles in a file.
pub const PROFILES_MAX: usize = 32;

settings! {
    /// Settings for one kind of client. The longest matching prefix applies; without a match, the defaults do.
    pub struct Profile {
        /// Beginning of the User-Agent, compared with case: "UCCAPI/4.0".
        user_agent: String;
        /// Also send ConnectionCleared after a Transfered event, for clients that only close a call on
        /// ConnectionCleared.
        extra_clear_after_transfer: bool = false;
        /// Send ServiceInitiated when the phone goes off hook.
        service_initiated: bool = true;
        /// After MonitorStart, send events for the calls that exist already.
        catch_up_events: bool = true;
        /// How long after its expiry a session is kept; default: [sip] session_grace_s.
        refresh_grace_s: Option<u32> = None;
    }
}
