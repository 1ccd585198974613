//! Why accounts with remote call control are no users, in a form that fits on a page and into one record.

use std::collections::BTreeMap;

pub use crate::view::LeftOutAccounts;

use super::LeftOut;

/// Reasons in one list. Faults of single lines can make very many.
const REASONS_MAX: usize = 20;
/// Accounts that are named for each reason.
const NAMED_MAX: usize = 250;

/// The reason with most accounts comes first.
pub fn by_reason<'a>(left_out: impl IntoIterator<Item = &'a LeftOut>) -> Vec<LeftOutAccounts> {
    let mut reasons: BTreeMap<(String, String), Vec<&str>> = BTreeMap::new();
    for account in left_out {
        reasons.entry((account.why.to_string(), account.why.remedy())).or_default().push(&account.user);
    }
    let mut reasons: Vec<_> = reasons.into_iter().collect();
    reasons.sort_by_key(|(_, users)| std::cmp::Reverse(users.len()));
    if reasons.len() > REASONS_MAX {
        let others = reasons.split_off(REASONS_MAX - 1).into_iter().flat_map(|(_, users)| users).collect();
        let remedy = "`lyncpin check-directory --all` shows the reason of each account";
        reasons.push((("there are other faults".to_owned(), remedy.to_owned()), others));
    }
    let listed = |((reason, remedy), mut users): ((String, String), Vec<&str>)| {
        users.sort_unstable();
        let named = users.iter().take(NAMED_MAX).map(|user| (*user).to_owned()).collect();
        LeftOutAccounts { why: reason, remedy, accounts: users.len(), named }
    };
    reasons.into_iter().map(listed).collect()
}

#[cfg(test)]
mod tests {
    use super::super::WhyLeftOut;
    use super::*;

    fn account(user: usize, reason: WhyLeftOut) -> LeftOut {
        LeftOut { user: format!("sip:user{user:03}@contoso.com"), why: reason }
    }

    #[test]
    fn the_most_frequent_reason_comes_first_and_names_its_first_accounts() {
        let disabled = [account(901, WhyLeftOut::AccountDisabled)];
        let without_line = (0..300).rev().map(|user| account(user, WhyLeftOut::NoLine));
        let all: Vec<LeftOut> = disabled.into_iter().chain(without_line).collect();
        let [no_line, disabled] = by_reason(&all).try_into().expect("two reasons");
        assert_eq!((no_line.accounts, no_line.named.len(), no_line.why.as_str()), (300, 250, "there is no Line URI"));
        assert_eq!(no_line.named[..2], ["sip:user000@contoso.com", "sip:user001@contoso.com"]);
        assert_eq!((disabled.accounts, disabled.named), (1, vec!["sip:user901@contoso.com".to_owned()]));
    }

    #[test]
    fn many_different_faults_are_counted_together() {
        let attribute = |user: usize| account(user, WhyLeftOut::NoDevice { attribute: format!("phone{user}") });
        let all: Vec<LeftOut> = (0..100).map(attribute).collect();
        let reasons = by_reason(&all);
        assert_eq!((reasons.len(), reasons.iter().map(|reason| reason.accounts).sum::<usize>()), (20, 100));
        assert_eq!((reasons[19].why.as_str(), reasons[19].accounts), ("there are other faults", 81));
    }
}
