//! The control protocol of the laboratory's processes: each request and each answer is one JSON object on a line.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::sync::Mutex;

/// Longest accepted line. A longer one gets an error as its answer and is skipped.
pub(crate) const LINE_BYTES_MAX: usize = 64 * 1024;

/// Sends requests to another process. Clones share one connection.
#[derive(Clone)]
pub struct ControlClient {
    address: SocketAddr,
    connection: Arc<Mutex<Option<BufReader<TcpStream>>>>,
}

impl ControlClient {
    pub fn at(address: SocketAddr) -> Self {
        Self { address, connection: Arc::default() }
    }

    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Also returns an `Err` if the process was restarted. The next request connects to the new one.
    pub async fn request<A: DeserializeOwned>(&self, request: &impl Serialize) -> io::Result<A> {
        let mut held = self.connection.lock().await;
        // If the caller stops waiting, the connection is dropped together with the unread answer.
        let mut connection = match held.take() {
            Some(connection) => connection,
            None => BufReader::new(TcpStream::connect(self.address).await?),
        };
        let mut line = serde_json::to_vec(request)?;
        line.push(b'\n');
        connection.write_all(&line).await?;
        let mut answer = String::new();
        if connection.read_line(&mut answer).await? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        *held = Some(connection);
        Ok(serde_json::from_str(&answer)?)
    }
}

/// Answers each line with one line until the peer disconnects. `answer` gets `None` for a line that is too
/// long. Stores at most one line and one read.
pub(crate) async fn serve<F>(mut stream: TcpStream, answer: impl Fn(Option<Vec<u8>>) -> F) -> io::Result<()>
where
    F: Future<Output = Vec<u8>>,
{
    let _ = stream.set_nodelay(true);
    let (mut held, mut chunk, mut is_skipping) = (Vec::new(), vec![0; 4_096], false);
    loop {
        let count = stream.read(&mut chunk).await?;
        if count == 0 {
            return Ok(());
        }
        let mut rest = &chunk[..count];
        while let Some(end) = rest.iter().position(|byte| *byte == b'\n') {
            if !is_skipping {
                held.extend_from_slice(&rest[..end]);
                let line = held.trim_ascii();
                if !line.is_empty() {
                    let line = (line.len() <= LINE_BYTES_MAX).then(|| line.to_vec());
                    stream.write_all(&answer(line).await).await?;
                }
            }
            held.clear();
            is_skipping = false;
            rest = &rest[end + 1..];
        }
        if !is_skipping {
            held.extend_from_slice(rest);
            if held.len() > LINE_BYTES_MAX {
                (held, is_skipping) = (Vec::new(), true);
                stream.write_all(&answer(None).await).await?;
            }
        }
    }
}
