//! Reads the rules from XML. A faulty file is refused as a whole, with all its faults and their lines.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_config::Diagnostic;
use lyncpin_core::people::centre::UserType;
use lyncpin_protocol::csta::tree::{Element, Tree};

use super::{Condition, Configuration, Mapping, Profile, Rules, Scope, UserState, overlap_warnings};

/// Largest file of rules.
pub const RULES_BYTES_MAX: usize = 1024 * 1024;
/// Diagnostics that are reported. The rest of the file is still read.
const DIAGNOSTICS_MAX: usize = 100;
/// Highest availability.
const AVAILABILITY_MAX: u32 = 65_535;

const TYPES: [(&str, UserType); 3] =
    [("EnterpriseVoice", UserType::EnterpriseVoice), ("Rcc", UserType::Rcc), ("ImOnly", UserType::ImOnly)];
const STATES: [(&str, UserState); 3] = [
    ("LoggedOut", UserState::LoggedOut),
    ("LoggedInToRcc", UserState::LoggedInToRcc),
    ("LoggedInToClient", UserState::LoggedInToClient),
];
const FLAGS: [(&str, bool); 4] = [("true", true), ("false", false), ("1", true), ("0", false)];

/// A value of `scope`: a rule applies either by user type or to listed users.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ScopeName {
    Global,
    Custom,
}

/// `direction`, as (to Lync, to the contact centre).
const DIRECTIONS: [(&str, (bool, bool)); 4] = [
    ("OneWayToIc", (false, true)),
    ("OneWayToLync", (true, false)),
    ("TwoWay", (true, true)),
    ("None", (false, false)),
];

/// The parts of the elements that are no lists. Values may be attributes or child elements.
const PROFILE: [&str; 5] = ["scope", "qualifier", "users", "augmentationConfigurations", "name"];
const CONFIGURATION: [&str; 7] =
    ["order", "enableIcToLyncSync", "enableLyncToIcSync", "addInQueueText", "conditions", "presenceMap", "name"];
const CONDITION: [&str; 2] = ["name", "qualifications"];
const QUALIFICATION: [&str; 2] = ["value", "name"];
const USER: [&str; 2] = ["name", "value"];
const MAPPING: [&str; 5] =
    ["icStatus", "direction", "lyncPresenceFromIc", "lyncPresenceToIcStart", "lyncPresenceToIcEnd"];

/// The rules with warnings, or every fault and warning of the text.
pub fn read(text: &str) -> Result<(Rules, Vec<Diagnostic>), Vec<Diagnostic>> {
    // The text is decoded already, whatever encoding it declares.
    let declaration = text.trim_start_matches('\u{feff}');
    let body = match declaration.strip_prefix("<?xml ") {
        Some(rest) => rest.split_once("?>").map_or(declaration, |(_, body)| body),
        None => declaration,
    };
    let mut reader = Reader::new(text);
    let tree = match Tree::parse_within(body.as_bytes(), RULES_BYTES_MAX) {
        Ok(tree) => tree,
        Err(error) => {
            let at = error.at().map(|at| text.len() - body.len() + at);
            let rule = error.rule();
            let diagnostic = Diagnostic::fault("syntax", "").at(at.map(|at| reader.line_at(at)));
            return Err(vec![diagnostic.allowed(format!("this is not valid XML: {rule}")).remedy("correct the line")]);
        }
    };
    let rules = reader.rules(tree.root());
    match rules {
        Some(rules) if !reader.diagnostics.iter().any(Diagnostic::is_fault) => Ok((rules, reader.diagnostics)),
        _ => Err(reader.diagnostics),
    }
}

/// Reads the rules, and collects each diagnostic with its line number.
struct Reader<'t> {
    text: &'t str,
    line_starts: Vec<usize>,
    diagnostics: Vec<Diagnostic>,
}

/// A method that returns `None` for an unusable value has reported the diagnostic.
impl<'t> Reader<'t> {
    fn new(text: &'t str) -> Self {
        let line_starts = std::iter::once(0).chain(text.match_indices('\n').map(|(at, _)| at + 1)).collect();
        Self { text, line_starts, diagnostics: Vec::new() }
    }

