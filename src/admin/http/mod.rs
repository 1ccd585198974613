//! Parts of HTTP that routes and listeners share: error responses, bodies, streams, limits and masking.

pub(super) mod dry_run;
pub(crate) mod json_body;
pub(super) mod masking;
pub(crate) mod rate_limit;
pub(crate) mod response;
pub(crate) mod scan_queue;
pub(crate) mod stream;
pub(crate) mod stream_limit;

use std::net::SocketAddr;

/// Required in requests that change something: a page of another site cannot set it without a CORS preflight.
pub const OPERATOR_HEADER: &str = "lyncpin-operator";

/// The address of the client.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Caller(pub SocketAddr);
