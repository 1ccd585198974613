//! Optional parameters, and whether the phone system accepts them.

use std::collections::HashMap;

use lyncpin_core::link::InvokeId;
use lyncpin_protocol::csta::{Outcome, Service};

/// An optional parameter that a service can go without.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Parameter {
    Correlator,
    Reason,
    Participation,
    AutoOriginate,
}

impl Parameter {
    /// The order in which they are omitted: first those whose loss no user notices.
    const ALL: [Self; 4] = [Self::Correlator, Self::Reason, Self::Participation, Self::AutoOriginate];

    /// Returns false if the service has no such parameter.
    fn leave_out(self, service: &mut Service) -> bool {
        let parameter = match (self, service) {
            (Self::Correlator, Service::MakeCall { correlator, .. } | Service::ConsultationCall { correlator, .. }) => {
                correlator
            }
            (Self::Reason, Service::ClearConnection { reason, .. }) => reason,
            (Self::Participation, Service::SingleStepConferenceCall { participation, .. }) => participation,
            (Self::AutoOriginate, Service::MakeCall { auto_originate, .. }) => auto_originate,
            _ => return false,
        };
        parameter.take().is_some()
    }
}

/// The optional parameters that one connection has accepted or refused. If a refusal is about a
/// parameter, the service is sent once more without it, because such a refusal proves that nothing was done.
/// A time-out or a failure without a reason proves nothing, so the service is not sent again.
#[derive(Debug, Default)]
pub(crate) struct Parameters {
    taken: Vec<Parameter>,
    refused: Vec<Parameter>,
    open: HashMap<InvokeId, Open>,
}

/// A service with a parameter that the system has neither accepted nor refused yet.
#[derive(Debug)]
struct Open {
    service: Service,
    left_out: Option<Parameter>,
}

impl Parameters {
    /// The service for the first attempt, without the parameters that the system has refused.
    pub(crate) fn first(&mut self, invoke_id: InvokeId, mut service: Service) -> Service {
        for parameter in &self.refused {
            parameter.leave_out(&mut service);
        }
        if self.next_unknown(&mut service.clone()).is_some() {
            self.open.insert(invoke_id, Open { service: service.clone(), left_out: None });
        }
        service
    }

    /// The service to send instead of reporting this outcome; `None` if the outcome is final.
    pub(crate) fn again(&mut self, invoke_id: InvokeId, outcome: &Outcome) -> Option<Service> {
        let Open { mut service, left_out } = self.open.remove(&invoke_id)?;
        match outcome {
            Outcome::Failed(failure) if failure.is_uncertain() => {
                // Some systems refuse a parameter in this way, so the user's next attempt goes without it.
                // A suspicion is not enough to omit a parameter that users notice.
                self.refused.extend(left_out);
                if let Some(suspected @ (Parameter::Correlator | Parameter::Reason)) = self.next_unknown(&mut service) {
                    self.refused.push(suspected);
                }
                None
            }
            Outcome::Failed(failure) if failure.may_mean_a_parameter() => {
                let left_out = self.next_unknown(&mut service)?;
                self.open.insert(invoke_id, Open { service: service.clone(), left_out: Some(left_out) });
                Some(service)
            }
            Outcome::Failed(_) => None,
            _ => {
                self.refused.extend(left_out);
                for parameter in Parameter::ALL {
                    if parameter.leave_out(&mut service) {
                        self.taken.push(parameter);
                    }
                }
                None
            }
        }
    }

    pub(crate) fn abandon(&mut self, invoke_id: InvokeId) {
        self.open.remove(&invoke_id);
    }

    /// Omits the first parameter that the system has not accepted yet.
    fn next_unknown(&self, service: &mut Service) -> Option<Parameter> {
        Parameter::ALL.into_iter().find(|parameter| !self.taken.contains(parameter) && parameter.leave_out(service))
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_protocol::csta::{ConnectionId, Failure};

    use super::*;

    fn make_call(correlator: Option<&str>, auto_originate: Option<&str>) -> Service {
        Service::MakeCall {
            calling: "5101".into(),
            called: "5102".into(),
            auto_originate: auto_originate.map(str::to_owned),
            correlator: correlator.map(str::to_owned),
        }
    }

    fn done() -> Outcome {
        Outcome::MakeCall { calling: ConnectionId::new("1", "5101") }
    }

    fn refused() -> Outcome {
        Outcome::Failed(Failure::parameter_not_supported())
    }

    #[test]
    fn a_refused_parameter_is_left_out_once_and_from_then_on() {
        let mut parameters = Parameters::default();
        let whole = make_call(Some("33"), Some("doNotPrompt"));
        let plain = make_call(None, Some("doNotPrompt"));
        assert_eq!(parameters.first(InvokeId(1), whole.clone()), whole);
        assert_eq!(parameters.again(InvokeId(1), &refused()), Some(plain.clone()));
        assert_eq!(parameters.again(InvokeId(1), &done()), None);
        assert_eq!(parameters.first(InvokeId(2), whole), plain);
        assert_eq!(parameters.again(InvokeId(2), &refused()), None, "all that is left was taken before");
    }

    #[test]
    fn an_uncertain_failure_is_never_repeated_and_omits_nothing_that_users_notice() {
        for failure in [Failure::generic(), Failure::Unspecified] {
            let mut parameters = Parameters::default();
            let whole = make_call(Some("33"), Some("doNotPrompt"));
            parameters.first(InvokeId(1), whole.clone());
            for invoke_id in 1..=3 {
                assert_eq!(parameters.again(InvokeId(invoke_id), &Outcome::Failed(failure.clone())), None);
                assert_eq!(
                    parameters.first(InvokeId(invoke_id + 1), whole.clone()),
                    make_call(None, Some("doNotPrompt"))
                );
            }
        }
    }

    #[test]
    fn a_parameter_that_was_accepted_once_is_not_left_out() {
        let mut parameters = Parameters::default();
        let whole = make_call(Some("33"), None);
        parameters.first(InvokeId(1), whole.clone());
        assert_eq!(parameters.again(InvokeId(1), &done()), None);
        assert_eq!(parameters.first(InvokeId(2), whole.clone()), whole);
        assert_eq!(parameters.again(InvokeId(2), &refused()), None);
    }

    #[test]
    fn a_refusal_of_the_call_itself_stands() {
        let mut parameters = Parameters::default();
        let whole = make_call(Some("33"), Some("doNotPrompt"));
        for failure in [Failure::invalid_called_device_id(), Failure::resource_busy(), Failure::service_not_supported()]
        {
            parameters.first(InvokeId(1), whole.clone());
            assert_eq!(parameters.again(InvokeId(1), &Outcome::Failed(failure)), None);
        }
        assert_eq!(parameters.first(InvokeId(2), whole.clone()), whole, "nothing was learnt");
        parameters.abandon(InvokeId(2));
        assert_eq!(parameters.again(InvokeId(2), &refused()), None, "no caller waits for it");
    }

    #[test]
    fn a_call_that_is_refused_in_every_form_is_asked_for_once_in_each() {
        let mut parameters = Parameters::default();
        parameters.first(InvokeId(1), make_call(Some("33"), Some("doNotPrompt")));
        let mut requested = Vec::new();
        while let Some(service) = parameters.again(InvokeId(1), &refused()) {
            requested.push(service);
        }
        assert_eq!(requested, [make_call(None, Some("doNotPrompt")), make_call(None, None)]);
    }
}
