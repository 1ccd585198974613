//! A network switch in this process, over TAP devices. Every frame between the nodes passes one table of rules,
//! which can drop, delay, duplicate or reorder it, or hold it back. All random choices depend on one seed.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::runtime::{Builder, Handle, Runtime};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};
use tun_rs::AsyncDevice;

use crate::random::Rng;

/// Frames queued for one port. Further ones are dropped, as by a real switch.
const QUEUE_MAX: usize = 65_536;
const FRAME_BYTES_MAX: usize = 65_536;
/// A packet of 1,400 bytes, with its Ethernet header.
const SMALL_FRAME_BYTES_MAX: usize = 1_414;
/// The place of the protocol in an IPv4 frame.
const PROTOCOL_AT: usize = 23;
const VRRP: u8 = 112;
/// A slow link drops frames that it would have to queue for longer, as real links do.
const SLOW_QUEUE_MAX: Duration = Duration::from_millis(250);

/// The frames to which a rule applies: source port, destination port, addresses of which one must be source or
/// destination, and addresses that exclude a frame.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Match {
    pub from: Option<usize>,
    pub to: Option<usize>,
    pub address: Vec<Ipv4Addr>,
    pub but_not: Vec<Ipv4Addr>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    Drop,
    /// Drops large packets, as a wrong MTU does: the sender gets no ICMP message.
    DropLarge,
    /// Drops VRRP, like a firewall that permits only TCP and UDP.
    DropVrrp,
    /// Percentage of lost frames.
    Lose(u64),
    /// Minimum and maximum delay.
    DelayMs(u64, u64),
    Double(u64),
    /// Percentage of delayed frames, and their delay in ms. Later frames overtake them.
    Overtake(u64, u64),
    /// Kept until the rule is removed.
    Hold,
    BytesPerS(u64),
}

struct Rule {
    which: Match,
    action: Action,
    hits: Arc<AtomicU64>,
    held: Vec<(usize, Vec<u8>)>,
    /// For a slow link: the time at which it can send the next frame.
    free_at: Option<Instant>,
}

#[derive(Default)]
struct Table {
    rules: BTreeMap<u64, Rule>,
    next: u64,
}

pub struct Switch {
    table: Arc<Mutex<Table>>,
    out: Vec<mpsc::Sender<(Instant, Vec<u8>)>>,
    _power: Power,
}

/// A separate runtime for the switch, so that busy users in this program do not delay the network.
pub struct Power {
    pub handle: Handle,
    runtime: Option<Runtime>,
}

impl Power {
    pub fn on() -> std::io::Result<Self> {
        let runtime = Builder::new_multi_thread().worker_threads(1).thread_name("switch").enable_all().build()?;
        Ok(Self { handle: runtime.handle().clone(), runtime: Some(runtime) })
    }
}

impl Drop for Power {
    fn drop(&mut self) {
        self.runtime.take().into_iter().for_each(Runtime::shutdown_background);
    }
}

impl Switch {
    /// The MAC addresses of the stations at port n end in n. Create the ports in the runtime of `power`.
    pub fn start(power: Power, ports: Vec<AsyncDevice>, seed: u64) -> Self {
        let table: Arc<Mutex<Table>> = Arc::default();
        let rng = Arc::new(Mutex::new(Rng::new(seed)));
        let (mut out, mut queues) = (Vec::new(), Vec::new());
        for _ in &ports {
            let (sender, queue) = mpsc::channel(QUEUE_MAX);
            out.push(sender);
            queues.push(queue);
        }
        for (port, (device, queue)) in ports.into_iter().zip(queues).enumerate() {
            let device = Arc::new(device);
            power.handle.spawn(send(device.clone(), queue));
            power.handle.spawn(receive(port, device, table.clone(), rng.clone(), out.clone()));
        }
        Self { table, out, _power: power }
    }

