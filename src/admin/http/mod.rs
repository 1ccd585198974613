//! Parts of HTTP that routes and listeners share: error responses, bodies, streams, limits and masking.

pub(super) mod dry_run;
pub mod json_body;
pub mod masking;
pub mod rate_limit;
pub mod response;
pub mod scan_queue;
pub mod stream;
pub mod stream_limit;

use std::net::SocketAddr;

/// Required in requests that change something: a page of another site cannot set it without a CORS preflight.
pub const OPERATOR_HEADER: &str = "lyncpin-operator";

/// The address of the client.
#[derive(Clone, Copy, Debug)]
pub struct Caller(pub SocketAddr);
