//! The result: one row for each figure, one column for each build. A figure that could not be measured is NaN.

use std::fmt;

/// The limit that a figure must meet.
#[derive(Clone, Copy)]
pub enum Goal {
    None,
    AtMost(f64),
    /// This build's figure divided by that of the other.
    RatioAtMost(f64),
}

impl Goal {
    /// Two runs of one build differ by about this much.
    pub const NOT_WORSE: Self = Self::RatioAtMost(1.25);
}

/// Each row is also printed to standard error when it is added.
#[derive(Default)]
pub struct Table {
    goals: Vec<String>,
    /// The figures without a goal.
    details: Vec<String>,
    notes: Vec<String>,
}

/// The value that this share of the values does not exceed. NaN if there is none, or if one is NaN.
pub fn percentile(values: impl IntoIterator<Item = f64>, per_cent: usize) -> f64 {
    let mut values: Vec<f64> = values.into_iter().collect();
    if values.is_empty() || values.iter().any(|value| value.is_nan()) {
        return f64::NAN;
    }
    values.sort_by(f64::total_cmp);
    values[(values.len() - 1) * per_cent / 100]
}

pub fn median(values: impl IntoIterator<Item = f64>) -> f64 {
    percentile(values, 50)
}

fn shown(value: Option<f64>) -> String {
    match value {
        None => String::new(),
        Some(value) if !value.is_finite() => "failed".to_owned(),
        Some(value) if value >= 100.0 || value.fract() == 0.0 => format!("{value:.0}"),
        Some(value) if value >= 10.0 => format!("{value:.1}"),
        Some(value) => format!("{value:.2}"),
    }
}

impl Table {
    /// `values`: of this build, then of the other one if it was measured.
    pub fn add(&mut self, name: &str, goal: Goal, values: impl IntoIterator<Item = f64>) {
        let mut values = values.into_iter();
        let own = values.next();
        let beside = values.next();
        let ratio = own.zip(beside).map(|(own, beside)| own / beside).filter(|ratio| ratio.is_finite());
        let mut row = format!("| {name} | {} | {} | {} |", shown(beside), shown(own), shown(ratio));
        let run_result = match goal {
            Goal::None => None,
            Goal::AtMost(limit) => Some(("at most", limit, own.map(|own| own <= limit))),
            Goal::RatioAtMost(limit) => Some(("ratio at most", limit, ratio.map(|ratio| ratio <= limit))),
        };
        if let Some((bound, limit, is_met)) = run_result {
            let result = match is_met {
                Some(true) => "met",
                Some(false) => "missed",
                None => "unknown",
            };
            row += &format!(" {bound} {limit} | {result} |");
        }
        eprintln!("{row}");
        if run_result.is_some() { self.goals.push(row) } else { self.details.push(row) }
    }

    /// Adds a paragraph below the tables.
    pub fn note(&mut self, text: String) {
        eprintln!("{text}");
        self.notes.push(text);
    }
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (head, rows) in [
            ("| measured | beside | this build | ratio | goal | result |\n|---|---|---|---|---|---|", &self.goals),
            ("| also measured | beside | this build | ratio |\n|---|---|---|---|", &self.details),
        ] {
            if !rows.is_empty() {
                writeln!(f, "{head}\n{}\n", rows.join("\n"))?;
            }
        }
        f.write_str(&self.notes.join("\n\n"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_goal_is_met_only_by_figures_that_were_measured() {
        let mut table = Table::default();
        table.add("a", Goal::RatioAtMost(0.6), [300.0, 600.0]);
        table.add("b", Goal::RatioAtMost(0.6), [300.0, 200.0]);
        table.add("c", Goal::RatioAtMost(0.6), [300.0]);
        table.add("d", Goal::AtMost(2.5), [median([1.0, f64::NAN, 1.0]), 11.0]);
        table.add("e", Goal::AtMost(2.5), [median([9.0, 1.0, 2.5]), median([])]);
        let rows = [
            "| a | 600 | 300 | 0.50 | ratio at most 0.6 | met |",
            "| b | 200 | 300 | 1.50 | ratio at most 0.6 | missed |",
            "| c |  | 300 |  | ratio at most 0.6 | unknown |",
            "| d | 11 | failed |  | at most 2.5 | missed |",
            "| e | failed | 2.50 |  | at most 2.5 | met |",
        ];
        assert_eq!(table.goals, rows);
    }
}
