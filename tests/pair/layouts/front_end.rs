//! A front end that connects and accepts connections, as a Lync front end does. So events reach it even after
//! all connections are lost.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use lyncpin_lab::client::{FLOWS_MAX, FrontEnd, FrontEndOptions};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpSocket, TcpStream};

use super::laboratory::Tls;

trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}
impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

/// Keeps half of its connections open to this address, from its address `own`. The other half is for connections
/// that it accepts. Without `tls` it uses TCP.
pub async fn front_end(own: IpAddr, address: SocketAddr, tls: Option<Tls>) -> FrontEnd {
    start(own, address, tls, true).await
}

/// As [`front_end`], but it closes each connection that it accepts. Otherwise a node that has an event to send when its
/// connections are cut would connect, and the front end would send requests to it past the balancer.
pub async fn front_end_without_callbacks(own: IpAddr, address: SocketAddr) -> FrontEnd {
    start(own, address, None, false).await
}

async fn start(own: IpAddr, address: SocketAddr, tls: Option<Tls>, accepts: bool) -> FrontEnd {
    let listener = TcpListener::bind((own, 0)).await.unwrap();
    let listens = listener.local_addr().unwrap();
    let transport = if tls.is_some() { "TLS" } else { "TCP" };
    let route = format!("<sip:{listens};transport={transport};opaque=state:T:F:Ci.R2a1f00;lr>;tag=4E1B22C07D9A4F55");
    let options = FrontEndOptions {
        transport,
        // Its own address. If it were another one, a proxy would add the real source.
        via: Some(listens.to_string()),
        record_route: Arc::new([route]),
        repeats_on_flow_loss: true,
        ..FrontEndOptions::front_end("fe.contoso.com")
    };
    let front_end = FrontEnd::new(options);
    for _ in 0..FLOWS_MAX / 2 {
        tokio::task::spawn_local(stay_connected(front_end.clone(), own, address, tls.clone()));
    }
    let host = front_end.clone();
    tokio::task::spawn_local(async move {
        while let Ok((stream, _)) = listener.accept().await {
            // Err: too many connections, or no TLS. The other side sees its connection end.
            if accepts && let Ok(stream) = accept(stream, tls.as_ref()).await {
                let _ = host.attach(stream);
            }
        }
    });
    front_end
}

async fn accept(stream: TcpStream, tls: Option<&Tls>) -> io::Result<Box<dyn Stream>> {
    stream.set_nodelay(true)?;
    Ok(match tls {
        Some(tls) => Box::new(tls.accept(stream).await?),
        None => Box::new(stream),
    })
}

async fn connect(own: IpAddr, address: SocketAddr, tls: Option<&Tls>) -> io::Result<Box<dyn Stream>> {
    let socket = TcpSocket::new_v4()?;
    socket.bind(SocketAddr::new(own, 0))?;
    let stream = socket.connect(address).await?;
    stream.set_nodelay(true)?;
    Ok(match tls {
        Some(tls) => Box::new(tls.connect(stream).await?),
        None => Box::new(stream),
    })
}

async fn stay_connected(front_end: FrontEnd, own: IpAddr, address: SocketAddr, tls: Option<Tls>) {
    loop {
        if let Ok(stream) = connect(own, address, tls.as_ref()).await
            && let Ok(flow) = front_end.attach(stream)
        {
            while front_end.flows().contains(&flow) {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}
