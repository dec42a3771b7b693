/** The schema of `clusterctl.yaml`. This module is loaded only if there is such a file, because zod takes time to load. */

import * as z from 'zod';
import { listed } from '../../base/text/english.ts';
import { recoveries, recoveryExpected } from '../../etcd/recovery.ts';
import { envRulesNames } from '../env-file/rules.ts';
import { commandKeys, commandSchema, refineCheck, timingKeys, urlSchema } from '../ready/check-schema.ts';
import { serviceSchema } from '../services/schema.ts';
import { etcdCluster, isPattern, isRolePattern } from './clusters.ts';
import * as schemas from './setting-schemas.ts';
import { buildSettings, type Settings, settingRows } from './setting-table.ts';
import { duration, wholeNumber, words } from './value-schemas.ts';

const defaultRows = settingRows.filter(([, row]) => row.isPerProcess !== true);

function shapeOf(rows: typeof settingRows): Record<string, z.ZodType> {
  return Object.fromEntries(rows.map(([name, row]) => [row.key ?? name, row.schema(schemas).optional()]));
}

function toSettings(values: Readonly<Record<string, unknown>>): Settings {
  return buildSettings((name, row) => values[row.key ?? name]);
}

const processSchema = z.strictObject(shapeOf(settingRows), {
  error: 'expected settings, as in { restart: on-failure }',
});

const defaultsSchema = z.strictObject(
  { ...shapeOf(defaultRows), etcd: schemas.defaultEtcd.optional() },
  { error: 'expected settings, as in { grace: 5s }' },
);

const patternError = 'expected a regular expression in JavaScript syntax';
/** A search writes several times as many entries, and checks each. */
const snapshotEveryMax = 2_000;
const snapshotEveryError = `expected a number of entries from 1 to ${snapshotEveryMax}: lower the threshold in your program, best to 50`;

function rolePattern(description: string) {
  const error = patternError;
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
      leader: rolePattern(
        'Matches the log line of a new leader; the groups (?<term>\\d+) and (?<commit>\\d+) are its term and commit index',
      ),
      follower: rolePattern(
        'Matches the log line of a new follower; without it, a later leader ends a claim',
      ).optional(),
      candidate: rolePattern('Matches the log line of a new candidate').optional(),
    },
    { error: 'expected patterns, as in { leader: became leader, follower: became follower }' },
  )
  .describe('Reads the role of each member from its output');

const answerKeys = {
  path: jsonPath('The path of the role in a JSON response').optional(),
  term: jsonPath('The path of the term in a JSON response').optional(),
  commit: jsonPath('The path of the commit index in a JSON response, by which caught-up compares members').optional(),
  leader: rolePattern('Matches a whole line of the response of a leader').optional(),
  follower: rolePattern('The same for a follower (default: any other answer)').optional(),
  candidate: rolePattern('The same for a member that asks for votes').optional(),
  ...timingKeys('250ms, or 500ms for a command', '2s'),
};
const roleSources = ['exec', 'http', 'log', 'command'] as const;

const processNames = z.array(words('The name of a process', 'expected the name of a process'), {
  error: 'expected names of processes, as in [node1, node2, node3]',
});

const members = processNames
  .min(1, { error: 'expected at least one process' })
  .describe('Entries of the Procfile, or instances');

const clusterSchema = z
  .strictObject(
    {
      members,
      learners: processNames.optional().describe('The members that neither vote nor lead'),
      witnesses: processNames.optional().describe('The members that vote, but never lead'),
      ...commandKeys('Prints the role of a member; runs in its folder and environment'),
      http: urlSchema.optional().describe('Responds with the role of a member; a path alone is requested at its PORT'),
      log: roleLog.optional(),
      ...answerKeys,
      raft: z
        .literal(false, { error: 'expected false: three or more members that report terms count as a Raft anyway' })
        .optional()
        .describe('With false, the members report terms, but need no quorum and keep none of the guarantees of Raft'),
      needsMajority: z
        .boolean({ error: 'expected true or false' })
        .optional()
        .describe('With true, a probe stays excused without a majority, even if a successor leads (default false)'),
      persistent: z
        .boolean({ error: 'expected true or false' })
        .optional()
        .describe('With false, members keep nothing across restarts, so chaos explore restarts none (default true)'),
      snapshotEvery: wholeNumber(snapshotEveryMax, snapshotEveryError)
        .optional()
        .describe('After how many entries the members take a snapshot; with it, chaos explore tries snapshots'),
      installed: z
        .string({ error: patternError })
        .min(1, { error: patternError, abort: true })
        .refine(isPattern, { error: patternError })
        .optional()
        .describe('Matches the log line of a member that has installed a snapshot from its leader'),
      remove: commandSchema
        .optional()
        .describe('Asks $NODE to remove $MEMBER; must succeed only once $MEMBER is removed, also if it was already'),
      add: commandSchema.optional().describe('Asks $NODE to add $MEMBER again; runs only after remove has succeeded'),
      moveLeader: commandSchema.optional().describe('Asks $NODE to transfer the leadership to $MEMBER'),
      commandTimeout: duration('The timeout of remove, add and moveLeader (default 15s)').optional(),
    },
    { error: 'expected a cluster, as in { members: [db], http: /status, path: role, leader: primary }' },
  )
  .superRefine(refineCheck)
  .superRefine((cluster, context) => {
    const complain = (message: string, ...path: string[]) => context.addIssue({ code: 'custom', path, message });
    if (cluster.installed !== undefined && cluster.snapshotEvery === undefined)
      complain('installed requires snapshotEvery: set it to the number of entries between two snapshots', 'installed');
    if (roleSources.filter((source) => cluster[source] !== undefined).length !== 1)
      complain(`expected exactly one of ${roleSources.join(', ')}`);
    else if (cluster.log !== undefined)
      for (const key of Object.keys(answerKeys).filter((name) => name in cluster))
        complain('this key requires exec or http', key);
    else if (cluster.leader === undefined)
      complain('missing key leader: set it to the response of a leader, as in leader: primary');
    else if (cluster.term !== undefined && cluster.path === undefined)
      complain('term requires path; for a plain-text response, use a group: (?<term>\\d+)', 'term');
    else if (cluster.commit !== undefined && cluster.path === undefined)
      complain('commit requires path; for a plain-text response, use a group: (?<commit>\\d+)', 'commit');
  })
  .meta({ oneOf: roleSources.map((source) => ({ required: [source] })) });

