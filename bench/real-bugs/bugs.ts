/** Bugs of released Raft libraries, and the evidence by which a failure counts for one of them. Pure. */
import type { Operation } from '../../src/chaos/history/workloads/history.ts';
import type { ScenarioResult } from '../../src/chaos/result/result.ts';
import type { Symptom } from '../../src/chaos/search/symptom.ts';

export type Library = 'hashicorp' | 'etcd' | 'async-raft' | 'openraft' | 'pysyncobj' | 'raftos';

export interface Release {
  readonly library: Library;
  readonly version: string;
}

export interface Case {
  readonly release: Release;
  /** A later release without the bugs, except those with `inControl`. */
  readonly control?: Release;
  readonly bugs: readonly Bug[];
}

export interface Bug {
  /** The number of its issue, or the commit that has fixed it, where there is one. */
  readonly name: string;
  readonly what: string;
  /** Whether the control has the bug too, or is the only release in which it can show. */
  readonly inControl?: 'also' | 'only';
  explains(evidence: Evidence): boolean;
}

/** One failed check, and what else its run has recorded. */
export interface Evidence {
  readonly symptom: Pick<Symptom, 'kind' | 'code' | 'detail' | 'witness' | 'when'>;
  /** The words of the trial, such as `sequence long-tail`. Empty if the report does not name the run's trial. */
  readonly trial: string;
  readonly result: Pick<ScenarioResult, 'faults' | 'disks'>;
  /** In the order of their calls. Empty for etcd. */
  readonly operations: readonly Pick<
    Operation,
    'line' | 'type' | 'node' | 'callMs' | 'returnMs' | 'outcome' | 'error'
  >[];
  /** The output of all members. */
  readonly lines: readonly string[];
}

export const cases: readonly Case[] = [
  {
    release: { library: 'hashicorp', version: '1.3.5' },
    control: { library: 'hashicorp', version: '1.3.7' },
    bugs: [
      {
        name: '#493',
        what: 'after a failed transfer, the leader refuses all writes',
        // A transfer that works as designed ends within the election timeout of 1 s.
        explains: (evidence) => isStuck(evidence) && refusedMs(evidence, /leadership transfer in progress/) > 5_000,
      },
      {
        name: 'snapshot-loop',
        what: 'the leader sends a snapshot again and again, and the follower never catches up, much as in #697',
        inControl: 'also',
        explains: (evidence) =>
          isStuck(evidence) &&
          evidence.lines.filter(
            (line) =>
              /installed remote snapshot|failed to (install|send) snapshot/i.test(line) &&
              !/dial tcp|timeout|EOF|reset/.test(line),
          ).length >= 10,
      },
    ],
  },
  {
    release: { library: 'etcd', version: '3.4.16' },
    control: { library: 'etcd', version: '3.6.5' },
    bugs: [
      {
        name: '#14370',
        what: 'a sole member acknowledges a write before it syncs its log',
        explains: ({ symptom, result: { faults = [], disks = [] } }) =>
          symptom.kind === 'history' &&
          symptom.code !== 'write-gap' &&
          [...faults.map(({ text }) => text), ...disks.flatMap(({ cut }) => cut)].some((line) =>
            /(took back|lost unsynced writes)[^;]*\.wal\b/.test(line),
          ),
      },
    ],
  },
  {
    release: { library: 'async-raft', version: '0.6.1' },
    // The fixes are in 0.6.2, which crates.io does not have, and its next releases need a nightly compiler.
    control: { library: 'openraft', version: '0.6.9' },
    bugs: [
      {
        name: 'd60f1e85',
        what: 'a read needs one vote less than a quorum, so a deposed leader serves it',
        explains: (evidence) => readerOf(evidence) === 'deposed',
      },
      {
        name: 'refusal-counts',
        what: 'a response with a later term counts as a confirmation, so a deposed leader serves a read',
        // With three members, d60f1e85 serves the read before any response.
        inControl: 'only',
        explains: (evidence) => readerOf(evidence) === 'deposed',
      },
      {
        name: 'skipped-entries',
        what: 'a new leader never applies some committed entries: at its blank entry, or by 8cd24ba0',
        explains: (evidence) => readerOf(evidence) === 'leader',
      },
      {
        name: 'early-read',
        what: 'a new leader serves a read before it has applied the entries of earlier terms',
        inControl: 'also',
        explains: (evidence) => readerOf(evidence) === 'new leader',
      },
      {
        name: 'a48a3282',
        what: 'a voter requires both a later term and a longer log, so two members block each other',
        explains: (evidence) => evidence.symptom.code === 'no-leader' && hasTail(evidence) && !hasKill(evidence),
      },
      {
        name: '228077a6',
        what: 'a restarted member waits 30 s before it campaigns',
        explains: (evidence) => evidence.symptom.code === 'no-leader' && !hasTail(evidence) && hasKill(evidence),
      },
      {
        name: '6d53aa12',
        what: 'more than 50 conflicting entries are never repaired',
        explains: (evidence) => isStuck(evidence) && /\blong-tail\b/.test(evidence.trial),
      },
      {
        name: 'cf4badd0',
        what: 'the leader waits for a snapshot that it never builds',
        explains: (evidence) =>
          isStuck(evidence) &&
          /\b(comeback|second-snapshot|interrupted)\b/.test(evidence.trial) &&
          evidence.lines.some((line) => line.includes('took a snapshot')) &&
          !evidence.lines.some((line) => line.includes('installed a snapshot')),
      },
    ],
  },
  {
    release: { library: 'pysyncobj', version: '0.3.11' },
    control: { library: 'pysyncobj', version: '0.3.17' },
    bugs: [
      {
        name: '#201',
        what: 'a restarted member has forgotten its term and its vote',
        explains: (evidence) => ['terms', 'one-leader'].includes(evidence.symptom.kind) && hasKill(evidence),
      },
      {
        name: '#169',
        what: 'the leader commits entries of earlier terms by counting their copies',
        // After a restart, #201 could have lost the write.
        explains: (evidence) =>
          evidence.symptom.kind === 'history' && /\bfigure-8\b/.test(evidence.trial) && !hasKill(evidence),
      },
    ],
  },
  {
    release: { library: 'raftos', version: '0.2.6' },
    bugs: [
      {
        name: '#30',
        what: 'an uncommitted entry of an earlier term blocks all commits',
        explains: (evidence) =>
          (evidence.result.faults ?? []).length > 0 && isStuck(evidence) && isLeaderBlocked(evidence),
      },
    ],
  },
];

