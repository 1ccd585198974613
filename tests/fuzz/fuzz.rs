//! The entry point for libFuzzer. `LYNCPIN_FUZZ` names the property, so that one build serves all of them.
#![no_main]

mod properties;

use std::sync::OnceLock;

use libfuzzer_sys::fuzz_target;

static PROPERTY: OnceLock<fn(&[u8])> = OnceLock::new();

fn named() -> fn(&[u8]) {
    let name = std::env::var("LYNCPIN_FUZZ").unwrap_or_default();
    let found = properties::ALL.iter().find(|(property, _)| *property == name);
    found.map(|(_, holds)| *holds).unwrap_or_else(|| {
        let names: Vec<&str> = properties::ALL.iter().map(|(name, _)| *name).collect();
        eprintln!("LYNCPIN_FUZZ names the property to try: {}", names.join(", "));
        std::process::exit(2)
    })
}

fuzz_target!(|data: &[u8]| PROPERTY.get_or_init(named)(data));
