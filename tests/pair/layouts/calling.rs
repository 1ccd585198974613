//! Users who call one outside number after the other during faults, and the check of what the PBX has dialled.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use lyncpin_lab::client::RccUser;

use crate::support::pair::{PATIENCE, Pair};

#[derive(Default)]
struct Shared {
    is_over: Cell<bool>,
    placed: RefCell<Vec<Placed>>,
    ended: Cell<usize>,
}

/// A call that a user has requested.
struct Placed {
    number: String,
    /// How often the number must have been dialled: minimum and maximum.
    times: (usize, usize),
    output: String,
}

pub struct Calling {
    tasks: Vec<tokio::task::JoinHandle<()>>,
    shared: Rc<Shared>,
}

impl Calling {
    pub fn begin(users: &[RccUser]) -> Self {
        let shared = Rc::new(Shared::default());
        let tasks = users.iter().map(|user| {
            let (user, shared) = (user.clone(), shared.clone());
            tokio::task::spawn_local(async move {
                while !shared.is_over.get() {
                    one_call(&user, &shared).await;
                }
            })
        });
        Self { tasks: tasks.collect(), shared }
    }

    /// Number of calls placed so far.
    pub fn placed(&self) -> usize {
        self.shared.placed.borrow().len()
    }

    /// Stops the calls and checks the PBX's history. A call reported as done was dialled once, a refused one never,
    /// and one without a response at most once.
    pub async fn stop(self, pair: &Pair) {
        self.shared.is_over.set(true);
        for task in self.tasks {
            task.await.unwrap();
        }
        let dialled = pair.phones.dialled().await;
        let placed = self.shared.placed.borrow();
        for Placed { number, times: (least, most), output } in placed.iter() {
            let digits = number.trim_start_matches("tel:+");
            let times = dialled.iter().filter(|one| one.ends_with(digits)).count();
            assert!(
                (*least..=*most).contains(&times),
                "{number} was dialled {times} times, and the client got {output}"
            );
        }
        let count = |times: (usize, usize)| placed.iter().filter(|placed| placed.times == times).count();
        let (done, refused, unknown) = (count((1, 1)), count((0, 0)), count((0, 1)));
        println!("{done} calls placed, {refused} refused, {unknown} unknown, {} hung up", self.shared.ended.get());
        assert!(done > 0, "no calls were made");
    }
}

async fn one_call(user: &RccUser, calling: &Shared) {
    thread_local!(static NEXT: Cell<usize> = const { Cell::new(0) });
    let number = format!("tel:+1206{:07}", NEXT.replace(NEXT.get() + 1));
    let outcome = user.make_call(&number).await;
    let times = match &outcome {
        Ok(reply) if reply.is_done() => (1, 1),
        Ok(_) => (0, 0),
        // Also with 503: the front end may have repeated the request at a node that has no record of the first one.
        Err(_) => (0, 1),
    };
    let output = match &outcome {
        Ok(reply) => format!("{:?}", reply.refusal()),
        Err(why) => why.to_string(),
    };
    calling.placed.borrow_mut().push(Placed { number: number.clone(), times, output });
    if let Ok(placed) = &outcome
        && let Some(call) = placed.call().map(|call| call.call.clone())
    {
        let shown = user.until(PATIENCE, |view| view.phase(&call).map(drop)).await;
        assert!(shown.is_some(), "{}: call {call} to {number} was placed and is not shown", user.name());
    }
    // Hang up every call in the view, so that a call whose response was lost does not stay.
    for call in user.view().calls() {
        if matches!(user.hang_up(&call.id).await, Ok(reply) if reply.is_done()) {
            calling.ended.set(calling.ended.get() + 1);
        }
    }
}
