//! The queries with which a link follows all its phones after a restart.

use std::ops::Range;

use lyncpin_config::AstDb;

use super::*;

const PHONES: Range<u64> = 6_000..7_000;
/// The last phone that a link reads.
const LAST: &str = "6999";

/// Every 20th person has do not disturb, and a forwarding of each type.
fn has_settings(phone: u64) -> bool {
    phone % 20 == 19
}

fn site(astdb: Option<AstDb>, has_freepbx: bool) -> Site {
    let mut site = Site::new(NOW);
    if let Some(astdb) = astdb {
        site.driver.link.astdb = astdb;
    }
    for phone in PHONES {
        site.set(&format!("DEVICE_STATE(PJSIP/{phone})"), "NOT_INUSE");
        site.set(&format!("PJSIP_ENDPOINT({phone},callerid)"), &format!("\"Person {phone}\" <{phone}>"));
        let mut entries = Vec::new();
        if has_freepbx {
            site.set(&format!("PJSIP_ENDPOINT({phone},mailboxes)"), &format!("{phone}@device"));
            let of_device =
                [("user", phone.to_string()), ("default_user", phone.to_string()), ("type", "fixed".into())];
            entries.extend(of_device.map(|(key, value)| (format!("DEVICE/{phone}/{key}"), value)));
        } else {
            site.set(&format!("AST_SORCERY(res_pjsip,aor,{phone},mailboxes"), &format!("{phone}@device-"));
        }
        if has_settings(phone) {
            entries.extend(["CF", "CFB", "CFU", "DND"].map(|family| (format!("{family}/{phone}"), "5101".into())));
        }
        site.database.extend(entries);
    }
    site.actions.clear();
    site
}

fn routine(site: &mut Site, service: &Service) -> Outcome {
    let outputs = site.driver.send_routine(InvokeId(1), service, site.now).unwrap();
    let outputs = site.respond(outputs);
    let Some(Output::Received(Received::Answer { outcome, .. })) = outputs.first() else { panic!("{outputs:?}") };
    outcome.clone()
}

fn do_not_disturb(device: &str) -> Service {
    Service::GetDoNotDisturb { device: device.into() }
}

/// Starts each phone's monitor, and reads its settings. Returns the phones that have all of them on.
fn follow_all(site: &mut Site) -> Vec<u64> {
    for phone in PHONES {
        assert!(!routine(site, &monitor(&phone.to_string())).is_failure());
    }
    let has_all = |phone: &u64| {
        let is_on = routine(site, &do_not_disturb(&phone.to_string())) == Outcome::GetDoNotDisturb { on: true };
        let forwardings = routine(site, &Service::GetForwarding { device: phone.to_string() });
        matches!(forwardings, Outcome::GetForwarding { list } if is_on && list.iter().all(|item| item.on))
    };
    PHONES.filter(has_all).collect()
}

fn with_settings() -> Vec<u64> {
    PHONES.filter(|phone| has_settings(*phone)).collect()
}

fn lists(site: &Site) -> Vec<&str> {
    site.actions.iter().map(|action| action.get("Variable")).filter(|name| name.starts_with("DB_KEYS")).collect()
}

#[test]
fn a_phone_costs_five_queries_at_most_and_one_for_each_setting_that_is_on() {
    let own: AstDb = "always=CF busy=CFB no_answer=CFU do_not_disturb=dnd".parse().unwrap();
    for (astdb, has_freepbx, for_each_phone) in
        [(None, true, 5), (Some(AstDb::freepbx()), false, 4), (Some(own), false, 4)]
    {
        let mut site = site(astdb, has_freepbx);
        site.database.extend(with_settings().iter().map(|phone| (format!("dnd/{phone}"), "1".into())));
        assert_eq!(follow_all(&mut site), with_settings());
        // Before their six families are listed, 16 phones read up to nine keys in vain.
        let wanted = for_each_phone * PHONES.count() + 4 * with_settings().len() + 16 * 9 + 6;
        assert!(site.actions.len() <= wanted, "{} actions, {:?}", site.actions.len(), site.driver.link.astdb);
        let lamp = site.receive("Event: MessageWaiting\nMailbox: 6999@device\nNew: 1\n\n");
        assert_eq!(lamp.len(), 1);
    }
}

#[test]
fn after_a_restart_of_asterisk_a_monitor_needs_one_query_and_its_configuration_follows() {
    let lamp = |site: &mut Site| site.receive("Event: MessageWaiting\nMailbox: 77@sales\nNew: 1\n\n").len();
    let mut site = site(None, true);
    follow_all(&mut site);
    site.set("PJSIP_ENDPOINT(6000,mailboxes)", "77@sales");
    site.set("DEVICE_STATE(PJSIP/6001)", "INVALID");
    site.set("PJSIP_ENDPOINT(6001,callerid)", "");
    site.log_in();
    site.log_in();
    site.actions.clear();
    assert!(!routine(&mut site, &monitor("6000")).is_failure());
    assert_eq!((site.actions.len(), lamp(&mut site)), (1, 0));
    routine(&mut site, &do_not_disturb("6000"));
    assert_eq!(lamp(&mut site), 1);
    assert_eq!(routine(&mut site, &monitor("6001")), Outcome::Failed(Failure::invalid_device_id()));
}

