use proptest::prelude::*;
use proptest::sample::select;

use super::*;
use crate::numbers::dial_plan::tests::{MUNICH, plan};

/// The URI without its scheme, and then the PIN.
fn read(text: &str) -> Result<String, ReadError> {
    let WrittenNumber { tel, text, pin, .. } = WrittenNumber::read(text)?;
    assert_eq!(Tel::parse(&text).as_ref(), Ok(&tel), "a session reads the same number");
    Ok(format!("{}{}", tel.shown().trim_start_matches("tel:"), pin.as_ref().map_or("", Pin::as_str)))
}

/// Reports all texts with another result.
fn all_give(expected: Result<&str, ReadError>, texts: &[&str]) {
    let results = texts.iter().map(|text| (text, read(text)));
    let others: Vec<_> = results.filter(|(_, result)| *result != expected.map(str::to_owned)).collect();
    assert!(others.is_empty(), "expected {expected:?}: {others:?}");
}

#[test]
fn a_number_is_found_among_labels_signs_and_remarks() {
    all_give(
        Ok("+49695550"),
        &[
            "Tel.: +49 69 5550",
            "Phone +49 (0)69 555–0",
            "T +49 69 5550",
            "Mobil:+49\u{a0}69\u{202f}5550",
            "Phone (work): (+49) (0)69 5550",
            "Tel./Fax: +49 [0]69 / 555 - 0",
            "Anna Beck: +49 69 5550",
            "☎\u{fe0f} +49·69·5550",
            "\u{202a}+49 69 5550\u{202c}\n",
            "<tel:+49-69-5550>",
            "\"+49 69 5550\",",
            "callto://+49695550",
            "TEL:%2B49%2069%205550;isub=7",
            "sip:+49695550@contoso.com;user=phone",
            "+49695550v:41234",
            "+49 69 5550 (Zentrale).",
            "+49 69 5550 Frankfurt",
            "+٤٩ ٦٩ ٥٥٥٠",
            "+49 69 555-(0)",
            "+49\u{fe0d}-69-5550",
        ],
    );
    all_give(
        Ok("0695550"),
        &["069 555 – 0", "069/555-0", "069 / 5550", "(069) 555.0", "Büro 069 5550", "069 5550 privat"],
    );
    all_give(Ok("0312345678"), &["電話：０３－１２３４－５６７８", "℡03ー1234ー5678（代表）", "携帯 03(1234)5678"]);
    all_give(
        Ok("5102"),
        &["5102", "Tel. 5102", "x5102", "Durchwahl 5102", "Office: 5102", "5102@contoso.com", "5102;"],
    );
}

#[test]
fn the_dial_strings_of_programs_stay_as_they_are() {
    for text in [
        "*72",
        "#",
        "**5102",
        "#31#01715550101",
        "tel:*21*5102%23;phone-context=dialstring",
        "tel:73124;Phone-Context=DialString;DEVICE=SEP001122334455;partition=BE_BRS_INT",
        "tel:+14255550101;ext=51-01",
        "9 011 49 89 1234 5101",
        "0049/89/1234/5101",
        "+49 (0)33203/123456",
        "01 58801/123",
        "425/555/0100",
        "01/23/45/67/89",
        "030/555012",
        "030\t555012",
        "030555.0",
        "9 (0)20 7946 0000",
        "089/12 34-56",
        "+49 (30) 555012",
        "+7 (495) 123-45-67",
        "9 011 353 (1) 234 5678",
        "(030 555012)",
        "+86 138 0013 8000",
        "011 86 138 0123 4567",
        "123456789012345678901234567890",
    ] {
        let read = WrittenNumber::read(text).map(|number| (Tel::parse(&number.text), number.pin));
        assert_eq!(read, Ok((Ok(Tel::parse(text).unwrap()), None)), "{text}");
    }
}

#[test]
fn the_dial_plan_gets_the_groups_and_no_pin() {
    for (written, text) in [
        ("Tel. 030 / 555 012,,1#", "030-555-012"),
        ("0 30555012", "0-30555012"),
        ("(0)30 555012", "030-555012"),
        ("0049 (0)30 555012 x12", "tel:0049-30-555012;ext=12"),
        ("tel:5102;phone-context=contoso.com", "tel:5102;phone-context=contoso.com"),
    ] {
        assert_eq!(WrittenNumber::read(written).unwrap().text, text);
    }
}

#[test]
fn a_context_is_joined_only_if_it_is_the_beginning_of_the_number() {
    for (link, whole) in [
        ("tel:555-0100;phone-context=+1-425", Some("tel:+14255550100")),
        ("tel:7042;ext=1;phone-context=%2B1-914-555", Some("tel:+19145557042;ext=1")),
        ("tel:020-7946-0000;phone-context=+44", Some("tel:+442079460000")),
        ("tel:06-1234-5678;phone-context=+39", Some("tel:+390612345678")),
        ("tel:911;phone-context=+1-425-555", None),
        ("tel:116123;phone-context=+44", None),
        ("tel:1-425-555-0100;phone-context=+1", None),
        ("tel:30555012;phone-context=+49", None),
        ("tel:555-0100;phone-context=contoso.com", None),
    ] {
        let joined = WrittenNumber::read(link).unwrap().joined_to_context(Some("49"));
        assert_eq!(joined.map(|number| number.text).as_deref(), whole, "{link}");
    }
}

