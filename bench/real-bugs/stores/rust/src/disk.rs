//! The durable state of a member. Each line of its one file is a batch of changes, which is synced before it takes effect.
//! `E` is the library's log entry, and `M` its membership.

use serde::{de::DeserializeOwned, Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Put {
    pub key: String,
    pub value: String,
}

/// The state machine after the entry `index`. A snapshot is a copy of it.
#[derive(Clone, Serialize, Deserialize)]
pub struct Machine<M> {
    pub index: u64,
    pub term: u64,
    pub membership: Option<M>,
    pub values: BTreeMap<String, String>,
}

#[derive(Serialize, Deserialize)]
pub enum Change<E, M> {
    Vote { term: u64, candidate: Option<u64> },
    Entry(u64, E),
    /// Deletes the entries at these indexes.
    Delete(Vec<u64>),
    Applied { index: u64, term: u64 },
    Put(Put),
    Membership(M),
    Snapshot(Machine<M>),
    Restore(Machine<M>),
}

pub struct Disk<E, M> {
    file: File,
    pub term: u64,
    pub candidate: Option<u64>,
    pub log: BTreeMap<u64, E>,
    pub machine: Machine<M>,
    pub snapshot: Option<Machine<M>>,
}

impl<E: Serialize + DeserializeOwned, M: Serialize + DeserializeOwned> Disk<E, M> {
    /// Replays the file, and truncates a tail that a power failure has torn.
    pub fn open(folder: &str) -> io::Result<Self> {
        fs::create_dir_all(folder)?;
        let path = Path::new(folder).join("changes");
        let file = File::options().append(true).create(true).open(&path)?;
        let machine = Machine { index: 0, term: 0, membership: None, values: BTreeMap::new() };
        let mut disk = Disk { file, term: 0, candidate: None, log: BTreeMap::new(), machine, snapshot: None };
        let bytes = fs::read(&path)?;
        let mut rest = &bytes[..];
        while let Some(end) = rest.iter().position(|&byte| byte == b'\n') {
            let Ok(batch) = serde_json::from_slice(&rest[..end]) else { break };
            disk.apply(batch);
            rest = &rest[end + 1..];
        }
        disk.file.set_len((bytes.len() - rest.len()) as u64)?;
        disk.file.sync_all()?;
        File::open(folder)?.sync_all()?;
        Ok(disk)
    }

    /// Ends the process if the write fails, because the file may then have a part of the batch.
    pub fn commit(&mut self, batch: Vec<Change<E, M>>) {
        if let Err(error) = self.write(&batch) {
            eprintln!("cannot write the changes: {error}");
            std::process::exit(1);
        }
        self.apply(batch);
    }

    pub fn deletion(&self, range: impl std::ops::RangeBounds<u64>) -> Change<E, M> {
        Change::Delete(self.log.keys().copied().filter(|index| range.contains(index)).collect())
    }

    /// Unlike `BTreeMap::range`, it accepts a range that ends before its start.
    pub fn entries(&self, range: impl std::ops::RangeBounds<u64>) -> Vec<E>
    where
        E: Clone,
    {
        let from = self.log.range((range.start_bound(), std::ops::Bound::Unbounded));
        from.take_while(|(index, _)| range.contains(index)).map(|(_, entry)| entry.clone()).collect()
    }

    fn write(&mut self, batch: &[Change<E, M>]) -> io::Result<()> {
        let mut line = serde_json::to_vec(batch)?;
        line.push(b'\n');
        self.file.write_all(&line)?;
        self.file.sync_data()
    }

    fn apply(&mut self, batch: Vec<Change<E, M>>) {
        for change in batch {
            match change {
                Change::Vote { term, candidate } => (self.term, self.candidate) = (term, candidate),
                Change::Entry(index, entry) => drop(self.log.insert(index, entry)),
                Change::Delete(indexes) => indexes.iter().for_each(|index| drop(self.log.remove(index))),
                Change::Applied { index, term } => (self.machine.index, self.machine.term) = (index, term),
                Change::Put(Put { key, value }) => drop(self.machine.values.insert(key, value)),
                Change::Membership(membership) => self.machine.membership = Some(membership),
                Change::Snapshot(machine) => self.snapshot = Some(machine),
                Change::Restore(machine) => self.machine = machine,
            }
        }
    }
}
