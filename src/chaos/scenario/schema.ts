/** The schema of scenarios. Messages say what is expected, and editors show the descriptions. */

import * as z from 'zod';
import { recoveries, recoveryExpected } from '../../etcd/recovery.ts';
import { releaseNames } from '../../etcd/releases.ts';
import { delayMaxMs } from '../../faults/model/words.ts';
import { commandsSchema } from '../../faults/remote/read-commands.ts';
import { isPattern } from '../../supervisor/config/clusters.ts';
import { duration, durationMaxMs, durationMs } from '../../supervisor/config/value-schemas.ts';
import { membersMax } from '../../supervisor/formation.ts';
import {
  checkKeys,
  commandError,
  commandSchema,
  refineCheck,
  statusSchema,
  timingKeys,
  urlSchema,
} from '../../supervisor/ready/check-schema.ts';
import { readyCheckSchema } from '../../supervisor/ready/setting-schema.ts';
import { readKeys } from '../load/chosen-writes.ts';
import { actionSchema, atomicSchema, refineRequest, requestKeys } from './action-schema.ts';
import { guaranteeKeys, loadSchema, requestSchema } from './load-schema.ts';
import { parseMemberState, stateForms } from './member-state.ts';
import { namedRoles } from './names.ts';
import { addressees, milestones, pastSnapshot } from './scenario.ts';
import { durationPattern, text, timeoutsIn, timeoutsPattern, timingMinMs, whole, words } from './value-schemas.ts';

const repeatMax = 10_000;

const spanError = 'expected a duration such as 3s, or a range such as 1s..5s';
/** Matches a time, or two with dots between them. */
const spanPattern = new RegExp(`^${durationPattern}(?:\\.\\.${durationPattern})?$`);

function isSpan(text: string): boolean {
  const [from = '', to = from] = text.split('..');
  return durationMs(from) <= durationMs(to) && durationMs(to) <= durationMaxMs;
}

function isTime(text: string): boolean {
  return spanPattern.test(text) ? isSpan(text) : timeoutsIn(text) !== null;
}

function span(description: string) {
  return z
    .string({ error: spanError })
    .regex(new RegExp(`${spanPattern.source}|${timeoutsPattern.source}`), { error: spanError, abort: true })
    .refine(isTime, { error: spanError })
    .describe(description);
}

const waitError = `expected ${milestones.join(', ')}, or a duration such as 2s, or a state such as etcd1 is leader`;
const namesError = `expected names with their roles, as in { a: leader, b: follower }; the roles are ${namedRoles.join(', ')}`;
const writesMax = 1_000;
const triesMax = 100;

function limit(description: string) {
  const error = 'expected a limit such as < 3s';
  return z
    .string({ error })
    .regex(new RegExp(`^(?:<=?\\s*)?${durationPattern}$`), { error })
    .describe(description);
}

const flagError = 'expected true or false';

const answerError = 'expected accepts or refuses';
const answer = z.enum(['accepts', 'refuses'], { error: answerError });
const httpError = 'expected a URL, or URLs with their statuses, as in { http://localhost:3000/health: 200 }';

const portVariables = String.raw`PORT|CLUSTERCTL_PORT_\w+`;
const check = checkKeys(portVariables);
const commands = z.union([commandSchema, z.array(commandSchema)], { error: commandError }).optional();

const stepExpectations = {
  majority: answer.optional().describe('Whether writes to the members that have a majority are acknowledged'),
  minority: answer
    .optional()
    .describe('Whether writes to the members that are cut off from the majority are acknowledged'),
  ...check,
  http: z
    .union([z.record(urlSchema, statusSchema), urlSchema], { error: httpError })
    .optional()
    .describe('A URL that must respond, or URLs with their statuses. $PORT and $CLUSTERCTL_… are replaced'),
  exec: commands.describe('Commands that must exit with 0'),
  command: commands.describe('The same as exec'),
  ...timingKeys('50ms, or 500ms for a command', '2s, or the remaining time for a command'),
};

