//! Every rule of the file, and every fault.

use super::*;

fn file(profiles: &str) -> String {
    format!("<configuration>\n<profiles>\n{profiles}\n</profiles>\n</configuration>")
}

fn profile(of: &str, configurations: &str) -> String {
    let list = format!("<augmentationConfigurations>\n{configurations}\n</augmentationConfigurations>");
    format!("<profile {of}>\n{list}\n</profile>")
}

/// In both directions.
fn configuration(order: i32, conditions: &str, map: &str) -> String {
    let both = "enableIcToLyncSync=\"True\" enableLyncToIcSync=\"1\"";
    format!(
        "<augmentationConfiguration name=\"a\" order=\"{order}\" {both}>\n<conditions>{conditions}</conditions>\n\
         <presenceMap>\n{map}\n</presenceMap>\n</augmentationConfiguration>"
    )
}

fn condition(name: &str, values: &[&str]) -> String {
    let values: String = values.iter().map(|value| format!("<qualification value=\"{value}\"/>")).collect();
    format!("<condition name=\"{name}\"><qualifications>{values}</qualifications></condition>")
}

fn mapping(status: &str, shown: u32, (start, end): (u32, u32), direction: &str) -> String {
    format!(
        "<presenceMapping icStatus=\"{status}\" lyncPresenceFromIc=\"{shown}\" lyncPresenceToIcStart=\"{start}\" \
         lyncPresenceToIcEnd=\"{end}\" direction=\"{direction}\"/>"
    )
}

fn available(shown: u32) -> String {
    mapping("Available", shown, (3_000, 5_999), "TwoWay")
}

const RCC: &str = "scope=\"Global\" qualifier=\"Rcc\"";

/// One configuration for all people with Remote Call Control.
fn rcc(map: &str) -> Rules {
    good(&file(&profile(RCC, &configuration(1, "", map))))
}

#[track_caller]
fn good(text: &str) -> Rules {
    match read(text) {
        Ok((rules, diagnostics)) if diagnostics.is_empty() => rules,
        other => panic!("{other:?}"),
    }
}

/// Line and rule of each diagnostic, and whether the file is refused.
fn diagnostics(text: &str) -> (Vec<(usize, &'static str)>, bool) {
    let (diagnostics, is_refused) = match read(text) {
        Ok((_, warnings)) => (warnings, false),
        Err(diagnostics) => (diagnostics, true),
    };
    let describe = |diagnostic: lyncpin_config::Diagnostic| {
        assert!(!diagnostic.allowed.is_empty() && !diagnostic.remedy.is_empty(), "{diagnostic}");
        (diagnostic.line.expect("a line"), diagnostic.rule)
    };
    (diagnostics.into_iter().map(describe).collect(), is_refused)
}

fn alice() -> Person {
    let address = "alice@contoso.com".to_owned();
    let user = "alice".to_owned();
    Person { address, user, kind: UserType::Rcc, state: UserState::LoggedInToRcc }
}

fn status(id: &str) -> CentreStatus {
    CentreStatus { id: id.to_owned(), is_logged_in: true, ..CentreStatus::default() }
}

fn shown(rules: &Rules, person: &Person, id: &str) -> Option<u32> {
    rules.to_lync(person, &status(id)).map(|presence| presence.availability)
}

fn set<'r>(rules: &'r Rules, person: &Person, availability: u32) -> Option<&'r str> {
    rules.to_centre(person, &LyncPresence { availability, ..LyncPresence::default() })
}

#[test]
fn the_built_in_rules_have_no_warnings_and_cover_every_type() {
    assert_eq!(diagnostics(BUILT_IN), (vec![], false));
    let rules = Rules::built_in();
    for kind in [UserType::EnterpriseVoice, UserType::Rcc, UserType::ImOnly] {
        let person = Person { kind, state: UserState::LoggedInToClient, ..alice() };
        assert_eq!(shown(&rules, &person, "Available"), Some(3_500), "{kind:?}");
    }
    let call = rules.to_lync(&alice(), &CentreStatus { is_on_phone: true, ..CentreStatus::default() });
    assert_eq!(call.map(|call| (call.availability, call.token)), Some((6_500, CALL_TOKEN.to_owned())));
}

#[test]
fn a_person_without_a_profile_is_not_synchronised() {
    let rules = rcc(&available(3_500));
    let im_only = Person { kind: UserType::ImOnly, ..alice() };
    assert_eq!((rules.apply_to(&alice()), rules.apply_to(&im_only)), (true, false));
    assert_eq!((shown(&rules, &im_only, "Available"), set(&rules, &im_only, 3_500)), (None, None));
}