    fn line_at(&self, at: usize) -> usize {
        self.line_starts.partition_point(|start| *start <= at)
    }

    /// An element's name is a part of the text, so its address gives the place.
    fn line(&self, element: Element<'_, '_>) -> usize {
        self.line_at((element.name().as_ptr() as usize).saturating_sub(self.text.as_ptr() as usize))
    }

    fn report(&mut self, element: Element<'_, '_>, diagnostic: Diagnostic) {
        if self.diagnostics.len() < DIAGNOSTICS_MAX {
            let line = self.line(element);
            self.diagnostics.push(diagnostic.at(Some(line)));
        }
    }

    fn rules(&mut self, root: Element<'_, '_>) -> Option<Rules> {
        // The file may be the configuration of a whole .NET program. Its other sections are not ours.
        let Some(profiles) = find(root, "profiles") else {
            let diagnostic = Diagnostic::fault("missing", "profiles").allowed("the file has no <profiles>");
            self.report(root, diagnostic.remedy("check that it is the file of the presence service"));
            return None;
        };
        let mut rules = Rules::default();
        let mut first_at = BTreeMap::new();
        for element in self.children(profiles, "profile") {
            let Some(profile) = self.profile(element) else { continue };
            let names: Vec<String> = match &profile.scope {
                Scope::Global(kind) => vec![format!("the global profile for {}", word_of(&TYPES, *kind))],
                Scope::Custom(users) => users.iter().map(|user| format!("user {}", user.to_lowercase())).collect(),
            };
            let line = self.line(element);
            for name in names {
                let first = *first_at.entry(name.clone()).or_insert(line);
                if first != line {
                    let diagnostic = Diagnostic::fault("profile_twice", "profile").value(&name);
                    let diagnostic = diagnostic.allowed(format!("the profile in line {first} has it, too"));
                    self.report(element, diagnostic.remedy("leave it in one of the two"));
                }
            }
            rules.profiles.push(profile);
        }
        Some(rules)
    }

    /// The children of this name. Others are reported: a misspelt one would have no effect.
    fn children<'e, 'a>(&mut self, element: Element<'e, 'a>, name: &str) -> Vec<Element<'e, 'a>> {
        let (allowed, others): (Vec<_>, Vec<_>) =
            element.children().partition(|child| child.name().eq_ignore_ascii_case(name));
        for other in others {
            let diagnostic = Diagnostic::warning("unknown_element", other.name());
            let diagnostic = diagnostic.allowed(format!("only <{name}> has an effect in <{}>", element.name()));
            self.report(other, diagnostic.remedy("correct its name, or remove it"));
        }
        allowed
    }

    /// Reports parts that have no effect: unknown attributes, and unknown or repeated elements.
    fn check_parts(&mut self, element: Element<'_, '_>, allowed: &[&str]) {
        self.check_elements(element, allowed);
        self.check_attributes(element, allowed);
    }

    fn check_elements(&mut self, element: Element<'_, '_>, allowed: &[&str]) {
        let mut seen = BTreeSet::new();
        for child in element.children() {
            let name = child.name();
            let parent = element.name();
            let diagnostic = if !is_among(name, allowed) {
                let hint = match similar_name(name, allowed) {
                    Some(similar) => format!("did you mean <{similar}>?"),
                    None => "correct its name, or remove it".to_owned(),
                };
                Diagnostic::warning("unknown_element", name)
                    .allowed(format!("it has no effect in <{parent}>"))
                    .remedy(hint)
            } else if !seen.insert(name.to_ascii_lowercase()) {
                let diagnostic = Diagnostic::warning("element_twice", name).remedy("join the two");
                diagnostic.allowed(format!("only the first one has an effect in <{parent}>"))
            } else {
                continue;
            };
            self.report(child, diagnostic);
        }
    }

