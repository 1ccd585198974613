//! Finds a person by an address, which often differs from the user principal name.

use serde_json::Value;

use crate::teams::machine::ObjectId;

/// The first property that any account matches decides.
const PROPERTIES: [&str; 3] = ["imAddresses", "userPrincipalName", "mail"];

pub struct Person {
    pub id: ObjectId,
    pub principal_name: String,
}

impl Person {
    /// The query for all accounts with this address. In an OData literal, a quote is doubled.
    pub(super) fn query(address: &str) -> [(&'static str, String); 2] {
        let text = address.replace('\'', "''");
        let filter = format!("imAddresses/any(a:a eq '{text}') or userPrincipalName eq '{text}' or mail eq '{text}'");
        [("$filter", filter), ("$select", format!("id,{}", PROPERTIES.join(",")))]
    }

    /// `None` also if two accounts match equally: a guess could change a stranger's status.
    pub(super) fn among(accounts: &[Value], address: &str) -> Option<Self> {
        let address = address.to_lowercase();
        let is_address = |value: &Value| value.as_str().is_some_and(|text| text.to_lowercase() == address);
        let has_address = |value: &Value| is_address(value) || value.as_array().into_iter().flatten().any(is_address);
        let matching =
            |property: &str| Vec::from_iter(accounts.iter().filter(|account| has_address(&account[property])));
        let best = PROPERTIES.into_iter().map(matching).find(|found| !found.is_empty())?;
        let [account] = best[..] else { return None };
        let principal_name = account["userPrincipalName"].as_str().unwrap_or_default().to_owned();
        Some(Self { id: ObjectId::parse(account["id"].as_str()?)?, principal_name })
    }
}
