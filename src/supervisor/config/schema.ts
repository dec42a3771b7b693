/** The schema of `clusterctl.yaml`. It is loaded only if there is such a file, because zod takes time to load. */

import * as z from 'zod';
import { instancesMax } from '../formation.ts';
import { maxRestartsMax } from '../process/restart-policy.ts';
import { commandKeys, refineCheck, timingKeys, urlSchema } from '../ready/check-schema.ts';
import { readySchema } from '../ready/setting-schema.ts';
import { etcdCluster, isRolePattern } from './clusters.ts';
import { namedPortsMax } from './ports.ts';
import { duration, wholeNumber, words } from './value-schemas.ts';

const whenError = 'expected no, on-failure or always';
const when = z.enum(['no', 'on-failure', 'always'], { error: whenError });

const restart = z
  .union(
    [
      when,
      z.strictObject({
        when: when.optional(),
        initial: duration('Before the first restart (default 100ms)').optional(),
        max: duration('The longest delay (default 30s)').optional(),
        factor: z
          .number({ error: 'expected a number from 1 to 100' })
          .min(1, { error: 'expected a number from 1 to 100' })
          .max(100, { error: 'expected a number from 1 to 100' })
          .optional()
          .describe('Each delay is this many times the one before (default 2)'),
        maxRestarts: z
          .int({ error: `expected a number from 0 to ${maxRestartsMax}` })
          .min(0, { error: `expected a number from 0 to ${maxRestartsMax}` })
          .max(maxRestartsMax, { error: `expected a number from 0 to ${maxRestartsMax}` })
          .optional()
          .describe('After more restarts within the window the process stays down (default 10)'),
        window: duration('How long a restart counts (default 5m)').optional(),
      }),
    ],
    { error: `${whenError}, or how: { when: on-failure, initial: 100ms }` },
  )
  .describe('Whether a process that ends by itself is started again (default no)');

const signalError = 'expected TERM, INT, HUP, QUIT, USR1 or USR2';
const names = ['TERM', 'INT', 'HUP', 'QUIT', 'USR1', 'USR2'] as const;
const stopSignal = z
  .enum([...names, ...names.map((name) => `SIG${name}` as const)], { error: signalError })
  .describe('Asks the process to end (default: the signal that ends the supervisor, or else TERM)');

const env = z
  .record(
    z.string().regex(/^[^=\0]+$/, { error: 'expected the name of a variable' }),
    z.union([z.string(), z.number(), z.boolean()], { error: 'expected a text, a number, true or false' }),
    { error: 'expected variables, as in { LOG: debug }' },
  )
  .describe(
    'Variables for the process, over those of env files and of the supervisor; PATH: ./tools:$PATH extends one',
  );

/** One item, or a list of at least one. */
function oneOrMore<Item extends z.ZodType>(item: Item, error: string) {
  return z.union([item, z.array(item, { error }).min(1, { error, abort: true })], { error });
}

const fileName = words('Relative to this file', 'expected a file');
const envFileError = 'expected a file, { path: .env.local, optional: true }, or a list of these';
const envFile = z.union(
  [
    fileName,
    z.strictObject({
      path: fileName,
      optional: z.boolean({ error: 'expected true or false' }).optional().describe('Whether the file may be missing'),
    }),
  ],
  { error: envFileError },
);

const fixedPort = wholeNumber(65_535, 'expected a port from 1 to 65535');
const portNameError = 'expected a name of small letters, digits and _, such as peer';
const portName = z.string({ error: portNameError }).regex(/^[a-z][a-z0-9_]{0,39}$/, { error: portNameError });
const namedPorts = z
  .union(
    [
      z.array(portName).refine((all) => new Set(all).size === all.length, { error: 'expected each name once' }),
      z.record(
        portName,
        z.union([fixedPort, z.literal('auto')], { error: 'expected a port from 1 to 65535, or auto' }),
      ),
    ],
    { error: 'expected names, as in [peer, admin] or { peer: 2888, admin: auto }' },
  )
  .refine((all) => Object.keys(all).length <= namedPortsMax, { error: `expected at most ${namedPortsMax} names` })
  .describe('Further ports; the process finds the one called peer in PORT_PEER');

const globError = 'expected a file, a folder or a pattern such as "src/**"';
/** Matching takes long for patterns that are longer still. */
const globLengthMax = 500;
const glob = z
  .string({ error: globError })
  .regex(/^!?[^!\0][^\0]*$/, { error: globError })
  .max(globLengthMax, { error: `expected at most ${globLengthMax} characters` });