    fn check_attributes(&mut self, element: Element<'_, '_>, allowed: &[&str]) {
        let mut seen = BTreeSet::new();
        // Attributes with a prefix, and the namespace, belong to XML itself.
        for name in element.attribute_names().iter().filter(|name| *name != "xmlns" && !name.contains(':')) {
            let key = format!("{}.{name}", element.name());
            let diagnostic = if !is_among(name, allowed) {
                let hint = match similar_name(name, allowed) {
                    Some(similar) => format!("did you mean {similar}?"),
                    None => "remove it".to_owned(),
                };
                Diagnostic::warning("unknown_attribute", key).allowed("it has no effect").remedy(hint)
            } else if !seen.insert(name.to_ascii_lowercase()) {
                Diagnostic::warning("attribute_twice", key)
                    .allowed("only the first one has an effect")
                    .remedy("remove one")
            } else {
                continue;
            };
            self.report(element, diagnostic);
        }
    }

    fn profile(&mut self, element: Element<'_, '_>) -> Option<Profile> {
        self.check_parts(element, &PROFILE);
        let scope = self.choice(element, "scope", &[("Global", ScopeName::Global), ("Custom", ScopeName::Custom)]);
        let scope = match scope {
            Some(ScopeName::Global) => self.choice(element, "qualifier", &TYPES).map(Scope::Global),
            Some(ScopeName::Custom) => Some(Scope::Custom(self.users(element))),
            None => None,
        };
        let list = self.child(element, "augmentationConfigurations");
        let mut configurations = Vec::new();
        let mut first_at = BTreeMap::new();
        for one in list.map(|list| self.children(list, "augmentationConfiguration")).unwrap_or_default() {
            let Some(configuration) = self.configuration(one) else { continue };
            let line = self.line(one);
            let first = *first_at.entry(configuration.order).or_insert(line);
            if first != line {
                let order = configuration.order.to_string();
                let diagnostic = Diagnostic::warning("order_twice", "augmentationConfiguration.order").value(order);
                let diagnostic = diagnostic.allowed(format!("if both apply, the one in line {first} counts"));
                self.report(one, diagnostic.remedy("give each one an order of its own"));
            }
            configurations.push(configuration);
        }
        // Of two with the same order, the first one in the file counts.
        configurations.sort_by_key(|configuration| configuration.order);
        Some(Profile { scope: scope?, configurations })
    }

    fn users(&mut self, element: Element<'_, '_>) -> Vec<String> {
        let mut users = Vec::new();
        if let Some(list) = child(element, "users") {
            for user in self.children(list, "user") {
                let Some(name) = self.item(user, &USER) else { continue };
                users.push(name.trim_start_matches("sip:").to_owned());
            }
        }
        if users.is_empty() {
            let diagnostic =
                Diagnostic::warning("no_users", "users").allowed("a custom profile applies to its <users> only");
            self.report(element, diagnostic.remedy("name them, or remove the profile"));
        }
        users
    }

    fn configuration(&mut self, element: Element<'_, '_>) -> Option<Configuration> {
        self.check_parts(element, &CONFIGURATION);
        let order = match self.required(element, "order") {
            Some(_) => self.number(element, "order", "an integer", |text| text.parse::<i32>().ok()).flatten(),
            None => None,
        };
        let to_lync = self.choice(element, "enableIcToLyncSync", &FLAGS);
        let to_centre = self.choice(element, "enableLyncToIcSync", &FLAGS);
        let adds_in_queue = match value(element, "addInQueueText") {
            Some(_) => self.choice(element, "addInQueueText", &FLAGS),
            None => Some(false),
        };
        let mut conditions = Vec::new();
        if let Some(list) = child(element, "conditions") {
            for one in self.children(list, "condition") {
                conditions.extend(self.condition(one));
            }
        }

        let map = self.child(element, "presenceMap")?;
        let mut mappings = Vec::new();
        for one in self.children(map, "presenceMapping") {
            let mapping = self.mapping(one, to_lync.unwrap_or(true), to_centre.unwrap_or(true));
            mappings.extend(mapping.map(|mapping| (one, mapping)));
        }
        for (at, diagnostic) in overlap_warnings(&mappings.iter().map(|(_, mapping)| mapping).collect::<Vec<_>>()) {
            self.report(mappings[at].0, diagnostic);
        }
        let mappings = mappings.into_iter().map(|(_, mapping)| mapping).collect();
        to_lync.and(to_centre)?;
        Some(Configuration { order: order?, conditions, adds_in_queue: adds_in_queue?, mappings })
    }

