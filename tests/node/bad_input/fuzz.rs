//! Runs the fuzzer's properties over its seeds, and over slightly damaged copies of each seed. The damage is
//! the same in every run.

#[path = "../../fuzz/properties/mod.rs"]
mod properties;

use std::fs;
use std::panic::catch_unwind;
use std::path::Path;

/// Number of damaged copies of each seed.
const DAMAGED: u64 = 40;

/// Changes, repeats or removes a few bytes. Equal turns give equal damage.
fn damaged(seed: &[u8], turn: u64) -> Vec<u8> {
    let mut bytes = seed.to_vec();
    let mut random = (turn + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    let mut roll = |below: usize| {
        random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        ((random >> 33) % below.max(1) as u64) as usize
    };
    for _ in 0..=roll(3) {
        let at = roll(bytes.len());
        let until = (at + roll(12)).min(bytes.len());
        match roll(4) {
            0 if !bytes.is_empty() => bytes[at] ^= 1 << roll(8),
            1 => drop(bytes.drain(at..until)),
            2 => drop(bytes.splice(at..at, seed[at.min(seed.len())..until.min(seed.len())].to_vec())),
            _ => bytes.truncate(at.max(until)),
        }
    }
    bytes
}

#[test]
fn every_seed_of_the_fuzzer_keeps_its_property() {
    let seeds = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fuzz/seeds");
    let mut broken = Vec::new();
    for (name, holds) in properties::ALL {
        let mut files: Vec<_> = fs::read_dir(seeds.join(name)).expect(name).flatten().map(|file| file.path()).collect();
        files.sort();
        assert!(!files.is_empty(), "{name} has no seeds");
        for file in files {
            let seed = fs::read(&file).expect("a seed");
            let mut inputs = std::iter::once(seed.clone()).chain((0..DAMAGED).map(|turn| damaged(&seed, turn)));
            if let Some(input) = inputs.find(|input| catch_unwind(|| holds(input)).is_err()) {
                broken.push(format!("{}: {:?}", file.display(), String::from_utf8_lossy(&input)));
            }
        }
    }
    assert!(broken.is_empty(), "{}", broken.join("\n"));
}
