//! Exponential back-off; defined in the cluster crate, which needs it too.

pub(crate) use lyncpin_cluster::backoff::Backoff;
