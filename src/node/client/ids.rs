//! Random text for Call-IDs, tags and branches.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::atomic::{AtomicU64, Ordering};

/// The source of one front end's identifiers.
pub(super) struct Ids {
    /// `None`: they come from the operating system.
    seed: Option<u64>,
    drawn: AtomicU64,
}

impl Ids {
    pub fn new(seed: Option<u64>) -> Self {
        Self { seed, drawn: AtomicU64::new(0) }
    }

    /// `bytes` random bytes in lower-case hex, at most 16.
    pub fn hex(&self, bytes: usize) -> String {
        let noise = [self.draw(), self.draw()].map(u64::to_le_bytes);
        noise.iter().flatten().take(bytes).map(|byte| format!("{byte:02x}")).collect()
    }

    fn draw(&self) -> u64 {
        let Some(seed) = self.seed else { return getrandom::u64().expect("the operating system gives random bytes") };
        let mut hasher = DefaultHasher::new();
        (seed, self.drawn.fetch_add(1, Ordering::Relaxed)).hash(&mut hasher);
        hasher.finish()
    }
}

#[cfg(test)]
mod tests {
    use super::Ids;

    #[test]
    fn only_a_seed_repeats_its_ids() {
        let two = |seed| {
            let ids = Ids::new(seed);
            [ids.hex(16), ids.hex(16)]
        };
        let [first, second] = two(Some(7));
        assert!(first.len() == 32 && first != second, "{first} {second}");
        assert_eq!(two(Some(7)), [first, second]);
        assert_ne!(two(Some(7)), two(Some(8)));
        assert_ne!(two(None), two(None));
    }
}
