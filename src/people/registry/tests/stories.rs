//! Short histories that are common at real sites. The model checks all its rules for each of them.

use lyncpin_core::people::user_list::Source;

use super::company::{Column, Company, Layout};
use super::history::{Event, History, LARGE_COMPANY};
use super::model::find_violation;

/// `Name,Extension,E-Mail`, imported with the defaults.
const IMPORT: Layout = Layout {
    source: Source::Manual,
    names: "Name",
    has_address: false,
    has_mail: true,
    has_id: false,
    marks_leavers: false,
    replaces: false,
};
const LYNC_EXPORT: Layout = Layout { has_address: true, ..IMPORT };
const FILE: Layout = Layout { source: Source::File, replaces: true, ..LYNC_EXPORT };
const DIRECTORY: Layout = Layout { source: Source::ActiveDirectory, has_id: true, ..FILE };

/// Builds a history step by step.
struct Story(History);

impl Story {
    fn new(layout: Layout, people: usize) -> Self {
        Self(vec![(Event::People, Company::new(layout, people))])
    }

    fn then(mut self, event: Event, change: impl FnOnce(&mut Company)) -> Self {
        let mut company = self.0.last().unwrap().1.clone();
        change(&mut company);
        self.0.push((event, company));
        self
    }

    async fn check(self) {
        if let Some(report) = find_violation(&self.0).await {
            panic!("{report}");
        }
    }
}

#[tokio::test]
async fn a_disabled_row_ends_the_access() {
    for layout in [Layout { replaces: true, ..IMPORT }, IMPORT, LYNC_EXPORT, FILE] {
        let story = Story::new(Layout { marks_leavers: true, ..layout }, 3);
        let story = story.then(Event::People, |company| company.hire_successor(0));
        story.then(Event::People, |company| company.staff[1].has_left = true).check().await;
    }
}

#[tokio::test]
async fn imported_people_follow_a_swap_of_lines_in_a_later_source() {
    for layout in [DIRECTORY, FILE] {
        let story = Story::new(LYNC_EXPORT, 3).then(Event::SecondSource, |company| company.layout = layout);
        story.then(Event::People, |company| company.swap_desks(0, 1)).check().await;
    }
}

#[tokio::test]
async fn a_directory_that_arrives_after_a_move_corrects_the_phones() {
    for layout in [LYNC_EXPORT, IMPORT] {
        let change = |company: &mut Company| {
            company.layout = DIRECTORY;
            company.swap_desks(0, 1);
        };
        Story::new(layout, 3).then(Event::SecondSource, change).check().await;
    }
}

#[tokio::test]
async fn names_and_mail_addresses_that_are_added_to_a_file_close_no_page() {
    let story = Story::new(Layout { names: "", has_mail: false, ..FILE }, LARGE_COMPANY);
    story.then(Event::Column, |company| company.layout = FILE).check().await;
}

#[tokio::test]
async fn a_middle_initial_or_a_new_mail_domain_closes_no_page() {
    for (layout, column) in [(FILE, Column::MiddleInitial), (IMPORT, Column::MailDomain)] {
        let story = Story::new(layout, LARGE_COMPANY);
        story.then(Event::Column, |company| company.changed_columns.push(column)).check().await;
    }
}
