//! Translates an example, or an administrator's number, with a dial plan that is not stored yet.

use lyncpin_config::Config;
use lyncpin_core::numbers::dial_plan::{self, Example, Origin};
use lyncpin_core::numbers::number::{NumberError, Numbers, Source};
use lyncpin_core::numbers::tel::Tel;
use lyncpin_core::session::config::SessionConfig;
use lyncpin_phone_page::target;
use serde::Serialize;
use utoipa::ToSchema;

use super::SettingsError;

/// A region that a dial plan can use, with its E.164 country code.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct CountryView {
    /// Two letters of ISO 3166: `DE`.
    region: &'static str,
    /// For `country_code` of the dial plan.
    country_code: &'static str,
    /// Of the countries that share a code, one is the main one.
    is_main: bool,
    /// Each carrier has its own `international_prefix`, so the dial plan must state it.
    needs_international_prefix: bool,
}

/// What a number becomes, for each origin. An origin is left out if it cannot have this number.
#[derive(Debug, Default, Serialize, ToSchema)]
pub(super) struct NumberTrialView {
    /// A person calls it from the page. `None`: there is no example, because the dial plan has no known country.
    #[schema(required)]
    called: Option<CalledNumberView>,
    /// A script or a CRM calls it.
    #[schema(required)]
    by_program: Option<CalledNumberView>,
    /// The phone system reports it as a caller.
    #[schema(required)]
    caller: Option<ReportedNumberView>,
    /// A person dials it at the phone.
    #[schema(required)]
    at_phone: Option<ReportedNumberView>,
}

/// A number that Lyncpin is asked to dial.
#[derive(Debug, Serialize, ToSchema)]
struct CalledNumberView {
    number: String,
    /// What the phone system gets. `None`: it cannot be called, or the person must choose a reading.
    #[schema(required)]
    digits: Option<String>,
    /// All valid readings.
    readings: Vec<NumberReadingView>,
    /// The setting that must be stated before it can be called. `None`: none is missing.
    #[schema(required)]
    missing_setting: Option<&'static str>,
}

/// A number that the phone system reports.
#[derive(Debug, Serialize, ToSchema)]
struct ReportedNumberView {
    number: String,
    /// A `tel:` URI.
    shown: String,
    /// What the phone system gets after a click on that. `None`: it cannot be called, or the person must choose.
    #[schema(required)]
    called_back: Option<String>,
    /// All valid readings of that click.
    readings: Vec<NumberReadingView>,
}

/// One party that a number can mean.
#[derive(Debug, Serialize, ToSchema)]
struct NumberReadingView {
    /// A `tel:` URI.
    shown: String,
    /// What the phone system gets.
    digits: String,
}

pub(super) fn countries() -> Vec<CountryView> {
    let mut all = Vec::new();
    for (country_code, regions) in dial_plan::countries() {
        let needs_international_prefix = dial_plan::has_prefix_for_each_carrier(country_code);
        for (at, region) in regions.into_iter().enumerate() {
            all.push(CountryView { region, country_code, is_main: at == 0, needs_international_prefix });
        }
    }
    all
}

/// Uses the users of `in_use`, and the first link. For an empty `number`, it translates an example of the country.
pub(super) fn run(config: &Config, in_use: &SessionConfig, number: &str) -> Result<NumberTrialView, SettingsError> {
    let plan = lyncpin_people::files::dial_plan(config).map_err(SettingsError::Invalid)?;
    let link = config.cti.first().map_or("", |link| link.name.as_str());
    let numbers = Numbers { plan: &plan, ..in_use.numbers(link) };
    if number.is_empty() {
        let Some(Example { global, dialled, reported: caller }) = plan.example() else {
            return Ok(NumberTrialView::default());
        };
        return Ok(NumberTrialView {
            called: Some(called(numbers, &global, Source::Person)),
            by_program: None,
            caller: Some(reported(numbers, &caller, Origin::Caller)),
            at_phone: Some(reported(numbers, &dialled, Origin::Dialled)),
        });
    }
    let mut trial = NumberTrialView {
        called: Some(called(numbers, number, Source::Person)),
        by_program: Some(called(numbers, number, Source::Program)),
        ..NumberTrialView::default()
    };
    if let Ok(typed) = target::read(Some(numbers), number)
        && let Ok(tel) = Tel::parse(&typed.text)
    {
        trial.caller = Some(reported(numbers, &tel.number, Origin::Caller));
        if !tel.is_global() {
            trial.at_phone = Some(reported(numbers, &tel.number, Origin::Dialled));
        }
    }
    Ok(trial)
}

fn called(numbers: Numbers<'_>, number: &str, source: Source) -> CalledNumberView {
    let mut view =
        CalledNumberView { number: number.to_owned(), digits: None, readings: Vec::new(), missing_setting: None };
    let Ok(typed) = target::read(Some(numbers), number) else { return view };
    let readings = match typed.readings(numbers, source) {
        Ok(readings) => readings,
        Err(NumberError::Ambiguous) => return CalledNumberView { missing_setting: Some("program_numbers"), ..view },
        Err(NumberError::NoInternationalPrefix) => {
            return CalledNumberView { missing_setting: Some("international_prefix"), ..view };
        }
        Err(_) => return view,
    };
    if !readings.needs_choice {
        view.digits = readings.targets.first().map(|target| target.digits.clone());
    }
    for target in readings.targets {
        view.readings.push(NumberReadingView { shown: target.shown, digits: target.digits });
    }
    view
}

fn reported(numbers: Numbers<'_>, number: &str, origin: Origin) -> ReportedNumberView {
    let shown = numbers.shown_from(number, origin);
    let click = called(numbers, &shown, Source::Person);
    ReportedNumberView { number: number.to_owned(), shown, called_back: click.digits, readings: click.readings }
}
