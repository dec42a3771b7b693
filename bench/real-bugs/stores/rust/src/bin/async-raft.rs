//! The store on async-raft.

use anyhow::{Context, Result};
use async_raft::async_trait::async_trait;
use async_raft::raft::*;
use async_raft::storage::{CurrentSnapshotData, HardState, InitialState};
use async_raft::{AppData, AppDataResponse, ClientWriteError, Config, RaftNetwork, RaftStorage, SnapshotPolicy};
use kv::disk::{self, Change, Machine, Put};
use kv::peers::{self, Peers};
use kv::server::{serve, Member, Refusal};
use serde::{Deserialize, Serialize};
use serde_json::{json, to_value, Value};
use std::io::Cursor;
use std::sync::{Arc, Mutex, MutexGuard};

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Command(Put);
impl AppData for Command {}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Applied;
impl AppDataResponse for Applied {}

type Disk = disk::Disk<Entry<Command>, MembershipConfig>;
type Batch = Vec<Change<Entry<Command>, MembershipConfig>>;
type Request = peers::Request<AppendEntriesRequest<Command>, InstallSnapshotRequest, VoteRequest>;
type Bytes = Cursor<Vec<u8>>;

#[tokio::main]
async fn main() -> Result<()> {
    let kv::Arguments { folder, id, addresses } = kv::arguments()?;
    let config = Config::build("kv".into())
        .heartbeat_interval(kv::HEARTBEAT_MS)
        .election_timeout_min(kv::ELECTION_MIN_MS)
        .election_timeout_max(kv::ELECTION_MAX_MS)
        .snapshot_policy(SnapshotPolicy::LogsSinceLast(kv::SNAPSHOT_EVERY))
        .validate()?;
    let storage = Arc::new(Storage { id, disk: Mutex::new(Disk::open(&folder)?) });
    let is_new = storage.disk().term == 0;
    let raft = Raft::new(id, Arc::new(config), Arc::new(Network(Peers::new(addresses.clone()))), storage.clone());
    if is_new {
        raft.initialize(addresses.keys().copied().collect()).await?;
    }
    serve(Node { raft, storage }, &addresses[&id]).await
}

#[derive(Clone)]
struct Node {
    raft: Raft<Command, Applied, Network, Storage>,
    storage: Arc<Storage>,
}

impl Member for Node {
    type Request = Request;

    fn status(&self) -> Value {
        let metrics = self.raft.metrics().borrow().clone();
        json!({ "role": metrics.state, "term": metrics.current_term, "commit": metrics.last_applied })
    }

    async fn read(&self, key: String) -> Result<Option<String>, Refusal> {
        self.raft.client_read().await.map_err(|_| Refusal::NotLeader)?;
        Ok(self.storage.disk().machine.values.get(&key).cloned())
    }

    async fn write(&self, put: Put) -> Result<(), Refusal> {
        match self.raft.client_write(ClientWriteRequest::new(Command(put))).await {
            Ok(_) => Ok(()),
            Err(ClientWriteError::ForwardToLeader(..)) => Err(Refusal::NotLeader),
            Err(error) => Err(Refusal::Unknown(error.to_string())),
        }
    }

    async fn respond(&self, request: Request) -> Result<Value> {
        Ok(match request {
            Request::Append(request) => to_value(self.raft.append_entries(request).await?)?,
            Request::Install(request) => to_value(self.raft.install_snapshot(request).await?)?,
            Request::Vote(request) => to_value(self.raft.vote(request).await?)?,
        })
    }

    async fn stopped(&self) {
        let mut metrics = self.raft.metrics();
        while metrics.changed().await.is_ok() {}
    }
}

struct Network(Peers);

#[async_trait]
impl RaftNetwork<Command> for Network {
    async fn append_entries(&self, id: u64, request: AppendEntriesRequest<Command>) -> Result<AppendEntriesResponse> {
        self.0.request(id, Request::Append(request)).await
    }

    async fn install_snapshot(&self, id: u64, request: InstallSnapshotRequest) -> Result<InstallSnapshotResponse> {
        self.0.request(id, Request::Install(request)).await
    }

    async fn vote(&self, id: u64, request: VoteRequest) -> Result<VoteResponse> {
        self.0.request(id, Request::Vote(request)).await
    }
}

struct Storage {
    id: u64,
    disk: Mutex<Disk>,
}

impl Storage {
    fn disk(&self) -> MutexGuard<'_, Disk> {
        self.disk.lock().unwrap()
    }

    fn membership_at(&self, disk: &Disk, index: u64) -> MembershipConfig {
        for (_, entry) in disk.log.range(..=index).rev() {
            match &entry.payload {
                EntryPayload::ConfigChange(change) => return change.membership.clone(),
                EntryPayload::SnapshotPointer(pointer) => return pointer.membership.clone(),
                _ => {}
            }
        }
        MembershipConfig::new_initial(self.id)
    }
}

