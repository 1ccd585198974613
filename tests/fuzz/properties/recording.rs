//! Recordings of links, which sites send to the developers.

use lyncpin_cti::recording::replay;

/// Any file is replayed or rejected, and an editor's line ends do not change the result.
pub fn file(data: &[u8]) {
    let text = String::from_utf8_lossy(data);
    assert_eq!(replay(&text), replay(&text.replace('\n', "\r\n")));
}
