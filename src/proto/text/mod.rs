//! Text that people and spreadsheets read.

pub mod charset;
pub mod csv_cell;
pub mod plural;
