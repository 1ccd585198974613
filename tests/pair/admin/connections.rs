//! One client cannot shut others out, at the admin port or at the phone page.

use std::io::{ErrorKind, Read};
use std::net::{SocketAddr, TcpStream};

use super::single_node::{SingleNode, get_from, head_of, send_from, token_of};
use crate::support::http::TOKEN;
use crate::support::pair::{run, until};
use crate::support::wait::WAIT;

const HALF_A_HEAD: &str = "GET /livez HTTP/1.1\r\nHost: loc";

fn half_a_body(path: &str) -> String {
    format!("POST {path} HTTP/1.1\r\nHost: localhost\r\nlyncpin-operator: x\r\nContent-Length: 900\r\n\r\n{{")
}

#[test]
fn connections_without_a_whole_request_make_way_and_are_closed() {
    run(async {
        let node = SingleNode::start("connections_max = 8", "").await;
        let ports = [(node.admin, "/api/v1/sign-in", "/api/v1/node"), (node.page, "/api/v1/phone/sign-in", "/")];
        let mut stalled: Vec<TcpStream> = Vec::new();
        for (at, sign_in, usual) in ports {
            for text in ["", HALF_A_HEAD, &half_a_body(sign_in)] {
                stalled.extend((0..100).map(|_| send_from(2, at, text)));
                // Behind a balancer, the other clients have the same address.
                for from in [2, 3] {
                    assert_eq!(get_from(from, at, "", "/livez").0, 200, "{text:?} from {from}");
                    until("another client is served", || get_from(from, at, TOKEN, usual).0 == 200).await;
                }
            }
        }
        // These are within the limit, so only the time-outs end them.
        let mut slow_body = send_from(4, node.admin, &half_a_body("/api/v1/sign-in"));
        stalled.extend(ports.map(|(at, ..)| send_from(4, at, "")));
        assert!(head_of(&mut slow_body).starts_with("http/1.1 408 "));
        for mut stream in stalled {
            let ended = stream.read_to_end(&mut Vec::new()).map_err(|why| why.kind());
            assert!(matches!(ended, Ok(_) | Err(ErrorKind::ConnectionReset)), "{ended:?}");
        }
    });
}

#[test]
fn a_person_has_a_limit_of_streams_and_a_full_port_answers_health_checks() {
    run(async {
        let node = SingleNode::start("connections_max = 8", "").await;
        let names = ["anna", "bert", "carl", "dora"];
        for (n, name) in names.into_iter().enumerate() {
            node.enter_user(name, &format!("520{n}")).await;
            node.add_account(name, "viewer").await;
        }
        for (at, api) in [(node.page, "/api/v1/phone"), (node.admin, "/api/v1")] {
            let (events, mut streams, mut tokens) = (format!("{api}/events"), Vec::new(), Vec::new());
            for name in names {
                tokens.push(token_of(at, &format!("{api}/sign-in"), name).await);
            }
            // A connection that this test has closed keeps its place until the node notices that.
            let open = async |token: &str| {
                let opens = || Some(get_from(2, at, token, &events)).filter(|(status, _)| *status == 200);
                WAIT.until(format!("{events} opens"), opens).await
            };
            for token in &tokens {
                streams.extend([open(token).await, open(token).await]);
                if streams.len() == 2 {
                    let (status, mut refused) = get_from(3, at, token, &events);
                    let mut why = [0; 60];
                    refused.read_exact(&mut why).unwrap();
                    assert_eq!(status, 429, "{events}");
                    assert!(String::from_utf8_lossy(&why).contains("you have 2 pages or event streams open"));
                    // A closed stream makes room.
                    streams.pop();
                    streams.push(open(token).await);
                }
            }
            // One address has all connections now, and each of them is in use.
            assert_eq!(["/", "/livez"].map(|path| get_from(2, at, "", path).0), [503, 200], "{events}");
            assert_eq!(get_from(3, at, "", "/").0, 200, "another address gets its share");
        }
    });
}

/// Sends one request for each token, all in one write. The node then gets them as fast as it can answer, however seldom
/// the test runs. Returns the statuses.
fn pipelined(to: SocketAddr, tokens: &[&str]) -> Vec<u16> {
    let request =
        |token| format!("GET /api/v1/me HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {token}\r\n\r\n");
    let last = "GET /livez HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
    let stream = send_from(2, to, &(tokens.iter().map(request).collect::<String>() + last));
    let responses = std::io::read_to_string(stream).unwrap();
    responses.split("HTTP/1.1 ").skip(1).map(|response| response[..3].parse().unwrap()).collect()
}

#[test]
fn a_flood_of_requests_does_not_count_against_a_signed_in_person_at_that_address() {
    run(async {
        let node = SingleNode::start("", "").await;
        node.add_account("anna", "viewer").await;
        let token = token_of(node.admin, "/api/v1/sign-in", "anna").await;
        // More requests than the limit permits at once, then Anna's and the stranger's in turn.
        let tokens = [vec![""; 500], [token.as_str(), ""].repeat(20)].concat();
        let mut served_in_flood = 0;
        let flood = || {
            let statuses = pipelined(node.admin, &tokens);
            for at in (0..tokens.len()).filter(|at| !tokens[*at].is_empty()) {
                assert_eq!(statuses[at], 200);
                served_in_flood += usize::from((statuses[at - 1], statuses[at + 1]) == (429, 429));
            }
            served_in_flood >= 20
        };
        // Anna stays within her own limit.
        WAIT.every_ms(250).at_most_s(120).until("Anna is served while her address is refused", flood).await;
    });
}
