"""A key-value store on PySyncObj, with a journal and snapshots. Reads go through the log."""
from pysyncobj import SyncObj, SyncObjConf, SyncObjConsumer, SyncObjException, replicated
from server import Unknown, address, folder, peers, serve


# A consumer has its fields before the library's thread starts, which may load a snapshot at once.
class Values(SyncObjConsumer):
    def __init__(self):
        super().__init__()
        self.values = {}

    @replicated
    def execute(self, key, value):
        if value is not None:
            self.values[key] = value
        return self.values.get(key)


def publish_status():
    """Runs in the library's thread. A leader that steps down saves the new term before it changes its role, so another
    thread could see it lead that term."""
    global status
    fields = node.getStatus()
    role = ("Follower", "Candidate", "Leader")[fields["state"]]
    status = {"role": role, "term": fields["raft_term"], "commit": fields["commit_idx"]}


def execute(key, value):
    try:
        return values.execute(key, value, sync=True, timeout=2)
    except SyncObjException as error:
        raise Unknown(f"error {error.errorCode}")


values = Values()
settings = SyncObjConf(
    bindAddress=address,  # by default, it listens on all interfaces
    journalFile=f"{folder}/journal",
    fullDumpFile=f"{folder}/snapshot",
    logCompactionMinEntries=50,
    useFork=False,
    connectionRetryTime=0.5,
)
node = SyncObj(address, peers, settings, consumers=[values])
publish_status()
node.addOnTickCallback(publish_status)
serve(lambda: status, execute)