function refineExpect(raw: Parameters<typeof refineCheck>[0], context: z.RefinementCtx): void {
  refineCheck(raw, context);
  const hasCheck = (raw.http ?? raw.port ?? raw.tcp ?? raw.exec ?? raw.command) !== undefined;
  const message = hasCheck ? `expected at least ${timingMinMs}ms` : 'this requires http, port or exec';
  for (const key of ['interval', 'every', 'timeout'] as const)
    if (typeof raw[key] === 'string' && (!hasCheck || durationMs(raw[key]) < timingMinMs))
      context.addIssue({ code: 'custom', path: [key], message });
}

const promise = (description: string) => z.boolean({ error: flagError }).optional().describe(description);
const lostWritesError = 'expected 0, or false to skip this check';

const finalExpectations = {
  lostWrites: z
    .union([z.literal(0), z.literal(false)], { error: lostWritesError })
    .optional()
    .describe('No acknowledged write is lost'),
  linearizable: promise('Operations appear to happen one at a time, in an order that agrees with real time'),
  watches: promise('Watches get all their events, once and in order'),
  leases: promise('No lease ends early, or lives much too long'),
  locks: promise('A lock has one holder at a time'),
  hashes: promise('All members have the same data in the end'),
  leaderless: z
    .union([limit('For the cluster that leader means'), z.record(z.string(), limit('For this cluster'))], {
      error: 'expected a limit such as < 3s, or { db: < 30s, etcd: < 3s }',
    })
    .optional()
    .describe('The longest time without a leader'),
  oneLeader: z
    .union([z.enum(['always', 'per-term']), z.literal(false)], { error: 'expected always, per-term or false' })
    .optional()
    .describe(
      'No two members claim to lead at the same time (always), or in the same term (per-term). With false, election sequences do not add it',
    ),
  failover: z
    .union(
      [
        limit('The limit'),
        z.strictObject({
          limit: limit('The limit'),
          required: promise('With false, the check also passes if no failover was observed (default true)'),
        }),
        z.literal(false),
      ],
      { error: 'expected a limit such as < 30s, { limit: < 30s, required: false }, or false' },
    )
    .optional()
    .describe(
      'How long a Raft without one member may take to elect a leader and accept a write; chaos explore adds it',
    ),
  monotonicTerms: promise('No member of a Raft campaigns or leads below a term that it has led; chaos explore adds it'),
  progress: z
    .union(
      [
        limit('The limit of catchUp'),
        z.strictObject({
          catchUp: limit('How long a member may make no progress (default 30s)').optional(),
          election: limit('How long the majority may be without a leader (default: that of failover)').optional(),
        }),
        z.literal(false),
      ],
      { error: 'expected a limit such as < 30s, { catchUp: < 30s, election: < 30s }, or false' },
    )
    .optional()
    .describe(
      'In a sequence, a connected majority elects a leader and accepts a write, and each member catches up; chaos explore adds it',
    ),
  ...guaranteeKeys,
  writeGap: limit('The longest time without an acknowledged write').optional(),
  ...stepExpectations,
};

const expectError = 'expected a map of checks, as in { majority: accepts }';

const underError = 'expected one or more faults, as in call --link web=db --lose-response';

