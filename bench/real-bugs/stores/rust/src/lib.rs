//! What the key-value stores on async-raft and on openraft share.
//! Usage of each: STORE FOLDER ID RAFT_PORT_OF_EACH_MEMBER...   Ids count from 1. It serves HTTP at $PORT.

pub mod disk;
pub mod peers;
pub mod server;

pub const HEARTBEAT_MS: u64 = 100;
pub const ELECTION_MIN_MS: u64 = 500;
pub const ELECTION_MAX_MS: u64 = 1000;
/// A low threshold, so that a search meets snapshots.
pub const SNAPSHOT_EVERY: u64 = 50;

pub struct Arguments {
    pub folder: String,
    pub id: u64,
    /// The Raft address of each member, by id.
    pub addresses: std::collections::BTreeMap<u64, String>,
}

pub fn arguments() -> anyhow::Result<Arguments> {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let [folder, id, ports @ ..] = &words[..] else { anyhow::bail!("usage: STORE FOLDER ID RAFT_PORT...") };
    let addresses = (1..).zip(ports.iter().map(|port| format!("127.0.0.1:{port}"))).collect();
    Ok(Arguments { folder: folder.clone(), id: id.parse()?, addresses })
}
