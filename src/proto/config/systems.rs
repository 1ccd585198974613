//! The phone systems of links and users.
//!
//! The default system is that of the links without `system`. If every link has one, it is that of the first
//! link. Here it is always `None`: users, claims and records of a site with one phone system do not change when
//! the system gets a name.

use super::{Config, Cti};

impl Config {
    /// The phone system behind a link; `None`: the default one.
    pub fn system_of(&self, link: &Cti) -> Option<String> {
        self.system_named(link.system.as_deref())
    }

    /// The phone system behind the link with this name; `None`: the default one, or there is no such link.
    pub fn system_of_link(&self, name: &str) -> Option<String> {
        self.cti.iter().find(|link| link.name == name).and_then(|link| self.system_of(link))
    }

    /// The phone system that a user's entry or a link names, compared without case; `None`: the default one.
    pub fn system_named(&self, written: Option<&str>) -> Option<String> {
        let name = written.and_then(folded)?;
        let has_unnamed = self.cti.iter().any(|link| link.system.as_deref().and_then(folded).is_none());
        let first = self.cti.first().and_then(|link| link.system.as_deref().and_then(folded));
        (has_unnamed || first.as_ref() != Some(&name)).then_some(name)
    }
}

fn folded(written: &str) -> Option<String> {
    let name = written.trim().to_lowercase();
    (!name.is_empty()).then_some(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn systems(links: &[Option<&str>], written: &[Option<&str>]) -> Vec<Option<String>> {
        let cti = links.iter().map(|system| Cti { system: system.map(str::to_owned), ..Cti::default() }).collect();
        let config = Config { cti, ..Config::default() };
        written.iter().map(|written| config.system_named(*written)).collect()
    }

    #[test]
    fn a_user_without_a_system_gets_the_unnamed_links_or_the_first_ones() {
        let (office, plant) = (Some("office".to_owned()), Some("plant".to_owned()));
        let written = [None, Some(" "), Some("Office"), Some("plant ")];
        assert_eq!(systems(&[None], &written), [None, None, office.clone(), plant.clone()]);
        assert_eq!(systems(&[Some("office"), None], &written), [None, None, office, plant.clone()]);
        assert_eq!(systems(&[Some("OFFICE"), Some("plant")], &written), [None, None, None, plant]);
    }
}
