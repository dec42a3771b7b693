//! The store on openraft, the fork of async-raft that has its fixes.

use anyhow::Result;
use kv::disk::{self, Change, Machine, Put};
use kv::peers::{self, Peers};
use kv::server::{serve, Member, Refusal};
use openraft::async_trait::async_trait;
use openraft::raft::{ClientWriteRequest, InstallSnapshotRequest, InstallSnapshotResponse, VoteRequest, VoteResponse};
use openraft::*;
use serde::{Deserialize, Serialize};
use serde_json::{json, to_value, Value};
use std::fmt::Debug;
use std::io::Cursor;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex, MutexGuard};

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Command(Put);
impl AppData for Command {}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Applied;
impl AppDataResponse for Applied {}

type Disk = disk::Disk<Entry<Command>, EffectiveMembership>;
type Request = peers::Request<AppendEntriesRequest<Command>, InstallSnapshotRequest, VoteRequest>;
type Bytes = Cursor<Vec<u8>>;
type Stored<T> = Result<T, StorageError>;

#[tokio::main]
async fn main() -> Result<()> {
    let kv::Arguments { folder, id, addresses } = kv::arguments()?;
    let config = Config {
        heartbeat_interval: kv::HEARTBEAT_MS,
        election_timeout_min: kv::ELECTION_MIN_MS,
        election_timeout_max: kv::ELECTION_MAX_MS,
        snapshot_policy: SnapshotPolicy::LogsSinceLast(kv::SNAPSHOT_EVERY),
        // A leader sends a snapshot only in place of entries that it has deleted.
        max_applied_log_to_keep: kv::SNAPSHOT_EVERY,
        ..Config::build(&["kv"])?
    };
    let storage = Arc::new(Storage { id, disk: Mutex::new(Disk::open(&folder)?) });
    let is_new = storage.disk().term == 0;
    if is_new {
        // The library expects a log to begin with an entry at index 0.
        storage.append_to_log(&[&Entry { log_id: LogId::default(), payload: EntryPayload::Blank }]).await?;
    }
    let network = Arc::new(Network(Peers::new(addresses.clone())));
    let raft = Raft::new(id, Arc::new(config.validate()?), network, storage.clone());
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
    async fn send_append_entries(&self, id: u64, request: AppendEntriesRequest<Command>) -> Result<AppendEntriesResponse> {
        self.0.request(id, Request::Append(request)).await
    }

    async fn send_install_snapshot(&self, id: u64, request: InstallSnapshotRequest) -> Result<InstallSnapshotResponse> {
        self.0.request(id, Request::Install(request)).await
    }

    async fn send_vote(&self, id: u64, request: VoteRequest) -> Result<VoteResponse> {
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
}

fn last_applied(machine: &Machine<EffectiveMembership>) -> LogId {
    LogId::new(machine.term, machine.index)
}

fn membership_of(entry: &Entry<Command>) -> Option<EffectiveMembership> {
    let EntryPayload::Membership(membership) = &entry.payload else { return None };
    Some(EffectiveMembership { log_id: entry.log_id, membership: membership.clone() })
}

fn snapshot_of(machine: &Machine<EffectiveMembership>) -> Snapshot<Bytes> {
    let last_log_id = last_applied(machine);
    let bytes = serde_json::to_vec(machine).expect("a machine is valid JSON");
    Snapshot { meta: SnapshotMeta { last_log_id, snapshot_id: last_log_id.to_string() }, snapshot: Box::new(Cursor::new(bytes)) }
}

#[async_trait]
impl RaftStorage<Command, Applied> for Storage {
    type SnapshotData = Bytes;

    async fn get_membership_config(&self) -> Stored<EffectiveMembership> {
        let disk = self.disk();
        let logged = disk.log.range(disk.machine.index + 1..).rev().find_map(|(_, entry)| membership_of(entry));
        Ok(logged.or_else(|| disk.machine.membership.clone()).unwrap_or_else(|| InitialState::new_initial(self.id).last_membership))
    }

    async fn get_initial_state(&self) -> Stored<InitialState> {
        let (last_applied, _) = self.last_applied_state().await?;
        Ok(InitialState {
            last_log_id: self.last_id_in_log().await?.max(last_applied),
            last_applied,
            hard_state: self.read_hard_state().await?.unwrap_or_default(),
            last_membership: self.get_membership_config().await?,
        })
    }

    async fn save_hard_state(&self, state: &HardState) -> Stored<()> {
        self.disk().commit(vec![Change::Vote { term: state.current_term, candidate: state.voted_for }]);
        Ok(())
    }

    async fn read_hard_state(&self) -> Stored<Option<HardState>> {
        let disk = self.disk();
        Ok(Some(HardState { current_term: disk.term, voted_for: disk.candidate }))
    }

    async fn get_log_entries<R: RangeBounds<u64> + Clone + Debug + Send + Sync>(&self, range: R) -> Stored<Vec<Entry<Command>>> {
        Ok(self.disk().entries(range))
    }

    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + Send + Sync>(&self, range: R) -> Stored<Vec<Entry<Command>>> {
        Ok(self.disk().entries(range))
    }

    async fn try_get_log_entry(&self, index: u64) -> Stored<Option<Entry<Command>>> {
        Ok(self.disk().log.get(&index).cloned())
    }

    async fn first_id_in_log(&self) -> Stored<Option<LogId>> {
        Ok(self.disk().log.values().next().map(|entry| entry.log_id))
    }

    async fn first_known_log_id(&self) -> Stored<LogId> {
        let (last_applied, _) = self.last_applied_state().await?;
        Ok(self.first_id_in_log().await?.map_or(last_applied, |first| first.min(last_applied)))
    }

    async fn last_id_in_log(&self) -> Stored<LogId> {
        Ok(self.disk().log.values().next_back().map(|entry| entry.log_id).unwrap_or_default())
    }

    async fn last_applied_state(&self) -> Stored<(LogId, Option<EffectiveMembership>)> {
        let disk = self.disk();
        Ok((last_applied(&disk.machine), disk.machine.membership.clone()))
    }

    async fn delete_logs_from<R: RangeBounds<u64> + Clone + Debug + Send + Sync>(&self, range: R) -> Stored<()> {
        let mut disk = self.disk();
        let deletion = disk.deletion(range);
        disk.commit(vec![deletion]);
        Ok(())
    }

    async fn append_to_log(&self, entries: &[&Entry<Command>]) -> Stored<()> {
        self.disk().commit(entries.iter().map(|&entry| Change::Entry(entry.log_id.index, entry.clone())).collect());
        Ok(())
    }

    async fn apply_to_state_machine(&self, entries: &[&Entry<Command>]) -> Stored<Vec<Applied>> {
        let mut batch = Vec::new();
        for entry in entries {
            if let EntryPayload::Normal(Command(put)) = &entry.payload {
                batch.push(Change::Put(put.clone()));
            }
            batch.extend(membership_of(entry).map(Change::Membership));
            batch.push(Change::Applied { index: entry.log_id.index, term: entry.log_id.term });
        }
        self.disk().commit(batch);
        Ok(vec![Applied; entries.len()])
    }

    async fn do_log_compaction(&self) -> Stored<Snapshot<Bytes>> {
        let mut disk = self.disk();
        let machine = disk.machine.clone();
        disk.commit(vec![Change::Snapshot(machine.clone())]);
        eprintln!("took a snapshot at {}", machine.index);
        Ok(snapshot_of(&machine))
    }

    async fn begin_receiving_snapshot(&self) -> Stored<Box<Bytes>> {
        Ok(Box::default())
    }

    async fn finalize_snapshot_installation(&self, meta: &SnapshotMeta, bytes: Box<Bytes>) -> Stored<StateMachineChanges> {
        let machine: Machine<EffectiveMembership> = serde_json::from_slice(bytes.get_ref()).map_err(|error| {
            eprintln!("invalid snapshot: {error}");
            StorageIOError::new(ErrorSubject::Snapshot(meta.clone()), ErrorVerb::Read, AnyError::new(&error))
        })?;
        self.disk().commit(vec![Change::Snapshot(machine.clone()), Change::Restore(machine)]);
        eprintln!("installed a snapshot at {}", meta.last_log_id.index);
        Ok(StateMachineChanges { last_applied: Some(meta.last_log_id), is_snapshot: true })
    }

    async fn get_current_snapshot(&self) -> Stored<Option<Snapshot<Bytes>>> {
        Ok(self.disk().snapshot.as_ref().map(snapshot_of))
    }
}
