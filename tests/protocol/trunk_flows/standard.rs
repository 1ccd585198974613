//! SIP messages as the standards demand them, read without the gateway's own parser.

/// A message as text: the start line, the headers in order, the body.
#[derive(Clone, Debug)]
pub struct Raw {
    pub start: String,
    pub headers: Vec<(String, String)>,
    pub body: String,
}

impl Raw {
    pub fn read(text: &str) -> Self {
        let (head, body) = text.split_once("\r\n\r\n").expect("an empty line ends the headers");
        let mut lines = head.split("\r\n");
        let start = lines.next().expect("a start line").to_owned();
        let headers = lines.map(|line| {
            let (name, value) = line.split_once(": ").unwrap_or_else(|| panic!("no header: {line:?} in\n{text}"));
            (name.to_owned(), value.to_owned())
        });
        Self { start, headers: headers.collect(), body: body.to_owned() }
    }

    pub fn all<'r>(&'r self, name: &'r str) -> impl Iterator<Item = &'r str> {
        self.headers.iter().filter(move |(found, _)| found.eq_ignore_ascii_case(name)).map(|(_, value)| value.as_str())
    }

    pub fn get(&self, name: &str) -> &str {
        self.headers.iter().find(|(found, _)| found.eq_ignore_ascii_case(name)).map_or("", |(_, value)| value)
    }

    pub fn status(&self) -> Option<u16> {
        self.start.strip_prefix("SIP/2.0 ")?.get(..3)?.parse().ok()
    }

    /// Number and method of the CSeq.
    pub fn cseq(&self) -> (u32, &str) {
        let (number, method) = self.get("CSeq").split_once(' ').expect("number and method");
        (number.parse().expect("a number"), method)
    }

    pub fn method(&self) -> &str {
        self.cseq().1
    }

    pub fn tag(&self, name: &str) -> &str {
        self.get(name).split(";tag=").nth(1).unwrap_or_default().split(';').next().unwrap_or_default()
    }

    pub fn branch(&self) -> &str {
        self.get("Via").split("branch=").nth(1).unwrap_or_default().split(';').next().unwrap_or_default()
    }

    /// The URI between angle brackets.
    pub fn uri(&self, name: &str) -> &str {
        let value = self.get(name);
        value.split_once('<').and_then(|(_, rest)| rest.split_once('>')).map_or(value, |(uri, _)| uri)
    }
}

const METHODS: [&str; 10] = ["ACK", "BYE", "CANCEL", "INVITE", "OPTIONS", "PRACK", "UPDATE", "INFO", "NOTIFY", "REFER"];

/// For each header: where it stands (R: requests; a status or its class), and for each of [`METHODS`] whether it is
/// mandatory (m), optional (o) or forbidden (-). From the tables 2 and 3 of RFC 3261 §20, of RFC 3262 §5, RFC 3311 §7,
/// RFC 6086 §5, RFC 6665 §8, RFC 3515 §2.2, RFC 4028 §12. `m*` counts as `m`: the gateway always sends these headers.
const TABLE: [(&str, &str, &str); 33] = [
    ("Accept", "R", "-o-oo ooooo"),
    ("Alert-Info", "R", "---o- -----"),
    ("Allow", "R", "-o-oo ooooo"),
    ("Allow", "2xx", "-o-mm ooooo"),
    ("Allow", "405", "-m-mm mmmmm"),
    ("Call-ID", "", "mmmmm mmmmm"),
    ("Contact", "R", "o--mo -m-mm"),
    ("Contact", "1xx", "---o- -o---"),
    ("Contact", "2xx", "---mo -m-om"),
    ("Content-Length", "", "mmmmm mmmmm"),
    ("CSeq", "", "mmmmm mmmmm"),
    ("Event", "R", "----- ---m-"),
    ("From", "", "mmmmm mmmmm"),
    ("Max-Forwards", "R", "mmmmm mmmmm"),
    ("Min-SE", "R", "---o- -o---"),
    ("Min-SE", "422", "---m- -m---"),
    ("Priority", "R", "---o- -----"),
    ("RAck", "R", "----- m----"),
    ("Refer-To", "R", "----- ----m"),
    ("Replaces", "R", "---o- -----"),
    ("RSeq", "R", "----- -----"),
    ("RSeq", "1xx", "---o- -----"),
    ("RSeq", "2xx", "----- -----"),
    ("Session-Expires", "R", "---o- -o---"),
    ("Session-Expires", "1xx", "----- -----"),
    ("Session-Expires", "2xx", "---o- -o---"),
    ("Subject", "R", "---o- -----"),
    ("Subscription-State", "R", "----- ---m-"),
    ("Supported", "R", "-ooMo ooooo"),
    ("Supported", "2xx", "-oomm ooooo"),
    ("To", "", "mmmmm mmmmm"),
    ("Unsupported", "420", "-m-mm mmmmm"),
    ("Via", "", "mmmmm mmmmm"),
];