const stepKeys = {
  fault: words(
    'Injects a fault: the arguments of `clusterctl fault`',
    'expected a fault, as in kill leader',
  ).optional(),
  for: span(
    'With fault: its duration, or a range such as 1s..5s. The next steps run meanwhile. With writes: the time after which fewer are enough',
  ).optional(),
  until: z
    .enum(['failover', 'elected', 'acknowledged', 'appended', 'served'], {
      error: 'expected failover, elected, acknowledged, appended or served',
    })
    .optional()
    .describe(
      'With fault and for, failover: heals as soon as another member leads and has acknowledged a write. With elect, elected: a refusal is inconclusive. With writes, acknowledged: waits for them; appended: the member must lead and take them. With reads, served: waits for them',
    ),
  heal: z
    .literal(false, { error: 'expected false' })
    .optional()
    .describe(
      'With a kill or a stop, false: the process stays down to the end, and is left out of the recovery and the final reads',
    ),
  atLeast: duration('With until: the minimum duration of the fault').optional(),
  idle: duration('With fault: probes pause until this long after it, and their next attempt is not excused').optional(),
  wait: z
    .string({ error: waitError })
    .refine((text) => milestones.some((one) => one === text) || isTime(text) || parseMemberState(text) !== null, {
      error: waitError,
    })
    .optional()
    .describe(`Waits for a duration, a range such as 1s..5s, or a state: ${milestones.join(', ')}, ${stateForms}`),
  names: z
    .record(z.string().regex(/^[A-Za-z][\w-]*$/, { error: namesError }), z.enum(namedRoles, { error: namesError }), {
      error: namesError,
    })
    .optional()
    .describe('Names the members of a Raft that have these roles now: leader, follower, or the voters for a majority'),
  writes: z
    .union([whole(1, writesMax), z.literal(pastSnapshot)], {
      error: `expected a number from 1 to ${writesMax}, or ${pastSnapshot}`,
    })
    .optional()
    .describe(
      `Sends so many writes of the load to one member of a Raft; ${pastSnapshot}: enough that an absent member needs a snapshot`,
    ),
  reads: z
    .enum(readKeys, { error: 'expected last or all' })
    .optional()
    .describe('Reads the last written key of the load, or all of its keys, at one member of a Raft'),
  to: words('With writes or reads: a member, a name, or leader (default)', 'expected a member or a name').optional(),
  alone: promise("With writes: the load's own clients rest until the try of the sequence ends, or the last step"),
  overwrite: promise(
    'With writes and a workload: they go to half of the keys of the last step with writes, not to new keys',
  ),
  padding: z
    .literal('random', { error: 'expected random' })
    .optional()
    .describe(
      'With writes and load.padding, random: pads with seeded letters and digits, and also if the writes are awaited',
    ),
  tries: whole(1, triesMax).optional().describe('With sequence: how often it may miss its state (default 3)'),
  needs: z
    .literal('step-down', { error: 'expected step-down' })
    .optional()
    .describe('With sequence: makes no further try if elect misses its state because the leader does not step down'),
  required: promise('With sequence, false: it passes although it has missed its state in all tries'),
  say: words('A sentence about the step, for the output and the dashboard', 'expected a sentence').optional(),
  run: words('Runs a command, which has to exit with 0', commandError).optional(),
  etcdctl: words(
    'Runs the bundled etcdctl with these arguments',
    'expected arguments for etcdctl, as in put a 1',
  ).optional(),
  action: words('Runs this entry of actions', 'expected the name of an action').optional(),
  under: z
    .union([text(underError), z.array(text(underError)).min(1, { error: underError })], { error: underError })
    .optional()
    .describe('With action: faults at its calls. Afterwards expect must hold, and the action must work again'),
  recovers: z
    .boolean({ error: 'expected true or false' })
    .optional()
    .describe('With action: after the heal, it must work again for a steady stretch, with the writes of atomic'),
  overlap: words(
    'With action: runs this action while the fault of under holds the first',
    'expected the name of an action',
  ).optional(),
  ids: z
    .enum(['same', 'different'], { error: 'expected same or different' })
    .optional()
    .describe('With overlap: whether both runs get one CLUSTERCTL_ACTION_ID (default different)'),
  stall: duration(
    'With overlap: the first execution stops renewing its lock, and the second gets this long to take it',
  ).optional(),
  within: z
    .union([duration('A duration'), z.string().regex(/^\d{1,4}(?:\.\d+)? timeouts?$/)], {
      error: 'expected a duration such as 10s',
    })
    .optional()
    .describe(
      'The timeout of a wait, names, writes or reads (default 10s, or 1m for recovered), or of run or etcdctl (default 1m)',
    ),
  on: z
    .enum(addressees, { error: 'expected majority, minority or leader' })
    .optional()
    .describe('With run or etcdctl: the members whose endpoints it gets (default: all)'),
  at: duration('When the step begins, counted from the beginning of its list').optional(),
  repeat: whole(1, repeatMax).optional().describe('With do: the number of repetitions (default 1)'),
  expect: z
    .strictObject(stepExpectations, { error: expectError })
    .superRefine(refineExpect)
    .optional()
    .describe('What must hold while the fault lasts, or after any other step'),
};

