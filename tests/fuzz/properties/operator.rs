//! Requests of operators to the admin API, and the masking of users' messages in traces.

use lyncpin::gateway::routes::log_level::LogLevelRequest;
use lyncpin::gateway::routes::trace::TraceRequest;
use lyncpin_http::ClusterView;
use lyncpin_node::trace::{masked, masked_head, masked_xml};

/// Requests are read or refused. A masked text is as long as its source.
pub fn words(data: &[u8]) {
    if let Ok(wish) = serde_json::from_slice::<TraceRequest>(data) {
        assert_eq!(serde_json::from_slice::<TraceRequest>(&serde_json::to_vec(&wish).expect("JSON")).ok(), Some(wish));
    }
    let _ = serde_json::from_slice::<LogLevelRequest>(data);
    let _ = serde_json::from_slice::<ClusterView>(data);
    let Ok(text) = std::str::from_utf8(data) else { return };
    for shown in [masked(text), masked_head(text), masked_xml(text)] {
        assert_eq!(shown.len(), text.len(), "{shown}");
    }
}
