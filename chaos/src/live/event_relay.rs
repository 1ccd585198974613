//! The connection from Asterisk to the gateway. It notes when the gateway could read each event, and sends the events
//! of many calls as one burst: a machine that also runs the phones and the clients cannot make so many at once.

use std::collections::{HashMap, VecDeque};
use std::io::{self, BufRead, BufReader, Write};
use std::net::{Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex, MutexGuard};

/// Rate of a burst.
const BURST_EVENTS_PER_S: u64 = 5_000;
/// Pause between two pieces of a burst.
const PIECE: Duration = Duration::from_millis(2);

/// Its threads end with the connection, the one that accepts connections with this process.
pub struct EventRelay {
    /// Where the gateway finds Asterisk.
    pub address: SocketAddr,
    shared: Arc<Shared>,
}

#[derive(Default)]
struct Shared {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    /// Messages that the gateway does not have yet, with the time at which each came.
    waiting: VecDeque<(Instant, Vec<u8>)>,
    is_held: bool,
    /// Beginning of the burst, and its events so far.
    burst: Option<(Instant, u64)>,
    is_over: bool,
    /// The times of all events since the last `hold`.
    events: Vec<Instant>,
    /// The last channel on which each phone rang, and the time of its first event.
    rang: HashMap<String, (String, Instant)>,
}

impl EventRelay {
    pub fn start(asterisk: SocketAddr) -> io::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let (address, shared) = (listener.local_addr()?, Arc::new(Shared::default()));
        let serving = shared.clone();
        std::thread::spawn(move || {
            for gateway in listener.incoming() {
                // Err: the gateway sees a closed connection, and connects again.
                let _ = gateway.and_then(|gateway| serving.connect(gateway, TcpStream::connect(asterisk)?));
            }
        });
        Ok(Self { address, shared })
    }

    /// Holds back everything from Asterisk until `burst`.
    pub fn hold(&self) {
        let mut state = self.shared.state();
        state.is_held = true;
        state.events.clear();
    }

    /// Sends what was held back, and what comes meanwhile, at the rate of a burst.
    pub fn burst(&self) {
        let mut state = self.shared.state();
        (state.is_held, state.burst) = (false, Some((Instant::now(), 0)));
        self.shared.changed.notify_all();
    }

    /// The time at which the gateway could read that this phone rings.
    pub fn rang(&self, phone: &str) -> io::Result<Instant> {
        let state = self.shared.state();
        let rang = state.rang.get(phone).map(|(_, at)| *at);
        rang.ok_or_else(|| io::Error::other(format!("Asterisk has not reported that {phone} rings")))
    }

    /// The most events in a second since the last `hold`.
    pub fn events_per_s_max(&self) -> u64 {
        let state = self.shared.state();
        let (mut first, mut most) = (0_usize, 0_usize);
        for (last, at) in state.events.iter().enumerate() {
            while at.saturating_duration_since(state.events[first]) >= Duration::from_secs(1) {
                first += 1;
            }
            most = most.max(last + 1 - first);
        }
        most as u64
    }
}

impl Shared {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// Serves one connection until either side closes it.
    fn connect(self: &Arc<Self>, gateway: TcpStream, asterisk: TcpStream) -> io::Result<()> {
        gateway.set_nodelay(true)?;
        asterisk.set_nodelay(true)?;
        let (mut actions, mut obeying) = (gateway.try_clone()?, asterisk.try_clone()?);
        std::thread::spawn(move || {
            // Either way the connection has ended, and the other side must notice it.
            let _ = io::copy(&mut actions, &mut obeying);
            let _ = obeying.shutdown(Shutdown::Both);
        });
        let shared = self.clone();
        let reading = std::thread::spawn(move || shared.read(asterisk));
        self.write(&gateway);
        // Err: the gateway has closed it.
        let _ = gateway.shutdown(Shutdown::Both);
        let _ = reading.join();
        let mut state = self.state();
        state.waiting.clear();
        state.is_over = false;
        Ok(())
    }

    fn read(&self, asterisk: TcpStream) {
        let (mut reading, mut message, mut is_greeted) = (BufReader::new(asterisk), Vec::new(), false);
        while reading.read_until(b'\n', &mut message).is_ok_and(|read| read > 0) {
            // The greeting is a single line. All other messages end with an empty one.
            if !is_greeted || message.ends_with(b"\r\n\r\n") {
                is_greeted = true;
                let message = std::mem::take(&mut message);
                self.state().waiting.push_back((Instant::now(), message));
                self.changed.notify_all();
            }
        }
        self.state().is_over = true;
        self.changed.notify_all();
    }

    fn write(&self, mut gateway: &TcpStream) {
        while let Some(messages) = self.wait() {
            if gateway.write_all(&messages).is_err() {
                return;
            }
        }
    }

