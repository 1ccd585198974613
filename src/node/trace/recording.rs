//! A running recording. Actors only copy bytes; the reader's task makes the entries.

use std::sync::Arc;
use std::time::Duration;

use lyncpin_config::Cti;
use lyncpin_cti::recording::{Entry, Kind, RECORDING_BYTES_MAX, Recorder};
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout_at};

use super::Tap;

/// Pieces that can wait for the reader. If there are more, the recording ends, because a gap would mislead.
const PIECES_MAX: usize = 4_096;

type Piece = (Instant, Kind, Vec<u8>);

/// The actors' end of a recording.
#[derive(Debug)]
pub(super) struct Intake {
    pub link: String,
    /// `None`: the reader was too slow.
    pieces: Option<mpsc::Sender<Piece>>,
}

impl Intake {
    pub fn copy(&mut self, kind: Kind, bytes: &[u8]) {
        self.pieces.take_if(|pieces| pieces.try_send((Instant::now(), kind, bytes.to_vec())).is_err());
    }
}

/// It ends when this is dropped.
pub struct Recording {
    tap: Arc<Tap>,
    recorder: Recorder,
    pieces: mpsc::Receiver<Piece>,
    began: Instant,
    until: Instant,
    written_bytes: usize,
    is_over: bool,
}

impl Recording {
    /// `None`: this node makes another recording.
    pub fn begin(tap: &Arc<Tap>, link: &Cti, length: Duration) -> Option<Self> {
        let (sender, pieces) = mpsc::channel(PIECES_MAX);
        let (recorder, began) = (Recorder::new(link), Instant::now());
        let is_begun = tap.begin_recording(Intake { link: link.name.clone(), pieces: Some(sender) });
        is_begun.then(|| Self {
            tap: tap.clone(),
            recorder,
            pieces,
            began,
            until: began + length,
            written_bytes: 0,
            is_over: false,
        })
    }

    /// The next lines of the file. Nothing is lost if the caller stops waiting.
    pub async fn next(&mut self) -> Option<Vec<u8>> {
        let mut lines = Vec::new();
        while lines.is_empty() && !self.is_over {
            let entries = self.next_entries().await.unwrap_or_else(|reason| {
                self.is_over = true;
                vec![Entry::new(self.ms_at(Instant::now()), Kind::Ended, reason)]
            });
            for entry in entries {
                serde_json::to_writer(&mut lines, &entry).ok()?;
                lines.push(b'\n');
            }
        }
        self.written_bytes += lines.len();
        Some(lines).filter(|lines| !lines.is_empty())
    }

    /// `Err`: why the recording ends.
    async fn next_entries(&mut self) -> Result<Vec<Entry>, &'static str> {
        match self.written_bytes {
            0 => Ok(vec![self.recorder.first_entry()]),
            RECORDING_BYTES_MAX.. => Err("it has reached its size limit"),
            _ => match timeout_at(self.until, self.pieces.recv()).await {
                Ok(Some((at, kind, bytes))) if at < self.until => {
                    Ok(self.recorder.record(self.ms_at(at), kind, &bytes))
                }
                Ok(None) => Err("messages came faster than they were saved"),
                _ => Err("its time is over"),
            },
        }
    }

    fn ms_at(&self, at: Instant) -> u64 {
        at.saturating_duration_since(self.began).as_millis() as u64
    }
}

impl Drop for Recording {
    fn drop(&mut self) {
        self.tap.end_recording();
    }
}