/** What a step does. Each step has exactly one of these verbs, and `repeat` only with `do`. */
export const verbs = [
  'fault',
  'wait',
  'run',
  'etcdctl',
  'action',
  'do',
  'random',
  'parallel',
  'sequence',
  'names',
  'writes',
  'reads',
] as const;

export const stepsError = 'expected a list of steps, as in [{ fault: kill leader }]';
function stepList() {
  return z.array(stepSchema, { error: stepsError }).min(1, { error: stepsError });
}

type StepList = z.ZodOptional<z.ZodArray<typeof stepSchema>>;
const stepSchema = z.strictObject(
  {
    ...stepKeys,
    get do(): StepList {
      return stepList().optional().describe('Runs these steps in order');
    },
    get sequence(): StepList {
      return stepList()
        .optional()
        .describe('Steers a Raft with these steps, whose times may be in election timeouts, as in 0.5 timeouts');
    },
    get random(): StepList {
      return stepList().optional().describe('Runs one of these steps, chosen by the seed');
    },
    get parallel(): StepList {
      return stepList().optional().describe('Runs these steps at the same time; do groups several into one');
    },
  },
  { error: 'expected a step, as in { fault: kill leader, for: 3s }' },
);
// A schema that refers to itself must not be chained, so its description is added here.
z.globalRegistry.add(stepSchema, {
  id: 'step',
  description: 'A step of the scenario',
  oneOf: verbs.map((verb) => ({ required: [verb] })),
});

const flagsError = 'expected flags of etcd, as in { snapshot-count: 100 }';
const endpointsError = 'expected client URLs, as in [https://10.0.0.1:2379]';
const file = (description: string) => words(`With endpoints: ${description}`, 'expected the path of a file').optional();
const passwordError = 'expected a password that is not empty';

const clusterSchema = z.strictObject(
  {
    members: whole(1, membersMax)
      .optional()
      .describe('The number of etcd members (default 3, or as the Procfile says); --members wins'),
    etcd: words(
      'bundled, system, or the path of an etcd; --etcd wins',
      'expected bundled, system or a path',
    ).optional(),
    etcdVersion: z
      .literal([...releaseNames, ...releaseNames.map(Number)], { error: `expected ${releaseNames.join(' or ')}` })
      .optional()
      .describe('The version of the bundled etcd at the start (default 3.6); --etcd-version wins'),
    recovery: z
      .enum(recoveries, { error: recoveryExpected })
      .optional()
      .describe('Whether bundled members recover from faults like etcd, or sooner (default etcd); --recovery wins'),
    flags: z
      .record(
        z.string().regex(/^[a-z][a-z0-9-]*$/, {
          error: ({ input }) =>
            String(input).startsWith('-')
              ? `leave out the dashes before ${String(input).replace(/^-+/, '')}`
              : flagsError,
        }),
        z.union([z.string(), z.number(), z.boolean()]),
        {
          error: flagsError,
        },
      )
      .optional()
      .describe('Flags of etcd for all members, without dashes'),
    tls: z
      .boolean({ error: flagError })
      .optional()
      .describe('Enables TLS, with generated certificates for members and clients'),
    fsync: z
      .boolean({ error: flagError })
      .optional()
      .describe('With false, members do not wait for the disk (default true)'),
    auth: z
      .union(
        [
          z.boolean(),
          z.strictObject({
            password: z
              .string({ error: passwordError })
              .regex(/^[^\0]+$/, { error: passwordError })
              .describe('The password of root (default clusterctl)'),
          }),
        ],
        {
          error: 'expected true, or { password: secret }',
        },
      )
      .optional()
      .describe('Turns authentication on before the setup. Everything logs in as root, named in ETCDCTL_USER'),
    procfile: words('Runs the processes of this Procfile; -f wins', 'expected the path of a Procfile').optional(),
    endpoints: z
      .array(text(endpointsError), { error: endpointsError })
      .min(1, { error: endpointsError })
      .optional()
      .describe('Uses the cluster at these URLs, which runs elsewhere. ETCDCTL_USER logs in; --endpoints wins'),
    cacert: file('the CA certificate'),
    cert: file('the client certificate'),
    key: file('the private key of the client certificate'),
    writePrefix: words(
      'With endpoints: allows the load to write, below this prefix',
      'expected a prefix such as chaos/',
    ).optional(),
    faults: z
      .union([text('expected kubectl, compose or the path of a file'), commandsSchema], {
        error: 'expected kubectl, compose, a file, or commands such as { kill: { run: …, heal: … } }',
      })
      .optional()
      .describe(
        'With endpoints: the commands that carry out faults, or kubectl, compose, or a file with such commands',
      ),
    realAddresses: z
      .boolean({ error: flagError })
      .optional()
      .describe(
        'Without the tap: whether declared clusters bypass the relay, and get no link faults (default: after two failed starts)',
      ),
    readyWithin: duration(
      'How long members and processes may take to be ready, and then probes to succeed (default 1m)',
    ).optional(),
  },
  { error: 'expected a cluster, as in { members: 3 }' },
);

