//! The results of users' services at each link of the pair.

use lyncpin_admin::feature::peers::{AdminRequest, request_all};
use lyncpin_node::actor::node::service_results::Results;

use super::PhoneCheck;
use super::conversation::refusal_at;
use super::view::ServiceResultsView;

impl PhoneCheck {
    pub fn own_services(&self) -> Vec<ServiceResultsView> {
        let mut views = Vec::new();
        for (link, _) in &self.link_tests.links {
            let all = self.node.links.by_name(&link.name).map(|entry| entry.services.all()).unwrap_or_default();
            for (service, Results { done, refused, unanswered, last_refusal }) in all {
                let (node, service) = (self.node_name.clone(), service.to_owned());
                let last_refusal = last_refusal.map(|failure| refusal_at(link, &failure, "of that name"));
                views.push(ServiceResultsView {
                    link: link.name.clone(),
                    node,
                    service,
                    done,
                    refused,
                    unanswered,
                    last_refusal,
                });
            }
        }
        views
    }

    pub(super) async fn services(&self) -> Vec<ServiceResultsView> {
        let mut views = self.own_services();
        if let Some(pair) = &self.pair {
            let answers = request_all::<Vec<ServiceResultsView>>(pair, &AdminRequest::Services).await;
            views.extend(answers.into_iter().flat_map(|(_, answer)| answer.unwrap_or_default()));
        }
        views.sort_by_cached_key(|view| (view.link.clone(), view.service.clone(), view.node.clone()));
        views
    }
}
