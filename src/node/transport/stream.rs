//! The byte stream of one flow, over any transport.

use std::cell::Cell;
use std::future::poll_fn;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use socket2::{SockRef, TcpKeepalive};
use tokio::io::{AsyncRead, AsyncWrite, DuplexStream, ReadBuf};
use tokio::net::{TcpStream, UnixStream};

use super::gate::{Gate, Guard};
use super::proxy::{FirstBytes, Inspection};
use super::slot::Slot;
use super::{Counters, Refused};

/// A connected byte stream: TCP, TLS, a Unix socket, or memory. Dropping it closes it. `shutdown` first ends it in
/// good order (close_notify over TLS).
#[derive(Debug)]
pub struct Stream {
    io: Io,
    guard: Option<Box<Guard>>,
    _slot: Option<Slot>,
}

/// The transport below a [`Stream`].
#[derive(Debug)]
enum Io {
    Tcp(TcpStream),
    /// Plain TCP whose first bytes have not been checked: a PROXY header is not allowed here.
    Unproven(TcpStream, Box<Unproven>),
    Tls(Box<tokio_rustls::TlsStream<TcpStream>>),
    #[cfg(feature = "legacy-tls")]
    Legacy(Box<super::legacy::LegacyStream>),
    Local(UnixStream),
    Memory(Box<DuplexStream>),
}

/// The search for a PROXY header in a stream's first bytes, and the counters for its refusal.
#[derive(Debug)]
struct Unproven {
    first: FirstBytes,
    counters: Arc<Counters>,
}

impl From<DuplexStream> for Stream {
    fn from(end: DuplexStream) -> Self {
        Self::new(Io::Memory(Box::new(end)))
    }
}

impl Stream {
    fn new(io: Io) -> Self {
        Self { io, guard: None, _slot: None }
    }

    pub(super) fn tcp(socket: TcpStream) -> Self {
        Self::new(Io::Tcp(socket))
    }

    pub(super) fn unproven(socket: TcpStream, counters: Arc<Counters>) -> Self {
        Self::new(Io::Unproven(socket, Box::new(Unproven { first: FirstBytes::default(), counters })))
    }

    pub(super) fn tls(tls: impl Into<tokio_rustls::TlsStream<TcpStream>>) -> Self {
        Self::new(Io::Tls(Box::new(tls.into())))
    }

    #[cfg(feature = "legacy-tls")]
    pub(super) fn legacy(tls: super::legacy::LegacyStream) -> Self {
        Self::new(Io::Legacy(Box::new(tls)))
    }

    pub(crate) fn local(socket: UnixStream) -> Self {
        Self::new(Io::Local(socket))
    }

    /// From now on bytes leave only through this gate. Flush after writing: until then all bytes need the lease.
    pub fn behind(mut self, gate: Gate) -> Self {
        self.set_gate(gate);
        self
    }

    pub fn set_gate(&mut self, gate: Gate) {
        self.guard = Some(Box::new(Guard::new(gate)));
    }

    /// The stream keeps its place in the listener's limits until it is dropped.
    pub(super) fn holding(mut self, slot: Slot) -> Self {
        self._slot = Some(slot);
        self
    }

    /// Two connected ends in memory, each with at most `bytes_max` unread bytes. For tests without sockets.
    pub fn memory(bytes_max: usize) -> (Self, Self) {
        let (near, far) = tokio::io::duplex(bytes_max);
        (near.into(), far.into())
    }

    pub(super) fn socket(&self) -> Option<&TcpStream> {
        match &self.io {
            Io::Tcp(socket) | Io::Unproven(socket, _) => Some(socket),
            Io::Tls(tls) => Some(tls.get_ref().0),
            #[cfg(feature = "legacy-tls")]
            Io::Legacy(tls) => Some(tls.get_ref()),
            Io::Local(_) | Io::Memory(_) => None,
        }
    }

    /// The local address of the socket. `None`: in memory, or the socket has closed.
    pub fn local_address(&self) -> Option<SocketAddr> {
        self.socket()?.local_addr().ok()
    }

    /// The remote address of the socket: a load balancer's, if there is one.
    pub fn remote_address(&self) -> Option<SocketAddr> {
        self.socket()?.peer_addr().ok()
    }

    /// [`read_with`] on this stream.
    #[cfg(test)]
    pub(crate) async fn read_with<T>(&mut self, take: impl FnMut(&[u8]) -> T) -> io::Result<T> {
        read_with(self, take).await
    }
}

const SCRATCH_BYTES: usize = 16 * 1024;

thread_local! {
    static SCRATCH: Cell<Option<Box<[u8]>>> = const { Cell::new(None) };
}

/// Waits for bytes and passes them to `take`. An empty slice means the end of the stream. Each thread has one
/// buffer, borrowed only while there is something to read. So an idle flow needs none.
pub async fn read_with<R: AsyncRead + Unpin, T>(reader: &mut R, mut take: impl FnMut(&[u8]) -> T) -> io::Result<T> {
    poll_fn(|context| poll_read_with(reader, context, &mut take)).await
}

/// [`read_with`] for callers that poll several things at once.
pub fn poll_read_with<R: AsyncRead + Unpin, T>(
    reader: &mut R,
    context: &mut Context<'_>,
    take: impl FnOnce(&[u8]) -> T,
) -> Poll<io::Result<T>> {
    // Taken out, not borrowed: a `take` that reads another flow finds an empty cell and does not panic.
    let mut scratch = SCRATCH.take().unwrap_or_else(|| vec![0; SCRATCH_BYTES].into_boxed_slice());
    let mut buffer = ReadBuf::new(&mut scratch);
    let polled = Pin::new(reader).poll_read(context, &mut buffer);
    let outcome = polled.map_ok(|()| take(buffer.filled()));
    SCRATCH.set(Some(scratch));
    outcome
}

