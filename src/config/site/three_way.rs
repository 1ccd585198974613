//! Merges the changes of two administrators who started from the same version.

use std::collections::BTreeSet;

use serde_json::Value;

use super::sections::Sections;

/// `theirs` with the changes from `base` to `ours`. `Err`: the keys that both have changed differently.
///
/// Merging the same change again changes nothing, so a client may repeat a request whose answer was lost.
pub fn three_way(base: &Sections, ours: &Sections, theirs: &Sections) -> Result<Sections, Vec<String>> {
    let mut conflicts = Vec::new();
    let merged = tables("", [base, ours, theirs], &mut conflicts);
    if conflicts.is_empty() { Ok(merged) } else { Err(conflicts) }
}

fn tables(prefix: &str, sides: [&Sections; 3], conflicts: &mut Vec<String>) -> Sections {
    let names: BTreeSet<&String> = sides.iter().flat_map(|side| side.keys()).collect();
    let merge = |name: &String| {
        let value = values(&format!("{prefix}{name}"), sides.map(|side| side.get(name)), conflicts)?;
        Some((name.clone(), value))
    };
    names.into_iter().filter_map(merge).collect()
}

fn values(key: &str, [base, ours, theirs]: [Option<&Value>; 3], conflicts: &mut Vec<String>) -> Option<Value> {
    let merged = match (ours, theirs) {
        _ if ours == base || ours == theirs => return theirs.cloned(),
        _ if theirs == base => return ours.cloned(),
        (Some(Value::Object(ours)), Some(Value::Object(theirs))) => {
            let base = base.and_then(Value::as_object).cloned().unwrap_or_default();
            Some(tables(&format!("{key}."), [&base, ours, theirs], conflicts).into())
        }
        (Some(Value::Array(ours)), Some(Value::Array(theirs))) => {
            let base = base.and_then(Value::as_array).map_or(&[][..], Vec::as_slice);
            lists(key, [base, ours, theirs], conflicts).map(Value::from)
        }
        _ => None,
    };
    if merged.is_none() {
        conflicts.push(key.to_owned());
    }
    merged
}

/// Both sides may append elements, and change those that keep their name and position. `None`: one has done more.
fn lists(key: &str, sides: [&[Value]; 3], conflicts: &mut Vec<String>) -> Option<Vec<Value>> {
    let [base, ours, theirs] = sides;
    let is_same = |(one, other): (&Value, &Value)| one.get("name").unwrap_or(one) == other.get("name").unwrap_or(other);
    let (our_new, their_new) = (ours.get(base.len()..)?, theirs.get(base.len()..)?);
    if !base.iter().zip(ours).chain(base.iter().zip(theirs)).all(is_same) {
        return None;
    }
    let merged =
        (0..base.len()).filter_map(|n| values(&format!("{key}[{n}]"), sides.map(|side| side.get(n)), conflicts));
    let appended = their_new.iter().chain(our_new.iter().filter(|element| !their_new.contains(element)));
    Some(merged.chain(appended.cloned()).collect())
}