fn is_at(place: &str, status: Option<u16>) -> bool {
    match (place, status) {
        ("", _) | ("R", None) => true,
        ("R", Some(_)) | (_, None) => false,
        (place, Some(status)) => {
            let status = status.to_string();
            place == status || (place.ends_with("xx") && place[..1] == status[..1] && status != "100")
        }
    }
}

/// Everything in which a message breaks a standard.
pub fn faults(text: &str) -> Vec<String> {
    let raw = Raw::read(text);
    let (status, method) = (raw.status(), raw.method());
    let mut found = Vec::new();
    // RFC 6665 §8: a response to SUBSCRIBE needs the same headers as one to REFER.
    let method = if method == "SUBSCRIBE" && status.is_some() { "REFER" } else { method };
    let column = METHODS.iter().position(|known| *known == method).unwrap_or_else(|| panic!("{method} in\n{text}"));
    for (name, _, codes) in TABLE.iter().filter(|(_, place, _)| is_at(place, status)) {
        let code = codes.chars().filter(|code| *code != ' ').nth(column).expect("a column for each method");
        let is_there = raw.all(name).next().is_some();
        if (matches!(code, 'm' | 'M') && !is_there) || (code == '-' && is_there) {
            found.push(format!("{name} is {}", if is_there { "forbidden" } else { "missing" }));
        }
    }
    for name in ["Call-ID", "CSeq", "From", "To", "Max-Forwards", "Content-Length", "Session-Expires", "Min-SE"] {
        if raw.all(name).count() > 1 {
            found.push(format!("{name} stands twice"));
        }
    }
    if raw.get("Content-Length") != raw.body.len().to_string() {
        found.push(format!("Content-Length is {}, not {}", raw.get("Content-Length"), raw.body.len()));
    }
    if raw.body.is_empty() != raw.get("Content-Type").is_empty() {
        found.push("a body and its Content-Type belong together".to_owned());
    }
    match status {
        None => {
            if !raw.start.starts_with(&format!("{method} sip:")) || !raw.start.ends_with(" SIP/2.0") {
                found.push(format!("the start line does not fit {method}"));
            }
            // RFC 3261 §8.1.1.7.
            if raw.branch().len() <= "z9hG4bK".len() || !raw.branch().starts_with("z9hG4bK") {
                found.push("the branch identifies no transaction".to_owned());
            }
            if raw.all("Via").count() != 1 {
                found.push("the Vias of the other side have passed".to_owned());
            }
            // RFC 3261 §12.2.1.1: only these requests begin something.
            if raw.tag("To").is_empty() && !matches!(method, "INVITE" | "CANCEL" | "OPTIONS") {
                found.push("a request in a dialog needs a To tag".to_owned());
            }
        }
        // RFC 3261 §8.2.6.2.
        Some(101..) if raw.tag("To").is_empty() => found.push("the response has no To tag".to_owned()),
        Some(_) => {}
    }
    if raw.tag("From").is_empty() {
        found.push("From has no tag".to_owned());
    }
    // RFC 3262 §3: both or neither.
    if status.is_some() && raw.get("RSeq").is_empty() == raw.all("Require").any(|value| value.contains("100rel")) {
        found.push("RSeq and Require: 100rel belong together".to_owned());
    }
    found
}

#[test]
fn the_table_finds_violations() {
    let good = "BYE sip:a@b SIP/2.0\r\nVia: SIP/2.0/TCP a:1;branch=z9hG4bK1\r\nMax-Forwards: 70\r\nFrom: <sip:a@b>;tag=1\r\n\
                To: <sip:c@d>;tag=2\r\nCall-ID: 1\r\nCSeq: 2 BYE\r\nContent-Length: 0\r\n\r\n";
    assert_eq!(faults(good), [""; 0]);
    for (from, to, fault) in [
        ("Max-Forwards: 70\r\n", "", "Max-Forwards is missing"),
        ("Call-ID: 1\r\n", "Call-ID: 1\r\nContact: <sip:a>\r\n", "Contact is forbidden"),
        (";tag=2", "", "a request in a dialog needs a To tag"),
        ("Length: 0", "Length: 1", "Content-Length is 1, not 0"),
        ("z9hG4bK1", "1", "the branch identifies no transaction"),
        ("BYE sip:a", "ACK sip:a", "the start line does not fit BYE"),
    ] {
        assert_eq!(faults(&good.replace(from, to)), [fault], "{from}");
    }
}