const shortName = z
  .string()
  .regex(/^[A-Za-z][\w-]{0,39}$/, { error: 'expected a name of at most 40 letters, digits and dashes' });
const clusterName = shortName.refine((name) => name !== etcdCluster, {
  error: `${etcdCluster} is reserved for the etcd members of a run: choose another name`,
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

const procfileError = 'expected the name of a file in this folder, such as Procfile.dev';
const testHostsError = 'expected host names or IP addresses, as in [db.staging.example]';
const basePortError = 'expected a port from 1 to 65535, auto or none';

/** The keys that name other files of the project, or say how to read those files. */
export const declaredFilesSchema = z.object({
  procfile: z
    .string({ error: procfileError })
    .regex(/^(?!-$)[^/]+$/, { error: procfileError })
    .optional()
    .describe('The Procfile beside this file, unless -f names one (default: Procfile)'),
  envFiles: schemas.sharedEnvFiles
    .optional()
    .describe('The env files of all processes, unless --env names some; the later file wins (default: .env)'),
  envRules: z
    .enum(envRulesNames, { error: `expected ${listed(envRulesNames, 'or')}` })
    .optional()
    .describe('The tool whose rules apply to env files (default: goreman); --env-rules wins'),
});

export const configSchema = z
  .strictObject(
    {
      ...declaredFilesSchema.shape,
      basePort: z
        .union([wholeNumber(65_535, basePortError), z.enum(['auto', 'none'])], { error: basePortError })
        .optional()
        .describe(
          'PORT of the first entry (default: 5000); auto for free ports per checkout, none to leave PORT unset',
        ),
      recovery: z
        .enum(recoveries, { error: recoveryExpected })
        .optional()
        .describe('Whether bundled members recover from faults like etcd, or sooner (default: etcd); --recovery wins'),
      defaults: defaultsSchema.transform(toSettings).optional().describe('For all processes that say nothing else'),
      processes: z
        .record(z.string(), processSchema.transform(toSettings), {
          error: 'expected processes by their names in the Procfile',
        })
        .optional()
        .describe('By the name of an entry of the Procfile, or of an instance such as web.2 or etcd1'),
      groups: z
        .record(shortName, members, { error: 'expected groups by their names, as in { backend: [api, worker] }' })
        .optional()
        .describe('Names for several processes, for commands and for dependsOn'),
      testHosts: z
        .array(z.string({ error: testHostsError }), { error: testHostsError })
        .optional()
        .describe('Other machines that tests may write to'),
      services: z
        .record(shortName, serviceSchema, {
          error: 'expected services by their names, as in { cache: localhost:6379 }',
        })
        .optional()
        .describe('Servers that run elsewhere, for dependsOn and for faults on links'),
      clusters: z
        .record(clusterName, clusterSchema, { error: 'expected clusters by their names' })
        .optional()
        .describe('Processes that elect a leader and are not etcd members, with a check that returns the role of each'),
      ...dashboard,
    },
    { error: 'expected settings, as in { processes: { web: { restart: on-failure } } }' },
  )
  .meta({ title: 'clusterctl.yaml', description: 'How clusterctl runs the processes of the Procfile beside it' });

export type RawConfig = z.output<typeof configSchema>;
export type WrittenConfig = z.input<typeof configSchema>;
export type DeclaredFiles = z.output<typeof declaredFilesSchema>;
export type RawCluster = z.output<typeof clusterSchema>;

/** The keys that are allowed in each part of the file, for the hint on an unknown key. */
export const knownKeys = {
  file: Object.keys(configSchema.shape),
  defaults: Object.keys(defaultsSchema.shape),
  process: Object.keys(processSchema.shape),
  cluster: Object.keys(clusterSchema.shape),
  roleLog: Object.keys(roleLog.shape),
  etcd: Object.keys(schemas.etcdFiles),
  etcdOfProcess: ['endpoint', ...Object.keys(schemas.etcdFiles)],
};
