//! Calls on a real Asterisk through an `ami://` link: the view in the Lync client, and the state of the
//! phone. The lab is `tests/asterisk/lab.py`.

mod calls;
mod check_phones;
mod features;
mod first_phone;
mod gateway;
mod groups;
mod link;
mod names;
mod phones;
mod rig;
mod systems;
mod transfers;
mod trunk;
