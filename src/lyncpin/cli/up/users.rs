//! Client for the control port of the process that simulates the users.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use lyncpin_lab::lines::ControlClient;
use lyncpin_lab::load_generator::{Answer, LoadGeneratorStatus, LoadMix, LoadResults, Request, RollCall};
use lyncpin_node::runtime::spawn_task;
use serde::de::DeserializeOwned;
use tokio::task::JoinHandle;

pub struct Users(ControlClient);

impl Users {
    pub fn at(address: SocketAddr) -> Self {
        Self(ControlClient::at(address))
    }

    pub fn address(&self) -> SocketAddr {
        self.0.address()
    }

    pub async fn status(&self) -> io::Result<LoadGeneratorStatus> {
        self.request(Request::Status).await
    }

    /// Starts the work. Returns how many users ask and how many work.
    pub async fn work(&self, mix: LoadMix) -> io::Result<LoadMix> {
        self.request(Request::Work(mix)).await
    }

    /// Returns the blind time of each call. It has a connection of its own, so other requests need not wait.
    pub fn ring_idle(&self, delay: Duration) -> JoinHandle<io::Result<Vec<u64>>> {
        let users = Self::at(self.address());
        spawn_task(async move { users.request(Request::RingIdle { after_ms: delay.as_millis() as u64 }).await })
    }

    pub async fn rest(&self) -> io::Result<LoadResults> {
        self.request(Request::Rest).await
    }

    pub async fn roll_call(&self) -> io::Result<RollCall> {
        self.request(Request::RollCall).await
    }

    /// Returns a text for each user who still sees other calls than the PBX has after `timeout`.
    pub async fn wrong_views(&self, timeout: Duration) -> io::Result<Vec<String>> {
        self.request(Request::WrongViews { within_ms: timeout.as_millis() as u64 }).await
    }

    async fn request<T: DeserializeOwned>(&self, request: Request) -> io::Result<T> {
        self.0.request::<Answer<T>>(&request).await?.map_err(io::Error::other)
    }
}