#[test]
fn an_extension_is_not_joined_to_its_number() {
    all_give(
        Ok("+49695550;ext=12"),
        &[
            "+49 69 5550 x12",
            "+49695550X12",
            "+49 69 5550, ext. 12",
            "+49 69 5550; Ext: 1-2",
            "+49 69 555-0 (Durchwahl -12)",
            "tel:+49695550;ext=12",
            "+49 69 5550 内線１２",
        ],
    );
}

#[test]
fn keys_after_commas_are_a_pin() {
    all_give(
        Ok("+49695550,,820445#"),
        &[
            "+49 69 5550,,820445#",
            "tel:+49695550,,820445%23",
            "tel:+49695550;postd=820445%23",
            "tel:+49695550;POSTD=pp820.445#",
            "+49 69 5550 , , 820 445 #",
            "+49 69 5550,,820445#   Germany, Frankfurt",
            "\u{202a}+49 69 5550\u{202c} PIN: \u{202a}820 445\u{202c}#",
        ],
    );
    all_give(Ok("+49695550,820445"), &["+49 69 5550;820445", "+49 69 5550,820445"]);
    all_give(Ok("+49695550;ext=12,,1#"), &["+49 69 5550 x12,,1#", "tel:+49695550;ext=12,,1#", "+49695550,,1#;ext=12"]);
    all_give(Ok("+49695550;ext=12,,1,2"), &["tel:+49695550;postd=w1p2;ext=12", "tel:+49695550;ext=12;postd=1,2"]);
    all_give(Ok("+49695550"), &["tel:+49695550;postd="]);
    let pin = WrittenNumber::read("+16699006833,,12345678901#,,,,*123456# US (San Jose)").unwrap().pin.unwrap();
    assert_eq!(pin.groups(), [(2, "12345678901#"), (4, "*123456#")]);
    assert_eq!(format!("{pin:?}"), "Pin(..)");
}

#[test]
fn several_numbers_are_refused() {
    all_give(
        Err(ReadError::SeveralNumbers),
        &[
            "069 5550 / 069 5551",
            "069/5550 / 0171/5551",
            "069 5550 / 51",
            "069 5550/-51",
            "030 555012/13",
            "030/555012/13",
            "+49 30 555012/3",
            "030 555012 (9-17)",
            "(030) 555012 (9-17 Uhr)",
            "030 555012 (9) 17",
            "5102 (2)",
            "030 555012\t12",
            "069 5550 0171 5551",
            "0695550 0695551",
            "555-0100 555-0101",
            "069 5550, 069 5551",
            "069 5550;0695551",
            "069 5550\n0171 5551",
            "069 5550 oder 0171 5551",
            "+49 69 5550 +49 69 5551",
            "+49 69 5550,,+49 69 5551",
            "(425) 555-0100 (206) 555-0101",
            "Tel. 069 5550 Fax 069 5551",
            "069 555-0 Durchwahl 069 555-12",
        ],
    );
}

#[test]
fn the_digits_of_following_words_do_not_join_the_number() {
    all_give(Err(ReadError::NoNumber), &["030 555012 (0,14 €/min)", "3949 (0,15 €/min)", "030 555012 (0 Euro)"]);
    let munich = plan(MUNICH);
    for (is_doubtful, texts) in [
        (true, "030 555012 10115 Berlin|030 55 50 12 2 Stock|0 030 555012 2 Stock|030 555012 0,14 €/min"),
        (true, "+49 30 555012 10115 Berlin|+1 212 555 0123 2 Floor"),
        (false, "030 555 012 Müller|0171 555 0123 Hans|+1 212 555 0123 John|7654 3210 Hans|030 555012-12 Müller"),
        (false, "030 555012 12|030 555012 12 (Müller)|030 555012 12, Müller|030 555012 12 privat|030 555012 0 x12"),
        (false, "+49 69 566081 20   Germany, Frankfurt|+49 69 566081 20,,820445# Germany"),
    ] {
        for text in texts.split('|') {
            let written = WrittenNumber::read(text).unwrap_or_else(|error| panic!("{text} {error}"));
            assert_eq!(written.is_doubtful(&munich, ""), is_doubtful, "{text}");
        }
    }
}