#[test]
fn a_custom_profile_comes_before_the_global_one() {
    let users = "<users><user Name=\"ALICE\"/><user>sip:bob@contoso.com</user></users>";
    let custom = profile("scope=\"Custom\" qualifier=\"Supervisors\"", &configuration(1, "", &available(3_001)));
    let custom = custom.replacen(">\n", &format!(">{users}\n"), 1);
    let rules = good(&file(&(profile(RCC, &configuration(1, "", &available(3_002))) + &custom)));
    let person = |user: &str| Person { user: user.into(), address: format!("{user}@contoso.com"), ..alice() };
    let of = |user: &str| shown(&rules, &person(user), "Available");
    assert_eq!([of("alice"), of("bob"), of("carol")], [Some(3_001), Some(3_001), Some(3_002)]);
}

#[test]
fn of_the_configurations_that_apply_the_lowest_order_counts() {
    let logged_out = condition("UserState", &["LoggedOut"]);
    let all = [
        configuration(20, "", &available(3_020)),
        configuration(10, &logged_out, &available(3_010)),
        configuration(-5, &condition("UserType", &["IMOnly"]), &available(3_005)),
    ];
    let rules = good(&file(&profile(RCC, &all.concat())));
    let of = |state| shown(&rules, &Person { state, ..alice() }, "Available");
    assert_eq!([of(UserState::LoggedOut), of(UserState::LoggedInToClient)], [Some(3_010), Some(3_020)]);
}

#[test]
fn of_the_same_order_the_first_one_counts_with_a_warning() {
    let two = configuration(1, "", &available(3_001)) + "\n" + &configuration(1, "", &available(3_002));
    let text = file(&profile(RCC, &two));
    assert_eq!(diagnostics(&text), (vec![(11, "order_twice")], false));
    assert_eq!(shown(&read(&text).unwrap().0, &alice(), "Available"), Some(3_001));
}

#[test]
fn all_conditions_must_hold_and_of_each_one_qualification() {
    let conditions = condition("UserState", &["LoggedInToRCC", "LoggedInToClient"])
        + &condition("UserType", &["EnterpriseVoice", "RCC"]);
    let rules = good(&file(&profile(RCC, &configuration(1, &conditions, &available(3_500)))));
    let of = |state| shown(&rules, &Person { state, ..alice() }, "Available");
    let states = [UserState::LoggedInToRcc, UserState::LoggedInToClient, UserState::LoggedOut];
    assert_eq!(states.map(of), [Some(3_500), Some(3_500), None]);
    let other_type = conditions.replace("\"RCC\"", "\"IMOnly\"");
    let rules = good(&file(&profile(RCC, &configuration(1, &other_type, &available(3_500)))));
    assert_eq!(shown(&rules, &alice(), "Available"), None);
}

#[test]
fn a_mapping_works_in_its_directions_only() {
    let map = [
        mapping("Both", 3_500, (3_000, 5_999), "TwoWay"),
        mapping("Shown", 6_500, (6_000, 8_999), "OneWayToLync"),
        mapping("Set", 9_500, (9_000, 11_999), "onewaytoic"),
        mapping("Neither", 15_500, (15_000, 17_999), "None"),
    ];
    let rules = rcc(&map.concat());
    let person = alice();
    assert_eq!(
        ["Both", "Shown", "Set", "Neither", "Unknown"].map(|id| shown(&rules, &person, id)),
        [Some(3_500), Some(6_500), None, None, None]
    );
    assert_eq!(
        [2_999, 3_000, 5_999, 6_500, 9_000, 15_500].map(|number| set(&rules, &person, number)),
        [None, Some("Both"), Some("Both"), None, Some("Set"), None]
    );
}

#[test]
fn a_configuration_can_switch_off_a_direction() {
    let one = configuration(1, "", &available(3_500));
    let to_lync = good(&file(&profile(RCC, &one.replace("Sync=\"1\"", "Sync=\"false\""))));
    assert_eq!((shown(&to_lync, &alice(), "Available"), set(&to_lync, &alice(), 3_500)), (Some(3_500), None));
    assert!(to_lync.may_publish_for(&alice()));
    let to_centre = good(&file(&profile(RCC, &one.replace("\"True\"", "\"0\""))));
    assert_eq!((shown(&to_centre, &alice(), "Available"), set(&to_centre, &alice(), 3_500)), (None, Some("Available")));
    assert!(!to_centre.may_publish_for(&alice()));
}

