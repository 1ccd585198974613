//! TLS with files that may be broken. The last good certificate stays in use, and a node that has served before
//! can start without a good one.

use std::error::Error;
use std::io;
use std::sync::Arc;

use arc_swap::ArcSwapOption;
use lyncpin_config::{LastGood, files};
use tokio::net::TcpStream;

use super::tls::Pending;
use super::{CertificateFacts, Refused, Reloaded, Secured, TlsClient, TlsEngine, TlsError, TlsFiles, TlsRefused};
use crate::clock::seconds_until;

type Make = Box<dyn Fn(TlsFiles) -> Result<Arc<dyn TlsEngine>, TlsError> + Send + Sync>;

/// An engine, and the reason why its files cannot be used.
///
/// Copies of the certificate and the authorities are kept, never of the private key. If the files are broken at
/// a start, the copies are used together with the current key. If that fails, too, every connection is refused
/// until the files are good.
pub struct KeptEngine {
    files: TlsFiles,
    make: Make,
    copies: Option<Copies>,
    engine: ArcSwapOption<InUse>,
    last_error: ArcSwapOption<String>,
}

/// The folder of the copies, and the prefix of their names.
#[derive(Clone, Debug)]
pub struct Copies {
    pub last_good: LastGood,
    pub name: &'static str,
}

/// The engine that serves new connections, and where its certificate has come from.
struct InUse {
    engine: Arc<dyn TlsEngine>,
    /// It was built from the configured files, and reloads them by itself.
    is_of_files: bool,
}

impl std::fmt::Debug for KeptEngine {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("KeptEngine").field("files", &self.files).finish_non_exhaustive()
    }
}

impl KeptEngine {
    /// `make` builds an engine from files. Err: the files are broken, and this node has never started with good
    /// ones.
    pub fn new(
        files: TlsFiles,
        copies: Option<Copies>,
        make: impl Fn(TlsFiles) -> Result<Arc<dyn TlsEngine>, TlsError> + Send + Sync + 'static,
    ) -> Result<Self, TlsError> {
        let made = make(files.clone());
        let make = Box::new(make);
        let kept = Self { files, make, copies, engine: ArcSwapOption::empty(), last_error: ArcSwapOption::empty() };
        match (made, &kept.copies) {
            (Ok(engine), _) => kept.install(engine),
            (Err(error), Some(copies)) if copies.last_good.has_started() => {
                let copied = TlsFiles {
                    certificate: copies.path("certificate"),
                    key: kept.files.key.clone(),
                    authorities: copies.path("authorities"),
                };
                // Err: there are no copies, or they do not match the key.
                let engine = (kept.make)(copied).ok();
                kept.engine.store(engine.map(|engine| Arc::new(InUse { engine, is_of_files: false })));
                kept.last_error.store(Some(Arc::new(chain(&error))));
            }
            (Err(error), _) => return Err(error),
        }
        Ok(kept)
    }

    fn install(&self, engine: Arc<dyn TlsEngine>) {
        self.engine.store(Some(Arc::new(InUse { engine, is_of_files: true })));
        self.copy();
    }

    fn copy(&self) {
        let Some(copies) = &self.copies else { return };
        for (description, path) in [("certificate", &self.files.certificate), ("authorities", &self.files.authorities)]
        {
            let kept = files::read(path).and_then(|bytes| copies.last_good.keep(&copies.file(description), &bytes));
            if let Err(error) = kept {
                tracing::warn!(reason = %error, what = description, "no copy can be kept for a start with broken files");
            }
        }
    }

    /// Why the current files are not in use. `None`: they are.
    pub fn failure(&self) -> Option<Arc<String>> {
        self.last_error.load_full()
    }

    /// `None`: there is no good certificate, and every connection is refused.
    pub fn facts(&self) -> Option<CertificateFacts> {
        Some(self.engine.load().as_ref()?.engine.certificate())
    }

    fn read_again(&self) -> Result<Reloaded, TlsError> {
        let in_use = self.engine.load_full();
        if let Some(in_use) = &in_use
            && in_use.is_of_files
        {
            let reloaded = in_use.engine.reload()?;
            if reloaded == Reloaded::Changed {
                self.copy();
            }
            return Ok(reloaded);
        }

        // The copies are in use, or no certificate is. An expired one is accepted only in place of none.
        let engine = (self.make)(self.files.clone())?;
        let not_after_unix_s = engine.certificate().not_after_unix_s;
        if in_use.is_some() && seconds_until(not_after_unix_s) < 0 {
            return Err(TlsError::Expired { not_after_unix_s });
        }
        self.install(engine);
        Ok(Reloaded::Changed)
    }
}

impl Copies {
    fn file(&self, description: &str) -> String {
        format!("{}-{description}.pem", self.name)
    }

    fn path(&self, description: &str) -> std::path::PathBuf {
        self.last_good.path(&self.file(description))
    }
}

impl TlsClient for KeptEngine {
    fn connect<'a>(&'a self, host: &'a str, socket: TcpStream) -> Pending<'a, io::Result<Secured>> {
        Box::pin(async move {
            match self.engine.load_full() {
                Some(in_use) => in_use.engine.connect(host, socket).await,
                None => Err(io::Error::other("our own certificate cannot be used")),
            }
        })
    }

    fn reload(&self) -> Result<Reloaded, TlsError> {
        let read = self.read_again();
        self.last_error.store(read.as_ref().err().map(|reason| Arc::new(chain(reason))));
        read
    }
}

impl TlsEngine for KeptEngine {
    fn accept(&self, socket: TcpStream) -> Pending<'_, Result<Secured, TlsRefused>> {
        Box::pin(async move {
            match self.engine.load_full() {
                Some(in_use) => in_use.engine.accept(socket).await,
                None => Err(Refused::NoCertificate.into()),
            }
        })
    }

    /// Without a good certificate: no name, and expired since 1970.
    fn certificate(&self) -> CertificateFacts {
        self.facts().unwrap_or_default()
    }
}

/// An error with its causes.
pub fn chain(error: &dyn Error) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        text = format!("{text}: {cause}");
        source = cause.source();
    }
    text
}
