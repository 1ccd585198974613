//! The released methods of `NodeBackend` that return one feature each.

use std::sync::Arc;

use lyncpin_admin::{Backend, NotDone};

use crate::gateway::NodeBackend;

macro_rules! methods {
    ($($method:ident -> $feature:ty),*) => {
        impl NodeBackend {
            $(
                #[deprecated]
                #[doc(hidden)]
                #[allow(deprecated)]
                pub fn $method(&self) -> Result<Arc<$feature>, NotDone> {
                    (self as &dyn Backend).$method()
                }
            )*
        }
    };
}

methods!(
    phone_systems -> lyncpin_site::phone_check::PhoneCheck,
    settings -> lyncpin_site::settings::Settings,
    setup -> lyncpin_site::setup::feature::Setup,
    webhooks -> lyncpin_integrations::webhooks::Webhooks
);

/// Compiles only if a caller of `dyn Backend` can use each feature without naming its type.
#[cfg(test)]
#[expect(dead_code, deprecated)]
async fn released_calls_need_no_type(backend: &dyn Backend) -> Result<(), NotDone> {
    backend.phone_systems()?.extensions("pbx".to_owned()).await?;
    backend.settings()?.versions();
    backend.setup()?.balancer()?;
    backend.webhooks()?.receivers();
    Ok(())
}
