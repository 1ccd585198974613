//! Text that people and spreadsheets read.

pub(crate) mod csv_cell;
pub(crate) mod plural;
