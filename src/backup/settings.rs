//! Restores the site's settings into a site that has not been set up yet.

use crate::admin::NotDone;
use crate::clock::now_ms;
use crate::config::site::{Merged, Version};
use crate::machine::restore::{Skip, Tally};
use crate::settings::{NodeSettings, versions};
use crate::store::{Record, Records};

/// `saved`: the newest version in the backup.
pub(super) async fn restore(
    records: &Records,
    settings: Option<&NodeSettings>,
    saved: Option<Record>,
) -> Result<Tally, NotDone> {
    let mut tally = Tally::default();
    let Some(record) = saved else { return Ok(tally) };
    let (Some(saved), Some(settings)) = (versions::decode(&record), settings) else {
        tally.skip(Skip::Unreadable, &record.key);
        return Ok(tally);
    };
    let present = versions::newest(records).unwrap_or_default();
    let name = format!("version {}", saved.number);
    let number = present.number + 1;
    let comment = format!("restored {name} from a backup");
    let version = Version { number, comment, at_ms: now_ms(), is_rollback: false, ..saved };
    let Merged { version, checked, .. } = Merged::of(settings.in_use().file.clone(), version);
    // `lyncpin init` writes the first version.
    let is_set_up = present.number > 1 || present.sections.contains_key("cti");
    if present.sections == version.sections {
        tally.skip(Skip::Present, &name);
    } else if !is_set_up && checked.problems.iter().any(|problem| problem.rule == "no_key") {
        tally.skip(Skip::NoKey, &name);
    } else if !is_set_up && versions::append(records, &version).await? {
        tally.restored += 1;
    } else {
        tally.skip(Skip::Changed, &name);
    }
    Ok(tally)
}
