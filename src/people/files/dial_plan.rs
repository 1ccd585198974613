//! Builds the dial plan of a configuration. It compiles the patterns and reads the address-book rules of a Lync pool.

use std::path::Path;

use lyncpin_config::{Config, DIAL_RULES_MAX, Diagnostic, LastGood, SAVE_AS_UTF8, decode_settings, files};
use lyncpin_core::numbers::dial_plan::{DialPlan, Rule, has_prefix_for_each_carrier};

use super::load::DIAGNOSTICS_MAX;

/// Largest accepted file of address-book rules; Lync's sample has 10 KB.
const FILE_BYTES_MAX: u64 = 1024 * 1024;
/// The rule of the warning that a translation names no group.
pub const UNKNOWN_GROUP: &str = "dial_group";
/// Name of the copy of the last good address-book rules.
const COPY: &str = "address-book-rules.txt";

/// The dial plan for a start. If the file of address-book rules has faults, a node that has served before uses the last
/// good one, and the faults are returned beside the plan. Faults of the configuration itself are an error.
pub fn dial_plan_at_start(
    config: &Config,
    copies: Option<&LastGood>,
) -> Result<(DialPlan, Vec<Diagnostic>), Vec<Diagnostic>> {
    let (Some(copies), Some(file)) = (copies, config.dial_plan.address_book_rules.as_deref()) else {
        return Ok((dial_plan(config)?, Vec::new()));
    };
    let faults = match dial_plan(config) {
        Ok(plan) => {
            if let Err(error) = files::read(file).and_then(|bytes| copies.keep(COPY, &bytes)) {
                tracing::warn!(reason = %error, "no copy of the address-book rules can be kept for a start with broken ones");
            }
            return Ok((plan, Vec::new()));
        }
        Err(faults) => faults,
    };
    if !copies.has_started() {
        return Err(faults);
    }

    let mut config = config.clone();
    config.dial_plan.address_book_rules = Some(copies.path(COPY));
    match dial_plan(&config) {
        Ok(plan) => Ok((plan, faults)),
        // The faults are in the configuration, or there is no copy.
        Err(_) => Err(faults),
    }
}

/// Returns the dial plan, or all its faults. Blocks while it reads the file of address-book rules.
pub fn dial_plan(config: &Config) -> Result<DialPlan, Vec<Diagnostic>> {
    let settings = &config.dial_plan;
    let mut faults = digits(config);
    if settings.rule.len() > DIAL_RULES_MAX {
        let diagnostic = Diagnostic::fault("too_many_dial_rules", format!("dial_plan.rule[{DIAL_RULES_MAX}]"));
        faults.push(diagnostic.allowed(format!("at most {DIAL_RULES_MAX} rules are read")).remedy("remove some"));
    }
    let mut rules = Vec::new();
    for (at, rule) in settings.rule.iter().enumerate().take(DIAL_RULES_MAX) {
        match Rule::new(at + 1, rule) {
            Ok(rule) => rules.push(rule),
            Err(error) => faults.push(
                Diagnostic::fault("dial_pattern", format!("dial_plan.rule[{at}].pattern"))
                    .value(format!("{:?}", rule.pattern))
                    .allowed(format!("this is not a valid regular expression: {error}"))
                    .remedy("correct it; single quotes keep TOML from reading the backslashes"),
            ),
        }
        if let Some(link) = &rule.link
            && !is_link_or_peer(config, link)
        {
            faults.push(
                Diagnostic::fault("dial_link", format!("dial_plan.rule[{at}].link"))
                    .value(format!("{link:?}"))
                    .allowed("no [[cti]] link and no peer of [trunk] has this name")
                    .remedy("write a link's name, or leave the key out for all links"),
            );
        }
    }
    let address_book = settings.address_book_rules.as_deref().map(address_book).transpose();
    match address_book {
        Ok(address_book) if faults.is_empty() => {
            Ok(DialPlan::from_config(config, rules, address_book.unwrap_or_default()))
        }
        Ok(_) => Err(faults),
        Err(more) => Err(faults.into_iter().chain(more).collect()),
    }
}

fn is_link_or_peer(config: &Config, name: &str) -> bool {
    config.cti.iter().any(|link| link.name == name) || config.trunk.peers.iter().any(|peer| peer.name == name)
}

/// Warns if the country has no common international prefix, and the site has stated none.
pub fn unstated_prefix(config: &Config) -> Option<Diagnostic> {
    let settings = &config.dial_plan;
    if settings.international_prefix.is_some() || !has_prefix_for_each_carrier(settings.country_code.as_deref()?) {
        return None;
    }
    let diagnostic = Diagnostic::warning("dial_prefix", "dial_plan.international_prefix")
        .allowed("each carrier of this country has its own prefix, so calls abroad are refused")
        .remedy("state the prefix that your phones dial before a country code, e.g. \"001\"");
    Some(diagnostic)
}