    /// Waits for the next messages. `None`: Asterisk has closed the connection.
    fn wait(&self) -> Option<Vec<u8>> {
        let mut state = self.state();
        loop {
            let messages = state.due(Instant::now());
            if !messages.is_empty() {
                return Some(messages);
            }
            if state.is_over {
                return None;
            }
            if state.burst.is_some() {
                self.changed.wait_for(&mut state, PIECE);
            } else {
                self.changed.wait(&mut state);
            }
        }
    }
}

impl State {
    /// Removes and returns the messages that are to be sent by now. The time of an event is that at which it was due.
    /// So if the gateway reads too slowly, its clients are late.
    fn due(&mut self, now: Instant) -> Vec<u8> {
        let mut messages = Vec::new();
        while !self.is_held
            && let Some((came, message)) = self.waiting.pop_front()
        {
            let of_burst = self
                .burst
                .map(|(started_at, sent)| started_at + Duration::from_micros(sent * 1_000_000 / BURST_EVENTS_PER_S));
            if of_burst.is_some_and(|due| due > now) {
                self.waiting.push_front((came, message));
                return messages;
            }
            let is_event = self.note(of_burst.map_or(came, |due| due.max(came)), &message);
            if let Some((_, sent)) = &mut self.burst {
                *sent += u64::from(is_event);
            }
            messages.extend(message);
        }
        if !self.is_held {
            self.burst = None;
        }
        messages
    }

    /// False: an answer to an action, or a part of one.
    fn note(&mut self, at: Instant, message: &[u8]) -> bool {
        let text = String::from_utf8_lossy(message);
        let field = |name: &str| text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "));
        if field("Event").is_none() || field("ActionID").is_some() {
            return false;
        }
        self.events.push(at);
        let channel = field("Channel").filter(|_| field("ChannelState") == Some(RINGING)).unwrap_or_default();
        if let Some((phone, _)) = channel.strip_prefix("PJSIP/").and_then(|name| name.rsplit_once('-'))
            && self.rang.get(phone).is_none_or(|(known, _)| known != channel)
        {
            self.rang.insert(phone.to_owned(), (channel.to_owned(), at));
        }
        true
    }
}

/// `ChannelState` of a phone that rings.
const RINGING: &str = "5";

#[cfg(test)]
mod tests {
    use super::*;

    fn ringing(phone: usize) -> String {
        format!("Event: Newstate\r\nChannel: PJSIP/{phone}-0000002a\r\nChannelState: 5\r\n\r\n")
    }

    #[test]
    fn a_burst_has_its_rate_and_delays_count_from_its_schedule() {
        let (started_at, events) = (Instant::now(), 2 * BURST_EVENTS_PER_S as usize);
        let waiting = (0..events).map(|phone| (started_at, ringing(phone).into_bytes())).collect();
        let mut state = State { waiting, burst: Some((started_at, 0)), ..State::default() };
        assert_eq!(state.due(started_at), ringing(0).into_bytes());
        // The gateway did not read for two seconds.
        let rest: String = (1..events).map(ringing).collect();
        assert_eq!(state.due(started_at + Duration::from_secs(2)), rest.into_bytes());
        assert_eq!(state.rang[&BURST_EVENTS_PER_S.to_string()].1, started_at + Duration::from_secs(1));
        let relay = EventRelay {
            address: SocketAddr::from((Ipv4Addr::LOCALHOST, 0)),
            shared: Arc::new(Shared { state: Mutex::new(state), changed: Condvar::new() }),
        };
        assert_eq!(relay.events_per_s_max(), BURST_EVENTS_PER_S);
    }

    #[test]
    fn the_gateway_gets_every_byte_in_order_and_held_events_later() {
        let asterisk = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let relay = EventRelay::start(asterisk.local_addr().unwrap()).unwrap();
        let mut gateway = BufReader::new(TcpStream::connect(relay.address).unwrap());
        let (mut asterisk, _) = asterisk.accept().unwrap();
        let mut greeting = String::new();
        asterisk.write_all(b"Asterisk Call Manager/11.0.0\r\n").unwrap();
        gateway.read_line(&mut greeting).unwrap();
        assert_eq!(greeting, "Asterisk Call Manager/11.0.0\r\n");
        relay.hold();
        let events: String = (0..50).map(ringing).collect();
        asterisk.write_all(events.as_bytes()).unwrap();
        while relay.shared.state().waiting.len() < 50 {
            std::thread::yield_now();
        }
        assert!(relay.rang("0").is_err(), "it is held back");
        relay.burst();
        let mut read = vec![0; events.len()];
        io::Read::read_exact(&mut gateway, &mut read).unwrap();
        assert_eq!(String::from_utf8(read).unwrap(), events);
        assert!((0..50).all(|phone| relay.rang(&phone.to_string()).is_ok()));
        gateway.get_mut().write_all(b"Action: Ping\r\n\r\n").unwrap();
        let mut action = [0; 16];
        io::Read::read_exact(&mut asterisk, &mut action).unwrap();
        assert_eq!(&action, b"Action: Ping\r\n\r\n");
    }
}
