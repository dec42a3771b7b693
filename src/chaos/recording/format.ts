/**
 * The format of recordings: a supervisor's observations of a run, as NDJSON. docs/reference/recording.md describes the
 * format.
 *
 * `at` is in milliseconds on the clock of the history (`performance.timeOrigin + performance.now()`), which is
 * monotonic. Timestamps named `…Ms` use the wall clock, as in `supervisor/observe/model.ts`. A reader skips unknown
 * types and fields, so both can be added. Pure.
 */

import * as z from 'zod';
import { refusalReasons } from '../../etcd/admin-protocol.ts';
import { etcdHoldings, type RunEvent, readOnlyObstacles } from '../../supervisor/observe/model.ts';
import { upgradeFault } from './upgrade.ts';

export const recordingVersion = 1;

const text = z.string();
const number = z.number();
const names = z.array(text).readonly();
const outcome = z.enum(['passed', 'failed', 'inconclusive']);

const faultLink = z.object({
  from: text,
  to: text,
  cut: z.boolean().optional(),
  loss: number.optional(),
  delayMs: number.optional(),
  messages: names.optional(),
});

const fault = z
  .object({
    id: text,
    // Older recordings lack the optional fields, here and in the links.
    type: text.optional(),
    injection: z.custom<object>((value) => typeof value === 'object' && value !== null).optional(),
    delayMs: number.nullable().optional(),
    command: text,
    text,
    targets: names,
    links: z.array(faultLink),
    injectedMs: number,
    effectiveMs: number.nullable().optional(),
    bitMs: number.nullable().optional(),
    healsMs: number.nullable(),
  })
  .transform(upgradeFault);

const readOnly = z.object({
  connections: number,
  open: number,
  error: text.nullable(),
  obstacle: z.enum(readOnlyObstacles).optional(),
});

const event = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('leader-changed'),
    atMs: number,
    cluster: text,
    from: text.nullable(),
    to: text,
    term: number.nullable(),
    downtimeMs: number.nullable(),
    isLowerBound: z.literal(true).exactOptional(),
  }),
  z.object({ type: z.literal('leader-lost'), atMs: number, cluster: text, from: text, term: number.nullable() }),
  z.object({ type: z.literal('two-leaders'), atMs: number, cluster: text, members: names }),
  z.object({ type: z.literal('two-leaders-ended'), atMs: number, cluster: text, afterMs: number }),
  z.object({ type: z.literal('election'), atMs: number, cluster: text, member: text, term: number }),
  z.object({ type: z.literal('fault-injected'), atMs: number, fault }),
  z.object({ type: z.literal('fault-effective'), atMs: number, id: text, afterMs: number }),
  z.object({
    type: z.literal('fault-healed'),
    atMs: number,
    id: text,
    command: text,
    aftermath: z.object({ summary: text, gaps: names, readOnly }).optional(),
  }),
  z.object({ type: z.literal('member-started'), atMs: number, name: text, pid: number }),
  z.object({
    type: z.literal('member-exited'),
    atMs: number,
    name: text,
    code: number.nullable(),
    signal: text.nullable(),
  }),
]) satisfies z.ZodType<RunEvent>;

/** The first line. */
const heading = z.object({
  type: z.literal('recording'),
  version: number,
  at: number,
  /** The same moment on the wall clock. */
  wallMs: number,
  /** The program that wrote the recording, such as `clusterctl 1.2.0`. */
  program: text,
});

/** What has changed about a process. The first record of a process has all fields. */
const process = z.object({
  type: z.literal('process'),
  at: number,
  name: text,
  colourIndex: number.optional(),
  state: z.enum(['waiting', 'running', 'stopping', 'stopped', 'paused']).optional(),
  exit: z.object({ code: number.nullable(), signal: text.nullable() }).nullable().optional(),
  ended: text.nullable().optional(),
  ready: z.boolean().optional(),
  tty: z.boolean().optional(),
  pid: number.nullable().optional(),
  port: number.nullable().optional(),
  startedMs: number.nullable().optional(),
  restarts: number.optional(),
  cpu: number.nullable().optional(),
  rssBytes: number.nullable().optional(),
  proxy: text.optional(),
  hasData: z.literal(true).optional(),
  idle: z.enum(['done', 'dormant', 'stopped']).nullable().optional(),
  remote: z.object({ faults: names }).optional(),
});

