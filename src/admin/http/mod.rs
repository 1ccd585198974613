//! Parts of HTTP that routes and listeners share: error responses, bodies, streams, limits and masking.

pub(super) mod dry_run;
pub(super) mod json_body;
pub(super) mod masking;
pub(super) mod rate_limit;
pub(super) mod response;
pub(super) mod scan_queue;
pub(super) mod stream;
pub(super) mod stream_limit;

use std::net::SocketAddr;

/// Required in requests that change something: a page of another site cannot set it without a CORS preflight.
pub const OPERATOR_HEADER: &str = "lyncpin-operator";

/// The address of the client.
#[derive(Clone, Copy, Debug)]
pub(super) struct Caller(pub SocketAddr);
