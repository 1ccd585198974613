//! A pair with every feature. Each of its files can hang, and its outside services never answer.

use std::fs;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::Command;

use lyncpin_lab::pair::config_of;
use lyncpin_lab::process::free_address;

use crate::support::node::write_certificates;
use crate::support::pair::Pair;

/// The files without which a node starts, from copies or without their feature.
pub const FILES: [&str; 24] = [
    "users.csv",
    "contacts.csv",
    "rules.txt",
    "attributes.txt",
    "presence.xml",
    "accounts.csv",
    "sip.pem",
    "sip.key",
    "sip-ca.pem",
    "page.pem",
    "page.key",
    "node-1.pem",
    "voters-ca.pem",
    "pbx-ca.pem",
    "services-ca.pem",
    "link.password",
    "trunk.password",
    "domain.password",
    "mail.password",
    "teams.password",
    "sign-on.password",
    "webhook.password",
    "backups",
    "data1/history",
];

pub struct Site {
    pub pair: Pair,
    folder: PathBuf,
    /// The kernel accepts its connections, and nothing reads them.
    _silent: TcpListener,
}

impl Site {
    pub async fn start(users: usize) -> Self {
        let pair = Pair::start(users).await;
        let folder = pair.folder().canonicalize().unwrap();
        let silent = TcpListener::bind("127.0.0.1:0").unwrap();
        write_files(&folder);
        for id in 1..=3 {
            pair.kill(id);
            let mut text = fs::read_to_string(config_of(&folder, id)).unwrap();
            text = text.replace("[users]\n", "[users]\ncontacts_file = 'contacts.csv'\nreload_s = 1\n");
            text += &format!("[cluster.tls]\ncert = 'node-{id}.pem'\nkey = 'node-{id}.key'\nca = 'voters-ca.pem'\n");
            if id < 3 {
                text += &features(silent.local_addr().unwrap().port());
            }
            fs::write(config_of(&folder, id), text).unwrap();
            pair.set_environment(id, vec![("LD_PRELOAD".to_owned(), folder.join("hang.so").display().to_string())]);
        }
        pair.start_again(&[1, 2, 3]).await;
        Self { pair, folder, _silent: silent }
    }

    pub fn hang(&self, files: &[&str]) {
        for file in files {
            fs::write(self.folder.join(format!("{file}.hangs")), "").unwrap();
        }
    }

    pub fn release(&self, files: &[&str]) {
        for file in files {
            fs::remove_file(self.folder.join(format!("{file}.hangs"))).unwrap();
        }
    }

    /// Waits until the first node's status names these files as unanswered.
    pub async fn until_named(&self, files: &[&str]) {
        let are_named = |alert: &serde_json::Value| {
            let message = alert["says"].as_str().unwrap().replace("/dev/stderr", "node1.log");
            alert["what"] == "file_unanswered" && files.iter().all(|file| message.contains(file))
        };
        self.pair.until_status(1, |status| status["node"]["troubles"].as_array().unwrap().iter().any(are_named)).await;
    }

    /// Waits until no machine has an alert about a file.
    pub async fn until_files_are_well(&self) {
        let alerts =
            ["file_unanswered", "file_without_copy", "users_file", "contacts_file", "presence_rules", "link_password"];
        self.pair.until_status(1, |status| !alerts.iter().any(|alert| status.to_string().contains(alert))).await;
    }
}

fn write_files(folder: &Path) {
    for (name, text) in [
        ("hang.c", include_str!("hang.c")),
        ("contacts.csv", "name,phone\nCarol,+14165550123\n"),
        ("rules.txt", "(\\d{3})\n+14255550$1\n"),
        ("attributes.txt", "Title = info\n"),
        ("presence.xml", include_str!("../../../deploy/presence.xml")),
        ("accounts.csv", "device,user,password\n5102,bob,secret\n"),
    ] {
        fs::write(folder.join(name), text).unwrap();
    }
    for name in FILES.iter().filter(|name| name.ends_with(".password")) {
        fs::write(folder.join(name), "whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIz\n").unwrap();
    }
    let arguments = "-shared -fPIC -o hang.so hang.c -ldl".split(' ');
    let output = Command::new("cc").args(arguments).current_dir(folder).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    write_certificates(folder, &["--fqdn", "rccgw.contoso.com"]);
    for (from, to) in [
        ("sip.pem", "page.pem"),
        ("sip.key", "page.key"),
        ("sip-ca.pem", "pbx-ca.pem"),
        ("sip-ca.pem", "services-ca.pem"),
    ] {
        fs::copy(folder.join(from), folder.join(to)).unwrap();
    }
}

/// `port`: that of all outside services.
fn features(port: u16) -> String {
    let template = include_str!("features.toml").replace("\"SILENT\"", "SILENT").replace("SILENT", &port.to_string());
    let free = || free_address().unwrap().to_string();
    template.replace("PAGE", &free()).replace("TRUNK", &free())
}
