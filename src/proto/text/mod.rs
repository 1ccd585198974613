//! Text that people and spreadsheets read.

pub mod csv_cell;
pub mod plural;