#[test]
fn a_last_group_before_words_gives_a_second_number_if_the_rest_is_one() {
    for (country, text, shorter) in [
        ("49", "030 555012 10115 Berlin", Some("030-555012")),
        ("49", "030 555012 24 h", Some("030-555012")),
        ("49", "030 5550 24 Stunden", Some("030-5550")),
        ("49", "+46 8 505 218 29 Sweden", Some("+46-8-505-218")),
        ("43", "01 58801 1040 Wien", Some("01-58801")),
        ("39", "02 123456 2 piano", Some("02-123456")),
        ("61", "13 11 14 24 hours", Some("13-11-14")),
        ("33", "39 49 0,15 €/min", Some("39-49")),
        ("49", "030 555012 Müller", None),
        ("49", "0171 555 0123 Hans", None),
        ("49", "7654 3210 Hans", None),
        ("1", "212 555 0123 John", None),
    ] {
        let written = WrittenNumber::read(text).unwrap_or_else(|error| panic!("{text} {error}"));
        assert_eq!(written.shorter_text(&plan(&format!("country_code = '{country}'"))), shorter, "{text}");
    }
}

#[test]
fn names_vanity_numbers_and_doubtful_texts_are_refused() {
    all_give(
        Err(ReadError::NoNumber),
        &[
            "",
            "Tel.:",
            "Room 101",
            "Office 101",
            "T 1000",
            "X5",
            "3M",
            "101 Dalmatians",
            "adler 499",
            "Order 4711 0815",
            "Meeting ID: 820 445 123",
            "1-800-FLOWERS",
            "+1 800 flowers",
            "1 800 555 Help",
            "+1 800 555 4 FUN",
            "Fax: +49 69 5551",
            "+49 69 5551 (Fax)",
            "1920x1080",
            "4.93012E+11",
            "4930555012.0",
            "49 (0)30 555012",
            "Tel. 353(0)1 234 5678",
            "5101,5102",
            "9,,2065550123",
            "9,,1 206 555 0123,,1234#",
            "0,,112",
            "*67,,2065550123",
            "425 555 0100, 204",
            "+49 69 5550¹",
            "+49 69 5550;ext=abc",
            "5102\u{202e}0090",
            "sip:alice@contoso.com",
            "sip:5102",
            &format!("5102,,{}", "1".repeat(33)),
        ],
    );
}

#[test]
fn a_keypad_takes_a_pin_alone_or_from_its_number() {
    for (text, keys) in [
        ("820 445 #", Some("820445#")),
        ("PIN: ８２０-４４５", Some("820445")),
        ("Phone conference ID: 820 445 123#\n", Some("820445123#")),
        ("+49 69 5550,,820445#", Some("820445#")),
        ("12345678901#,,*123#", Some("12345678901#,,*123#")),
        ("+49 69 5550", None),
        ("Room 101", None),
        ("12 or 13", None),
        ("", None),
    ] {
        assert_eq!(Pin::read(text).as_ref().map(Pin::as_str), keys, "{text}");
    }
}

proptest! {
    #[test]
    fn decoration_changes_no_digit(
        label in select(&["", "Tel.: ", "Phone ", "T ", "電話：", "tel:", "callto:", "\u{200e}"][..]),
        groups in ("[+0][1-9][0-9]", "[0-9]{2,4}", "[0-9]{3,4}"),
        separator in select(&["", " ", "-", " – ", ".", "\u{a0}", "\u{2011}", "ー", "%20"][..]),
        extension in proptest::option::of((select(&[" x", " ext. ", ";ext=", " Durchwahl "][..]), "[0-9]{1,5}")),
        pin in "(,{2,3}[0-9*]{1,12}#?){0,2}",
        is_full_width in any::<bool>(),
    ) {
        let (word, extension) = extension.unwrap_or_default();
        let groups = [groups.0, groups.1, groups.2];
        let widen = |c: char| char::from_u32(u32::from(c) + if is_full_width { 0xfee0 } else { 0 }).unwrap();
        let written = groups.each_ref().map(|group| group.chars().map(widen).collect::<String>()).join(separator);
        let parameter = if extension.is_empty() { "" } else { ";ext=" };
        let expected = format!("{}{parameter}{extension}{pin}", groups.concat());
        prop_assert_eq!(read(&format!("{label}{written}{word}{extension}{pin}")), Ok(expected));
    }

    #[test]
    fn two_numbers_never_become_one(
        numbers in ["(0[2-9]{2}|\\+49 [2-9]{2}) [0-9]{7,8}", "(0[2-9]{2}|\\+49 [2-9]{2}) [0-9]{5,8}"],
        between in select(&[" / ", "/", " ", ", ", ",", ";", "; ", "\n", " or ", " | ", " Mobil: "][..]),
    ) {
        prop_assert_eq!(read(&numbers.join(between)), Err(ReadError::SeveralNumbers));
    }

    #[test]
    fn what_is_read_is_read_alike_again(text in "(tel:|Tel\\. |)([-+0-9.()/,;# *x]|[0-9]{3}|;ext=|PIN|ー|１|é|%2){0,24}") {
        if let Ok(first) = read(&text) {
            prop_assert_eq!(read(&first), Ok(first));
        }
        prop_assert!(Pin::read(&text).is_none_or(|pin| !pin.groups().is_empty()));
    }
}
