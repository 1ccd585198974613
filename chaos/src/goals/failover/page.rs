//! An open phone page, which connects again with the times of `src/web/phone/phone_events.js`.

use std::io;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result};
use tokio::io::AsyncBufReadExt;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use crate::goals::place::{PATIENCE, Place};
use crate::live::page::{PageWay, add_account};

const SILENCE: Duration = Duration::from_millis(2_500);
const RETRY_MS: [u64; 4] = [50, 300, 600, 1_000];

pub struct Page {
    pub extension: usize,
    /// The last state of the phone, as JSON.
    phone: watch::Receiver<String>,
}

impl Page {
    pub async fn open(place: &Place, extension: usize) -> Result<Self> {
        let mut ctl = place.pair.ctl_command(1);
        ctl.stdout(Stdio::null());
        tokio::task::spawn_blocking(move || add_account(ctl, extension)).await??;
        let authorization = place.pages[0].sign_in(extension).await.context("a person cannot sign in to the page")?;
        let (sender, phone) = watch::channel(String::new());
        let ways = place.pages.clone();
        tokio::spawn(async move {
            let mut tries = 0;
            while !sender.is_closed() {
                for way in &ways {
                    // Err: the node is lost, or does not serve this person yet.
                    let _ = follow(way, &authorization, &sender, &mut tries).await;
                    sleep(Duration::from_millis(RETRY_MS[tries.min(RETRY_MS.len() - 1)])).await;
                    tries += 1;
                }
            }
        });
        let page = Self { extension, phone };
        page.until_ringing_is(false).await?;
        Ok(page)
    }

    pub async fn until_ringing_is(&self, is_ringing: bool) -> Result<()> {
        let is_so = |phone: &String| phone.contains("\"ready\"") && phone.contains("\"incoming\"") == is_ringing;
        timeout(PATIENCE, self.phone.clone().wait_for(is_so)).await.context("a page does not show its phone")??;
        Ok(())
    }
}

async fn follow(
    way: &PageWay,
    authorization: &str,
    phone: &watch::Sender<String>,
    tries: &mut usize,
) -> io::Result<()> {
    let mut lines = timeout(SILENCE, way.send("GET /api/v1/phone/events", authorization, "")).await??.1.lines();
    while let Some(line) = timeout(SILENCE, lines.next_line()).await?? {
        if line.starts_with(": time ") {
            *tries = 0;
        } else if line.starts_with("data: ") {
            phone.send_replace(line);
        }
    }
    Ok(())
}