    fn condition(&mut self, element: Element<'_, '_>) -> Option<Condition> {
        self.check_parts(element, &CONDITION);
        let is_state = self.choice(element, "name", &[("UserState", true), ("UserType", false)])?;
        let list = self.child(element, "qualifications")?;
        let qualifications = self.children(list, "qualification");
        if qualifications.is_empty() {
            let diagnostic =
                Diagnostic::fault("missing", "qualification").allowed("a condition without one is never true");
            self.report(element, diagnostic.remedy("add one, or remove the condition"));
        }
        let each = qualifications.into_iter();
        Some(if is_state {
            Condition::State(each.filter_map(|one| self.qualification(one, &STATES)).collect())
        } else {
            Condition::Type(each.filter_map(|one| self.qualification(one, &TYPES)).collect())
        })
    }

    fn qualification<T: Copy>(&mut self, element: Element<'_, '_>, words: &[(&str, T)]) -> Option<T> {
        let Some(text) = self.item(element, &QUALIFICATION) else {
            self.missing(element, "value");
            return None;
        };
        self.word(element, "value", &text, words)
    }

    /// The one value of a list's item: under one of these names, or as its text.
    fn item(&mut self, element: Element<'_, '_>, names: &[&str]) -> Option<String> {
        self.check_parts(element, names);
        if let Some(named) = names.iter().find_map(|name| value(element, name)) {
            return Some(named);
        }
        let text = element.token().into_owned();
        if text.is_empty() { None } else { Some(text) }
    }

    /// `to_lync` and `to_centre`: whether the configuration allows that direction.
    fn mapping(&mut self, element: Element<'_, '_>, to_lync: bool, to_centre: bool) -> Option<Mapping> {
        self.check_parts(element, &MAPPING);
        let status = self.required(element, "icStatus");
        let direction = self.choice(element, "direction", &DIRECTIONS);
        let reported = self.availability(element, "lyncPresenceFromIc");
        let start = self.availability(element, "lyncPresenceToIcStart");
        let end = self.availability(element, "lyncPresenceToIcEnd");

        // All values were read before the first return, so that each fault is reported.
        let status = status?;
        let (maps_to_lync, maps_to_centre) = direction?;
        let reported = reported?;
        let start = start?;
        let end = end?;
        if maps_to_lync && reported.is_none() {
            self.missing(element, "lyncPresenceFromIc");
        }
        if maps_to_centre && start.is_none() {
            self.missing(element, "lyncPresenceToIcStart");
        }
        if maps_to_centre && end.is_none() {
            self.missing(element, "lyncPresenceToIcEnd");
        }

        let range = match (start, end) {
            (Some(start), Some(end)) if maps_to_centre => Some(start..=end),
            _ => None,
        };
        if let Some(range) = &range
            && range.is_empty()
        {
            let diagnostic = Diagnostic::fault("range", "lyncPresenceToIcEnd").value(range.end().to_string());
            let diagnostic = diagnostic.allowed(format!("the range begins at {}", range.start()));
            self.report(element, diagnostic.remedy("write a number that is not below it"));
            return None;
        }
        Some(Mapping {
            status,
            to_lync: if maps_to_lync && to_lync { reported } else { None },
            to_centre: if to_centre { range } else { None },
        })
    }

    /// `Some(None)`: it is not given.
    fn availability(&mut self, element: Element<'_, '_>, name: &'static str) -> Option<Option<u32>> {
        let allowed = format!("an integer from 0 to {AVAILABILITY_MAX}");
        self.number(element, name, &allowed, |text| match text.parse::<u32>() {
            Ok(number) if number <= AVAILABILITY_MAX => Some(number),
            _ => None,
        })
    }

    fn child<'e, 'a>(&mut self, element: Element<'e, 'a>, name: &'static str) -> Option<Element<'e, 'a>> {
        let child = child(element, name);
        if child.is_none() {
            self.missing(element, name);
        }
        child
    }

