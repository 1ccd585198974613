//! `GET /api/v1/import-progress`: how far the running import of users or contacts has come.

use axum::Json;
use axum::extract::State;
use lyncpin_core::people::access::Role;
use lyncpin_http::ApiError;
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use crate::user_list::feature::Users;

pub(crate) fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(show), Role::Operator, Audit::None);
}

/// The step of this node's import. The queue lets only one run.
#[derive(Default)]
pub(crate) struct Progress(Mutex<Option<Step>>);

#[derive(Clone, Copy)]
enum Step {
    Reading,
    /// Counts records.
    Storing {
        done: usize,
        total: usize,
    },
}

/// The import ends when this is dropped.
pub(crate) struct Running<'p>(&'p Progress);

impl Drop for Running<'_> {
    fn drop(&mut self) {
        *self.0.0.lock() = None;
    }
}

impl Progress {
    pub fn begin(&self) -> Running<'_> {
        *self.0.lock() = Some(Step::Reading);
        Running(self)
    }

    /// Like [`Self::advance`], it has no effect outside an import.
    pub fn begin_storing(&self, total: usize) {
        if let Some(step @ Step::Reading) = &mut *self.0.lock() {
            *step = Step::Storing { done: 0, total };
        }
    }

    pub fn advance(&self, records: usize) {
        if let Some(Step::Storing { done, .. }) = &mut *self.0.lock() {
            *done += records;
        }
    }

    fn view(&self) -> ImportProgressView {
        let (step, percent) = match *self.0.lock() {
            None => ("", None),
            Some(Step::Reading) => ("comparing the file with the list", None),
            Some(Step::Storing { done, total }) if done < total => ("storing the changes", Some(done * 100 / total)),
            Some(Step::Storing { .. }) => ("applying the new list", None),
        };
        ImportProgressView { step: step.to_owned(), percent }
    }
}

/// The progress of an import.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ImportProgressView {
    /// In plain words. Empty: no import runs at this node.
    pub step: String,
    /// The part of that step that is done. Null: it is not known.
    #[schema(required)]
    pub percent: Option<usize>,
}

/// How far this node's import of users or contacts has come.
#[utoipa::path(
    get, path = "/api/v1/import-progress", operation_id = "importProgress", tag = "Look",
    responses((status = 200, body = ImportProgressView, description = "The present step."), Refused, Failed),
)]
async fn show(State(state): Shared) -> Result<Json<ImportProgressView>, ApiError> {
    Ok(Json(Users::for_change(&*state.backend())?.list.progress.view()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_records_of_a_running_import_count() {
        let progress = Progress::default();
        progress.begin_storing(8);
        assert_eq!(progress.view().step, "");
        let running = progress.begin();
        progress.advance(3);
        progress.begin_storing(8);
        progress.advance(2);
        assert_eq!(progress.view(), ImportProgressView { step: "storing the changes".into(), percent: Some(25) });
        progress.advance(7);
        assert_eq!(progress.view().percent, None);
        drop(running);
        assert_eq!(progress.view().step, "");
    }
}
