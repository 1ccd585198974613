//! The listeners of the phone page, on a thread of their own: thousands of pages must not delay administrators.

use axum::Router;
use tokio::sync::oneshot;
use tracing::{error, info};

use super::{PhoneState, routes};
use crate::admin::page;
use crate::admin::server::{AdminServer, RELOAD_EVERY, StartError, bind, engine, serve};
use crate::config::{LastGood, PhonePage};
use crate::transport::{Listener, TlsError};

impl AdminServer {
    /// Returns when every listener is bound. Does nothing if none is configured.
    pub async fn serve_phone_page(&mut self, config: &PhonePage, copies: Option<LastGood>) -> Result<(), StartError> {
        if !config.is_on() {
            return Ok(());
        }
        let config = config.listeners();
        let reloaded = |outcome: Result<(), TlsError>| match outcome {
            Ok(()) => info!("the certificate of the phone page was reloaded"),
            Err(why) => error!("the new certificate of the phone page is rejected, the old one stays in use: {why}"),
        };
        let certificate = engine(&config, copies, "phone_page")?;
        let app = Router::new().merge(page::phone_routes()).merge(routes(PhoneState::new(self.slot.clone())));
        let closed = self.closing.subscribe();
        let (reply, receiver) = oneshot::channel();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(StartError::Thread)?;
        let serving = move || {
            runtime.block_on(async move {
                let listeners = match bind(&config, certificate.as_ref()).await {
                    Ok(listeners) => listeners,
                    Err(error) => {
                        // Err: the caller no longer waits.
                        let _ = reply.send(Err(error));
                        return;
                    }
                };
                let _ = reply.send(Ok(listeners.iter().map(Listener::address).collect()));
                // Ends with the runtime.
                certificate.map(|engine| tokio::spawn(crate::transport::watch(engine, RELOAD_EVERY, reloaded)));
                let all = listeners.into_iter().map(|listener| serve(listener, app.clone(), closed.clone()));
                futures_util::future::join_all(all).await;
            });
        };
        // Not joined: it ends with its connections.
        std::thread::Builder::new().name("phone-page".into()).spawn(serving).map_err(StartError::Thread)?;
        self.phone_addresses =
            receiver.await.map_err(|_| StartError::Thread(std::io::ErrorKind::BrokenPipe.into()))??;
        Ok(())
    }
}
