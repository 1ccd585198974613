//! Which link a new session gets: round robin over the links that are up, in configured order.

pub use crate::config::LINKS_MAX;

/// There are too few or too many CTI addresses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{count} CTI addresses are configured; 1 to {LINKS_MAX} are possible")]
pub struct LinkCountRefused {
    pub count: usize,
}

/// A round-robin cursor over the configured links. A link's index is its position in the configuration, from 0.
/// The first link has priority, because the cursor starts there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Selection {
    count: usize,
    cursor: usize,
}

impl Selection {
    pub fn new(count: usize) -> Result<Self, LinkCountRefused> {
        if count == 0 || count > LINKS_MAX { Err(LinkCountRefused { count }) } else { Ok(Self { count, cursor: 0 }) }
    }

    /// The next link that is up. The cursor moves behind it. `None`: no link is up, and the cursor stays. Links
    /// missing from `up` are down.
    pub fn pick(&mut self, up: &[bool]) -> Option<usize> {
        let mut in_order = (0..self.count).map(|step| (self.cursor + step) % self.count);
        let chosen = in_order.find(|link| up.get(*link).copied().unwrap_or(false))?;
        self.cursor = (chosen + 1) % self.count;
        Some(chosen)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_to_eight_links_and_no_ninth() {
        assert_eq!(Selection::new(0), Err(LinkCountRefused { count: 0 }));
        assert!((1..=8).all(|count| Selection::new(count).is_ok()));
        assert_eq!(Selection::new(9), Err(LinkCountRefused { count: 9 }));
    }

    #[test]
    fn every_link_gets_its_turn_in_configured_order() {
        let mut selection = Selection::new(3).unwrap();
        let picked: Vec<_> = (0..7).map(|_| selection.pick(&[true; 3]).unwrap()).collect();
        assert_eq!(picked, [0, 1, 2, 0, 1, 2, 0]);
    }

    #[test]
    fn a_link_that_is_down_is_passed_over_and_comes_back_in_its_place() {
        let mut selection = Selection::new(3).unwrap();
        let down = [true, false, true];
        assert_eq!((0..4).map(|_| selection.pick(&down).unwrap()).collect::<Vec<_>>(), [0, 2, 0, 2]);
        assert_eq!((0..3).map(|_| selection.pick(&[true; 3]).unwrap()).collect::<Vec<_>>(), [0, 1, 2]);
    }

    #[test]
    fn nothing_is_picked_when_no_link_is_up_and_the_cursor_stays() {
        let mut selection = Selection::new(4).unwrap();
        selection.pick(&[true; 4]);
        let before = selection;
        assert_eq!(selection.pick(&[false; 4]), None);
        assert_eq!(selection.pick(&[]), None);
        assert_eq!(selection, before);
    }
}
