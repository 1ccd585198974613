//! `[phone_page] redirect_port`: leads a browser that was given no `https://` to the page.

use axum::Router;
use axum::http::uri::Authority;
use axum::http::{HeaderMap, StatusCode, Uri, header};
use axum::response::{IntoResponse, Redirect, Response};
use lyncpin_proto::config::{Admin, ListenAddress, PhonePage, Security};

const HTTPS_PORT: u16 = 443;

/// The listener, and its router. `None`: nothing is redirected.
pub(super) fn redirect_of(page: &PhonePage) -> Option<(Admin, Router)> {
    let ListenAddress { host, port: page_port, .. } = page.secure_listener()?.clone();
    let listen = vec![ListenAddress { security: Security::Tcp, host, port: page.redirect_port? }];
    let app = Router::new().fallback(async move |headers: HeaderMap, uri: Uri| redirect(&headers, &uri, page_port));
    Some((Admin { listen, ..page.listeners() }, app))
}

/// Keeps the name that the browser has used. The redirect is temporary, because the page's port may change.
fn redirect(headers: &HeaderMap, uri: &Uri, page_port: u16) -> Response {
    let Some(authority) = headers.get(header::HOST).and_then(|host| Authority::try_from(host.as_bytes()).ok()) else {
        return StatusCode::BAD_REQUEST.into_response();
    };
    let port = if page_port == HTTPS_PORT { String::new() } else { format!(":{page_port}") };
    let target = uri.path_and_query().map(|target| target.as_str()).filter(|target| target.starts_with('/'));
    Redirect::temporary(&format!("https://{}{port}{}", authority.host(), target.unwrap_or("/"))).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_redirect_keeps_name_and_path_and_replaces_the_port() {
        let location = |host: &str, target: &str, port| {
            let headers = HeaderMap::from_iter([(header::HOST, host.parse().unwrap())]);
            let response = redirect(&headers, &target.parse().unwrap(), port);
            response.headers().get(header::LOCATION).map(|location| location.to_str().unwrap().to_owned())
        };
        assert_eq!(location("phone.contoso.com", "/?dial=5101", 443).unwrap(), "https://phone.contoso.com/?dial=5101");
        assert_eq!(location("[fd00::1]:80", "*", 8443).unwrap(), "https://[fd00::1]:8443/");
        assert_eq!(location("a b", "/", 443), None);
    }
}