const readyError = 'expected a URL such as http://localhost:$PORT/health, port, or a check such as { log: listening }';
const appReadySchema = readyCheckSchema(portVariables);

const appSchema = z.union(
  [
    text(commandError),
    z.strictObject({
      command: words('The command that starts the application', commandError),
      env: z
        .record(z.string(), z.union([z.string(), z.number(), z.boolean()]), { error: 'expected variables' })
        .optional()
        .describe('Variables for the application. $PORT and $CLUSTERCTL_… are replaced'),
      ready: z
        .union([z.string().regex(/^(?:port|(?:https?:\/\/[^/\s]|\/)\S*)$/, { error: readyError }), appReadySchema], {
          error: readyError,
        })
        .optional()
        .describe('The steps begin when this URL responds with 200, or this check passes; port alone means its PORT'),
      readyWithin: duration('The timeout for ready, after which the run is inconclusive (default 1m)').optional(),
      shareData: z
        .boolean({ error: 'expected true or false' })
        .optional()
        .describe('Whether the application may change data that was there before the test (default: false)'),
    }),
  ],
  { error: 'expected a command, or { command: …, ready: http://localhost:3000/health }' },
);

const needsError = 'expected processes or clusters, as in [web, db]';
const shareError = 'expected a percentage above 0% and up to 100%, such as 99%';
const latencyError = 'expected a limit such as < 200ms, or p99 < 200ms';
const patternError = 'expected a regular expression, such as "panic|FATAL"';

const probeSchema = z
  .strictObject(
    {
      ...check,
      ...requestKeys,
      status: check.status.describe(
        'With http: the expected status (default 200; with a method or a body, any below 400)',
      ),
      ready: words('A process whose ready check must pass, in its environment', 'expected the name of a process'),
      never: z
        .string({ error: patternError })
        .min(1, { error: patternError })
        .refine(isPattern, { error: patternError })
        .describe('A regular expression that no line of output may match'),
      in: words('With never: the process whose output is read (default: all)', 'expected the name of a process'),
      put: words(
        'With http or exec: a key of etcd that gets a new id, which the response or the output must then show',
        'expected a key, as in config/version',
      ),
      value: words(
        'With put: the value around the id, as in {"version": $CLUSTERCTL_ACTION_ID} (default: only the id)',
        'expected a text with $CLUSTERCTL_ACTION_ID',
      ),
      ...timingKeys('100ms, or 500ms for a command', '2s, or 10s for a command'),
      needs: z
        .array(text(needsError), { error: needsError })
        .describe('With fair, and for chaos explore: only the loss of these processes and clusters excuses the probe'),
      invariant: z
        .boolean({ error: flagError })
        .describe('No fault and no limit excuses a wrong answer or a failed command. Exit code 75 means unavailable'),
      outage: limit('The longest time without a good answer'),
      good: z
        .string({ error: shareError })
        .regex(/^(?:>=?\s*)?(?![0.]+%)(?:100|\d{1,2}(?:\.\d+)?)%$/, { error: shareError })
        .describe('The minimum percentage of time with good responses, as in 99%'),
      latency: z
        .string({ error: latencyError })
        .regex(new RegExp(`^(?:p[1-9]\\d(?:\\.\\d+)?\\s+)?(?:<=?\\s*)?${durationPattern}$`), { error: latencyError })
        .describe('How long a good answer, or an error under a cut, may take, as in < 200ms or p99 < 200ms'),
    },
    { error: 'expected a probe, as in { http: http://localhost:$PORT/health, outage: < 3s }' },
  )
  .partial()
  .superRefine(refineRequest);

