//! The released methods of `Backend` that return one feature each.
//!
//! This crate cannot name the features. So each method has a marker, for which only its feature implements [`Returns`].
//! The compiler infers `F` from that one implementation, and callers need neither a type nor an import.

use std::any::Any;
use std::sync::Arc;

use super::{Backend, NotDone};

/// The method with this marker returns the feature `F`.
pub trait Returns<F> {}

macro_rules! methods {
    ($($method:ident: $marker:ident),*) => {
        $(
            pub enum $marker {}

            impl dyn Backend {
                #[deprecated]
                #[doc(hidden)]
                pub fn $method<F: Any + Send + Sync>(&self) -> Result<Arc<F>, NotDone>
                where
                    $marker: Returns<F>,
                {
                    self.feature()
                }
            }
        )*
    };
}

methods!(phone_systems: PhoneSystemsMethod, settings: SettingsMethod, setup: SetupMethod, webhooks: WebhooksMethod);