#[test]
fn a_log_in_of_another_user_during_the_outage_is_known_when_the_monitor_starts() {
    let mut site = site(None, true);
    site.database.insert("DEVICE/6000/type".into(), "adhoc".into());
    routine(&mut site, &monitor("6000"));
    site.database.insert("DEVICE/6000/user".into(), LAST.into());
    site.log_in();
    routine(&mut site, &monitor("6000"));
    assert!(matches!(site.driver.monitors.first_event("6000"), Some(EventBody::OutOfService { .. })));
}

#[test]
fn the_lamp_and_the_features_for_a_phone_page_cost_one_query_each() {
    let mut site = site(None, true);
    routine(&mut site, &monitor(LAST));
    let (device, line) = (LAST.into(), Some(LAST.into()));
    for service in [Service::GetMessageWaitingIndicator { device }, Service::GetCstaFeatures { line }] {
        site.actions.clear();
        let outcome = routine(&mut site, &service);
        assert_eq!(site.actions.len(), 1, "{:?}", site.actions);
        assert_eq!(site.request(1, &service), [answer(1, outcome)]);
    }
}

#[test]
fn the_large_families_of_freepbx_are_not_listed() {
    let mut site = site(None, true);
    follow_all(&mut site);
    assert_eq!(lists(&site), ["DB_KEYS(DND)", "DB_KEYS(CF)", "DB_KEYS(CFB)", "DB_KEYS(CFU)"]);
}

#[test]
fn an_ordinary_day_lists_nothing() {
    let mut site = site(None, true);
    for phone in PHONES {
        site.request(1, &do_not_disturb(&phone.to_string()));
    }
    for phone in PHONES {
        site.now = site.now.after_ms(1_500);
        routine(&mut site, &do_not_disturb(&phone.to_string()));
    }
    assert_eq!(lists(&site), [""; 0]);
}

#[test]
fn a_list_that_is_cut_off_or_lacks_its_module_hides_no_setting() {
    for has_module in [true, false] {
        let mut site = site(None, true);
        site.database.extend((1_000..1_300).map(|other| (format!("DND/{other}"), "YES".into())));
        if !has_module {
            site.driver.login.missing_modules.insert(examination::Module::Database);
        }
        assert_eq!(follow_all(&mut site), with_settings());
        assert_eq!(lists(&site).len(), if has_module { 4 } else { 0 });
    }
}

#[test]
fn a_list_hides_no_later_setting() {
    const ON: Outcome = Outcome::GetDoNotDisturb { on: true };
    let signs: [fn(&mut Site); 5] = [
        |site| drop(site.receive("Event: DeviceStateChange\nDevice: Custom:DND6000\nState: BUSY\n\n")),
        |site| {
            let code = "Channel: PJSIP/6000-1\nChannelState: 4\nExten: *78\nUniqueid: 1\nLinkedid: 1\n";
            site.receive(&format!("Event: Newchannel\n{code}\nEvent: Hangup\n{code}Cause: 16\n\n"));
        },
        |site| drop(site.request(2, &Service::SetDoNotDisturb { device: "6000".into(), on: true })),
        |site| site.now = site.now.after_ms(60_000),
        |site| drop(site.log_in()),
    ];
    for (at, sign) in signs.into_iter().enumerate() {
        let mut site = site(None, true);
        follow_all(&mut site);
        site.database.insert("DND/6000".into(), "YES".into());
        assert_eq!(site.request(1, &do_not_disturb("6000")), [answer(1, ON)], "a user's request reads the key");
        assert_ne!(routine(&mut site, &do_not_disturb("6000")), ON, "the list is in use");
        sign(&mut site);
        assert_eq!(routine(&mut site, &do_not_disturb("6000")), ON, "sign {at}");
    }
}

#[test]
fn the_user_of_an_older_monitor_is_read_again() {
    let mut site = site(None, true);
    routine(&mut site, &monitor("6000"));
    site.database.extend(["user", "default_user"].map(|key| (format!("DEVICE/6000/{key}"), LAST.into())));
    site.now = site.now.after_ms(120_000);
    assert_eq!(routine(&mut site, &do_not_disturb("6000")), Outcome::GetDoNotDisturb { on: true });
}

#[test]
fn a_phone_without_an_aor_of_its_name_has_the_mailboxes_of_its_aors() {
    let mut site = Site::new(NOW);
    site.set("PJSIP_ENDPOINT(5101,aors)", "desk, mobile");
    site.set("PJSIP_AOR(mobile,mailboxes)", "77@sales");
    site.request(1, &monitor("5101"));
    assert_eq!(site.receive("Event: MessageWaiting\nMailbox: 77@sales\nNew: 1\n\n").len(), 1);
}

#[test]
fn the_phone_book_takes_a_name_from_a_monitor_that_has_just_read_it() {
    let mut site = site(None, true);
    routine(&mut site, &monitor(LAST));
    site.driver.survey.begin(NOW);
    let outputs = survey(&mut site.driver, &[(LAST, "\"Read again\" <6999>")], NOW.after_ms(5_000));
    let named = NamedPhone { device: LAST.into(), name: "Person 6999".into(), number: LAST.into() };
    assert_eq!(outputs, [Output::Phones { phones: vec![named], is_all: true }]);
}

#[test]
fn the_link_learns_of_a_call_at_a_phone_without_a_monitor() {
    let mut site = Site::new(NOW);
    site.request(1, &monitor("5101"));
    site.receive(&[event("Newchannel", "5101", "4", ""), event("Newchannel", "5102", "0", "")].concat());
    assert_eq!(site.driver.take_unmonitored_in_call(), [Arc::from("5102")]);
    assert_eq!(site.driver.take_unmonitored_in_call(), []);
}