/** Returns the bugs that can show in the release of a case, or in its control. */
export function bugsIn({ bugs }: Case, isControl: boolean): readonly Bug[] {
  return bugs.filter(({ inControl }) => (isControl ? inControl !== undefined : inControl !== 'only'));
}

/** Returns the bug that explains a failure. Undefined if none does, or several do. */
export function attribute(bugs: readonly Bug[], evidence: Evidence): Bug | undefined {
  const [bug, ...others] = bugs.filter(({ explains }) => explains(evidence));
  return others.length === 0 ? bug : undefined;
}

/** Whether writes or a member's catching up have stopped, for another reason than a missing leader. */
function isStuck({ symptom: { code, detail } }: Evidence): boolean {
  return code === 'no-progress' || (code === 'not-recovered' && !/no leader|nobody leads/.test(detail));
}

function hasKill({ result: { faults = [] } }: Evidence): boolean {
  return faults.some(({ type }) => ['kill', 'stop', 'restart'].includes(type));
}

/** Whether the trial gives a member a long log of an old term. */
function hasTail({ trial }: Evidence): boolean {
  return /\b(long-tail|over-tail|figure-8)\b/.test(trial);
}

function isAcknowledgedWrite({ type, outcome }: Evidence['operations'][number]): boolean {
  return type === 'write' && outcome === 'ok';
}

/** Returns the operations between the last acknowledged write and the verdict. */
function sinceLastWrite({ operations, symptom }: Evidence): Evidence['operations'] {
  const judged = operations.filter(({ callMs }) => callMs <= (symptom.when?.toMs ?? Number.POSITIVE_INFINITY));
  return judged.slice(judged.findLastIndex(isAcknowledgedWrite) + 1);
}

/** Returns for how long requests have got this error since the last acknowledged write. */
function refusedMs(evidence: Evidence, pattern: RegExp): number {
  const refused = sinceLastWrite(evidence).filter(({ error }) => pattern.test(error));
  return (refused.at(-1)?.callMs ?? 0) - (refused[0]?.callMs ?? 0);
}

/** Whether a leader has taken requests for 10 s without committing one. Other members refuse them with status 421. */
function isLeaderBlocked(evidence: Evidence): boolean {
  return refusedMs(evidence, /status 503|time(d )?out|no (answer|response)/) > 10_000;
}

/**
 * Says who has served the read that ends a contradiction, in a store where only a leader acknowledges writes:
 * - `leader`: it has acknowledged the last write before the read, so it should have applied all earlier entries.
 * - `new leader`: it has acknowledged only the first write after the read.
 * - `deposed`: others have acknowledged both writes, and it has acknowledged an earlier one.
 */
function readerOf({ symptom, operations }: Evidence): 'leader' | 'new leader' | 'deposed' | undefined {
  const lines = new Set(symptom.witness?.map(({ line }) => line));
  const read = operations.findLast(({ line, type }) => lines.has(line) && type === 'read');
  if (symptom.kind !== 'history' || read === undefined) return undefined;
  const writes = operations.filter(isAcknowledgedWrite);
  const before = writes.findLast(({ returnMs }) => returnMs <= read.callMs)?.node;
  const after = writes.find(({ callMs }) => callMs > read.callMs)?.node;
  if (before === read.node) return (after ?? before) === before ? 'leader' : undefined;
  if (after === read.node) return 'new leader';
  const hasLed = writes.some(({ node, callMs }) => node === read.node && callMs < read.callMs);
  return hasLed && after !== undefined ? 'deposed' : undefined;
}