const probeName = z
  .string()
  .regex(/^[A-Za-z0-9][\w.-]{0,59}$/, { error: 'expected a name of at most 60 letters, digits, dots and dashes' });

const faultsError = 'expected faults or processes, as in [kill, redis, pause web]';
const notDataError = 'expected paths, services or addresses, as in [tmp/thumbnails, mail]';
const awaitCallsError = 'expected true, or processes as in [worker]';
const awaitEtcdError = 'expected true, or a map as in { callers: [web], watchers: 1, leaseHolders: 1 }';
const processCount = z.int({ error: awaitEtcdError }).min(0, { error: awaitEtcdError }).default(0);
const awaitedEtcdSchema = z.strictObject({
  callers: z.array(text(awaitEtcdError)).default([]).describe('The processes that must have called etcd'),
  watchers: processCount.describe('How many processes must have a lasting watch'),
  leaseHolders: processCount.describe('How many processes must have a lasting lease'),
});
const faultPatterns = z.array(text(faultsError), { error: faultsError }).min(1, { error: faultsError });
const exploreSchema = z
  .strictObject(
    {
      only: faultPatterns.describe('Tries only these faults, or those on these processes'),
      except: faultPatterns.describe('Leaves out these faults, or those on these processes'),
      notData: z
        .array(text(notDataError), { error: notDataError })
        .describe('Paths, services, addresses and containers that trials may use at the same time'),
      races: z.boolean({ error: 'expected true or false' }).describe('Also overlap two executions of the actions'),
      failOnNotes: z
        .boolean({ error: flagError })
        .describe('Fails on a note: a power failure in the first start or with --strict'),
      hold: duration('How long each fault lasts (default: longer than all limits, and at least 6s)').refine(
        (value) => durationMs(value) >= 100 && durationMs(value) <= 3_600_000,
        { error: 'expected a duration from 100ms to 1h' },
      ),
    },
    { error: 'expected search options, as in { except: [restore] }' },
  )
  .partial();

