//! Facts about the forest and the configured groups, for `check-directory`.

use serde::Serialize;

use super::super::cause::Cause;
use super::super::forest::{Domain, domain_of};
use super::super::groups::Group;
use super::{Controller, PERSONS, Reader, State};

/// The attributes that sign-ins read beside those of users.
const OF_SIGN_INS: [&str; 2] = ["accountExpires", "pwdLastSet"];

#[derive(Debug, Default, Serialize)]
pub struct Survey {
    /// The DNS names of the forest's domains.
    pub domains_read: Vec<String>,
    pub domains_left_out: Vec<String>,
    pub is_global_catalog: bool,
    /// Attributes in use that the forest does not copy to its global catalogues.
    pub not_in_catalog: Vec<String>,
    pub groups: Vec<SurveyedGroup>,
}

#[derive(Debug, Serialize)]
pub struct SurveyedGroup {
    /// The key in the configuration.
    pub key: &'static str,
    pub name: String,
    /// People in it, also through other groups and their primary group. `None`: it was not found.
    pub members: Option<usize>,
    #[serde(skip)]
    pub fault: Option<Cause>,
}

impl<C: Controller> Reader<C> {
    /// Call it after a successful [`read`](Self::read).
    pub async fn survey(&mut self) -> Result<Survey, Cause> {
        let state = self.cache.as_ref().ok_or(Cause::Lost)?.state.clone();
        let mut survey = Survey { is_global_catalog: state.is_global_catalog(), ..Survey::default() };
        let mut domains = self.controller.domains().await?;
        domains.sort();
        for domain in domains {
            let list =
                if self.reads(&domain, &state) { &mut survey.domains_read } else { &mut survey.domains_left_out };
            list.push(domain.dns_name);
        }
        if survey.is_global_catalog {
            let used = [self.mapping.attributes(), OF_SIGN_INS.to_vec()].concat();
            let described = self.controller.schema(&used).await?;
            let missing = described.into_iter().filter(|attribute| !attribute.is_in_catalog);
            survey.not_in_catalog = missing.map(|attribute| attribute.name).collect();
            survey.not_in_catalog.sort();
        }
        let groups = [
            ("licensed_group", self.settings.licensed_group.clone()),
            ("viewer_group", self.settings.viewer_group.clone()),
            ("operator_group", self.settings.operator_group.clone()),
            ("administrator_group", self.settings.administrator_group.clone()),
        ];
        for (key, name) in groups.into_iter().filter_map(|(key, name)| Some((key, name?))) {
            let (members, fault) = match Group::find(&mut self.controller, &state.root, &name).await {
                Ok(group) => (Some(group.members(&mut self.controller, &state.root, PERSONS).await?.len()), None),
                Err(cause @ (Cause::NoGroup { .. } | Cause::ManyGroups { .. })) => (None, Some(cause)),
                Err(cause) => return Err(cause),
            };
            survey.groups.push(SurveyedGroup { key, name, members, fault });
        }
        Ok(survey)
    }

    /// Whether users of this domain are read.
    fn reads(&self, domain: &Domain, state: &State) -> bool {
        let base = self.base(state);
        let of_base = domain_of(&base);
        // A global catalogue continues below a domain into its child domains.
        let is_a_domain = base.to_lowercase().trim_start().starts_with("dc=");
        let is_below = base.is_empty() || (is_a_domain && domain.dns_name.ends_with(&format!(".{of_base}")));
        domain.dns_name == of_base || (state.is_global_catalog() && is_below)
    }
}
