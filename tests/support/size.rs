//! A costly test has a usual size and a long one.

/// The size of a costly test. `LYNCPIN_LONG` selects the larger one, as `.ci/long` does.
pub fn size(usual: usize, long: usize) -> usize {
    if std::env::var_os("LYNCPIN_LONG").is_some() { long } else { usual }
}