export const scenarioSchema = z
  .strictObject(
    {
      name: words(
        'The name in reports and evidence folders (default: the name of the file)',
        'expected a name',
      ).optional(),
      rounds: whole(1, 1_000)
        .optional()
        .describe(
          'Runs the scenario until it fails, at most this often, with the same seed; --repeat and --until-fail win',
        ),
      seed: whole(0, Number.MAX_SAFE_INTEGER).optional().describe('The seed for all random choices; --seed wins'),
      cwd: words('The folder of commands and paths (default: that of this file)', 'expected a folder').optional(),
      relativeTo: z
        .enum(['file', 'command'], { error: 'expected file or command' })
        .optional()
        .describe('With command, cwd and passwordsFrom are relative to the folder in which clusterctl runs'),
      passwordsFrom: words(
        'The scenario that has the values which are masked with *** here, relative to this file',
        'expected the path of a scenario',
      ).optional(),
      fair: z
        .boolean({ error: flagError })
        .optional()
        .describe('Excuses a probe while faults take away what it needs. Its outage then counts from the heal'),
      fromSearch: z
        .boolean({ error: flagError })
        .optional()
        .describe('A search has chosen the steps, so the warnings about their choice and timing are only hints'),
      awaitCalls: z
        .union([z.literal(true), z.array(text(awaitCallsError))], { error: awaitCallsError })
        .optional()
        .describe('With fair: faults wait until these processes without a ready check have made or received a call'),
      awaitEtcd: z
        .union([z.literal(true), awaitedEtcdSchema], { error: awaitEtcdError })
        .optional()
        .describe('With fair: faults wait for this use of etcd, and its watches and leases must return after them'),
      fileCalls: z
        .boolean({ error: flagError })
        .optional()
        .describe('Traces all data folders, and lists their file calls in the result'),
      askDeposed: z
        .boolean({ error: flagError })
        .optional()
        .describe(
          'false: awaited writes and reads end as soon as a former leader refuses them while another member leads a higher term',
        ),
      electionTimeout: duration(
        'The election timeout for sequences and elect. It is measured after a miss (default: measured first)',
      )
        .refine((value) => durationMs(value) >= timingMinMs && durationMs(value) <= delayMaxMs, {
          error: 'expected a duration from 10ms to 1m',
        })
        .optional(),
      failOnWarnings: z
        .boolean({ error: flagError })
        .optional()
        .describe('With false, a run or a search passes despite its warnings (default true)'),
      acceptWarnings: z
        .array(z.string({ error: 'expected the code of a warning, such as no-effect' }), {
          error: 'expected a list of warning codes, such as [no-effect]',
        })
        .optional()
        .describe('The codes of the warnings that do not prevent a pass. They stay in the report'),
      explore: exploreSchema.optional().describe('What chaos explore tries'),
      cluster: clusterSchema.optional().describe('What to start (default: three members)'),
      setup: stepList().optional().describe('Steps that run when the etcds are ready, before any other process starts'),
      run: appSchema
        .optional()
        .describe('The application under test: the process app. It gets PORT and CLUSTERCTL_ENDPOINTS'),
      load: loadSchema
        .optional()
        .describe('The clients that run during the steps, or false for none (default: reads and writes on etcd)'),
      actions: z
        .record(probeName, actionSchema, {
          error: 'expected actions by name, as in { order: { exec: ./order.sh } }',
        })
        .optional()
        .describe('Requests or commands that steps can run. chaos explore fails each of their calls in turn'),
      probes: z
        .record(probeName, probeSchema, { error: 'expected probes by name, as in { audit: { exec: ./audit.sh } }' })
        .optional()
        .describe('Named checks that are repeated from when all processes are ready until the end'),
      steps: z
        .array(stepSchema, { error: stepsError })
        .min(1, { error: stepsError })
        .optional()
        .describe('The steps, in order. Without steps, the file is for chaos explore'),
      settle: duration(
        'How long the application is watched after the last fault is over (default 5s, more after a long partition)',
      ).optional(),
      expect: z
        .strictObject(finalExpectations, { error: expectError })
        .superRefine(refineExpect)
        .optional()
        .describe('What must hold in the end. All promises of etcd are checked anyway'),
    },
    { error: 'expected a scenario: steps: [{ fault: kill leader }]' },
  )
  .meta({ title: 'Chaos scenario', description: 'Breaks an etcd cluster and checks that it keeps its promises' });

export type RawScenario = z.output<typeof scenarioSchema>;
export type RawProbe = z.output<typeof probeSchema>;
export type RawStep = z.output<typeof stepSchema>;

/** The keys that are allowed in each part of the file, for the hint on an unknown key. */
export const knownKeys = {
  file: Object.keys(scenarioSchema.shape),
  cluster: Object.keys(clusterSchema.shape),
  explore: Object.keys(exploreSchema.shape),
  auth: ['password'],
  request: Object.keys(requestSchema.shape),
  run: ['command', 'env', 'ready', 'readyWithin', 'shareData'],
  ready: Object.keys(appReadySchema.shape),
  action: Object.keys(actionSchema.shape),
  atomic: Object.keys(atomicSchema.shape),
  probe: Object.keys(probeSchema.shape),
  step: Object.keys(stepSchema.shape),
  stepExpect: Object.keys(stepExpectations),
  expect: Object.keys(finalExpectations),
} as const;
