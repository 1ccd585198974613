//! Finds the smallest run that breaks the same invariant.

use super::batch::run_plan;
use super::plan::Plan;
use super::run::Violation;

/// The smaller plan, and the invariant that it still breaks.
pub struct Shrunk {
    pub plan: Plan,
    pub violation: Violation,
    pub runs: u32,
}

/// Removes one fault, one kind of network trouble or one user after the other, as long as the same invariant is
/// broken. `None`: the plan breaks none.
pub fn shrink(plan: &Plan) -> Option<Shrunk> {
    let first = run_plan(plan, false).violations.into_iter().next()?;
    let mut shrunk = Shrunk { plan: plan.clone(), violation: first, runs: 1 };
    loop {
        let smaller = smaller(&shrunk.plan);
        let better = smaller.into_iter().find_map(|plan| {
            shrunk.runs += 1;
            let violations = run_plan(&plan, false).violations;
            let same = violations.into_iter().find(|found| found.invariant == shrunk.violation.invariant)?;
            Some((plan, same))
        });
        match better {
            Some((plan, violation)) => (shrunk.plan, shrunk.violation) = (plan, violation),
            None => return Some(shrunk),
        }
    }
}

/// Every plan that is one step smaller.
fn smaller(plan: &Plan) -> Vec<Plan> {
    let mut plans = Vec::new();
    for at in 0..plan.faults.len() {
        let mut less = plan.clone();
        less.faults.remove(at);
        plans.push(less);
    }
    let mut push = |is_there: bool, change: &dyn Fn(&mut Plan)| {
        if is_there {
            let mut less = plan.clone();
            change(&mut less);
            plans.push(less);
        }
    };
    push(plan.conditions.twice_permille > 0, &|plan| plan.conditions.twice_permille = 0);
    push(plan.conditions.lost_permille > 0, &|plan| plan.conditions.lost_permille = 0);
    push(plan.conditions.late_permille > 0, &|plan| plan.conditions.late_permille = 0);
    push(plan.users > 1, &|plan| plan.users -= 1);
    push(plan.pages > 1, &|plan| plan.pages -= 1);
    push(plan.keys > 1, &|plan| plan.keys -= 1);
    for at in 0..plan.faults.len() {
        push(plan.faults[at].lasts_ms > 100, &move |plan| plan.faults[at].lasts_ms /= 2);
    }
    plans
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::Profile;

    #[test]
    fn a_step_leaves_out_one_thing_and_no_more() {
        let plan = Plan::of(2, Profile::Mixed);
        for less in smaller(&plan) {
            let faults = plan.faults.len() - less.faults.len();
            let others = [
                less.users != plan.users,
                less.keys != plan.keys,
                less.conditions.twice_permille != plan.conditions.twice_permille,
                less.conditions.lost_permille != plan.conditions.lost_permille,
                less.conditions.late_permille != plan.conditions.late_permille,
                faults == 0 && less.faults != plan.faults,
            ];
            assert_eq!(faults + others.iter().filter(|changed| **changed).count(), 1);
        }
    }
}
