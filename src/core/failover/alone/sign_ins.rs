//! Merges a record with sign-ins that both a node that was alone and the pair have changed.
//!
//! The records are merged as JSON, so members of a newer release are preserved.

use serde_json::{Map, Value};

/// Whether this is the record of the accounts, or that of a person of the phone page.
pub fn has_sign_ins(key: &str) -> bool {
    key.starts_with("site/accounts/") || key.starts_with("site/phones/")
}

/// `stored` with the changes from `base` to `local`. Sign-ins, tokens and missed calls are merged one by one, and one
/// that either side has removed stays removed. If both have changed another value, the pair's stays.
pub fn merge_sign_ins(base: &Value, local: &Value, stored: &Value) -> Value {
    // If the address has another holder now, only removals apply.
    let is_same_person = [base, local].iter().any(|side| {
        side["holders"] == stored["holders"] && (side["person"] == stored["person"] || stored["person"].is_null())
    });
    let mut merged = merge_members(base, local, stored, is_same_person);
    // A new password ends the sign-ins of its account, also those that the pair has not seen.
    let is_current = |sign_in: &Value| {
        let name = &sign_in["name"];
        find(&stored["sign_ins"], "id", &sign_in["id"]).is_some()
            || !sign_in["domain"].is_null()
            || password(local, name) == password(stored, name)
    };
    if let Some(Value::Array(sign_ins)) = merged.get_mut("sign_ins") {
        sign_ins.retain(is_current);
    }
    merged
}

/// Moves the times of the sign-ins that `base` does not have.
pub fn move_new_sign_ins(base: &Value, local: &mut Value, by_ms: i64) {
    let Some(Value::Array(sign_ins)) = local.get_mut("sign_ins") else { return };
    for sign_in in sign_ins.iter_mut().filter(|sign_in| find(&base["sign_ins"], "id", &sign_in["id"]).is_none()) {
        for name in ["began_ms", "used_ms"] {
            if let Some(ms) = sign_in[name].as_u64() {
                sign_in[name] = ms.saturating_add_signed(by_ms).into();
            }
        }
    }
}

fn password<'a>(record: &'a Value, name: &Value) -> Option<&'a Value> {
    find(&record["accounts"], "name", name).map(|account| &account["password"])
}

/// A missing list is an empty one.
fn elements(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

fn find<'a>(list: &'a Value, member: &str, wanted: &Value) -> Option<&'a Value> {
    elements(list).iter().find(|element| element[member] == *wanted)
}

/// `Null` stands for a missing member. `takes_new`: not only the removals of `local` apply.
fn merge(base: &Value, local: &Value, stored: &Value, takes_new: bool) -> Value {
    let all = [base, local, stored];
    let has_ids =
        |side: &&Value| (side.is_array() || side.is_null()) && elements(side).iter().all(|one| one["id"].is_string());
    if local == base {
        stored.clone()
    } else if stored == base && takes_new {
        local.clone()
    } else if all.iter().all(has_ids) {
        merge_lists(base, local, stored, takes_new)
    } else if all.into_iter().any(has_list) {
        merge_members(base, local, stored, takes_new)
    } else {
        stored.clone()
    }
}

/// Whether this is an object around a list with ids. Any other one, such as a chosen phone, is taken as a whole.
fn has_list(object: &Value) -> bool {
    let is_list = |member: &Value| elements(member).first().is_some_and(|first| first["id"].is_string());
    object.as_object().is_some_and(|members| members.values().any(is_list))
}

fn merge_members(base: &Value, local: &Value, stored: &Value, takes_new: bool) -> Value {
    let names = [local, stored].into_iter().filter_map(Value::as_object).flat_map(Map::keys);
    let members = names.map(|name| (name.clone(), merge(&base[name], &local[name], &stored[name], takes_new)));
    Value::Object(members.filter(|(_, value)| !value.is_null()).collect())
}

fn merge_lists(base: &Value, local: &Value, stored: &Value, takes_new: bool) -> Value {
    let is_new = |one: &&Value| [base, stored].iter().all(|side| find(side, "id", &one["id"]).is_none());
    let new = elements(local).iter().filter(|one| takes_new && is_new(one)).cloned();
    let kept =
        elements(stored).iter().filter_map(|one| match (find(base, "id", &one["id"]), find(local, "id", &one["id"])) {
            (Some(_), None) => None,
            (Some(before), Some(changed)) if takes_new && before == one => Some(changed.clone()),
            _ => Some(one.clone()),
        });
    new.chain(kept).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn book(password: &str, ids: &[&str]) -> Value {
        let sign_ins: Vec<Value> = ids.iter().map(|id| json!({ "id": id, "name": "grace" })).collect();
        json!({ "accounts": [{ "name": "grace", "password": password }], "sign_ins": sign_ins })
    }

    #[test]
    fn a_sign_out_of_either_side_stays_and_so_does_a_sign_in() {
        let base = book("p", &["a", "b", "c"]);
        let local = book("p", &["b", "c", "alone"]);
        let merged = merge_sign_ins(&base, &local, &book("p", &["a", "c", "pair"]));
        assert_eq!(merged, book("p", &["alone", "c", "pair"]));
        assert_eq!(merge_sign_ins(&base, &local, &merged), merged, "a commit with an unknown result is repeated");
        assert_eq!(merge_sign_ins(&base, &local, &book("new", &[])), book("new", &[]));
    }

    #[test]
    fn a_person_keeps_the_changes_of_both_sides_unless_the_address_has_changed_hands() {
        let base =
            json!({ "sign_ins": [{ "id": "a" }], "tokens": { "all": [{ "id": "t" }] }, "chosen": { "device": "1" } });
        let local = json!({ "favourites": ["5101"], "chosen": { "device": "2", "system": "x" } });
        let mut stored = base.clone();
        stored["sign_ins"] = json!([{ "id": "a", "used_ms": 1 }, { "id": "b" }]);
        stored["tokens"]["all"] = json!([{ "id": "t" }, { "id": "u" }]);
        stored["chosen"]["device"] = "3".into();
        let mut expected =
            json!({ "sign_ins": [{ "id": "b" }], "tokens": { "all": [{ "id": "u" }] }, "chosen": { "device": "3" } });
        expected["favourites"] = json!(["5101"]);
        assert_eq!(merge_sign_ins(&base, &local, &stored), expected);

        stored["holders"] = json!({ "domain": "another" });
        let merged = merge_sign_ins(&base, &local, &stored);
        assert_eq!((&merged["favourites"], &merged["sign_ins"]), (&Value::Null, &expected["sign_ins"]));
    }

    #[test]
    fn only_the_sign_ins_of_the_time_alone_move() {
        let record =
            |ms| json!({ "sign_ins": [{ "id": "a", "used_ms": 9 }, { "id": "b", "began_ms": ms, "used_ms": ms }] });
        let mut local = record(9);
        move_new_sign_ins(&json!({ "sign_ins": [{ "id": "a" }] }), &mut local, -5);
        assert_eq!(local, record(4));
    }
}
