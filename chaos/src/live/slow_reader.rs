//! Front ends that send requests faster than they read the answers.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use lyncpin_protocol::sip::stream::{Framer, Limits};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpSocket;
use tokio::time::{sleep, timeout};

use super::recorder::Recorder;
use crate::history::EntryKind;

/// Each answer repeats this much of its request. All answers together do not fit into the buffers on their way.
const PADDING_BYTES: usize = 8 * 1024;
const REQUESTS: u64 = 1_200;
/// It writes 1 MB/s. Until it has written everything, it reads a fifth of that.
const WRITE_PAUSE: Duration = Duration::from_millis(8);
const READ_BYTES: usize = 20 * 1024;
const READ_PAUSE: Duration = Duration::from_millis(100);
const DONE_WITHIN: Duration = Duration::from_secs(60);

/// One front end reads slowly. Another one reads nothing until it has written all its requests.
pub async fn read_slowly(balancer: SocketAddr, recorder: Arc<Recorder>, all_answers: Arc<AtomicU64>) {
    let one = async |writes_first: bool| {
        let mut answers = 0;
        let count = || {
            answers += 1;
            all_answers.fetch_add(1, Ordering::Relaxed);
        };
        // Err: the connection was closed or stood still, and answers are missing.
        let _ = timeout(DONE_WITHIN, exchange(balancer, writes_first, count)).await;
        recorder.add(EntryKind::SlowReader { requests: REQUESTS, answers });
    };
    tokio::join!(one(false), one(true));
}

async fn exchange(balancer: SocketAddr, writes_first: bool, mut on_answer: impl FnMut()) -> io::Result<()> {
    let (socket, has_written) = (TcpSocket::new_v4()?, AtomicBool::new(false));
    socket.set_recv_buffer_size(128 * 1024)?;
    let (mut read, mut write) = socket.connect(balancer).await?.into_split();
    // Of a dialog that does not exist: requests outside a dialog are rate limited.
    let request = format!(
        "INFO sip:rccgw@localhost SIP/2.0\r\nVia: SIP/2.0/TCP 10.77.0.254;branch=z9hG4bK{}\r\nMax-Forwards: 70\r\n\
         From: <sip:slow@localhost>;tag=s\r\nTo: <sip:rccgw@localhost>;tag=g\r\nCall-ID: slow\r\nCSeq: 1 INFO\r\n\
         Content-Length: 0\r\n\r\n",
        "a".repeat(PADDING_BYTES)
    );
    let writing = async {
        for _ in 0..REQUESTS {
            write.write_all(request.as_bytes()).await?;
            sleep(WRITE_PAUSE).await;
        }
        has_written.store(true, Ordering::Relaxed);
        io::Result::Ok(())
    };
    let reading = async {
        let (mut framer, mut bytes, mut left) = (Framer::new(Limits::default()), vec![0; READ_BYTES], REQUESTS);
        while left > 0 {
            match read.read(&mut bytes).await? {
                0 => return Err(io::ErrorKind::UnexpectedEof.into()),
                length => framer.push(&bytes[..length]),
            }
            while framer.next_frame().map_err(io::Error::other)?.is_some() {
                left = left.saturating_sub(1);
                on_answer();
            }
            if !has_written.load(Ordering::Relaxed) {
                sleep(READ_PAUSE).await;
            }
        }
        io::Result::Ok(())
    };
    match writes_first {
        true => writing.await.and(reading.await),
        false => tokio::try_join!(writing, reading).map(drop),
    }
}