/** What has changed about a member. The first record of a member has all fields. */
const member = z.object({
  type: z.literal('member'),
  at: number,
  name: text,
  memberId: text.nullable().optional(),
  clusterId: text.nullable().optional(),
  version: text.nullable().optional(),
  role: z.enum(['leader', 'follower', 'candidate', 'pre-candidate', 'learner']).nullable().optional(),
  term: number.nullable().optional(),
  leader: text.nullable().optional(),
  vote: text.optional(),
  refusal: z
    .object({ candidate: text, isPreVote: z.boolean(), reason: z.enum(refusalReasons) })
    .nullable()
    .optional(),
  raftIndex: number.nullable().optional(),
  appliedIndex: number.nullable().optional(),
  /** How many entries the member was behind the highest index of its cluster. Null before the first sample. */
  lag: number.nullable().optional(),
  commitsPerSecond: number.nullable().optional(),
  dbBytes: number.nullable().optional(),
  dbInUseBytes: number.nullable().optional(),
  syncP99Ms: number.nullable().optional(),
  alarms: names.optional(),
  voters: names.optional(),
  unstartedVoters: names.optional(),
  clientUrl: text.optional(),
  healthMs: number.nullable().optional(),
  unhealthyTerm: number.nullable().optional(),
  clientError: text.nullable().optional(),
  source: z.enum(['admin', 'poll', 'exec', 'http', 'log']).optional(),
});

/** One direction of a link has changed. */
const link = z.object({
  type: z.literal('link'),
  at: number,
  from: text,
  to: text,
  up: z.boolean().nullable(),
  rttMs: number.nullable(),
});

/** The leader of a declared cluster has changed, or the members that claim to lead the cluster. */
const cluster = z.object({
  type: z.literal('cluster'),
  at: number,
  name: text,
  leader: text.nullable(),
  rivals: names,
});

/** The number of connections from a caller to a server through the relay has changed. */
const call = z.object({
  type: z.literal('call'),
  at: number,
  caller: text,
  server: text,
  connections: number,
  readOnly: readOnly.optional(),
  holds: z.array(z.enum(etcdHoldings)).readonly().optional(),
});

/** A service is new, has come up, or has gone down. */
const service = z.object({
  type: z.literal('service'),
  at: number,
  name: text,
  address: text,
  isUp: z.boolean(),
  error: text.nullable(),
});

/** The process or service does not belong to the run any more. */
const removed = z.object({ type: z.literal('removed'), at: number, name: text });

const happened = z.object({ type: z.literal('event'), at: number, event });

/** A Raft message, as its sender or its receiver saw it. */
const message = z.object({
  type: z.literal('message'),
  at: number,
  /** `received`: delivered to Raft. Only `sent`: lost, or the receiver does not report messages. */
  seen: z.enum(['sent', 'received']),
  /** What a fault did to a message that was sent. */
  fate: z.enum(['lost', 'held', 'delayed']).optional(),
  /** `MsgVote`, for example. */
  message: text,
  /** Names of processes, or ids of members that do not belong to the run. */
  from: text,
  to: text,
  term: number,
  // Fields that are 0 or false are left out.
  logTerm: number.default(0),
  index: number.default(0),
  commit: number.default(0),
  reject: z.boolean().default(false),
  entries: number.default(0),
  contextBytes: number.default(0),
  /** With a request for votes: for how long the request's sender had heard nothing from a leader. */
  silentMs: number.optional(),
});

/** A step of a scenario begins, or has ended. */
const step = z.object({
  type: z.literal('step'),
  at: number,
  /** The step as a person would type it. */
  text,
  /** The step's line in the scenario. */
  line: number,
  /** Null when the step begins. */
  outcome: outcome.nullable(),
  detail: text,
});

const raftLog = z.object({
  lastIndex: number,
  terms: z.array(z.object({ index: number, term: number })).readonly(),
  replaced: z.object({ from: number, to: number, inTerm: number }).optional(),
});

/** The state that a step has reached, in a run of `chaos watch`. The facts before this record are up to date. */
const state = z.object({
  type: z.literal('state'),
  at: number,
  /** `start` and `miss` are about a try of a sequence: the try begins, or has missed its state. */
  kind: z.enum(['step', 'start', 'miss']),
  /** The step as a person would type it. */
  text,
  say: text.optional(),
  /** The try of the sequence. Absent outside a sequence. */
  try: number.optional(),
  /** The Raft logs of the bundled members, by name. */
  logs: z.record(text, raftLog),
});

/** The number of records that are missing here, because the disk did not keep up. All facts follow again. */
const missed = z.object({ type: z.literal('missed'), at: number, count: number });

/** The last line. Without this record, the recorder was killed. */
const end = z.object({ type: z.literal('end'), at: number });

export const headingSchema = heading;
export const recordSchema = z.discriminatedUnion('type', [
  process,
  member,
  link,
  cluster,
  call,
  service,
  removed,
  happened,
  message,
  step,
  state,
  missed,
  end,
]);

export type RecordingHeading = Readonly<z.infer<typeof heading>>;
export type RecordingRecord = Readonly<z.infer<typeof recordSchema>>;
export type ProcessRecord = Readonly<z.infer<typeof process>>;
export type MemberRecord = Readonly<z.infer<typeof member>>;
export type MessageRecord = Readonly<z.infer<typeof message>>;
export type StepRecord = Readonly<z.infer<typeof step>>;
export type StateRecord = Readonly<z.infer<typeof state>>;
/** What the steps of a scenario say about a state. */
export type StateCaption = Omit<StateRecord, 'type' | 'at' | 'logs'>;
