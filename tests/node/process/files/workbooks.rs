//! `lyncpin users import` of workbooks: which sheet is read, what its cells show, and files that need much memory.

use std::io::{Cursor, Write};

use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

use super::{assert_reply, import, listed, start};

const RELATIONS: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
/// The formats of the styles 1, 2 and so on.
const FORMATS: [&str; 4] = ["0000", "+0", "0.00E+00", "d-mmm"];

fn archive(parts: impl IntoIterator<Item = (String, String)>) -> Vec<u8> {
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, text) in parts {
        archive.start_file(name, SimpleFileOptions::default().compression_method(CompressionMethod::Deflated)).unwrap();
        archive.write_all(text.as_bytes()).unwrap();
    }
    archive.finish().unwrap().into_inner()
}

/// A workbook of Excel. Each sheet has a name, a state, and rows.
fn xlsx(sheets: &[(&str, &str, String)], shared_strings: &str) -> Vec<u8> {
    let relation = |id: &str, kind: &str, target: &str| {
        format!(r#"<Relationship Id="{id}" Type="{RELATIONS}/{kind}" Target="{target}"/>"#)
    };
    let (mut names, mut relations, mut parts) = (String::new(), String::new(), Vec::new());
    for ((name, state, rows), n) in sheets.iter().zip(1..) {
        names += &format!(r#"<sheet name="{name}" sheetId="{n}" state="{state}" r:id="r{n}"/>"#);
        relations += &relation(&format!("r{n}"), "worksheet", &format!("worksheets/sheet{n}.xml"));
        let sheet = format!("<worksheet><sheetData>{rows}</sheetData></worksheet>");
        parts.push((format!("xl/worksheets/sheet{n}.xml"), sheet));
    }
    let format =
        |(code, id)| (format!(r#"<numFmt numFmtId="{id}" formatCode="{code}"/>"#), format!(r#"<xf numFmtId="{id}"/>"#));
    let (formats, styles): (String, String) = FORMATS.into_iter().zip(164..).map(format).unzip();
    let styles = format!(
        r#"<styleSheet><numFmts>{formats}</numFmts><cellXfs><xf numFmtId="0"/>{styles}</cellXfs></styleSheet>"#
    );
    let others = [
        (
            "_rels/.rels",
            format!("<Relationships>{}</Relationships>", relation("r1", "officeDocument", "xl/workbook.xml")),
        ),
        ("xl/_rels/workbook.xml.rels", format!("<Relationships>{relations}</Relationships>")),
        ("xl/workbook.xml", format!(r#"<workbook xmlns:r="{RELATIONS}"><sheets>{names}</sheets></workbook>"#)),
        ("xl/styles.xml", styles),
        ("xl/sharedStrings.xml", format!("<sst {shared_strings}></sst>")),
    ];
    archive(parts.into_iter().chain(others.map(|(name, text)| (name.to_owned(), text))))
}

fn texts(texts: &[&str]) -> String {
    texts.iter().map(|text| format!(r#"<c t="inlineStr"><is><t>{text}</t></is></c>"#)).collect()
}

fn row(cells: &[&str]) -> String {
    format!("<row>{}</row>", texts(cells))
}

/// A row whose phone is a number in one of [`FORMATS`].
fn user(name: &str, device: u64, style: usize) -> String {
    let cells = texts(&[&format!("sip:{name}@contoso.com"), "tel:+14255550101"]);
    format!(r#"<row>{cells}<c s="{style}"><v>{device}</v></c></row>"#)
}

fn users(rows: &[String]) -> String {
    row(&["sip", "line", "device"]) + &rows.concat()
}

#[test]
fn the_first_visible_sheet_with_users_is_read_and_the_others_are_named() {
    let node = start("", &[]);
    let sheets = [
        ("Old", "hidden", users(&[user("anna", 4101, 0)])),
        ("Notes", "visible", row(&["Ask before you change this list."])),
        ("Template", "visible", users(&[])),
        ("Berlin", "visible", row(&["Users of Berlin"]) + &users(&[user("anna", 5101, 0)])),
        ("Munich", "visible", users(&[user("bert", 5102, 0)])),
    ];
    let book = xlsx(&sheets, "");
    let reply = import(&node, "users.xlsx", &book, &[]);
    assert_eq!(listed(&node, "", &["device"]), ["5101"], "{reply:?}");
    assert_reply(
        reply,
        true,
        &[r#""Berlin" is read"#, r#""Old" is not read: it is hidden"#, r#""Munich" is not read: it has users"#],
    );
    assert_reply(import(&node, "users.xlsx", &book, &["--sheet", "munich"]), true, &["1 new"]);
    assert_reply(import(&node, "users.xlsx", &book, &["--replace"]), false, &["several sheets have users"]);
    assert_reply(import(&node, "users.xlsx", &book, &["--sheet", "Bonn"]), false, &["no such sheet", "Munich"]);
    assert_reply(import(&node, "users.xlsx", xlsx(&sheets[..3], ""), &[]), false, &[r#"only the hidden sheet "Old""#]);
    assert_reply(
        import(&node, "users.xlsx", xlsx(&[("A", "visible", String::new())], ""), &[]),
        false,
        &["no visible cells"],
    );
    assert_eq!(listed(&node, "", &["device"]), ["5101", "5102"]);
}

#[test]
fn a_phone_is_what_its_cell_shows() {
    let node = start("", &[]);
    let filtered = user("d", 5104, 0).replace("<row>", r#"<row hidden="1">"#);
    let rows = [user("a", 512, 1), user("b", 493_012_345_101, 2), user("c", 493_012_345_102, 3), filtered];
    let reply = import(&node, "users.xlsx", xlsx(&[("Users", "visible", users(&rows))], ""), &[]);
    assert_eq!(listed(&node, "", &["device"]), ["0512", "+493012345101", "493012345102", "5104"]);
    assert_reply(reply, true, &["rows are read too: 1, the first is row 5"]);
    let date = xlsx(&[("Users", "visible", users(&[user("e", 46_152, 4)]))], "");
    assert_reply(import(&node, "users.xlsx", date, &["--dry-run"]), false, &["2026-05-10", "made a date of it"]);
}

#[test]
fn a_stray_cell_is_named_and_a_workbook_without_bounds_is_refused() {
    let node = start("", &[]);
    let stray = r#"<row r="1048576"><c r="XFD1048576" t="inlineStr"><is><t>x</t></is></c></row>"#;
    let sheets = [("Users", "visible", users(&[user("anna", 5101, 0)]) + stray)];
    assert_reply(import(&node, "users.xlsx", xlsx(&sheets, ""), &[]), true, &["1 new", "the first is XFD1048576"]);
    let declared = xlsx(&sheets, r#"uniqueCount="4000000000""#);
    assert_reply(import(&node, "users.xlsx", declared, &[]), true, &["the first is XFD1048576"]);
    // Its one shared string has 200 MiB.
    let endless = include_bytes!("../../../samples/endless-text.xlsx");
    assert_reply(import(&node, "users.xlsx", endless, &[]), false, &["needs more than 384 MB"]);
    let book = xlsx(&sheets, "");
    assert_reply(import(&node, "users.xlsx", &book[..book.len() / 2], &[]), false, &["cannot be read", "CSV UTF-8"]);
}

#[test]
fn workbooks_of_libre_office_follow_the_same_rules() {
    let node = start("", &[]);
    let ods = |content: String| archive([("content.xml".to_owned(), content)]);
    let content = include_str!("../../../fuzz/seeds/open_document/two-sheets.xml");
    let named = [r#""Users" is read"#, r#""Old" is not read"#, "the first is row 4", "the first is XFD1048576"];
    assert_reply(import(&node, "users.ods", ods(content.to_owned()), &[]), true, &named);
    assert_eq!(listed(&node, "", &["device", "name"]), ["0512 Anna & Co", "493012345102 Bert Berg"]);
    let filled = format!(
        r#"<table name="Full"><table-row number-rows-repeated="1048576"><table-cell number-columns-repeated="16384"><p>{}</p></table-cell></table-row></table>"#,
        "x".repeat(1000)
    );
    assert_reply(import(&node, "users.ods", ods(filled), &[]), false, &["larger than any list of users"]);
}