/// Warns of translations that name a group which their pattern does not have. Their result is no number.
pub fn unknown_groups(config: &Config, plan: &DialPlan) -> Vec<Diagnostic> {
    let file = config.dial_plan.address_book_rules.as_deref().and_then(Path::file_name);
    let file = file.map(|name| name.to_string_lossy().into_owned());
    let (configured, address_book) = plan.rules();

    let mut warnings = Vec::new();
    for rule in configured {
        if warnings.len() >= DIAGNOSTICS_MAX {
            break;
        }
        warnings.extend(unknown_group(rule, format!("dial_plan.rule[{}].translation", rule.place - 1)));
    }
    for rule in address_book {
        if warnings.len() >= DIAGNOSTICS_MAX {
            break;
        }
        if let Some(warning) = unknown_group(rule, "translation".to_owned()) {
            warnings.push(Diagnostic { file: file.clone(), ..warning.at(Some(rule.place)) });
        }
    }
    warnings
}

fn unknown_group(rule: &Rule, key: String) -> Option<Diagnostic> {
    let diagnostic = Diagnostic::warning(UNKNOWN_GROUP, key).value(rule.unknown_group()?);
    let diagnostic = diagnostic.allowed("the pattern has no such group, so this rule gives no number");
    Some(diagnostic.remedy("write $1 for the first group, ${name} for (?<name>...), or $& for the entire number"))
}

/// Whether a text is valid for a setting.
type Check<'c> = &'c dyn Fn(&str) -> bool;

/// Checks the settings that are parts of a number.
fn digits(config: &Config) -> Vec<Diagnostic> {
    let settings = &config.dial_plan;
    let is_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    let is_code = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit() || matches!(byte, b'*' | b'#'));
    let is_prefix = |text: &str| is_digits(text) || text == "none";
    let is_country = |text: &str| is_digits(text) && !text.starts_with('0') && text.len() <= 3;
    let is_global = |text: &str| text.strip_prefix('+').is_some_and(is_digits);
    let checks: [(&str, &Option<String>, Check<'_>, &str); 6] = [
        ("country_code", &settings.country_code, &is_country, "one to three digits without + or 00, e.g. \"49\""),
        ("area_code", &settings.area_code, &is_digits, "digits, e.g. \"89\""),
        ("outside_line", &settings.outside_line, &is_code, "digits, * and #, e.g. \"0\""),
        ("national_prefix", &settings.national_prefix, &is_prefix, "digits, or \"none\""),
        ("international_prefix", &settings.international_prefix, &is_prefix, "digits, or \"none\""),
        ("company_number", &settings.company_number, &is_global, "+ and digits, e.g. \"+4989123\""),
    ];
    let mut faults = Vec::new();
    for (name, value, fits, allowed) in checks {
        if let Some(value) = value.as_deref()
            && !fits(value)
        {
            let diagnostic = Diagnostic::fault("dial_digits", format!("dial_plan.{name}")).value(format!("{value:?}"));
            faults.push(diagnostic.allowed(format!("allowed is: {allowed}")).remedy("write such a value"));
        }
    }
    if settings.country_code.is_none() {
        for name in checks_that_need_a_country(config) {
            let diagnostic = Diagnostic::fault("dial_country", format!("dial_plan.{name}"))
                .allowed("it has no effect without country_code")
                .remedy("add country_code, e.g. country_code = \"49\"");
            faults.push(diagnostic);
        }
    }
    faults
}

fn checks_that_need_a_country(config: &Config) -> impl Iterator<Item = &'static str> {
    let settings = &config.dial_plan;
    let set = [
        ("area_code", settings.area_code.is_some()),
        ("outside_line", settings.outside_line.is_some()),
        ("company_number", settings.company_number.is_some()),
    ];
    set.into_iter().filter(|(_, is_set)| *is_set).map(|(name, _)| name)
}