const watchError = 'expected what to watch, as in ["src/**"], or false';
const watchedPaths = oneOrMore(glob, watchError).refine((given) => [given].flat().some((one) => !one.startsWith('!')), {
  error: 'expected at least one pattern without !',
});
const watch = z
  .union(
    [
      z.literal(false),
      watchedPaths,
      z.strictObject({
        paths: watchedPaths,
        ignore: oneOrMore(glob, globError).optional().describe('Changes of these do not count'),
        debounce: duration('How long nothing must have changed (default 200ms)').optional(),
      }),
    ],
    { error: watchError },
  )
  .describe('Restarts the process when these files change; relative to this file, and ! before a pattern excludes it');

const pairError = 'cert and key belong together';
const pairRule = { dependentRequired: { cert: ['key'], key: ['cert'] } };
function isPair({ cert, key }: { readonly cert?: string | undefined; readonly key?: string | undefined }): boolean {
  return (cert === undefined) === (key === undefined);
}

const etcdFiles = {
  cacert: words(
    'PEM file: the member has to have a certificate of this authority (default: whose it is is not checked)',
    'expected a file',
  ).optional(),
  cert: words('PEM file: the client certificate for members that ask for one', 'expected a file').optional(),
  key: words('PEM file: the key of that certificate', 'expected a file').optional(),
};

const endpointError = 'expected an address such as https://127.0.0.1:2379, or unix://localhost:2379';
const endpoint = z
  .string({ error: endpointError })
  .regex(/^(?:https?|unixs?):\/\/[^/\s,]+\/?$/, { error: endpointError })
  .describe('Where clients reach it, if its command line does not say; makes any process an etcd');

const etcdError = 'expected how to ask it, as in { cert: client.crt, key: client.key }';
const etcdOfAll = z
  .strictObject(etcdFiles, { error: etcdError })
  .refine(isPair, { error: pairError })
  .meta({ description: 'How the supervisor asks etcds for their status', ...pairRule });
const etcdOfOne = z
  .strictObject({ endpoint: endpoint.optional(), ...etcdFiles }, { error: etcdError })
  .refine(isPair, { error: pairError })
  .meta({ description: 'How the supervisor asks this etcd for its status', ...pairRule });

const common = {
  ready: readySchema.optional(),
  restart: restart.optional(),
  stopSignal: stopSignal.optional(),
  grace: duration('From the stop signal to SIGKILL (default 10s)').optional(),
  stop: words(
    'A command that ends the process or its daemon, instead of the stop signal',
    'expected a command',
  ).optional(),
  pidFile: words('The file into which its daemon writes its id, relative to this file', 'expected a file').optional(),
  autostart: z
    .boolean({ error: 'expected true or false' })
    .optional()
    .describe('Whether it starts with the run (default: true); false leaves that to clusterctl run start'),
  watch: watch.optional(),
  env: env.optional(),
  envFile: oneOrMore(envFile, envFileError).optional().describe('Env files for this process, relative to this file'),
  cwd: words('The folder to run in, relative to this file', 'expected a folder').optional(),
  tty: z
    .boolean({ error: 'expected true or false' })
    .optional()
    .describe('Whether it runs on a pseudo-terminal, into which the dashboard can type (default: false)'),
};

const processSchema = z.strictObject(
  {
    ...common,
    etcd: etcdOfOne.optional(),
    dependsOn: z
      .array(words('The name of a process', 'expected the name of a process'), {
        error: 'expected names of processes, as in [db, etcd]',
      })
      .optional()
      .describe('Starts when these are ready'),
    replicas: wholeNumber(instancesMax, `expected a number from 1 to ${instancesMax}`)
      .optional()
      .describe('How many instances of the entry run (default 1)'),
    port: fixedPort.optional().describe('Its PORT; each further instance gets the next one'),
    ports: namedPorts.optional(),
  },
  { error: 'expected settings, as in { restart: on-failure }' },
);

const defaultsSchema = z.strictObject(
  { ...common, etcd: etcdOfAll.optional() },
  { error: 'expected settings, as in { grace: 5s }' },
);

function rolePattern(description: string) {
  const error = 'expected a regular expression as JavaScript has them';
  return z.string({ error }).min(1, { error, abort: true }).refine(isRolePattern, { error }).describe(description);
}

function jsonPath(description: string) {
  const error = 'expected keys with dots between them, as in raft.state';
  return z
    .string({ error })
    .regex(/^[^.[\]$][^.[\]]*(?:\.[^.[\]]+)*$/, { error })
    .describe(description);
}

const roleLog = z
  .strictObject(
    {
      leader: rolePattern('A line that contains this says that the member leads; a group (?<term>\\d+) is its term'),
      follower: rolePattern('A line that contains this says that it does not'),
      candidate: rolePattern('A line that contains this says that it asks for votes').optional(),
    },
    { error: 'expected patterns, as in { leader: became leader, follower: became follower }' },
  )
  .describe('Reads the role of each member from its output');

