/**
 * Stores what Raft asks to be stored: entries, the hard state, and snapshots from the leader. Each of Raft's requests, a MsgStorageAppend,
 * carries responses that promise what it stores. They are delivered once the WAL has reported it as durable, in the order of the requests.
 */
import { type Entry, type HardState, type Message, messageType, type Snapshot } from '../../../etcd/proto/raftpb.ts';
import type { MemoryStorage } from '../../raft/log/storage.ts';

/** The part of the WAL that is needed here. Saves are written, made durable and acknowledged in the order of the calls. */
export interface WritableWal {
  /** Whether too much waits for the disk already. Whatever can wait elsewhere should do so then. */
  isCongested(): boolean;
  save(
    hardState: HardState | null,
    entries: readonly Entry[],
    mustSync: boolean,
    done: (error: Error | null) => void,
  ): void;
}

export interface LogWriterPorts {
  readonly wal: WritableWal;
  /** The log in memory, which shows Raft only what is durable. */
  readonly storage: MemoryStorage;
  /** Called when a snapshot is about to be installed. It includes the effect of all entries that were handed out to be applied. */
  installing(): void;
  /** See DriverPorts. */
  install(snapshot: Snapshot, hardState: HardState | null): Promise<void>;
  /** Called when a snapshot is in place. */
  installed(): void;
  deliver(responses: readonly Message[]): void;
  /** Called when a save is durable and its responses are delivered. */
  saved(): void;
  /** Called when the disk failed. Nothing is stored or delivered after that. */
  failed(error: Error): void;
}

export class LogWriter {
  readonly #ports: LogWriterPorts;
  /** The hard state of the last request, whether or not it is durable. */
  #savedState: HardState;
  /** A commit index that is not in the WAL yet. It needs no sync of its own, so it waits for a save that does, or for a tick. */
  #lazyState: HardState | null = null;
  /** Whether a snapshot is being installed. */
  #isInstalling = false;
  /** Requests that arrived since the installation began. */
  #held: Message[] = [];
  #savesStarted = 0;
  #savesDone = 0;
  /** Responses of requests that had nothing to save. They wait until as many saves are done as had been started before them. */
  readonly #afterSaves: { readonly saves: number; readonly responses: readonly Message[] }[] = [];
  #stopped = false;

  constructor(restored: HardState, ports: LogWriterPorts) {
    this.#savedState = restored;
    this.#ports = ports;
  }

  /** Carries out a MsgStorageAppend. */
  append(request: Message): void {
    if (this.#isInstalling) {
      this.#held.push(request);
      return;
    }
    if (request.snapshot !== null) {
      this.#install(request, request.snapshot);
      return;
    }
    const state = hardStateOf(request);
    const voted = state !== null && (state.term !== this.#savedState.term || state.vote !== this.#savedState.vote);
    if (request.entries.length === 0 && !voted) {
      if (state !== null) {
        this.#savedState = state;
        this.#lazyState = state;
      }
      this.#deliverAfterSaves(request.responses.filter(isForMember));
      return;
    }
    this.#save(this.#stateToSave(state), request.entries, true, request.responses);
  }

  /** Writes the latest known commit index. It precedes everything that the WAL is given after this call. */
  saveCommit(): void {
    const state = this.#lazyState;
    if (state === null || this.#stopped) return;
    this.#lazyState = null;
    this.#save(state, [], false, []);
  }

  /** Writes the commit index and stops. Saves that are under way are finished, but nobody learns of them. */
  stop(): void {
    this.saveCommit();
    this.#stopped = true;
  }

  /** Notes a changed hard state. Returns what has to be written: that state, or a commit index that was not written yet. */
  #stateToSave(changed: HardState | null): HardState | null {
    if (changed !== null) this.#savedState = changed;
    const toSave = changed ?? this.#lazyState;
    this.#lazyState = null;
    return toSave;
  }

  /** Installs a snapshot. Later saves wait until it is in place, and only then does Raft learn that it is stored. */
  #install(request: Message, snapshot: Snapshot): void {
    const { storage } = this.#ports;
    // A snapshot of this member's own may just be on its way to the disk. It counts only if the WAL says that its index is committed.
    this.saveCommit();
    const toSave = this.#stateToSave(hardStateOf(request));
    this.#isInstalling = true;
    this.#ports.installing();
    this.#ports.install(snapshot, toSave).then(
      () => {
        if (this.#stopped) return;
        this.#isInstalling = false;
        storage.applySnapshot(snapshot);
        if (toSave !== null) storage.setHardState(toSave);
        if (request.entries.length > 0) this.#save(null, request.entries, true, request.responses);
        else this.#ports.deliver(request.responses);
        for (const held of this.#held.splice(0)) this.append(held);
        this.#ports.installed();
      },
      (error: unknown) => {
        if (!this.#stopped) this.#fail(error instanceof Error ? error : new Error(String(error)));
      },
    );
  }

  #save(state: HardState | null, entries: readonly Entry[], mustSync: boolean, responses: readonly Message[]): void {
    this.#savesStarted++;
    this.#ports.wal.save(state, entries, mustSync, (error) => {
      this.#savesDone++;
      if (this.#stopped) return;
      if (error !== null) {
        this.#fail(error);
        return;
      }
      const { storage } = this.#ports;
      if (entries.length > 0) storage.append(entries);
      if (state !== null) storage.setHardState(state);
      this.#ports.deliver(responses);
      this.#deliverWaiting();
      this.#ports.saved();
    });
  }

  #deliverAfterSaves(responses: readonly Message[]): void {
    if (responses.length === 0) return;
    if (this.#savesDone === this.#savesStarted) this.#ports.deliver(responses);
    else this.#afterSaves.push({ saves: this.#savesStarted, responses });
  }

  #deliverWaiting(): void {
    while (this.#afterSaves.length > 0) {
      const next = this.#afterSaves[0];
      if (next === undefined || next.saves > this.#savesDone) return;
      this.#afterSaves.shift();
      this.#ports.deliver(next.responses);
    }
  }

  #fail(error: Error): void {
    this.#stopped = true;
    this.#ports.failed(error);
  }
}

/**
 * Returns false for the report that entries are stable. If a request saves nothing in an unchanged term, its report only repeats that of a
 * save still under way, which delivers its own.
 */
function isForMember(response: Message): boolean {
  return response.type !== messageType.storageAppendResp;
}

/** Returns the hard state that a MsgStorageAppend carries, or null if it did not change: all its fields are zero then. */
function hardStateOf(request: Message): HardState | null {
  if (request.term === 0 && request.vote === 0n && request.commit === 0) return null;
  return { term: request.term, vote: request.vote, commit: request.commit };
}