/// Reads `Company_Phone_Number_Normalization_Rules.txt`: comments with `#`, and pairs of lines with a pattern
/// and its translation.
fn address_book(path: &Path) -> Result<Vec<Rule>, Vec<Diagnostic>> {
    let whole = |rule, reason: String, hint: &str| {
        let diagnostic = Diagnostic::fault(rule, "dial_plan.address_book_rules").value(path.display().to_string());
        vec![diagnostic.allowed(reason).remedy(hint)]
    };
    let bytes = files::read_at_most(path, FILE_BYTES_MAX + 1).map_err(|reason| {
        whole("unreadable", format!("the file cannot be read: {reason}"), "check the path and its permissions")
    })?;
    if bytes.len() as u64 > FILE_BYTES_MAX {
        return Err(whole(
            "too_long",
            format!("the file has more than {FILE_BYTES_MAX} bytes"),
            "check that this is the right file",
        ));
    }
    let text = decode_settings(bytes).map_err(|reason| whole("no_text", reason.to_string(), SAVE_AS_UTF8))?;

    let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let fault = |line: usize, value: &str, reason: String, hint: &str| {
        let diagnostic = Diagnostic { file: Some(name.clone()), ..Diagnostic::fault("address_book_rule", "") };
        diagnostic.at(Some(line)).value(value).allowed(reason).remedy(hint)
    };
    let lines = text.lines().map(str::trim).zip(1..);
    let mut lines = lines.filter(|(line, _)| !line.is_empty() && !line.starts_with('#'));
    let mut rules = Vec::new();
    let mut faults = Vec::new();
    while faults.len() < DIAGNOSTICS_MAX
        && let Some((pattern, at)) = lines.next()
    {
        let Some((translation, _)) = lines.next() else {
            faults.push(fault(
                at,
                pattern,
                "a pattern needs its translation on the next line".to_owned(),
                "add the line",
            ));
            break;
        };
        match Rule::of(at, pattern, translation) {
            Ok(rule) => rules.push(rule),
            Err(reason) => faults.push(fault(
                at,
                pattern,
                format!("this is not a valid regular expression: {reason}"),
                "correct it",
            )),
        }
    }
    if faults.is_empty() { Ok(rules) } else { Err(faults) }
}

#[cfg(test)]
mod tests {
    use lyncpin_core::numbers::tel::Tel;

    use super::*;

    fn plan_of(settings: &str, address_book: &str) -> Result<DialPlan, Vec<Diagnostic>> {
        let folder = tempfile::tempdir().expect("folder");
        let file = folder.path().join("rules.txt");
        std::fs::write(&file, address_book).expect("written");
        let mut config = lyncpin_config::examine(&format!("[dial_plan]\n{settings}")).config;
        config.dial_plan.address_book_rules = Some(file);
        dial_plan(&config)
    }

    #[test]
    fn the_pools_rules_are_read_as_they_are() {
        let rules = "\u{feff}# 10 digits + extension\r\n([2-9]\\d{9})x(\\d+)\r\n+1$1;ext=$2\r\n\r\n\
                     # 4 digits\r\n(\\d{4})\r\n+1317555$1;ext=$1\r\n";
        let plan = plan_of("", rules).expect("good rules");
        let shown = plan.shown(&Tel::parse("5102").expect("a number"), "cm1");
        assert_eq!(
            (shown.number.as_str(), shown.by.to_string().as_str()),
            ("+13175555102;ext=5102", "address-book rule on line 6")
        );
    }

    #[test]
    fn every_fault_is_reported_with_its_place() {
        let settings = "area_code = \"(0)89\"\ncountry_code = \"0049\"\n[[dial_plan.rule]]\nlink = \"cm7\"\npattern = '('\ntranslation = '1'";
        let faults = plan_of(settings, "(\\d+)\n+1$1\n\n(\\d{4}\n+1$1\n\\d\n").expect_err("faults");
        let places: Vec<_> = faults.iter().map(|fault| (fault.rule, fault.key.as_str(), fault.line)).collect();
        assert_eq!(
            places,
            [
                ("dial_digits", "dial_plan.country_code", None),
                ("dial_digits", "dial_plan.area_code", None),
                ("dial_pattern", "dial_plan.rule[0].pattern", None),
                ("dial_link", "dial_plan.rule[0].link", None),
                ("address_book_rule", "", Some(4)),
                ("address_book_rule", "", Some(6)),
            ]
        );
    }

    #[test]
    fn a_site_is_warned_if_each_carrier_has_its_own_international_prefix() {
        for (settings, is_warned) in [
            ("country_code = '65'", true),
            ("country_code = '55'", true),
            ("country_code = '65'\ninternational_prefix = '001'", false),
            ("country_code = '972'", false),
            ("country_code = '49'", false),
        ] {
            let config = lyncpin_config::examine(&format!("[dial_plan]\n{settings}")).config;
            assert_eq!(unstated_prefix(&config).is_some(), is_warned, "{settings}");
        }
    }

    #[test]
    fn settings_without_a_country_are_refused() {
        let faults = plan_of("outside_line = \"0\"", "").expect_err("no country");
        assert_eq!(faults[0].rule, "dial_country");
    }
}
