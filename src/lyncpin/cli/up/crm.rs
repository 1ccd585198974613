//! A simulated CRM for `lyncpin up`: customers with links to dial them, and buttons that let things happen at Alice's phone
//! and at the phone system.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use axum::Router;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::response::Html;
use axum::routing::{get, post};
use lyncpin_lab::pbx::{Request, stop_server};
use lyncpin_lab::pbx_control::PbxControl;
use lyncpin_lab::process::free_address;
use lyncpin_node::runtime::spawn_task;
use tokio::net::TcpListener;

pub struct Customer {
    name: &'static str,
    company: &'static str,
    pub number: &'static str,
}

pub const CUSTOMERS: [Customer; 3] = [
    Customer { name: "Erin Ellis", company: "Fabrikam", number: "+12065550111" },
    Customer { name: "Frank Förster", company: "Northwind Traders", number: "+12065550122" },
    Customer { name: "Yuki Tanaka", company: "Tailspin Toys", number: "+12065550133" },
];

/// The contacts file, from which the pair takes the names of callers.
pub fn contacts_csv() -> String {
    let rows = CUSTOMERS.map(|Customer { name, company, number }| format!("{name},{company},{number}\n"));
    format!("name,company,phone\n{}", rows.concat())
}

/// Its pages repeat no text of a request, so they escape nothing.
struct Crm {
    pbx: PbxControl,
    phone_page: SocketAddr,
    buttons: Vec<Button>,
    server_buttons: Vec<Button>,
}

struct Button {
    id: &'static str,
    label: &'static str,
    requests: Vec<Request>,
}

/// Serves until the runtime ends, and returns its address. `phone`: Alice's. `colleague`: Carol's.
pub async fn start(
    pbx: PbxControl,
    servers: [&str; 2],
    phone: &str,
    colleague: &str,
    phone_page: SocketAddr,
) -> io::Result<SocketAddr> {
    let ring =
        |phone: &str, customer: &Customer| Request::Ring { device: phone.into(), from: Some(customer.number.into()) };
    let voicemail = |on| Request::Mwi { device: phone.into(), on };
    let forward = |to| Request::Forward { device: phone.into(), to, forwarding_type: None };
    let buttons = vec![
        Button { id: "ring", label: "A customer calls", requests: vec![ring(phone, &CUSTOMERS[0])] },
        Button {
            id: "ring-carol",
            label: "A customer calls Carol, who lets it ring",
            requests: vec![ring(colleague, &CUSTOMERS[1])],
        },
        Button { id: "voicemail", label: "A voicemail arrives", requests: vec![voicemail(true)] },
        Button { id: "no-voicemail", label: "Alice listens to it", requests: vec![voicemail(false)] },
        Button {
            id: "forward",
            label: "Alice forwards her calls",
            requests: vec![forward(Some("+12065550199".into()))],
        },
        Button { id: "no-forward", label: "Alice ends the forwarding", requests: vec![forward(None)] },
    ];
    let server_buttons = vec![
        Button { id: "stop-1", label: "Stop server 1", requests: stop_server(servers[0]) },
        Button { id: "stop-2", label: "Stop server 2", requests: stop_server(servers[1]) },
        Button { id: "start-servers", label: "Start the servers", requests: vec![Request::Heal { link: None }] },
    ];
    let routes = Router::new()
        .route("/", get(all_customers))
        .route("/customers/{digits}", get(one_customer))
        .route("/simulate/{button}", post(simulate))
        .with_state(Arc::new(Crm { pbx, phone_page, buttons, server_buttons }));
    let address = free_address()?;
    spawn_task(axum::serve(TcpListener::bind(address).await?, routes).into_future());
    Ok(address)
}

async fn all_customers(State(crm): State<Arc<Crm>>) -> Html<String> {
    crm.page("Customers", &CUSTOMERS, "")
}

async fn one_customer(State(crm): State<Arc<Crm>>, Path(digits): Path<String>) -> Html<String> {
    match CUSTOMERS.iter().find(|customer| customer.number[1..] == digits) {
        Some(customer) => crm.page(customer.name, std::slice::from_ref(customer), ""),
        None => crm.page("No customer has this number", &CUSTOMERS, ""),
    }
}

async fn simulate(State(crm): State<Arc<Crm>>, Path(id): Path<String>) -> Result<Html<String>, StatusCode> {
    let mut buttons = crm.buttons.iter().chain(&crm.server_buttons);
    let button = buttons.find(|button| button.id == id).ok_or(StatusCode::NOT_FOUND)?;
    Ok(crm.page("Customers", &CUSTOMERS, &crm.press(button).await))
}

impl Crm {
    /// Returns the result as a sentence.
    async fn press(&self, button: &Button) -> String {
        for request in &button.requests {
            match self.pbx.request(request).await {
                Ok(reply) if reply.is_ok() => {}
                Ok(_) => return "The phone system has refused it. Is the phone busy?".to_owned(),
                Err(_) => return "The phone system is down. Try again.".to_owned(),
            }
        }
        format!("{}: see the phone page.", button.label)
    }

    fn page(&self, title: &str, customers: &[Customer], result: &str) -> Html<String> {
        let row = |Customer { name, company, number }: &Customer| {
            let (phone_page, digits) = (self.phone_page, &number[1..]);
            format!(
                r#"<tr><td>{name}<td>{company}<td><a href="tel:{number}">{number}</a>
<td><a href="http://{phone_page}/#dial=%2B{digits}" target="phone">Call</a>"#
            )
        };
        let button =
            |Button { id, label, .. }: &Button| format!(r#"<button formaction="/simulate/{id}">{label}</button> "#);
        let rows: String = customers.iter().map(row).collect();
        let buttons: String = self.buttons.iter().map(button).collect();
        let server_buttons: String = self.server_buttons.iter().map(button).collect();
        Html(format!(
            include_str!("crm.html"),
            title = title,
            rows = rows,
            buttons = buttons,
            server_buttons = server_buttons,
            result = result
        ))
    }
}