#[test]
fn lync_shows_the_text_of_the_status_and_whether_calls_are_delivered() {
    let adds =
        |text: &str| good(&file(&profile(RCC, &configuration(1, "", &available(3_500)).replace("order=", text))));
    let in_queue = CentreStatus { text: "Verfügbar".into(), is_in_queue: true, ..status("Available") };
    let text = |rules: &Rules, status: &CentreStatus| rules.to_lync(&alice(), status).expect("a presence").text;
    let with = adds("addInQueueText=\"true\" order=");
    assert_eq!(text(&with, &in_queue), "Verfügbar (In Queue)");
    assert_eq!(text(&with, &CentreStatus { is_in_queue: false, ..in_queue.clone() }), "Verfügbar");
    assert_eq!(text(&adds("order="), &in_queue), "Verfügbar");
    assert_eq!(text(&with, &status("available")), "available", "without a text it is the name");
    let long = text(&with, &CentreStatus { text: "ü".repeat(100), ..in_queue });
    assert_eq!((long.chars().count(), long.ends_with("ü (In Queue)")), (64, true));
}

#[test]
fn a_status_is_found_as_it_is_written_and_then_in_any_case() {
    let names = ["AVAILABLE", "Available", "Früh"].into_iter().zip(3_001..);
    let map: String = names.map(|(name, shown)| mapping(name, shown, (0, 0), "OneWayToLync")).collect();
    let (rules, _) = read(&file(&profile(RCC, &configuration(1, "", &map)))).unwrap();
    let found = ["Available", "available", "FRÜH"].map(|id| shown(&rules, &alice(), id));
    assert_eq!(found, [Some(3_002), Some(3_001), Some(3_003)]);
}

#[test]
fn lyncs_view_of_a_controlled_phone_changes_no_status() {
    let rules = rcc(&mapping("In a Meeting", 6_500, (6_000, 8_999), "TwoWay"));
    let call = LyncPresence { availability: 6_500, text: String::new(), token: CALL_TOKEN.into() };
    assert_eq!(rules.to_centre(&alice(), &call), None);
    let elsewhere = Person { state: UserState::LoggedInToClient, ..alice() };
    assert_eq!(rules.to_centre(&elsewhere, &call), Some("In a Meeting"), "they telephone with Lync");
}

#[test]
fn values_may_be_child_elements() {
    let text = "<profiles><profile><scope>global</scope><qualifier>RCC</qualifier><augmentationConfigurations>\
        <augmentationConfiguration><name>a</name><order>1</order><enableIcToLyncSync>true</enableIcToLyncSync>\
        <enableLyncToIcSync>false</enableLyncToIcSync><conditions/><presenceMap><presenceMapping>\
        <icStatus>Do &amp; Die</icStatus><lyncPresenceFromIc>9500</lyncPresenceFromIc><direction>OneWayToLync</direction>\
        </presenceMapping></presenceMap></augmentationConfiguration></augmentationConfigurations></profile></profiles>";
    assert_eq!(shown(&good(text), &alice(), "Do & Die"), Some(9_500));
    let declared = format!("\u{feff}<?xml version=\"1.0\" encoding=\"utf-16\"?>\r\n{text}");
    assert_eq!(shown(&good(&declared), &alice(), "Do & Die"), Some(9_500), "its text is decoded already");
}

#[test]
fn overlapping_ranges_get_a_warning_and_the_first_one_counts() {
    let map = [
        mapping("Away from desk", 15_500, (15_000, 17_999), "TwoWay"),
        mapping("At Lunch", 15_500, (15_000, 17_999), "TwoWay"),
        mapping("On Holiday", 15_500, (15_000, 17_999), "OneWayToLync"),
    ];
    let text = file(&profile(RCC, &configuration(1, "", &map.join("\n"))));
    assert_eq!(diagnostics(&text), (vec![(9, "overlap")], false));
    assert_eq!(set(&read(&text).unwrap().0, &alice(), 15_500), Some("Away from desk"));
}

