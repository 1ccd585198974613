//! Opens the byte stream of a link. The caller provides it, so TLS and in-memory streams need no code here.

use std::future::Future;
use std::io;
use std::pin::Pin;

use tokio::io::{AsyncRead, AsyncWrite};

use super::CtiAddress;

/// A connection in both directions.
pub trait ByteStream: AsyncRead + AsyncWrite + Unpin + Send {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send> ByteStream for T {}

pub type BoxedStream = Box<dyn ByteStream>;

/// A connection being made.
pub type Connecting = Pin<Box<dyn Future<Output = io::Result<BoxedStream>> + Send>>;

/// Opens one connection for each call. The link applies the time-out, so a dropped future must release everything.
pub trait Connector: Send + Sync {
    fn connect(&self, address: &CtiAddress) -> Connecting;

    /// Lets a connector that logs users in by itself try their refused passwords again.
    fn forget_refusals(&self) {}
}

impl<F: Fn(&CtiAddress) -> Connecting + Send + Sync> Connector for F {
    fn connect(&self, address: &CtiAddress) -> Connecting {
        self(address)
    }
}
