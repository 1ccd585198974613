//! Receives the files of imports, one at a time. A file and its users take several times its size in memory.

use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, HttpBody};
use axum::extract::Request;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use http_body_util::BodyExt;
use lyncpin_config::Users;
use lyncpin_http::exchange::error_response;
use lyncpin_node::memory_limit::{NoRoom, Room};
use lyncpin_node::runtime::spawn_task;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;

use crate::files::workbook::process::ReadError;

/// Imports that run or wait. A waiting one has not read its file yet.
const IMPORTS_MAX: usize = 16;
/// A slower upload is ended, because other imports wait for it.
const UPLOAD_TIME_MAX: Duration = Duration::from_secs(300);
/// How long the rest of a refused file is read and dropped.
const DISCARD_TIME: Duration = Duration::from_secs(30);

/// Limits the imports that wait, and lets one run at a time.
pub(crate) struct ImportQueue {
    places: Arc<Semaphore>,
    running: Arc<Semaphore>,
}

impl Default for ImportQueue {
    fn default() -> Self {
        Self { places: Arc::new(Semaphore::new(IMPORTS_MAX)), running: Arc::new(Semaphore::new(1)) }
    }
}

/// The next import begins when this is dropped.
pub(crate) struct ImportPermit {
    _place: OwnedSemaphorePermit,
    _running: OwnedSemaphorePermit,
}

/// Why the file of an import was rejected before it was parsed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum NotReceived {
    #[error("the file has more than [users] file_bytes_max = {0} bytes")]
    TooLong(usize),
    #[error("{IMPORTS_MAX} imports are running or waiting; repeat this one later")]
    Busy,
    #[error("{0}; divide the file, or raise the limit")]
    NoRoom(#[from] NoRoom),
    #[error("the file was cut off or came too slowly; send it again")]
    Incomplete,
    #[error(transparent)]
    Workbook(#[from] ReadError),
}

impl IntoResponse for NotReceived {
    fn into_response(self) -> Response {
        let status = match self {
            Self::TooLong(_) | Self::NoRoom(_) => StatusCode::PAYLOAD_TOO_LARGE,
            Self::Workbook(ReadError::TooLong | ReadError::OverLimit { .. }) => StatusCode::PAYLOAD_TOO_LARGE,
            Self::Busy | Self::Workbook(_) => StatusCode::CONFLICT,
            Self::Incomplete => StatusCode::REQUEST_TIMEOUT,
        };
        error_response(status, self.to_string())
    }
}

impl ImportQueue {
    /// Waits for earlier imports, then reads the file.
    pub(crate) async fn receive(
        &self,
        request: Request,
        limits: &Users,
    ) -> Result<(Vec<u8>, ImportPermit), NotReceived> {
        let bytes_max = limits.file_bytes_max;
        let (head, mut body) = request.into_parts();
        // A client that has sent `Expect` waits with its file until the body is read.
        let mut is_sending = !head.headers.contains_key(header::EXPECT);
        let receiving = async {
            if body.size_hint().lower() > bytes_max as u64 {
                return Err(NotReceived::TooLong(bytes_max));
            }
            let place = self.places.clone().try_acquire_owned().map_err(|_| NotReceived::Busy)?;
            let running = self.running.clone().acquire_owned().await.map_err(|_| NotReceived::Busy)?;
            let room = Room::now();
            room.check(body.size_hint().exact().unwrap_or(bytes_max as u64))?;
            let buffer = room.buffer(body.size_hint().lower())?;
            is_sending = true;
            let bytes = timeout(UPLOAD_TIME_MAX, read(&mut body, buffer, bytes_max)).await;
            let bytes = bytes.map_err(|_| NotReceived::Incomplete)??;
            room.check_rows(&bytes, limits.users_max)?;
            Ok((bytes, ImportPermit { _place: place, _running: running }))
        };
        let received = receiving.await;
        // Most clients read the answer only after they have sent everything. If we closed, they would not get it.
        if is_sending && received.as_ref().is_err_and(|error| !matches!(error, NotReceived::Incomplete)) {
            spawn_task(timeout(DISCARD_TIME, async move { while let Some(Ok(_)) = body.frame().await {} }));
        }
        received
    }
}

async fn read(body: &mut Body, mut bytes: Vec<u8>, bytes_max: usize) -> Result<Vec<u8>, NotReceived> {
    while let Some(frame) = body.frame().await {
        let more = frame.map_err(|_| NotReceived::Incomplete)?.into_data().unwrap_or_default();
        if bytes.len() + more.len() > bytes_max {
            return Err(NotReceived::TooLong(bytes_max));
        }
        bytes.extend_from_slice(&more);
    }
    Ok(bytes)
}

#[cfg(test)]
mod tests {

    use futures_util::{FutureExt, StreamExt, stream};

    use super::*;

    /// A file that stops after these bytes, without ending.
    fn stalled(bytes: usize) -> Request {
        let first = stream::iter([Ok::<_, !>(vec![0_u8; bytes])]);
        Request::new(Body::from_stream(first.chain(stream::pending())))
    }

    #[tokio::test(start_paused = true)]
    async fn a_stalled_upload_gives_its_turn_to_the_next() {
        let queue = ImportQueue::default();
        let limits = Users { file_bytes_max: 10, ..Users::default() };
        let (first, second) =
            tokio::join!(queue.receive(stalled(5), &limits), queue.receive(Request::new("ab".into()), &limits));
        assert!(matches!(first, Err(NotReceived::Incomplete)));
        assert_eq!(second.unwrap().0, b"ab");
        assert!(matches!(queue.receive(stalled(11), &limits).await, Err(NotReceived::TooLong(10))));
    }

    #[tokio::test(start_paused = true)]
    async fn a_full_queue_refuses_at_once() {
        let queue = ImportQueue::default();
        let limits = Users { file_bytes_max: 10, ..Users::default() };
        let mut waiting: Vec<_> = (0..IMPORTS_MAX).map(|_| Box::pin(queue.receive(stalled(1), &limits))).collect();
        assert!(waiting.iter_mut().all(|import| import.now_or_never().is_none()));
        assert!(matches!(queue.receive(stalled(1), &limits).await, Err(NotReceived::Busy)));
    }
}
