//! Calls on a real Asterisk through an `ami://` link: the view in the Lync client, and the state of the
//! phone. The lab is `tests/asterisk/lab.py`.

mod answering;
mod call_waiting;
mod calls;
mod check_phones;
mod codecs;
mod codes;
mod contacts;
mod defaults;
mod dial_context;
mod dial_plans;
mod dialling;
mod features;
mod first_phone;
mod generated;
mod groups;
mod holding;
mod link;
mod names;
mod parking;
mod parties;
mod phones;
mod progress;
mod random;
mod records;
mod requests;
mod rig;
mod rights;
mod site;
mod softphone;
mod systems;
mod transfers;