/// Returns the changes that keep a snapshot, and put a pointer to it in place of the entries that it covers.
fn compaction(disk: &Disk, snapshot: &Machine<MembershipConfig>) -> Result<Batch> {
    let membership = snapshot.membership.clone().context("the snapshot has no membership")?;
    let pointer = Entry::new_snapshot_pointer(snapshot.index, snapshot.term, String::new(), membership);
    Ok(vec![disk.deletion(..snapshot.index), Change::Entry(snapshot.index, pointer), Change::Snapshot(snapshot.clone())])
}

fn snapshot_data(snapshot: &Machine<MembershipConfig>) -> Result<CurrentSnapshotData<Bytes>> {
    Ok(CurrentSnapshotData {
        index: snapshot.index,
        term: snapshot.term,
        membership: snapshot.membership.clone().context("the snapshot has no membership")?,
        snapshot: Box::new(Cursor::new(serde_json::to_vec(snapshot)?)),
    })
}

#[async_trait]
impl RaftStorage<Command, Applied> for Storage {
    type Snapshot = Bytes;
    type ShutdownError = std::io::Error;

    async fn get_membership_config(&self) -> Result<MembershipConfig> {
        Ok(self.membership_at(&self.disk(), u64::MAX))
    }

    async fn get_initial_state(&self) -> Result<InitialState> {
        let disk = self.disk();
        let last = disk.log.values().next_back();
        Ok(InitialState {
            last_log_index: last.map_or(0, |entry| entry.index),
            last_log_term: last.map_or(0, |entry| entry.term),
            last_applied_log: disk.machine.index,
            hard_state: HardState { current_term: disk.term, voted_for: disk.candidate },
            membership: self.membership_at(&disk, u64::MAX),
        })
    }

    async fn save_hard_state(&self, state: &HardState) -> Result<()> {
        self.disk().commit(vec![Change::Vote { term: state.current_term, candidate: state.voted_for }]);
        Ok(())
    }

    async fn get_log_entries(&self, start: u64, stop: u64) -> Result<Vec<Entry<Command>>> {
        Ok(self.disk().entries(start..stop))
    }

    async fn delete_logs_from(&self, start: u64, stop: Option<u64>) -> Result<()> {
        let mut disk = self.disk();
        let deletion = disk.deletion(start..stop.unwrap_or(u64::MAX));
        disk.commit(vec![deletion]);
        Ok(())
    }

    async fn append_entry_to_log(&self, entry: &Entry<Command>) -> Result<()> {
        self.replicate_to_log(std::slice::from_ref(entry)).await
    }

    async fn replicate_to_log(&self, entries: &[Entry<Command>]) -> Result<()> {
        self.disk().commit(entries.iter().map(|entry| Change::Entry(entry.index, entry.clone())).collect());
        Ok(())
    }

    async fn apply_entry_to_state_machine(&self, index: &u64, command: &Command) -> Result<Applied> {
        self.replicate_to_state_machine(&[(index, command)]).await.map(|()| Applied)
    }

    async fn replicate_to_state_machine(&self, commands: &[(&u64, &Command)]) -> Result<()> {
        // The library does not pass the term. A snapshot takes it from the log.
        let changes = commands.iter().flat_map(|&(&index, Command(put))| [Change::Put(put.clone()), Change::Applied { index, term: 0 }]);
        self.disk().commit(changes.collect());
        Ok(())
    }

    async fn do_log_compaction(&self) -> Result<CurrentSnapshotData<Bytes>> {
        let mut disk = self.disk();
        let mut snapshot = disk.machine.clone();
        snapshot.term = disk.log.get(&snapshot.index).context("the last applied entry is not in the log")?.term;
        snapshot.membership = Some(self.membership_at(&disk, snapshot.index));
        let batch = compaction(&disk, &snapshot)?;
        disk.commit(batch);
        eprintln!("took a snapshot at {}", snapshot.index);
        snapshot_data(&snapshot)
    }

    async fn create_snapshot(&self) -> Result<(String, Box<Bytes>)> {
        Ok((String::new(), Box::default()))
    }

    async fn finalize_snapshot_installation(&self, index: u64, _term: u64, delete_through: Option<u64>, _id: String, bytes: Box<Bytes>) -> Result<()> {
        let snapshot = serde_json::from_slice(bytes.get_ref()).inspect_err(|error| eprintln!("invalid snapshot: {error}"))?;
        let mut disk = self.disk();
        let mut batch = vec![disk.deletion(..=delete_through.unwrap_or(u64::MAX))];
        batch.extend(compaction(&disk, &snapshot)?);
        batch.push(Change::Restore(snapshot));
        disk.commit(batch);
        eprintln!("installed a snapshot at {index}");
        Ok(())
    }

    async fn get_current_snapshot(&self) -> Result<Option<CurrentSnapshotData<Bytes>>> {
        self.disk().snapshot.as_ref().map(snapshot_data).transpose()
    }
}
