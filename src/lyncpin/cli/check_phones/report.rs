//! The result of `check-phones`, for people and for programs.

use std::fmt;

use lyncpin_site::phone_check::ANSWER;
use lyncpin_site::phone_check::view::{FunctionView, LinkTestView, Works};
use serde::Serialize;

#[derive(Debug, Serialize)]
pub struct Report {
    pub file: String,
    /// Every link logs in, and each phone can be used over every link of its phone system.
    pub works: bool,
    pub links: Vec<LinkTestView>,
    /// Requested phones that were not tried, because no link leads to their system.
    pub phones_unknown: Vec<String>,
}

impl Report {
    pub fn new(file: String, links: Vec<LinkTestView>, phones: &[String]) -> Self {
        let is_tried =
            |phone: &&String| links.iter().any(|link| link.phones.iter().any(|tried| tried.phone == **phone));
        let are_up = links.iter().all(|link| link.trouble.is_none());
        let phones_unknown: Vec<String> = phones.iter().filter(|phone| are_up && !is_tried(phone)).cloned().collect();
        let mut functions = links.iter().flat_map(|link| &link.phones).flat_map(|phone| &phone.functions);
        let works = are_up && phones_unknown.is_empty() && functions.all(FunctionView::is_possible);
        Self { file, works, links, phones_unknown }
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for link in &self.links {
            let system = link.system.as_deref().map(|system| format!(", system {system}")).unwrap_or_default();
            writeln!(f, "{} ({}{system})", link.link, link.address)?;
            match (&link.trouble, link.logged_in_ms) {
                (Some(problem), _) => writeln!(f, "  FAILED   log in: {problem}")?,
                (None, took) => writeln!(f, "  works    log in, in {} ms", took.unwrap_or_default())?,
            }
            for phone in &link.phones {
                writeln!(f, "  phone {}", phone.phone)?;
                for (works, label) in [(Works::Yes, "works"), (Works::Offered, "offered"), (Works::Unknown, "untried")]
                {
                    let names: Vec<&str> =
                        phone.functions.iter().filter(|one| one.works == works).map(|one| one.name.as_str()).collect();
                    if !names.is_empty() {
                        writeln!(f, "    {label:<8} {}", names.join(", "))?;
                    }
                }
                for function in phone.functions.iter().filter(|one| one.works == Works::No) {
                    let label = if function.is_needed { "FAILED" } else { "missing" };
                    let problem = function.trouble.as_ref().map(ToString::to_string).unwrap_or_default();
                    writeln!(f, "    {label:<8} {}: {problem}", function.name)?;
                }
            }
            for advice in link.advice.iter().flat_map(|advice| advice.lines()) {
                writeln!(f, "  advice   {advice}")?;
            }
        }
        for phone in &self.phones_unknown {
            writeln!(f, "phone {phone} was not tried: no link leads to its system -> name another one with --system")?;
        }
        let mut functions = self.links.iter().flat_map(|link| &link.phones).flat_map(|phone| &phone.functions);
        let lacks_answer = functions.any(|function| function.name == ANSWER && function.works == Works::No);
        let end = match (self.works, self.links.iter().any(|link| !link.phones.is_empty())) {
            (true, true) if lacks_answer => "Ready: users can see, make and end calls. Some must answer at the phone.",
            (true, true) => "Ready: users can see, make, answer and end calls.",
            (true, false) => "Every link logs in. Try a phone with --phone.",
            (false, _) => "Not ready: fix what has FAILED.",
        };
        writeln!(f, "{end}")
    }
}