    fn missing(&mut self, element: Element<'_, '_>, name: &str) {
        let diagnostic = Diagnostic::fault("missing", format!("{}.{name}", element.name()));
        self.report(
            element,
            diagnostic.allowed("it must be given").remedy(format!("add {name} to <{}>", element.name())),
        );
    }

    fn required(&mut self, element: Element<'_, '_>, name: &'static str) -> Option<String> {
        let found = value(element, name);
        if found.is_none() {
            self.missing(element, name);
        }
        found
    }

    /// One of these words. Upper and lower case do not count, because the guide itself mixes them.
    fn choice<T: Copy>(&mut self, element: Element<'_, '_>, name: &'static str, words: &[(&str, T)]) -> Option<T> {
        let text = self.required(element, name)?;
        self.word(element, name, &text, words)
    }

    fn word<T: Copy>(&mut self, element: Element<'_, '_>, name: &str, text: &str, words: &[(&str, T)]) -> Option<T> {
        let found = words.iter().find(|(word, _)| word.eq_ignore_ascii_case(text)).map(|(_, value)| *value);
        if found.is_none() {
            let words: Vec<&str> = words.iter().map(|(word, _)| *word).collect();
            self.wrong(element, name, text, &words.join(" or "));
        }
        found
    }

    /// `Some(None)`: it is not given.
    fn number<T>(
        &mut self,
        element: Element<'_, '_>,
        name: &'static str,
        allowed: &str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> Option<Option<T>> {
        let Some(text) = value(element, name) else { return Some(None) };
        let found = parse(&text);
        if found.is_none() {
            self.wrong(element, name, &text, allowed);
        }
        found.map(Some)
    }

    fn wrong(&mut self, element: Element<'_, '_>, name: &str, text: &str, allowed: &str) {
        let diagnostic = Diagnostic::fault("form", format!("{}.{name}", element.name())).value(format!("{text:?}"));
        self.report(element, diagnostic.allowed(format!("allowed is {allowed}")).remedy("write such a value"));
    }
}

fn is_among(name: &str, allowed: &[&str]) -> bool {
    allowed.iter().any(|candidate| candidate.eq_ignore_ascii_case(name))
}

/// The first allowed name of which `name` may be a misspelling: at most one edit for each four letters.
fn similar_name<'a>(name: &str, allowed: &[&'a str]) -> Option<&'a str> {
    let name = name.to_lowercase();
    for &candidate in allowed {
        let edits_max = candidate.len() / 4;
        if name.len() <= 2 * candidate.len() && strsim::osa_distance(&name, &candidate.to_lowercase()) <= edits_max {
            return Some(candidate);
        }
    }
    None
}

/// A value that is written as an attribute or as a child element. `None`: missing or empty.
fn value(element: Element<'_, '_>, name: &str) -> Option<String> {
    let written = element.attribute_names().into_iter().find(|written| written.eq_ignore_ascii_case(name));
    let attribute = written.and_then(|name| element.attribute(&name)).map(|text| text.trim().to_owned());
    let found = attribute.or_else(|| child(element, name).map(|child| child.token().into_owned()));
    found.filter(|text| !text.is_empty())
}

/// Names are compared without regard to case, because Genesys' guide prints them in both ways.
fn child<'e, 'a>(element: Element<'e, 'a>, name: &str) -> Option<Element<'e, 'a>> {
    element.children().find(|child| child.name().eq_ignore_ascii_case(name))
}

/// The element itself, or the first one of this name below it. The parser limits the depth.
fn find<'e, 'a>(element: Element<'e, 'a>, name: &str) -> Option<Element<'e, 'a>> {
    if element.name().eq_ignore_ascii_case(name) {
        return Some(element);
    }
    element.children().find_map(|child| find(child, name))
}

fn word_of<T: PartialEq>(words: &[(&'static str, T)], value: T) -> &'static str {
    words.iter().find(|(_, candidate)| *candidate == value).map_or("", |(word, _)| *word)
}
