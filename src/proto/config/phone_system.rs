//! The kinds of phone systems, as far as the configuration depends on them. A program may register further ones.

use std::fmt;
use std::hash::{Hash, Hasher};

use super::built_in;

/// A kind of phone system. Two with the same scheme are equal.
#[derive(Clone, Copy)]
pub struct PhoneSystem(pub &'static Facts);

inventory::collect!(PhoneSystem);

/// Properties of a phone system that code outside its folder depends on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Facts {
    /// Scheme of its addresses. With an `s` appended, the link uses TLS.
    pub scheme: &'static str,
    /// Default port.
    pub port: u16,
    /// Default port with TLS.
    pub tls_port: u16,
    /// Keys of `[[cti]]` without which a link cannot log in, each with the reason.
    pub needs: &'static [(&'static str, &'static str)],
    /// Keys of `[[cti]]` that this system uses, and not every other one.
    pub uses: &'static [&'static str],
    /// It reports people's statuses, and a monitor logs its user on to a station.
    pub is_contact_centre: bool,
}

/// An ability that only some drivers have.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Capability {
    /// It follows all calls without monitors.
    WholeCalls,
    /// It answers GetCSTAFeatures for a single phone, because its phones differ in their remote control.
    FeaturesByPhone,
}

impl PhoneSystem {
    /// In the order of their schemes.
    pub fn all() -> Vec<Self> {
        let mut all: Vec<Self> = built_in::ALL.iter().map(Self).chain(inventory::iter::<Self>().copied()).collect();
        all.sort_by_key(|system| system.0.scheme);
        all.dedup();
        all
    }

    pub const fn facts(self) -> Facts {
        *self.0
    }

    pub(super) fn can(self, capability: Capability) -> bool {
        built_in::CAPABILITIES.contains(&(self.0.scheme, capability))
    }

    /// Keys of `[[cti]]` that only other systems use, in alphabetical order.
    pub(super) fn ignores(self) -> Vec<&'static str> {
        let of_all = Self::all().into_iter().flat_map(|system| system.0.uses.iter().copied());
        let mut keys: Vec<&str> = of_all.filter(|key| !self.0.uses.contains(key)).collect();
        keys.sort_unstable();
        keys.dedup();
        keys
    }

    /// The phone system of a scheme, and whether the link uses TLS.
    pub(super) fn of_scheme(scheme: &str) -> Option<(Self, bool)> {
        if let Some(system) = Self::with_scheme(scheme) {
            return Some((system, false));
        }
        let system = Self::with_scheme(scheme.strip_suffix('s')?)?;
        Some((system, true))
    }

    fn with_scheme(scheme: &str) -> Option<Self> {
        Self::all().into_iter().find(|system| system.0.scheme == scheme)
    }
}

/// Standard CSTA.
impl Default for PhoneSystem {
    fn default() -> Self {
        Self(&built_in::CSTA)
    }
}

impl PartialEq for PhoneSystem {
    fn eq(&self, other: &Self) -> bool {
        self.0.scheme == other.0.scheme
    }
}

impl Eq for PhoneSystem {}

impl Hash for PhoneSystem {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.scheme.hash(state);
    }
}

impl fmt::Debug for PhoneSystem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.scheme)
    }
}