    fn table(&self) -> parking_lot::MutexGuard<'_, Table> {
        self.table.lock()
    }

    /// Adds a rule. Returns its number, and a counter of the frames it has matched.
    pub fn add(&self, which: Match, action: Action) -> (u64, Arc<AtomicU64>) {
        let mut table = self.table();
        table.next += 1;
        let number = table.next;
        let hits = Arc::new(AtomicU64::new(0));
        let rule = Rule { which, action, hits: hits.clone(), held: Vec::new(), free_at: None };
        table.rules.insert(number, rule);
        (number, hits)
    }

    /// Removes a rule and releases the frames that it held.
    pub fn remove(&self, number: u64) {
        let Some(rule) = self.table().rules.remove(&number) else { return };
        for (to, frame) in rule.held {
            // Err: the queue is full, so the frame is dropped.
            let _ = self.out[to].try_send((Instant::now(), frame));
        }
    }
}

/// Sends frames in the order of their times. Frames with equal times keep their order.
async fn send(device: Arc<AsyncDevice>, mut queue: mpsc::Receiver<(Instant, Vec<u8>)>) {
    let mut waiting: BTreeMap<(Instant, u64), Vec<u8>> = BTreeMap::new();
    let mut arrived = 0;
    loop {
        // Without a timer, which would delay every frame by up to a millisecond.
        let now = Instant::now();
        while let Some(first) = waiting.first_entry().filter(|first| first.key().0 <= now) {
            // Err: the device is down or gone, and the frame is lost.
            let _ = device.send(&first.remove()).await;
        }
        let next = waiting.first_key_value().map(|((at, _), _)| *at);
        tokio::select! {
            biased;
            frame = queue.recv() => {
                let Some((at, frame)) = frame else { return };
                arrived += 1;
                waiting.insert((at, arrived), frame);
            }
            () = sleep_until(next.unwrap_or(now)), if next.is_some() => {}
        }
    }
}

async fn receive(
    port: usize,
    device: Arc<AsyncDevice>,
    table: Arc<Mutex<Table>>,
    rng: Arc<Mutex<Rng>>,
    out: Vec<mpsc::Sender<(Instant, Vec<u8>)>>,
) {
    let mut buffer = vec![0; FRAME_BYTES_MAX];
    while let Ok(read) = device.recv(&mut buffer).await {
        let frame = &buffer[..read];
        let Some(to) = frame.first_chunk::<6>() else { continue };
        let targets: Vec<usize> = match to[0] & 1 {
            0 => vec![usize::from(to[5])],
            _ => (0..out.len()).filter(|other| *other != port).collect(),
        };
        for target in targets.into_iter().filter(|target| *target < out.len() && *target != port) {
            let sends = {
                let mut table = table.lock();
                let mut rng = rng.lock();
                table.decide(port, target, frame, &mut rng, Instant::now())
            };
            for at in sends {
                // Err: the queue is full, so the frame is dropped.
                let _ = out[target].try_send((at, frame.to_vec()));
            }
        }
    }
}

impl Table {
    /// The times at which the frame is sent: none, one, or several.
    fn decide(&mut self, from: usize, to: usize, frame: &[u8], rng: &mut Rng, now: Instant) -> Vec<Instant> {
        let (mut copies, mut delay_ms) = (1, 0);
        let mut not_before = now;
        for rule in self.rules.values_mut().filter(|rule| rule.which.is_met(from, to, frame)) {
            let hit = || rule.hits.fetch_add(1, Ordering::Relaxed);
            match rule.action {
                Action::Drop => {
                    hit();
                    return Vec::new();
                }
                Action::DropLarge if frame.len() > SMALL_FRAME_BYTES_MAX => {
                    hit();
                    return Vec::new();
                }
                Action::DropVrrp if addresses(frame).is_some() && frame[PROTOCOL_AT] == VRRP => {
                    hit();
                    return Vec::new();
                }
                Action::Lose(percent) if rng.percent(percent) => {
                    hit();
                    return Vec::new();
                }
                Action::Hold => {
                    hit();
                    rule.held.push((to, frame.to_vec()));
                    return Vec::new();
                }
                Action::DelayMs(least, most) => {
                    hit();
                    delay_ms += rng.between(least, most);
                }
                Action::Double(percent) if rng.percent(percent) => {
                    hit();
                    copies += 1;
                }
                Action::Overtake(percent, ms) if rng.percent(percent) => {
                    hit();
                    delay_ms += ms;
                }
                Action::BytesPerS(bytes) => {
                    hit();
                    let begins = rule.free_at.map_or(now, |free| free.max(now));
                    if begins > now + SLOW_QUEUE_MAX {
                        return Vec::new();
                    }
                    let takes = Duration::from_micros(frame.len() as u64 * 1_000_000 / bytes.max(1));
                    rule.free_at = Some(begins + takes);
                    not_before = not_before.max(begins + takes);
                }
                _ => {}
            }
        }
        vec![not_before + Duration::from_millis(delay_ms); copies]
    }
}

