/** The schemas for the rows of setting-table.ts. Each converts a value of the file to its internal form. */
import * as z from 'zod';
import { referencedVariables } from '../../base/shell/expand.ts';
import { isOurs, type Templates, templateOf } from '../env-file/template.ts';
import { instancesMax } from '../formation.ts';
import type { Signal } from '../process/machine.ts';
import { maxRestartsMax, type RestartPolicy } from '../process/restart-policy.ts';
import { readySchema, toReady } from '../ready/setting-schema.ts';
import { defaultDebounceMs, type WatchSettings } from '../watch/settings.ts';
import { duration, durationMs, wholeNumber, words } from './value-schemas.ts';

export const flag = (description: string) => z.boolean({ error: 'expected true or false' }).describe(description);
export const text = (noun: string, description: string) => words(description, `expected a ${noun}`);
export const milliseconds = (description: string) => duration(description).transform(durationMs);

export const ready = readySchema.transform(toReady);

const pathVariables = ['CLUSTERCTL_STATE_DIR', 'PS', 'PORT'];

export const dataFolder = text('folder', 'The folder that disk faults hit, such as $CLUSTERCTL_STATE_DIR/db').refine(
  (path) =>
    !/^~|\$[({](?!\w+})|\0/.test(path) && referencedVariables(path).every((name) => pathVariables.includes(name)),
  { error: 'expected a folder, in which only $CLUSTERCTL_STATE_DIR, $PS and $PORT are expanded' },
);

export const notData = z
  .array(words('A path below the data folder, or a base name; * stands for any text', 'expected a file pattern'), {
    error: "expected file patterns, as in ['*.idx']",
  })
  .describe('Files in the data folder that need not be durable, such as caches and shared memory');

export const dependsOn = z
  .array(words('The name of a process', 'expected the name of a process'), {
    error: 'expected names of processes, as in [db, etcd]',
  })
  .describe('Starts when these are ready');

export const replicas = wholeNumber(instancesMax, `expected a number from 1 to ${instancesMax}`).describe(
  'How many instances of the entry run (default 1)',
);

const whenError = 'expected no, on-failure or always';
const when = z.enum(['no', 'on-failure', 'always'], { error: whenError });

export const restart = z
  .union(
    [
      when,
      z.strictObject({
        when: when.optional().describe('After which exits it restarts (default on-failure)'),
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
  .describe('Whether a process that ends by itself is started again (default no)')
  .transform((raw): Partial<RestartPolicy> => {
    if (typeof raw === 'string') return { when: raw };
    return {
      ...(raw.when !== undefined && { when: raw.when }),
      ...(raw.initial !== undefined && { initialMs: durationMs(raw.initial) }),
      ...(raw.max !== undefined && { maxMs: durationMs(raw.max) }),
      ...(raw.factor !== undefined && { factor: raw.factor }),
      ...(raw.maxRestarts !== undefined && { maxRestarts: raw.maxRestarts }),
      ...(raw.window !== undefined && { windowMs: durationMs(raw.window) }),
    };
  });

const signalError = 'expected TERM, INT, HUP, QUIT, USR1 or USR2';
const names = ['TERM', 'INT', 'HUP', 'QUIT', 'USR1', 'USR2'] as const;
export const stopSignal = z
  .enum([...names, ...names.map((name) => `SIG${name}` as const)], { error: signalError })
  .describe(
    'Asks the process to end (default: that of a known server, the signal that ends the supervisor, or else TERM)',
  )
  .transform((name) => name.replace(/^(?:SIG)?/, 'SIG') as Signal);

export const env = z
  .record(
    z.string().regex(/^[^=\0]+$/, { error: 'expected the name of a variable' }),
    z.union([z.string(), z.number(), z.boolean()], { error: 'expected a string, a number, true or false' }),
    { error: 'expected variables, as in { LOG: debug }' },
  )
  .describe('Variables for the process, over those of env files and of the supervisor; PATH: ./tools:$PATH extends one')
  .transform(
    (raw): Templates =>
      Object.fromEntries(
        Object.entries(raw).map(([key, value]) => [
          key,
          templateOf(String(value), (name) => name === key || isOurs(name)),
        ]),
      ),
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
const toEnvFile = (file: z.output<typeof envFile>): { readonly path: string; readonly isOptional: boolean } =>
  typeof file === 'string'
    ? { path: file, isOptional: false }
    : { path: file.path, isOptional: file.optional === true };
export const envFiles = oneOrMore(envFile, envFileError)
  .describe('Env files for this process, relative to this file; the later file wins')
  .transform((raw) => [raw].flat().map(toEnvFile));
export const sharedEnvFiles = z
  .array(envFile, { error: 'expected a list such as [.env, { path: .env.local, optional: true }], or []' })
  .transform((files) => files.map(toEnvFile));

/** With more names, the ports would reach the PORT of the next entry. */
const namedPortsMax = 9;
const fixedPort = wholeNumber(65_535, 'expected a port from 1 to 65535');
export const port = fixedPort.describe('Its PORT; each further instance gets the next one');
const hostError = { error: 'expected a loopback address such as 127.0.0.2' };
export const host = z
  .ipv4(hostError)
  .startsWith('127.', hostError)
  .describe('The loopback address at which it listens, if that is not 127.0.0.1');
const portNameError = 'expected a name of lower-case letters, digits and _, such as peer';
const portName = z.string({ error: portNameError }).regex(/^[a-z][a-z0-9_]{0,39}$/, { error: portNameError });
/** Null leaves the number to the supervisor. */
export const namedPorts = z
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
  .describe('Further ports; the process finds the one called peer in PORT_PEER')
  .transform((raw): Readonly<Record<string, number | null>> => {
    if (Array.isArray(raw)) return Object.fromEntries(raw.map((name) => [name, null]));
    return Object.fromEntries(Object.entries(raw).map(([name, port]) => [name, port === 'auto' ? null : port]));
  });

const globError = 'expected a file, a folder or a pattern such as "src/**"';
/** Matching takes long for patterns that are longer still. */
const globLengthMax = 500;
const glob = z
  .string({ error: globError })
  .regex(/^!?[^!\0][^\0]*$/, { error: globError })
  .max(globLengthMax, { error: `expected at most ${globLengthMax} characters` });
const watchError = 'expected paths to watch, as in ["src/**"], or false';
const watchedPaths = oneOrMore(glob, watchError).refine(
  (given) => [given].flat().some((pattern) => !pattern.startsWith('!')),
  {
    error: 'expected at least one pattern without !',
  },
);
export const watch = z
  .union(
    [
      z.literal(false),
      watchedPaths,
      z.strictObject({
        paths: watchedPaths.describe('Files, folders or patterns to watch'),
        ignore: oneOrMore(glob, globError).optional().describe('Changes of these do not count'),
        debounce: duration('The quiet time before a restart (default 200ms)').optional(),
      }),
    ],
    { error: watchError },
  )
  .describe('Restarts the process when these files change; relative to this file, and ! before a pattern excludes it')
  .transform((raw): Omit<WatchSettings, 'folder'> | false => {
    if (raw === false) return raw;
    const { paths, ignore = [], debounce } = typeof raw === 'string' || Array.isArray(raw) ? { paths: raw } : raw;
    const all = [paths].flat();
    return {
      paths: all.filter((path) => !path.startsWith('!')),
      ignore: [...all.filter((path) => path.startsWith('!')), ...[ignore].flat()].map((path) => path.replace(/^!/, '')),
      debounceMs: debounce === undefined ? defaultDebounceMs : durationMs(debounce),
    };
  });

/** How the supervisor requests an etcd's status. A process with an endpoint is an etcd, whatever its command is. */
export type EtcdSettings = Readonly<Record<'endpoint' | 'cacert' | 'cert' | 'key', string | null>>;

function toEtcd({ endpoint, cacert, cert, key }: { [Key in keyof EtcdSettings]?: string | undefined }): EtcdSettings {
  return { endpoint: endpoint ?? null, cacert: cacert ?? null, cert: cert ?? null, key: key ?? null };
}

const pairError = 'cert and key must be set together';
const pairRule = { dependentRequired: { cert: ['key'], key: ['cert'] } };
function isPair({ cert, key }: { readonly cert?: string | undefined; readonly key?: string | undefined }): boolean {
  return (cert === undefined) === (key === undefined);
}

export const etcdFiles = {
  cacert: words('PEM file: the CA that verifies the member (default: no verification)', 'expected a file').optional(),
  cert: words('PEM file: the client certificate for members that ask for one', 'expected a file').optional(),
  key: words('PEM file: the key of that certificate', 'expected a file').optional(),
};

const endpointError = 'expected an address such as https://127.0.0.1:2379, or unix://localhost:2379';
const endpoint = z
  .string({ error: endpointError })
  .regex(/^(?:https?|unixs?):\/\/[^/\s,]+\/?$/, { error: endpointError })
  .describe('Where clients reach it, if its command line does not say; makes any process an etcd');

const etcdError = 'expected connection settings, as in { cert: client.crt, key: client.key }';
export const defaultEtcd = z
  .strictObject(etcdFiles, { error: etcdError })
  .refine(isPair, { error: pairError })
  .meta({ description: 'How the supervisor asks etcds for their status', ...pairRule })
  .transform(toEtcd);
export const etcd = z
  .strictObject({ endpoint: endpoint.optional(), ...etcdFiles }, { error: etcdError })
  .refine(isPair, { error: pairError })
  .meta({ description: 'How the supervisor asks this etcd for its status', ...pairRule })
  .transform(toEtcd);
