//! The result: one row for each figure, one column for each build.

use std::path::PathBuf;

#[derive(Clone, Copy)]
pub enum Goal {
    None,
    AtMost(f64),
    AtLeast(f64),
    /// Compared with the first other build.
    TimesBeside(f64),
}

#[derive(Default)]
pub struct Table(Vec<(String, Goal, Vec<f64>)>);

/// The value that this share of the values does not exceed.
pub fn percentile(values: impl IntoIterator<Item = f64>, per_cent: usize) -> f64 {
    let mut values: Vec<f64> = values.into_iter().collect();
    values.sort_by(f64::total_cmp);
    values[(values.len() - 1) * per_cent / 100]
}

pub fn median(values: impl IntoIterator<Item = f64>) -> f64 {
    percentile(values, 50)
}

fn shown(value: Option<f64>) -> String {
    match value {
        None => String::new(),
        Some(value) if value >= 100.0 => format!("{value:.0}"),
        Some(value) if value >= 10.0 => format!("{value:.1}"),
        Some(value) => format!("{value:.2}"),
    }
}

impl Table {
    /// `values`: of this build, then of the others as far as they were measured.
    pub fn add(&mut self, name: &str, goal: Goal, values: impl IntoIterator<Item = f64>) {
        let values: Vec<f64> = values.into_iter().collect();
        eprintln!("{name}: {values:.2?}");
        self.0.push((name.to_owned(), goal, values));
    }

    pub fn print(&self, builds: &[PathBuf]) {
        let mut head = ["measured", "wanted", "this build"].map(str::to_owned).to_vec();
        head.extend(builds[1..].iter().map(|build| build.display().to_string()));
        head.extend(["ratio", "met"].map(str::to_owned));
        println!("| {} |\n|{}", head.join(" | "), "---|".repeat(head.len()));
        for (name, goal, values) in &self.0 {
            let ratio = values.get(1).filter(|beside| **beside > 0.0).map(|beside| values[0] / beside);
            let (wanted, is_met) = match *goal {
                Goal::None => (String::new(), None),
                Goal::AtMost(limit) => (format!("at most {limit}"), Some(values[0] <= limit)),
                Goal::AtLeast(limit) => (format!("at least {limit}"), Some(values[0] >= limit)),
                Goal::TimesBeside(limit) => (format!("ratio {limit}"), ratio.map(|ratio| ratio <= limit)),
            };
            let each: Vec<String> = (0..builds.len()).map(|at| shown(values.get(at).copied())).collect();
            let met = is_met.map_or("", |is_met| if is_met { "yes" } else { "no" });
            println!("| {name} | {wanted} | {} | {} | {met} |", each.join(" | "), shown(ratio));
        }
    }
}
