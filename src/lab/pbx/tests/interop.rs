//! The gateway's own drivers against this PBX: two codecs that were not written for each other.

use lyncpin_config::{Cti, Secret};
use lyncpin_core::link::{InvokeId, LinkRequest, Received, SystemStatus};
use lyncpin_cti::{Driver, Output};
use lyncpin_protocol::id::Timestamp;

use super::*;

const NOW: Timestamp = Timestamp(0);

fn driver(address: &str) -> Box<dyn Driver> {
    let link = Cti { address: address.parse().unwrap(), switch_name: Some("CM1".into()), ..Cti::default() };
    lyncpin_cti::driver(&link, &Secret::new("secret"))
}

struct Line {
    driver: Box<dyn Driver>,
    stream: TcpStream,
    received: std::collections::VecDeque<Received>,
}

impl Line {
    async fn connect(mut driver: Box<dyn Driver>, address: SocketAddr) -> Self {
        driver.connected();
        Self { driver, stream: TcpStream::connect(address).await.unwrap(), received: Default::default() }
    }

    async fn reconnect(self, address: SocketAddr) -> Self {
        let Self { driver, stream, .. } = self;
        drop(stream);
        Self::connect(driver, address).await
    }

    async fn send_own(&mut self, request: LinkRequest) {
        let outputs = self.driver.send_own(request, NOW).unwrap();
        self.execute(outputs).await;
    }

    async fn send(&mut self, invoke_id: u64, service: Service) {
        let outputs = self.driver.send(InvokeId(invoke_id), &service, NOW).unwrap();
        self.execute(outputs).await;
    }

    async fn execute(&mut self, outputs: Vec<Output>) {
        for output in outputs {
            match output {
                Output::Received(received) => self.received.push_back(received),
                Output::Write(bytes) | Output::WriteToAct(bytes) | Output::WriteFor { bytes, .. } => {
                    self.stream.write_all(&bytes).await.unwrap();
                }
                Output::EventUnreadable { xref, error } => panic!("an event of {xref:?}: {}", error.why),
                Output::Phones { phones, .. } => panic!("{phones:?}"),
                Output::Advise(advice) => panic!("{advice}"),
                Output::Centre(news) => panic!("{news:?}"),
            }
        }
    }

    async fn next(&mut self) -> Received {
        let mut bytes = [0; 4096];
        loop {
            match self.received.pop_front() {
                Some(Received::Noise) => continue,
                Some(received) => return received,
                None => {}
            }
            let read = tokio::time::timeout(PATIENCE, self.stream.read(&mut bytes)).await.expect("something comes");
            let count = read.unwrap();
            assert!(count > 0, "the connection stands");
            let outputs = self.driver.received(&bytes[..count], NOW).unwrap();
            self.execute(outputs).await;
        }
    }

    async fn answer(&mut self) -> Outcome {
        match self.next().await {
            Received::Answer { outcome, .. } => outcome,
            other => panic!("{other:?}"),
        }
    }

    async fn monitor(&mut self, device: &str) -> String {
        self.send(1, Service::MonitorStart { object: MonitorObject::Device(device.into()), line: None }).await;
        match self.answer().await {
            Outcome::MonitorStart { xref, .. } => xref,
            other => panic!("{other:?}"),
        }
    }

    async fn events(&mut self, count: usize) -> Vec<String> {
        let mut events = Vec::new();
        for _ in 0..count {
            match self.next().await {
                Received::Event(event) => events.push(format!("{} {}", event.xref, short(&event.body))),
                other => panic!("{other:?}"),
            }
        }
        events
    }
}

async fn talk(line: &mut Line) {
    line.send_own(LinkRequest::Login).await;
    assert_eq!(line.next().await, Received::Granted { duration_ms: 180_000, resumed: false });
    line.send_own(LinkRequest::QueryStatus).await;
    assert_eq!(line.next().await, Received::Status(SystemStatus::Usable));
    line.send_own(LinkRequest::ResetTimer).await;
    assert_eq!(line.next().await, Received::TimerReset { duration_ms: 180_000 });
    assert_eq!([line.monitor("5101").await, line.monitor("5102").await], ["0", "1"]);
    line.send(2, make_call("5101", "5102")).await;
    let Outcome::MakeCall { calling } = line.answer().await else { panic!() };
    assert_eq!(calling, lyncpin_protocol::csta::ConnectionId::new("1001", "5101"));
    assert_eq!(
        line.events(4).await,
        [
            "0 ServiceInitiated 1001/5101 Initiated makeCall",
            "0 Originated 1001/5101 Connected newCall",
            "0 Delivered 1001/5102 Connected newCall",
            "1 Delivered 1001/5102 Alerting newCall",
        ]
    );
    line.send(3, make_call("5103", "+14255550202")).await;
    assert!(matches!(line.answer().await, Outcome::MakeCall { .. }));
}

#[tokio::test]
async fn the_standard_driver_logs_in_monitors_and_calls() {
    let pbx = PbxLab::start(PbxOptions::default()).await.unwrap();
    let driver = driver("csta://pbx");
    let mut line = Line::connect(driver, pbx.addresses()[0]).await;
    talk(&mut line).await;
    pbx.control(Request::Terminate { link: "pbx1".into() }).await;
    assert_eq!(line.next().await, Received::Terminated);
}

#[tokio::test]
async fn the_dmcc_driver_begins_a_new_session_after_each_interruption() {
    let pbx = PbxLab::start(PbxOptions::default()).await.unwrap();
    let driver = driver("dmcc://gateway@aes");
    let mut line = Line::connect(driver, pbx.addresses()[0]).await;
    talk(&mut line).await;

    let mut line = line.reconnect(pbx.addresses()[0]).await;
    line.send_own(LinkRequest::Login).await;
    assert_eq!(line.next().await, Received::Granted { duration_ms: 180_000, resumed: false });
    assert_eq!([line.monitor("5101").await, line.monitor("5102").await], ["2", "3"]);
    pbx.control(Request::Answer { device: Some("5102".into()), call: None }).await;
    assert_eq!(
        line.events(2).await,
        ["2 Established 1001/5102 Connected newCall", "3 Established 1001/5102 Connected newCall"]
    );

    pbx.control(Request::Restart { link: None, forget_calls: false }).await;
    let mut line = line.reconnect(pbx.addresses()[0]).await;
    line.send_own(LinkRequest::Login).await;
    assert_eq!(line.next().await, Received::Granted { duration_ms: 180_000, resumed: false });
    assert_eq!(line.monitor("5101").await, "4");
}
