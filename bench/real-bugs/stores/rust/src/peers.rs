//! Requests between members: one line of JSON each way, on reused TCP connections.

use anyhow::{Context, Result};
use serde::{de::DeserializeOwned, Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

#[derive(Serialize, Deserialize)]
pub enum Request<Append, Install, Vote> {
    Append(Append),
    Install(Install),
    Vote(Vote),
}

pub struct Connection(BufReader<TcpStream>);

impl Connection {
    pub fn new(stream: TcpStream) -> Result<Self> {
        stream.set_nodelay(true)?;
        Ok(Connection(BufReader::new(stream)))
    }

    pub async fn send(&mut self, message: &impl Serialize) -> Result<()> {
        let line = format!("{}\n", serde_json::to_string(message)?);
        Ok(self.0.write_all(line.as_bytes()).await?)
    }

    pub async fn receive<T: DeserializeOwned>(&mut self) -> Result<T> {
        let line = (&mut self.0).lines().next_line().await?.context("connection closed")?;
        Ok(serde_json::from_str(&line)?)
    }
}

pub struct Peers {
    addresses: BTreeMap<u64, String>,
    idle: Mutex<BTreeMap<u64, Vec<Connection>>>,
}

impl Peers {
    pub fn new(addresses: BTreeMap<u64, String>) -> Self {
        Peers { addresses, idle: Mutex::default() }
    }

    /// An error is delayed, because the libraries retry without a pause.
    pub async fn request<T: DeserializeOwned>(&self, id: u64, request: impl Serialize) -> Result<T> {
        let response = self.exchange(id, request).await;
        if response.is_err() {
            self.idle.lock().unwrap().remove(&id);
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        response
    }

    async fn exchange<T: DeserializeOwned>(&self, id: u64, request: impl Serialize) -> Result<T> {
        let idle = self.idle.lock().unwrap().entry(id).or_default().pop();
        let mut connection = match idle {
            Some(connection) => connection,
            None => Connection::new(TcpStream::connect(&self.addresses[&id]).await?)?,
        };
        connection.send(&request).await?;
        let response = connection.receive().await?;
        self.idle.lock().unwrap().entry(id).or_default().push(connection);
        Ok(response)
    }
}
