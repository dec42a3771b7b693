/** Reconstructs the observation at any moment of a recorded run, forwards and backwards. Pure. */
import { formerAfter } from '../../supervisor/observe/former-members.ts';
import { lagSamplesMax, unknownMember } from '../../supervisor/observe/member-facts.ts';
import {
  type CallFacts,
  type ClusterFacts,
  eventsMax,
  type FaultFacts,
  type FormerMember,
  type LinkFacts,
  type MessageFacts,
  messagesMax,
  type Observation,
  type ProcessFacts,
  type ServiceFacts,
} from '../../supervisor/observe/model.ts';
import { faultsAfter } from '../../supervisor/observe/run-events.ts';
import type { MemberRecord, MessageRecord, ProcessRecord, RecordingRecord } from './format.ts';
import type { RecordedRun } from './read.ts';
import { exitIn } from './upgrade.ts';

/** What is known of processes and links after some of the records. */
interface Frame {
  /** How many records the frame includes. */
  readonly count: number;
  readonly processes: ReadonlyMap<string, ProcessFacts>;
  /** Keyed by both names. */
  readonly links: ReadonlyMap<string, LinkFacts>;
  readonly calls: ReadonlyMap<string, CallFacts>;
  readonly clusters: ReadonlyMap<string, ClusterFacts>;
  readonly formerMembers: readonly FormerMember[];
  readonly services: ReadonlyMap<string, ServiceFacts>;
}

const emptyFrame: Frame = {
  count: 0,
  processes: new Map(),
  links: new Map(),
  calls: new Map(),
  clusters: new Map(),
  formerMembers: [],
  services: new Map(),
};

/** A moment is found from the last frame before that moment, so a frame saves work and costs memory. */
const recordsPerFrame = 512;
/** The time between two samples of the lag. */
const lagSampleMs = 1_000;

const noProcess: Omit<ProcessFacts, 'name'> = {
  ...{
    colourIndex: 0,
    state: 'waiting',
    exit: null,
    ended: null,
    ready: false,
    pid: null,
    port: null,
    startedMs: null,
  },
  restarts: 0,
  cpu: null,
  rssBytes: null,
  member: null,
  tty: false,
};

type RecordOf<Type> = Extract<RecordingRecord, { readonly type: Type }>;

export class Replay {
  /** The first and the last moment of the recording, on the recording's clock. */
  readonly fromMs: number;
  readonly toMs: number;
  /** The wall clock at 0 of the recording's clock. */
  readonly #wallMs: number;
  /** In the order of time, like the lists below. */
  readonly #records: readonly RecordingRecord[];
  readonly #events: readonly RecordOf<'event'>[];
  readonly #messages: readonly MessageRecord[];
  readonly #members: readonly MemberRecord[];
  readonly #frames: Frame[] = [emptyFrame];

