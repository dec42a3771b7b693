/**
 * Watches keys for as long as the load runs: one watch after the other, each through any member that answers. Most continue where the last
 * one ended. Others go back, and have to catch up while the cluster works.
 *
 * The client never closes a watch that is behind. A fault may be the reason for its silence, so the watch stays open until it has caught up.
 * If it is still silent after the load, when the cluster is healed, a `waited` line says so.
 */
import type { Random, Timer } from '../../../base/ports.ts';
import type { EtcdClient } from '../../../etcd/client/etcd-client.ts';
import { Watch, type WatchUpdate } from '../../../etcd/client/watch.ts';
import { eventType } from '../../../etcd/proto/mvccpb.ts';
import type { Pause } from '../pause.ts';
import type { Journal } from './journal.ts';
import type { LoadKeys } from './keys.ts';
import { rangeMessage } from './parts.ts';
import type { Values } from './values.ts';

const watchMsMin = 1000;
const watchMsMax = 15_000;
const progressMs = 500;
/** How far a watch may go back, in revisions. */
const backMax = 2000;
/** A watch has stopped for good if nothing new comes for so long after the load, when the cluster works. */
const silentMs = 10_000;
/** Before a watch that the server has ended is followed by another one. */
const restartMs = 50;

export interface WatchSetting {
  readonly journal: Journal;
  readonly values: Values;
  readonly keys: LoadKeys;
  readonly random: Random;
  /** The first revision of the load. */
  readonly firstRevision: number;
  /** Whether its watches ask how far they are. */
  readonly asksForProgress: boolean;
}

/** The watch that a client has at the moment. */
interface RunningWatch {
  readonly name: string;
  readonly watch: Watch;
  /** It has had all events up to this revision. */
  revision: number;
  /** The client closes it when it reaches this revision. Infinity until its time is up. */
  endRevision: number;
  /** Fires when it has been silent for too long. Null while the load goes on. */
  silence: Timer | null;
}

export class WatchClient {
  readonly #etcd: EtcdClient;
  readonly #number: number;
  readonly #setting: WatchSetting;
  /** The client has had all events up to this revision. */
  #seenRevision: number;
  #watches = 0;
  /** The names of the watches that are over, and have no `canceled` line. */
  readonly #closed: string[] = [];
  #running: RunningWatch | null = null;
  /** The last revision of the load. Null while it goes on. */
  #lastRevision: number | null = null;
  /** Whether a watch has reached the last revision, or has waited for it in vain. */
  #isDone = false;

  constructor(etcd: EtcdClient, number: number, setting: WatchSetting) {
    this.#etcd = etcd;
    this.#number = number;
    this.#setting = setting;
    this.#seenRevision = setting.firstRevision - 1;
  }

  /** Watches until the last revision that `finish` names, or until the pause ends. */
  async run(pause: Pause): Promise<void> {
    while (!pause.isOver && !this.#isDone) await this.#watchOnce(pause);
    if (this.#lastRevision !== null) return;
    // The load ends under faults, which may be why no watch has got further. The history must not show that as a stall.
    const { journal } = this.#setting;
    for (const watch of this.#closed) journal.write({ type: 'canceled', watch, at: journal.now() });
  }

  /** Ends the watch once it has had all events up to the last revision of the load. If they do not come, the history says so. */
  finish(lastRevision: number): void {
    this.#lastRevision = lastRevision;
    if (this.#setting.asksForProgress) this.#running?.watch.requestProgress();
    this.#closeIfCaughtUp();
  }

  async #watchOnce(pause: Pause): Promise<void> {
    const { random, journal, keys, firstRevision, asksForProgress } = this.#setting;
    const isOneOf = (count: number) => random.below(count) === 0;
    const range = isOneOf(3) ? keys.page(random.below(keys.count)) : keys.all;
    const startRevision = Math.max(firstRevision, this.#seenRevision + 1 - (isOneOf(3) ? random.below(backMax) : 0));
    const prevKv = isOneOf(2);
    const watch = new Watch(
      this.#etcd,
      { ...rangeMessage(range), startRevision, prevKv },
      { signal: pause.signal, requiresLeader: isOneOf(2) },
    );
    const name = `${this.#number}.${++this.#watches}`;
    journal.write({ type: 'watch', watch: name, client: name, at: journal.now(), ...range, startRevision, prevKv });
    const running: RunningWatch = {
      name,
      watch,
      revision: startRevision - 1,
      endRevision: Number.POSITIVE_INFINITY,
      silence: null,
    };
    this.#running = running;
    const { clock } = this.#etcd;
    if (asksForProgress) watch.requestProgress();
    const progress = asksForProgress ? clock.every(progressMs, () => watch.requestProgress()) : null;
    const end = clock.after(watchMsMin + random.below(watchMsMax - watchMsMin), () => {
      running.endRevision = journal.revision;
      if (this.#lastRevision === null) this.#closeIfCaughtUp();
    });
    this.#closeIfCaughtUp();
    for await (const update of watch) this.#take(running, update);
    this.#running = null;
    progress?.cancel();
    end.cancel();
    running.silence?.cancel();
    if (watch.compactRevision !== null) {
      journal.write({ type: 'canceled', watch: name, at: journal.now(), compactRevision: watch.compactRevision });
      this.#seenRevision = Math.max(this.#seenRevision, watch.compactRevision - 1);
    } else this.#closed.push(name);
    if (watch.failure !== null) await pause.take(restartMs);
  }

  /** Closes the watch if it has reached its end. After the load, this also restarts the timer for its silence. */
  #closeIfCaughtUp(): void {
    const [running, lastRevision] = [this.#running, this.#lastRevision];
    if (running === null) return;
    const { name, watch, revision, endRevision } = running;
    running.silence?.cancel();
    if (revision >= (lastRevision ?? endRevision)) {
      if (lastRevision !== null) this.#isDone = true;
      watch.close();
    } else if (lastRevision !== null)
      running.silence = this.#etcd.clock.after(silentMs, () => {
        const { journal } = this.#setting;
        journal.write({ type: 'waited', watch: name, at: journal.now(), revision: lastRevision });
        this.#isDone = true;
        watch.close();
      });
  }

  #take(running: RunningWatch, { type, response }: WatchUpdate): void {
    if (type === 'created') return;
    const { journal, values } = this.#setting;
    const [watch, at] = [running.name, journal.now()];
    const revision = response.header?.revision ?? 0;
    if (type === 'progress') journal.write({ type, watch, at, revision });
    else {
      const events = response.events.map(({ type: eventKind, kv, prevKv }) => ({
        type: eventKind === eventType.put ? 'put' : 'delete',
        key: Buffer.from(kv?.key ?? []).toString(),
        ...(eventKind === eventType.put && { value: values.shown(kv?.value ?? new Uint8Array(0)) }),
        modRevision: kv?.modRevision ?? 0,
        ...(prevKv !== null && { prevValue: values.shown(prevKv.value) }),
      }));
      journal.write({ type, watch, at, events });
    }
    const seen = type === 'progress' ? revision : (response.events.at(-1)?.kv?.modRevision ?? 0);
    this.#seenRevision = Math.max(this.#seenRevision, seen);
    if (seen <= running.revision) return;
    running.revision = seen;
    this.#closeIfCaughtUp();
  }
}
