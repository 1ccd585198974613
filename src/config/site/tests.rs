use std::fs;
use std::sync::Arc;

use proptest::prelude::*;
use serde_json::{Value, json};
use tempfile::TempDir;

use super::*;

fn sections(value: Value) -> Sections {
    serde_json::from_value(value).unwrap()
}

fn merged(text: &str, stored: Value) -> (Merged, TempDir) {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("node.toml"), text).unwrap();
    let file = Arc::new(ConfigFile::read(&folder.path().join("node.toml")));
    let mut version = Version { number: 1, sections: sections(stored), ..Version::default() };
    assert_eq!(version.seal_uploads(&file.settings_folder()), []);
    (Merged::of(file, version), folder)
}

fn rules(merged: &Merged) -> Vec<(&str, &str)> {
    merged.checked.diagnostics.iter().map(|diagnostic| (diagnostic.rule, diagnostic.key.as_str())).collect()
}

fn link_with(key: &str, value: Value) -> Value {
    json!({ "cti": [{ "name": "pbx", "address": "ami://127.0.0.1", "user": "lyncpin", key: value }] })
}

#[test]
fn a_section_in_the_file_counts_as_a_whole_and_a_key_of_the_machine_alone() {
    let text = "[dial_plan]\ncountry_code = \"49\"\n[sip]\nlisten = [\"tcp://127.0.0.1:1\"]\n";
    let sip = json!({ "listen": ["tcp://127.0.0.1:2"], "keepalive_s": 7 });
    let (merged, _folder) = merged(text, json!({ "dial_plan": { "outside_line": "9" }, "sip": sip }));
    let crate::Config { dial_plan, sip, .. } = merged.config();
    assert_eq!(rules(&merged), []);
    assert_eq!(merged.file.overrides(), ["dial_plan", "sip.listen"]);
    assert_eq!((dial_plan.country_code.as_deref(), &dial_plan.outside_line), (Some("49"), &None));
    assert_eq!((sip.listen[0].port, sip.keepalive_s), (1, 7));
}

#[test]
fn stored_settings_reach_no_file_and_no_variable_of_the_machine() {
    for (key, value) in [("password_file", "node.toml"), ("password_file", "stored:../x"), ("password_env", "HOME")] {
        let (merged, _folder) = merged("", link_with(key, value.into()));
        assert_eq!(rules(&merged), [("not_stored", &*format!("cti[0].{key}"))]);
        assert!(merged.config().cti[0].password().unwrap().load().is_err());
    }
}

#[test]
fn a_password_is_read_only_with_its_key_and_a_node_without_it_still_starts() {
    let text = "[node]\nstored_settings = true\n[sip]\nlisten = [\"mtls://127.0.0.1:1\"]\n";
    let (merged, _folder) = merged(text, link_with("password_file", json!({ "text": "hunter2" })));
    assert_eq!(merged.config().cti[0].password().unwrap().load().unwrap().reveal(), "hunter2");
    assert!(!serde_json::to_string(&merged.version).unwrap().contains("hunter2"));

    let folder = merged.file.settings_folder();
    folder.set_current(&merged.version).unwrap();
    fs::remove_dir_all(folder.keys_path()).unwrap();
    let started = Merged::load(&merged.file.path);
    assert_eq!((started.version.number, rules(&started)), (0, vec![("settings_copy", "node.data_dir")]));
    assert!(!started.checked.has_faults());
}

#[test]
fn differences_ignore_written_defaults_and_hide_passwords() {
    let (one, _first) = merged("[sip]\nkeepalive_s = 60\n", link_with("password_file", json!({ "text": "one" })));
    let (other, _second) = merged("", link_with("password_file", json!({ "text": "other" })));
    let expected = json!([{ "key": "cti[0].password_file", "from": "(a password)", "to": "(another one)" }]);
    assert_eq!(json!(changes(&one.shared_values(), &other.shared_values())), expected);
}

#[test]
fn lists_merge_unless_an_element_has_moved() {
    let merge = |sides: [Value; 3]| {
        let [base, ours, theirs] = sides.map(|links| sections(json!({ "cti": links })));
        three_way(&base, &ours, &theirs).map(|merged| merged["cti"].clone())
    };
    let [a, b, c] = ["a", "b", "c"].map(|name| json!({ "name": name }));
    let changed = json!({ "name": "a", "user": "x" });
    assert_eq!(merge([json!([a]), json!([changed, b]), json!([a, c])]), Ok(json!([changed, c, b])));
    assert_eq!(merge([json!([a]), json!([a, b]), json!([a, c, b])]), Ok(json!([a, c, b])));
    assert_eq!(merge([json!([a, b]), json!([changed, b]), json!([b, a])]), Err(vec!["cti".to_owned()]));
    assert_eq!(merge([json!([a, b]), json!([changed, b]), json!([b])]), Err(vec!["cti".to_owned()]));
}

proptest! {
    #[test]
    fn a_merge_keeps_both_changes_or_names_the_conflict(keys in any::<[[Option<bool>; 3]; 3]>()) {
        let table = |value: &dyn Fn([Option<bool>; 3]) -> Option<bool>| {
            let set = keys.iter().enumerate().filter_map(|(n, key)| Some((n.to_string(), value(*key)?.into())));
            sections(json!({ "sip": set.collect::<Sections>() }))
        };
        let [base, ours, theirs] = [0, 1, 2].map(|side| table(&|key| key[side]));
        let all_differ = |n: &usize| (0..3).all(|side| keys[*n][side] != keys[*n][(side + 1) % 3]);
        let conflicts: Vec<String> = (0..3).filter(all_differ).map(|n| format!("sip.{n}")).collect();
        let both = table(&|[base, ours, theirs]| if ours == base { theirs } else { ours });
        let expected = if conflicts.is_empty() { Ok(both) } else { Err(conflicts) };
        prop_assert_eq!(three_way(&base, &ours, &theirs), expected);
    }
}
