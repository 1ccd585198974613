//! The header `Lyncpin-Server`: the link through which the service in a request must be sent. The phone page sets it to
//! fetch a caller who waits at one of several separate servers. Any other server would give it another caller, or none.

use crate::sip::Message;

const HEADER: &str = "Lyncpin-Server";

pub fn set(request: &mut Message, link: &str) {
    request.headers.set(HEADER, link);
}

pub fn of(request: &Message) -> Option<&str> {
    request.headers.get(HEADER)
}