impl Match {
    fn is_met(&self, from: usize, to: usize, frame: &[u8]) -> bool {
        let has_one_of = |these: &[Ipv4Addr]| {
            !these.is_empty() && addresses(frame).is_some_and(|two| two.iter().any(|one| these.contains(one)))
        };
        self.from.is_none_or(|wanted| wanted == from)
            && self.to.is_none_or(|wanted| wanted == to)
            && (self.address.is_empty() || has_one_of(&self.address))
            && !has_one_of(&self.but_not)
    }
}

/// Source and destination of an IPv4 frame.
fn addresses(frame: &[u8]) -> Option<[Ipv4Addr; 2]> {
    let header = frame.get(14..34).filter(|_| frame.get(12..14) == Some(&[8, 0]))?;
    let at = |from: usize| Ipv4Addr::new(header[from], header[from + 1], header[from + 2], header[from + 3]);
    Some([at(12), at(16)])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn frame(source: [u8; 4], destination: [u8; 4]) -> Vec<u8> {
        let mut frame = vec![0; 34];
        frame[12..14].copy_from_slice(&[8, 0]);
        frame[26..30].copy_from_slice(&source);
        frame[30..34].copy_from_slice(&destination);
        frame
    }

    fn table(which: Match, action: Action) -> Table {
        let rule = Rule { which, action, hits: Arc::default(), held: Vec::new(), free_at: None };
        Table { rules: [(1, rule)].into(), next: 1 }
    }

    #[tokio::test]
    async fn a_one_way_cut_drops_one_direction_alone() {
        let mut table = table(Match { from: Some(1), to: Some(2), ..Match::default() }, Action::Drop);
        let (now, mut rng) = (Instant::now(), Rng::new(1));
        let frame = frame([10, 77, 0, 1], [10, 77, 0, 2]);
        assert_eq!(table.decide(1, 2, &frame, &mut rng, now), []);
        assert_eq!(table.decide(2, 1, &frame, &mut rng, now), [now]);
        assert_eq!(table.rules[&1].hits.load(Ordering::Relaxed), 1);
    }

    #[tokio::test]
    async fn an_address_narrows_a_rule_in_both_directions() {
        let pbx = Ipv4Addr::new(10, 77, 0, 101);
        let mut table = table(Match { address: vec![pbx], ..Match::default() }, Action::Drop);
        let (now, mut rng) = (Instant::now(), Rng::new(1));
        assert!(table.decide(0, 1, &frame([10, 77, 0, 101], [10, 77, 0, 1]), &mut rng, now).is_empty());
        assert!(table.decide(1, 0, &frame([10, 77, 0, 1], [10, 77, 0, 101]), &mut rng, now).is_empty());
        assert_eq!(table.decide(1, 0, &frame([10, 77, 0, 1], [10, 77, 0, 254]), &mut rng, now), [now]);
    }

    #[tokio::test]
    async fn frames_are_delayed_doubled_held_and_slowed() {
        let (now, mut rng) = (Instant::now(), Rng::new(1));
        let frame = frame([10, 77, 0, 1], [10, 77, 0, 2]);
        let ms = |ms| now + Duration::from_millis(ms);
        let mut delayed = table(Match::default(), Action::DelayMs(40, 40));
        assert_eq!(delayed.decide(1, 2, &frame, &mut rng, now), [ms(40)]);
        let mut doubled = table(Match::default(), Action::Double(100));
        assert_eq!(doubled.decide(1, 2, &frame, &mut rng, now), [now, now]);
        let mut held = table(Match::default(), Action::Hold);
        assert_eq!(held.decide(1, 2, &frame, &mut rng, now), []);
        assert_eq!(held.rules[&1].held, [(2, frame.clone())]);
        let mut slow = table(Match::default(), Action::BytesPerS(34_000));
        assert_eq!(slow.decide(1, 2, &frame, &mut rng, now), [ms(1)]);
        assert_eq!(slow.decide(1, 2, &frame, &mut rng, now), [ms(2)]);
    }
}
