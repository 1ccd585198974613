use std::fs;
use std::path::Path;

use proptest::prelude::*;

use super::*;

const SCHEMES: [&str; 4] = ["ami", "icws", "csta", "dmcc"];

fn recorder(scheme: &'static str) -> Recorder {
    Recorder { scheme, ..Recorder::new(&Cti::default()) }
}

/// A message with one field.
fn message(scheme: &str, field: &str, value: &str) -> Vec<u8> {
    match scheme {
        "ami" => format!("Event: Newstate\r\n{field}: {value}\r\n\r\n").into(),
        "icws" => format!("{}\n", serde_json::json!({ "came": { field: [value] } })).into(),
        _ => {
            let xml = format!(
                "<E {field}='{value}'><v:{field}>{value}</v:{field}><{field}><![CDATA[{value}]]></{field}></E>"
            );
            frame::encode(1, xml.as_bytes()).unwrap()
        }
    }
}

#[test]
fn substitutes_are_stable_and_keep_the_form() {
    let xml = r#"<a typeOfNumber="other">N&lt;+4930555012&gt;Zoë Call&#xdf;</a><b>030555012 Zoë T43#1:CM1::0</b><cause>busy</cause>"#;
    let kept = r#"<a typeOfNumber="other">N&lt;+6060006001&gt;word1 word2&#95;</a><b>060006001 word1 T61#6:word3::0</b><cause>busy</cause>"#;
    assert_eq!(Substitutes::default().in_xml(xml), kept);
}

#[test]
fn the_code_of_lyncs_diagnostics_stays() {
    let replaced = Substitutes::default().in_headers("ms-diagnostics: 1003;user=\"anna\"");
    assert_eq!(replaced, "ms-diagnostics: 1003;user=\"word1\"");
}

#[test]
fn a_bracket_in_cdata_or_a_comment_begins_no_tag() {
    let replaced = Substitutes::default().in_xml("<a><![CDATA[<sip:anna@example>]]></a><!-- <anna> --><b/>");
    assert_eq!(replaced, "<a><![CDATA[<sip:word1@word2>]]></a><!-- <word1> --><b/>");
}

#[test]
fn passwords_and_keys_leave_no_trace() {
    for scheme in SCHEMES {
        for field in ["password", "Secret", "Digit", "charactersToSend", "dtmfDigits", "digitGeneratedList"] {
            let [one, other] = ["7", "*#0 is the!"]
                .map(|value| recorder(scheme).record(0, Kind::ToPbx, &message(scheme, field, value)));
            assert_eq!(one, other);
        }
    }
}

/// A recording of a site fails here until the driver reads all of it. `LYNCPIN_RECORD=1` then writes what it reads to a file
/// beside it; review that file.
#[test]
fn each_recording_is_read_as_before() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/samples/recordings");
    let files = fs::read_dir(folder).unwrap().map(|file| file.unwrap().path());
    let recordings = Vec::from_iter(files.filter(|file| file.extension().is_some_and(|kind| kind == "jsonl")));
    assert!(!recordings.is_empty());
    for file in recordings {
        let Replayed { read, unreadable } = replay(&fs::read_to_string(&file).unwrap()).unwrap();
        assert!(unreadable.is_empty() && !read.is_empty(), "{}: {unreadable:#?}", file.display());
        if std::env::var_os("LYNCPIN_RECORD").is_some() {
            fs::write(file.with_extension("txt"), read.join("\n") + "\n").unwrap();
        }
        if let Ok(expected) = fs::read_to_string(file.with_extension("txt")) {
            assert_eq!(read, Vec::from_iter(expected.lines()), "{}", file.display());
        }
    }
}

proptest! {
    #[test]
    fn an_unknown_field_keeps_no_name_or_number_however_it_is_split(
        scheme in prop::sample::select(&SCHEMES[..]),
        name in "Q[a-zäß田]{2,9}",
        number in "[1-4]{4,12}",
        piece_bytes in 1..80_usize,
    ) {
        let (mut recorder, bytes) = (recorder(scheme), message(scheme, "vendorData", &format!("{name} <{number}>")));
        let entries = Vec::from_iter(bytes.chunks(piece_bytes).flat_map(|piece| recorder.record(0, Kind::FromPbx, piece)));
        prop_assert!(matches!(&entries[..], [Entry { text, .. }] if !text.contains(&name) && !text.contains(&number)), "{entries:?}");
    }

    #[test]
    fn any_text_is_recorded_and_replayed(scheme in prop::sample::select(&SCHEMES[..]), text in "([<>/='\"&#;: a0Tä{}]|\r\n|\\PC){0,60}") {
        let mut recorder = recorder(scheme);
        let mut entries = vec![recorder.first_entry()];
        entries.extend(recorder.record(1, Kind::FromClient, text.as_bytes()));
        for bytes in [frame::encode(frame::EVENT_ID, text.as_bytes()).unwrap(), message(scheme, &text, &text)] {
            entries.extend(recorder.record(2, Kind::FromPbx, &bytes));
        }
        let file = String::from_iter(entries.iter().map(|entry| serde_json::to_string(entry).unwrap() + "\n"));
        prop_assert!(replay(&file).is_ok() && replay(&text).is_err());
    }
}
