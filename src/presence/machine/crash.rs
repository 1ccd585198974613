//! Panics for tests. No input is known that causes one.

use std::cell::RefCell;

thread_local! {
    static PLANTED: RefCell<Vec<(&'static str, &'static str)>> = const { RefCell::new(Vec::new()) };
}

/// The person's next steps in this machine panic, on this thread.
pub(crate) fn plant(machine: &'static str, person: &'static str, times: usize) {
    PLANTED.with_borrow_mut(|planted| planted.extend([(machine, person)].repeat(times)));
}

pub(crate) fn if_planted(machine: &str, person: &str) {
    if let Some(at) = PLANTED.with_borrow(|planted| planted.iter().position(|one| *one == (machine, person))) {
        PLANTED.with_borrow_mut(|planted| planted.remove(at));
        panic!("planted in {machine} for {person}");
    }
}