#[test]
fn a_presence_that_maps_to_another_status_gets_a_warning() {
    let map = [mapping("Busy", 3_500, (6_000, 8_999), "TwoWay"), mapping("busy", 6_500, (0, 0), "OneWayToLync")];
    let text = file(&profile(RCC, &configuration(1, "", &map.join("\n"))));
    assert_eq!(diagnostics(&text), (vec![(8, "ping_pong"), (9, "status_twice")], false));
}

#[test]
fn every_fault_is_reported_with_its_line_and_refuses_the_file() {
    let map = [
        mapping("a", 3_500, (5_999, 3_000), "TwoWay"),
        mapping("b", 70_000, (1, 2), "OneWayToLync"),
        "<presenceMapping icStatus=\"c\" direction=\"TwoWay\"/>".to_owned(),
        "<presenceMapping lyncPresenceFromIc=\"1\" direction=\"Sideways\"/>".to_owned(),
    ];
    let text = file(&profile(RCC, &configuration(1, "", &map.join("\n"))));
    let missing = [(10, "missing"); 3];
    let expected = [&[(8, "range"), (9, "form")], &missing[..], &[(11, "missing"), (11, "form")]].concat();
    assert_eq!(diagnostics(&text), (expected, true));

    let with = |from: &str, to: &str| {
        let one = configuration(1, &condition("UserState", &["LoggedOut"]), &available(3_500));
        diagnostics(&file(&profile(RCC, &one)).replacen(from, to, 1))
    };
    for (from, to, line, rule) in [
        ("\"Global\"", "\"User\"", 3, "form"),
        ("\"Rcc\"", "\"Phone\"", 3, "form"),
        ("order=\"1\"", "order=\"first\"", 5, "form"),
        ("order=\"1\"", "", 5, "missing"),
        ("\"True\"", "\"yes\"", 5, "form"),
        ("\"UserState\"", "\"Weather\"", 6, "form"),
        ("\"LoggedOut\"", "\"Asleep\"", 6, "form"),
        ("<qualification value=\"LoggedOut\"/>", "", 6, "missing"),
        ("</presenceMap>", "", 10, "syntax"),
        ("<profiles>", "<!DOCTYPE a><profiles>", 2, "syntax"),
    ] {
        assert_eq!(with(from, to), (vec![(line, rule)], true), "{from} → {to}");
    }
    assert_eq!(diagnostics("<configuration/>"), (vec![(1, "missing")], true));
}

#[test]
fn a_person_or_type_with_two_profiles_refuses_the_file() {
    let custom = |user: &str| {
        let of = "scope=\"Custom\" qualifier=\"x\"";
        profile(of, &configuration(1, "", "")).replacen(">\n", &format!("><users><user>{user}</user></users>\n"), 1)
    };
    let twice = file(&(custom("alice") + "\n" + &custom("Alice")));
    assert_eq!(diagnostics(&twice), (vec![(13, "profile_twice")], true));
    let global = profile(RCC, &configuration(1, "", ""));
    assert_eq!(diagnostics(&file(&(global.clone() + "\n" + &global))), (vec![(13, "profile_twice")], true));
}

#[test]
fn a_misspelt_element_is_a_warning() {
    let text = file(&profile(RCC, &configuration(1, "", "<presenceMaping/>")));
    assert_eq!(diagnostics(&text), (vec![(8, "unknown_element")], false));
    let without_users = profile("scope=\"Custom\" qualifier=\"x\"", &configuration(1, "", ""));
    assert_eq!(diagnostics(&file(&without_users)), (vec![(3, "no_users")], false));
}

#[test]
fn names_are_read_without_regard_to_case() {
    let one = configuration(1, &condition("UserState", &["LoggedOut"]), &available(3_500));
    let text = file(&profile(RCC, &one.replace("order=", "addInQueueText=\"true\" order=")));
    assert_eq!(good(&text.to_uppercase().replace("AVAILABLE", "Available")), good(&text));
    let as_text = text.replace("<qualification value=\"LoggedOut\"/>", "<qualification>LoggedOut</qualification>");
    assert_eq!(good(&as_text), good(&text));
}

#[test]
fn every_unknown_attribute_is_a_warning() {
    let one = configuration(1, &condition("UserState", &["LoggedOut"]), &available(3_500));
    let text = file(&profile(RCC, &one));
    for (before, line) in [("scope=", 3), ("order=", 5), ("value=", 6), ("icStatus=", 8)] {
        let text = text.replace(before, &format!("colour=\"red\" {before}"));
        assert_eq!(diagnostics(&text), (vec![(line, "unknown_attribute")], false), "{before}");
    }
}
