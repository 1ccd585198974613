//! A client that is not allowed to sign in.

use std::net::SocketAddr;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// An unknown user tries to sign in, with markup in the User-Agent header.
pub async fn intrude(node: SocketAddr) {
    let body = "<?xml version=\"1.0\"?><RequestSystemStatus xmlns=\"http://www.ecma-international.org/standards/ecma-323/csta/ed3\">\
                <extensions><privateData><private><lcs:line xmlns:lcs=\"http://schemas.microsoft.com/Lcs/2005/04/RCCExtension\">\
                tel:+14255559999;ext=9999</lcs:line></private></privateData></extensions></RequestSystemStatus>";
    let invite = format!(
        "INVITE sip:rccgw@localhost SIP/2.0\r\nVia: SIP/2.0/TCP 127.0.0.1;branch=z9hG4bKmallory\r\nMax-Forwards: 70\r\n\
         From: <sip:mallory@contoso.com>;tag=m;epid=99\r\nTo: <sip:rccgw@localhost>\r\nCall-ID: mallory\r\n\
         CSeq: 1 INVITE\r\nUser-Agent: <img src=x onerror=\"window.hit=1\">\r\nContact: <sip:127.0.0.1:5060;transport=tcp>\r\n\
         Content-Type: application/csta+xml\r\nContent-Length: {}\r\n\r\n{body}",
        body.len()
    );
    let mut stream = TcpStream::connect(node).await.unwrap();
    stream.write_all(invite.as_bytes()).await.unwrap();
    let mut answer = vec![0; 4096];
    let mut read = 0;
    while !String::from_utf8_lossy(&answer[..read]).contains("SIP/2.0 40") {
        let more = stream.read(&mut answer[read..]).await.unwrap();
        assert!(more > 0, "{}", String::from_utf8_lossy(&answer[..read]));
        read += more;
    }
}