  constructor({ heading, records }: Pick<RecordedRun, 'heading' | 'records'>) {
    this.#wallMs = heading.wallMs - heading.at;
    this.#records = [...records].sort((a, b) => a.at - b.at);
    this.#events = this.#records.filter((record) => record.type === 'event');
    this.#messages = this.#records.filter((record) => record.type === 'message');
    this.#members = this.#records.filter((record) => record.type === 'member');
    this.fromMs = Math.min(heading.at, this.#records[0]?.at ?? heading.at);
    this.toMs = this.#records.at(-1)?.at ?? heading.at;
  }

  /**
   * Returns the observation at a time on the recording's clock. The observation's own timestamps use the wall clock.
   * Events and messages are capped as in a live run, unless `isWhole` is set.
   */
  observationAt(atMs: number, isWhole = false): Observation {
    const { processes, links, calls, clusters, services, formerMembers } = this.#frameAt(
      until(this.#records, atMs).length,
    );
    const names = [...processes.keys()];
    const placeOf = ({ from, to }: LinkFacts) => names.indexOf(from) * names.length + names.indexOf(to);
    const events = until(this.#events, atMs).map(({ event }) => event);
    const messages = until(this.#messages, atMs);
    const faults = events.reduce(faultsAfter, [] as readonly FaultFacts[]);
    return {
      atMs: Math.round(atMs + this.#wallMs),
      startedMs: Math.round(this.fromMs + this.#wallMs),
      processes: [...processes.values()].map((process) => this.#withLags(process, atMs)),
      links: [...links.values()]
        .sort((a, b) => placeOf(a) - placeOf(b))
        .map((link) => ({ ...link, faults: faultsOn(link, faults) })),
      ...(formerMembers.length > 0 && { formerMembers }),
      ...(clusters.size > 0 && { clusters: [...clusters.values()] }),
      ...(services.size > 0 && { services: [...services.values()] }),
      ...(calls.size > 0 && { calls: [...calls.values()] }),
      faults,
      events: isWhole ? events : events.slice(-eventsMax),
      messages: (isWhole ? messages : messages.slice(-messagesMax)).map((message) => this.#messageFacts(message)),
    };
  }

  /** Returns a moment in Unix time on the clock of the recording. */
  clockOf(atMs: number): number {
    return atMs - this.#wallMs;
  }

  #frameAt(count: number): Frame {
    let last = this.#frames.at(-1) ?? emptyFrame;
    while (last.count + recordsPerFrame <= count) {
      last = this.#after(last, last.count + recordsPerFrame);
      this.#frames.push(last);
    }
    return this.#after(this.#frames[Math.floor(count / recordsPerFrame)] ?? emptyFrame, count);
  }

  #after(frame: Frame, count: number): Frame {
    const processes = new Map(frame.processes);
    const links = new Map(frame.links);
    const calls = new Map(frame.calls);
    const clusters = new Map(frame.clusters);
    const services = new Map(frame.services);
    let { formerMembers } = frame;
    const replace = (known: ProcessFacts | undefined, now: readonly ProcessFacts[], at: number) => {
      formerMembers = formerAfter(
        formerMembers,
        known === undefined ? [] : [known],
        now,
        Math.round(at + this.#wallMs),
      );
    };
    for (const record of this.#records.slice(frame.count, count)) {
      if (record.type === 'removed') replace(processes.get(record.name), [], record.at);
      if (record.type === 'removed') for (const facts of [processes, services]) facts.delete(record.name);
      if (record.type === 'service') {
        const { name, address, isUp, error } = record;
        services.set(name, { name, address, isUp, error });
      }
      if (record.type === 'link') {
        const { from, to, up, rttMs } = record;
        links.set(`${from} ${to}`, { from, to, up, rttMs, faults: [] });
      }
      if (record.type === 'call') {
        const { caller, server, connections, readOnly, holds } = record;
        calls.set(`${caller} ${server}`, {
          caller,
          server,
          connections,
          ...(readOnly && { readOnly }),
          ...(holds && { holds }),
        });
      }
      if (record.type === 'cluster') {
        const { name, leader, rivals } = record;
        clusters.set(name, { name, leader, rivals });
      }
      if (record.type !== 'process' && record.type !== 'member') continue;
      const known = processes.get(record.name) ?? { ...noProcess, name: record.name };
      const changed = record.type === 'process' ? withProcess(known, record) : this.#withMember(known, record);
      replace(known, [changed], record.at);
      processes.set(record.name, changed);
    }
    return { count, processes, links, calls, clusters, services, formerMembers };
  }

  #withMember(process: ProcessFacts, { type: _, at, name: __, lag: ___, ...facts }: MemberRecord): ProcessFacts {
    const before = process.member ?? unknownMember('').facts;
    return { ...process, member: { ...before, ...present(facts), updatedMs: Math.round(at + this.#wallMs) } };
  }

  /** Adds how far the member was behind in the last minute. A recording has the lag only when it has changed. */
  #withLags(process: ProcessFacts, atMs: number): ProcessFacts {
    if (process.member === null) return process;
    const known = until(this.#members, atMs).filter(({ name, lag }) => name === process.name && lag != null);
    const moments = Array.from({ length: lagSamplesMax }, (_, at) => atMs - (lagSamplesMax - 1 - at) * lagSampleMs);
    const lag = moments.flatMap((ms) => known.findLast(({ at }) => at <= ms)?.lag ?? []);
    return { ...process, member: { ...process.member, lag } };
  }

  #messageFacts({ type: _, at, message, fate, silentMs, ...rest }: MessageRecord): MessageFacts {
    return { ...rest, atMs: at + this.#wallMs, type: message, fate: fate ?? null, silentMs: silentMs ?? null };
  }
}

/** Returns the records up to a moment. `records` must be in the order of time. */
function until<T extends RecordingRecord>(records: readonly T[], atMs: number): readonly T[] {
  const next = records.findIndex(({ at }) => at > atMs);
  return next < 0 ? records : records.slice(0, next);
}

function withProcess(process: ProcessFacts, { type: _, at: __, ...facts }: ProcessRecord): ProcessFacts {
  return { ...process, ...(facts.ended !== undefined && { exit: exitIn(facts.ended) }), ...present(facts) };
}

/** Returns the fields that have a value. */
function present<T extends object>(fields: T): { [K in keyof T]: Exclude<T[K], undefined> } {
  const entries = Object.entries(fields).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries) as { [K in keyof T]: Exclude<T[K], undefined> };
}

function faultsOn({ from, to }: LinkFacts, faults: readonly FaultFacts[]): string[] {
  return faults.filter(({ links }) => links.some((link) => link.from === from && link.to === to)).map(({ id }) => id);
}
