//! Serves the clients and the peers of a member.

use crate::disk::Put;
use crate::peers::Connection;
use anyhow::Result;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::routing::get;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::future::{Future, IntoFuture};
use tokio::net::TcpListener;

pub enum Refusal {
    /// The request has had no effect.
    NotLeader,
    /// The request may have had an effect.
    Unknown(String),
}

pub trait Member: Clone + Send + Sync + 'static {
    type Request: DeserializeOwned + Send;
    fn status(&self) -> Value;
    fn read(&self, key: String) -> impl Future<Output = Result<Option<String>, Refusal>> + Send;
    fn write(&self, put: Put) -> impl Future<Output = Result<(), Refusal>> + Send;
    fn respond(&self, request: Self::Request) -> impl Future<Output = Result<Value>> + Send;
    /// Completes when the library has shut down.
    fn stopped(&self) -> impl Future<Output = ()>;
}

/// Returns only with an error.
pub async fn serve<M: Member>(member: M, raft_address: &str) -> Result<()> {
    let peers = TcpListener::bind(raft_address).await?;
    let clients = TcpListener::bind(format!("127.0.0.1:{}", std::env::var("PORT")?)).await?;
    let routes = axum::Router::new()
        .route("/status", get(|State(member): State<M>| async move { member.status().to_string() }))
        .route("/kv/{key}", get(read::<M>).put(write::<M>))
        .with_state(member.clone());
    tokio::select! {
        served = axum::serve(clients, routes).into_future() => Ok(served?),
        served = serve_peers(&member, peers) => served,
        () = member.stopped() => anyhow::bail!("Raft has shut down"),
    }
}

async fn serve_peers(member: &impl Member, listener: TcpListener) -> Result<()> {
    loop {
        let (stream, _) = listener.accept().await?;
        tokio::spawn(serve_peer(member.clone(), stream));
    }
}

async fn serve_peer(member: impl Member, stream: tokio::net::TcpStream) -> Result<()> {
    let mut connection = Connection::new(stream)?;
    loop {
        let request = connection.receive().await?;
        connection.send(&member.respond(request).await?).await?;
    }
}

async fn read<M: Member>(State(member): State<M>, Path(key): Path<String>) -> (StatusCode, String) {
    match member.read(key).await {
        Ok(Some(value)) => (StatusCode::OK, value),
        Ok(None) => (StatusCode::NOT_FOUND, String::new()),
        Err(refusal) => refused(refusal),
    }
}

async fn write<M: Member>(State(member): State<M>, Path(key): Path<String>, value: String) -> (StatusCode, String) {
    member.write(Put { key, value }).await.map_or_else(refused, |()| (StatusCode::OK, String::new()))
}

fn refused(refusal: Refusal) -> (StatusCode, String) {
    match refusal {
        Refusal::NotLeader => (StatusCode::MISDIRECTED_REQUEST, "not the leader".into()),
        Refusal::Unknown(error) => (StatusCode::SERVICE_UNAVAILABLE, error),
    }
}