const answerKeys = {
  path: jsonPath('Where the role is, if the answer is JSON').optional(),
  term: jsonPath('Where the term is in that JSON').optional(),
  leader: rolePattern('Matches a whole line of the answer of a member that leads').optional(),
  follower: rolePattern('The same for a follower (default: any other answer)').optional(),
  candidate: rolePattern('The same for a member that asks for votes').optional(),
  ...timingKeys('250ms, or 500ms for a command', '2s'),
};
const roleSources = ['exec', 'http', 'log', 'command'] as const;

const members = z
  .array(words('The name of a process', 'expected the name of a process'), {
    error: 'expected names of processes, as in [node1, node2, node3]',
  })
  .min(1, { error: 'expected at least one process' })
  .describe('Entries of the Procfile, or instances');

const clusterSchema = z
  .strictObject(
    {
      members,
      ...commandKeys('Prints the role of a member; runs in its folder and environment'),
      http: urlSchema.optional().describe('Responds with the role of a member; a path alone is requested at its PORT'),
      log: roleLog.optional(),
      ...answerKeys,
    },
    { error: 'expected a cluster, as in { members: [db], http: /status, path: role, leader: primary }' },
  )
  .superRefine(refineCheck)
  .superRefine((cluster, context) => {
    const complain = (message: string, ...path: string[]) => context.addIssue({ code: 'custom', path, message });
    if (roleSources.filter((source) => cluster[source] !== undefined).length !== 1)
      complain(`expected exactly one of ${roleSources.join(', ')}`);
    else if (cluster.log !== undefined)
      for (const key of Object.keys(answerKeys).filter((one) => one in cluster))
        complain('only exec and http have this', key);
    else if (cluster.leader === undefined) complain('say what a leader answers, as in leader: primary');
    else if (cluster.term !== undefined && cluster.path === undefined)
      complain('this needs a path; in plain text, use a group: (?<term>\\d+)', 'term');
  })
  .meta({ oneOf: roleSources.map((source) => ({ required: [source] })) });

const shortName = z
  .string()
  .regex(/^[A-Za-z][\w-]{0,39}$/, { error: 'expected a name of at most 40 letters, digits and dashes' });
const clusterName = shortName.refine((name) => name !== etcdCluster, {
  error: `${etcdCluster} means the etcds of a run: choose another name`,
});

const keysError = 'expected a key or a list of keys, as in { kill: k, quit: [q, ctrl-c] }';

const dashboard = {
  tui: z
    .boolean({ error: 'expected true or false' })
    .optional()
    .describe('Whether start opens the dashboard on a terminal (default: true); false for lines'),
  theme: z
    .enum(['dark', 'light', 'neutral', 'colour-blind', 'mono'], {
      error: 'expected dark, light, neutral, colour-blind or mono',
    })
    .optional()
    .describe('Colours of the dashboard (default: dark or light, as the terminal says, or else neutral)'),
  keys: z
    .record(z.string(), z.union([z.string(), z.array(z.string({ error: 'expected a key' }))], { error: keysError }), {
      error: keysError,
    })
    .optional()
    .describe('Keys of the dashboard by what they do'),
};

/** The schema of the user's own file, which applies to all runs. */
export const userSchema = z.strictObject(dashboard, { error: 'expected `tui:`, `theme:` or `keys:`' });

export const configSchema = z
  .strictObject(
    {
      defaults: defaultsSchema.optional().describe('For all processes that say nothing else'),
      processes: z
        .record(z.string(), processSchema, { error: 'expected processes by their names in the Procfile' })
        .optional()
        .describe('By the name of an entry of the Procfile, or of an instance such as web.2 or etcd1'),
      groups: z
        .record(shortName, members, { error: 'expected groups by their names, as in { backend: [api, worker] }' })
        .optional()
        .describe('Names for several processes, for commands and for dependsOn'),
      clusters: z
        .record(clusterName, clusterSchema, { error: 'expected clusters by their names' })
        .optional()
        .describe('Processes that elect a leader and are no etcds, and how to ask one for its role'),
      ...dashboard,
    },
    { error: 'expected settings, as in { processes: { web: { restart: on-failure } } }' },
  )
  .meta({ title: 'clusterctl.yaml', description: 'How clusterctl runs the processes of the Procfile beside it' });

export type RawConfig = z.output<typeof configSchema>;
export type RawCluster = z.output<typeof clusterSchema>;
export type RawSettings = z.output<typeof processSchema>;

/** The keys that are allowed in each part of the file, for the hint on an unknown one. */
export const knownKeys = {
  file: Object.keys(configSchema.shape),
  defaults: Object.keys(defaultsSchema.shape),
  process: Object.keys(processSchema.shape),
  cluster: Object.keys(clusterSchema.shape),
  roleLog: Object.keys(roleLog.shape),
  etcd: Object.keys(etcdFiles),
  etcdOfProcess: ['endpoint', ...Object.keys(etcdFiles)],
};
