//! A node that starts with broken certificate files.

use lyncpin_config::{Config, LastGood};

use super::certificates::*;
use super::*;

fn copies(folder: &tempfile::TempDir) -> Option<Copies> {
    let mut config = Config::default();
    config.node.data_dir = folder.path().join("data");
    Some(Copies { last_good: LastGood::of(&config), name: "sip" })
}

fn begin(options: &TlsOptions, copies: Option<Copies>) -> Result<Arc<KeptEngine>, TlsError> {
    let (files, options) = (options.files.clone(), options.clone());
    let make = move |files| -> Result<Arc<dyn TlsEngine>, TlsError> {
        Ok(Arc::new(RustlsEngine::new(TlsOptions { files, ..options.clone() })?))
    };
    KeptEngine::new(files, copies, make).map(Arc::new)
}

#[tokio::test]
async fn the_last_good_certificate_serves_with_the_key_as_it_is() {
    let (authority, folder) = (Authority::new("contoso"), tempfile::tempdir().unwrap());
    let (files, options) = gateway(&authority);
    let good: Vec<(&str, String)> = ["certificate.pem", "key.pem", "authorities.pem"]
        .map(|name| (name, std::fs::read_to_string(files.path(name)).unwrap()))
        .to_vec();
    let engine = begin(&options, copies(&folder)).unwrap();
    assert!(engine.failure().is_none());
    files.write("certificate.pem", "");
    assert!(matches!(begin(&options, copies(&folder)), Err(TlsError::NoCertificate { .. })), "it has never served");
    copies(&folder).unwrap().last_good.serves().unwrap();

    let connector = front_end(&authority);
    // A renewal that is half done, and an empty file.
    let other = authority.issue(&Wanted::named("localhost")).0;
    for (name, text) in [("certificate.pem", other.as_str()), ("authorities.pem", "")] {
        files.write(name, text);
        let engine = begin(&options, copies(&folder)).unwrap();
        assert!(engine.failure().is_some_and(|why| !why.is_empty()), "{name}");
        let echo = echo(ListenOptions::default(), Some(engine.clone())).await;
        assert_alive(echo.address, &connector, true).await.unwrap();
        assert!(engine.reload().is_err() && engine.failure().is_some(), "{name} is broken still");
        good.iter().for_each(|(name, text)| files.write(name, text));
        assert_eq!(engine.reload().unwrap(), Reloaded::Changed);
        assert!(engine.failure().is_none());
        assert_alive(echo.address, &connector, true).await.unwrap();
    }
}

#[tokio::test]
async fn without_its_key_a_listener_refuses_until_the_key_is_there() {
    let (authority, folder) = (Authority::new("contoso"), tempfile::tempdir().unwrap());
    let (files, options) = gateway(&authority);
    drop(begin(&options, copies(&folder)).unwrap());
    copies(&folder).unwrap().last_good.serves().unwrap();
    let key = std::fs::read_to_string(files.path("key.pem")).unwrap();
    let kept = std::fs::read_dir(folder.path().join("data/last-good")).unwrap();
    for file in kept.map(|entry| entry.unwrap().path()) {
        assert!(!std::fs::read_to_string(&file).unwrap().contains("PRIVATE KEY"), "{}", file.display());
    }
    std::fs::remove_file(files.path("key.pem")).unwrap();
    let engine = begin(&options, copies(&folder)).unwrap();
    assert!(engine.facts().is_none() && engine.failure().is_some_and(|why| why.contains("key.pem")));
    let echo = echo(ListenOptions::default(), Some(engine.clone())).await;
    let connector = front_end(&authority);
    assert!(connector.connect("localhost", echo.address.port(), true).await.is_err());
    echo.until_refused(Refused::NoCertificate, 1).await;
    files.write("key.pem", &key);
    assert_eq!(engine.reload().unwrap(), Reloaded::Changed);
    assert_alive(echo.address, &connector, true).await.unwrap();
}
