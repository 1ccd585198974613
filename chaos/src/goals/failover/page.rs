//! An open phone page of a person who is added with `lyncpin ctl`.

use std::process::Stdio;
use std::sync::Arc;

use anyhow::{Context, Result};
use tokio::task::JoinSet;

use crate::goals::place::{PATIENCE, Place};
use crate::live::page::add_account;
use crate::live::page_script::{PageScript, Seen};

pub struct Page {
    pub extension: usize,
    script: Arc<PageScript>,
    _following: JoinSet<()>,
}

impl Page {
    pub async fn open(place: &Place, extension: usize) -> Result<Self> {
        let mut ctl = place.pair.ctl_command(1);
        ctl.stdout(Stdio::null());
        tokio::task::spawn_blocking(move || add_account(ctl, extension)).await??;
        let authorization = place.pages[0].sign_in(extension).await.context("a person cannot sign in to the page")?;
        let script = Arc::new(PageScript::new(place.pages.clone(), authorization));
        let (mut following, followed) = (JoinSet::new(), script.clone());
        following.spawn(async move { followed.follow(|| ()).await });
        let page = Self { extension, script, _following: following };
        page.until_ringing_is(false).await?;
        Ok(page)
    }

    pub async fn until_ringing_is(&self, is_ringing: bool) -> Result<()> {
        let is_so = |seen: &Seen| seen.is_ready() && seen.is_ringing() == is_ringing;
        self.script.until(PATIENCE, is_so).await.map(drop).context("a page does not show its phone")
    }
}
