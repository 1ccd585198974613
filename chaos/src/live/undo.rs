//! Removes a fault.

use std::path::PathBuf;

use lyncpin_lab::pbx::Request;
use lyncpin_lab::pbx_control::set_habits;
use serde_json::json;
use tokio::task::JoinHandle;

use super::config::{self, Validity};
use super::preload::control_file;
use super::site::Site;
use super::{LiveError, network, shell};

/// The action that ends a fault.
#[derive(Default)]
pub enum Undo {
    #[default]
    Nothing,
    Start(Vec<u32>),
    Continue(u32),
    Rules(Vec<u64>),
    Firewall(u32),
    Free(u32),
    Repair(u32),
    GoOn(u32),
    Restore(Vec<(u32, PathBuf)>),
    Limit(u32, &'static str, Option<JoinHandle<()>>),
    Certify(u32),
    /// Runs until it is stopped.
    Task(JoinHandle<()>),
    /// Ends by itself.
    Await(JoinHandle<()>),
    Starved(JoinHandle<()>, u32),
    Shim(Vec<u32>),
    Clock(u32),
    Balancer,
    BalancerContinue,
    Pbx(Vec<Request>),
    Habits,
    /// Refuses links again and again, until it is stopped.
    Flapping(JoinHandle<()>),
}

impl Undo {
    pub async fn carry_out(self, site: &mut Site) -> Result<(), LiveError> {
        match self {
            Self::Nothing => {}
            Self::Start(nodes) => {
                for node in nodes {
                    if site.node(node)?.pid().is_none() {
                        site.start_node(node)?;
                    }
                }
            }
            Self::Continue(node) => site.node(node)?.signal("CONT")?,
            Self::Rules(rules) => rules.into_iter().for_each(|rule| {
                if let Some(network) = &site.network {
                    network.remove(rule);
                }
            }),
            Self::Firewall(node) => network(site)?.reject_nothing(node)?,
            Self::Free(node) => {
                disk(site, node)?.free()?;
                site.restart_the_ended()?;
            }
            Self::Repair(node) => {
                site.kill_node(node)?;
                disk(site, node)?.repair()?;
                site.start_node(node)?;
            }
            Self::Certify(node) => {
                site.kill_node(node)?;
                config::certify(&site.folder, node, Validity::Good)?;
                site.start_node(node)?;
            }
            Self::GoOn(node) => disk(site, node)?.go_on()?,
            Self::Restore(kept) => {
                for (node, image) in kept {
                    disk(site, node)?.restore(image)?;
                    site.start_node(node)?;
                }
            }
            Self::Limit(node, description, crowd) => {
                crowd.inspect(JoinHandle::abort);
                let value = if description == "nofile" { "4096" } else { "unlimited" };
                if let Some(pid) = site.node(node)?.pid() {
                    shell::run(&format!("prlimit --pid {pid} --{description}={value}:"))?;
                }
            }
            Self::Task(task) => task.abort(),
            // Waits, so that all its attempts are counted. Err: it panicked, and too few are counted.
            Self::Await(task) => drop(task.await),
            Self::Starved(task, node) => {
                task.abort();
                // Err: it was aborted, as intended.
                let _ = task.await;
                site.node(node)?.signal("CONT")?;
            }
            Self::Shim(nodes) => {
                for node in nodes {
                    std::fs::write(control_file(&site.folder, "fsync", node), "ok")?;
                }
            }
            Self::Clock(node) => std::fs::write(control_file(&site.folder, "clock", node), "+0")?,
            Self::Balancer => site.balancer.process.start()?,
            Self::BalancerContinue => site.balancer.process.signal("CONT")?,
            Self::Flapping(task) => {
                task.abort();
                // Err: it was aborted, as intended.
                let _ = task.await;
                site.pbx.control(Request::Heal { link: None }).await;
            }
            Self::Habits => drop(set_habits(&site.pbx_control()?, json!({})).await?),
            Self::Pbx(requests) => {
                for request in requests {
                    site.pbx.control(request).await;
                }
            }
        }
        Ok(())
    }
}

pub fn network(site: &Site) -> Result<&network::Network, LiveError> {
    site.network.as_ref().ok_or(LiveError::Unavailable("faults of the network: they need root, /dev/net/tun and ip"))
}

pub fn disk(site: &mut Site, node: u32) -> Result<&mut super::disk::Disk, LiveError> {
    site.disks
        .get_mut(&node)
        .ok_or(LiveError::Unavailable("faults of the disk: they need root, loop devices and mkfs.xfs"))
}