/// If sent data is not acknowledged within this time, the connection fails. A load balancer that has lost its
/// power closes nothing. Events would be sent into its connection, by default for a quarter of an hour.
pub(super) const UNACKNOWLEDGED_MAX: Duration = Duration::from_secs(5);

/// Disables Nagle's algorithm and detects a lost peer: after `keepalive_s` of silence the kernel sends a probe,
/// then one every 10 s.
pub(super) fn tune(socket: &TcpStream, keepalive_s: u64) -> io::Result<()> {
    let socket = SockRef::from(socket);
    socket.set_tcp_nodelay(true)?;
    let keepalive = TcpKeepalive::new()
        .with_time(Duration::from_secs(keepalive_s))
        .with_interval(Duration::from_secs(10))
        .with_retries(3);
    socket.set_tcp_keepalive(&keepalive)?;
    socket.set_tcp_user_timeout(Some(UNACKNOWLEDGED_MAX))
}

impl AsyncRead for Stream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let this = &mut *self;
        match &mut this.io {
            Io::Tcp(socket) => Pin::new(socket).poll_read(context, buffer),
            Io::Unproven(socket, unproven) => {
                let before = buffer.filled().len();
                ready!(Pin::new(socket).poll_read(context, buffer))?;
                match unproven.first.inspect(&buffer.filled()[before..]) {
                    Inspection::Undecided => {}
                    Inspection::Harmless => this.stop_inspecting(),
                    Inspection::ProxyHeader => {
                        buffer.set_filled(before);
                        if unproven.counters.count(Refused::ProxyHeaderUnexpected) {
                            let reason = Refused::ProxyHeaderUnexpected.name();
                            tracing::warn!(peer = ?this.remote_address(), reason, "connection refused");
                        }
                        let error = io::Error::new(io::ErrorKind::InvalidData, Refused::ProxyHeaderUnexpected);
                        return Poll::Ready(Err(error));
                    }
                }
                Poll::Ready(Ok(()))
            }
            Io::Tls(tls) => Pin::new(tls).poll_read(context, buffer),
            #[cfg(feature = "legacy-tls")]
            Io::Legacy(tls) => Pin::new(tls).poll_read(context, buffer),
            Io::Local(socket) => Pin::new(socket).poll_read(context, buffer),
            Io::Memory(memory) => Pin::new(memory).poll_read(context, buffer),
        }
    }
}

impl Stream {
    /// The first bytes were harmless: later ones are not checked.
    fn stop_inspecting(&mut self) {
        let placeholder = Io::Memory(Box::new(tokio::io::duplex(1).0));
        self.io = match std::mem::replace(&mut self.io, placeholder) {
            Io::Unproven(socket, _) => Io::Tcp(socket),
            other => other,
        };
    }
}

impl Io {
    fn writer(&mut self) -> Pin<&mut (dyn AsyncWrite + Unpin)> {
        Pin::new(match self {
            Self::Tcp(socket) | Self::Unproven(socket, _) => socket,
            Self::Tls(tls) => tls,
            #[cfg(feature = "legacy-tls")]
            Self::Legacy(tls) => tls,
            Self::Local(socket) => socket,
            Self::Memory(memory) => memory,
        })
    }
}

impl AsyncWrite for Stream {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let Self { io, guard, .. } = self.get_mut();
        match guard {
            Some(guard) => guard.poll_write(context, bytes, |context| io.writer().poll_write(context, bytes)),
            None => io.writer().poll_write(context, bytes),
        }
    }

    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let Self { io, guard, .. } = self.get_mut();
        match guard {
            Some(guard) => guard.poll_flush(context, |context| io.writer().poll_flush(context)),
            None => io.writer().poll_flush(context),
        }
    }

    /// TLS flushes its buffer first.
    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let Self { io, guard, .. } = self.get_mut();
        match guard {
            Some(guard) => guard.poll_flush(context, |context| io.writer().poll_shutdown(context)),
            None => io.writer().poll_shutdown(context),
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncWriteExt;

    use super::*;

    #[tokio::test]
    async fn reading_shows_the_bytes_once_and_the_end_as_an_empty_slice() {
        let (mut near, mut far) = Stream::memory(64);
        far.write_all(b"INFO").await.unwrap();
        assert_eq!(near.read_with(<[u8]>::to_vec).await.unwrap(), b"INFO");
        drop(far);
        assert_eq!(near.read_with(<[u8]>::len).await.unwrap(), 0);
    }

    #[tokio::test]
    async fn a_flow_read_while_another_shows_its_bytes_does_not_disturb_it() {
        use futures_util::FutureExt;
        let (mut near, mut far) = Stream::memory(64);
        let (mut other, mut other_far) = Stream::memory(64);
        far.write_all(b"outer").await.unwrap();
        other_far.write_all(b"inner").await.unwrap();
        let seen = near
            .read_with(|outer| {
                let inner = other.read_with(<[u8]>::to_vec).now_or_never().unwrap().unwrap();
                (outer.to_vec(), inner)
            })
            .await;
        assert_eq!(seen.unwrap(), (b"outer".to_vec(), b"inner".to_vec()));
    }

    #[test]
    fn a_stream_is_small_and_can_move_between_threads() {
        fn is_carrier<T: AsyncRead + AsyncWrite + Unpin + Send + 'static>() {}
        is_carrier::<Stream>();
        assert!(size_of::<Stream>() <= 80, "{}", size_of::<Stream>());
    }
}
