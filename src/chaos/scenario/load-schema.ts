/** The schema of each kind of load, and the keys that a workload adds to `expect`. */

import * as z from 'zod';
import { listed } from '../../base/text/english.ts';
import { duration } from '../../supervisor/config/value-schemas.ts';
import { commandError, headersSchema, jsonSchema } from '../../supervisor/ready/check-schema.ts';
import { anomalies, consistencies, operationsOf, workloads } from '../history/workloads/history.ts';
import { text, whole, words } from './value-schemas.ts';

const paddingMax = 32_768;

function oneOf<const Word extends string>(words: readonly Word[]) {
  return z.enum(words, { error: `expected ${listed(words, 'or')}` });
}

const rateMax = 100_000;
const rateError = 'expected a rate such as 50/s';
function rate(description: string) {
  return z
    .union([whole(0, rateMax), z.string().regex(/^\d{1,6}(?:\.\d+)?\/(?:s|m)$/, { error: rateError })], {
      error: rateError,
    })
    .optional()
    .describe(`${description}. A rate: 50/s, 5/m, or a number per second`);
}

const etcdLoadSchema = z.strictObject({
  puts: rate('Writes of one key'),
  gets: rate('Reads'),
  deletes: rate('Deletes'),
  swaps: rate('Compare-and-swap transactions'),
  txns: rate('Transactions on several keys'),
  leases: rate('Leases that are granted, renewed for a while, and revoked or left to end'),
  locks: rate('Locks that are taken, held and released'),
  compactions: rate('Compactions, which remove all but the last few hundred revisions'),
  watchers: whole(0, 1_000).optional().describe('The number of clients that watch throughout the run'),
  clients: whole(1, 1_000).optional().describe('Connections that share the operations (default 8)'),
  keys: whole(1, 100_000).optional().describe('The number of keys, whose names begin with load/ (default 20)'),
  valueBytes: whole(1, 1_000_000).optional().describe('The size of a value in bytes (default 16)'),
  timeout: duration('The timeout of one operation (default 2s)').optional(),
});

const commandLoadSchema = z.strictObject({
  command: words('A program of your own, which writes a history to the file in CLUSTERCTL_HISTORY', commandError),
});

const operation = oneOf([...new Set(Object.values(operationsOf).flat())]);
const requestError = 'expected a method and a URL, as in GET http://localhost:$NODE_PORT/kv/$KEY';
const requestLine = z.string({ error: requestError }).regex(/^[A-Z]+ +https?:\/\/[^/\s]+\S*$/, { error: requestError });
const nodesError = 'expected the name of a cluster, or a list of processes';

const statusError = { error: 'expected a status from 200 to 599' };
const responseRule = z
  .strictObject({
    status: z.int(statusError).min(200, statusError).max(599, statusError).optional().describe('Its status'),
    contains: text('expected text').optional().describe('Text in its body'),
    path: text('expected keys with dots between them, as in error.code')
      .optional()
      .describe('A field of its JSON body, which must have a value'),
    json: jsonSchema.optional().describe('Values in its JSON body, by their paths, as in { code: success }'),
  })
  .refine((rule) => Object.keys(rule).length > 0, { error: 'expected status, contains, path or json' });

/** A bare status below `statusMin` would match each success. */
function responseRules(statusMin: number, description: string) {
  const error = {
    error: `expected statuses from ${statusMin} to 599, as in [421], or rules, as in [{ status: 200, contains: not leader }]`,
  };
  return z
    .array(z.union([z.int(error).min(statusMin, error).max(599, error), responseRule], error), error)
    .optional()
    .describe(`${description}. Each is a status, or has status, contains, path and json`);
}

export const requestSchema = z.strictObject({
  request: requestLine.describe('The method and the URL'),
  body: z
    .union([z.string(), z.record(z.string(), z.unknown()), z.array(z.unknown())], {
      error: 'expected text in quotes, or a map or list to send as JSON',
    })
    .optional()
    .describe('Text, or a map or list to send as JSON'),
  headers: headersSchema.optional().describe('Request headers by name; values can contain variables'),
  path: text('expected keys with dots between them, as in node.value')
    .optional()
    .describe(
      'The result in a JSON response, as in node.value; missing means null or false. For a write: a field that confirms it',
    ),
  failed: responseRules(
    300,
    'Responses that mean the operation certainly had no effect, such as the rejection by a follower',
  ),
  empty: responseRules(200, 'For a read or a dequeue: further responses that mean no value'),
  done: responseRules(
    200,
    'The only responses that mean success; any other is unknown, unless it means failed or no value',
  ),
});

const workloadSchema = z.strictObject({
  workload: oneOf(workloads).describe('Tests the data of any store, through http or client'),
  nodes: z
    .union([text(nodesError), z.array(text(nodesError)).min(1, { error: nodesError })], { error: nodesError })
    .optional()
    .describe('The clusters, entries or processes that the clients use (default: the only declared cluster)'),
  http: z
    .record(z.string(), z.union([requestLine, requestSchema], { error: requestError }), {
      error: 'expected a request for each operation, as in { read: GET http://localhost:$NODE_PORT/kv/$KEY }',
    })
    .optional()
    .describe('The request for each operation'),
  client: text(commandError)
    .optional()
    .describe('A program that reads operations as JSON lines, and answers each with one'),
  operations: z
    .array(operation, { error: 'expected a list, as in [read, write, cas]' })
    .optional()
    .describe('With client: the operations that it implements (default: all but remove)'),
  from: oneOf(['outside', 'inside', 'both'])
    .optional()
    .describe('Whether clients are inside the partitions, beside their nodes (default outside)'),
  clients: whole(1, 1_000)
    .optional()
    .describe('With workload: the number of clients (default: two for each node and side)'),
  keys: whole(1, 100_000)
    .optional()
    .describe(
      'With workload: a fixed number of keys (default 1; a lock uses up to 2, and a register keeps moving to new keys)',
    ),
  rate: rate('Operations of all clients together, if the store keeps up (default 100/s)'),
  timeout: etcdLoadSchema.shape.timeout,
  hold: duration(
    'For a lock that expires: the longest time that a client holds it (default: across each fault)',
  ).optional(),
  electionReads: z
    .boolean({ error: 'expected true or false' })
    .optional()
    .describe(
      'While the cluster of the nodes has no leader, reads the last written key at each node every 5ms; chaos explore adds it',
    ),
  padding: whole(1, paddingMax)
    .optional()
    .describe(
      'For a store that takes any text as a value: so many characters are added to the writes that a step does not await, or that have padding: random',
    ),
  settleWithin: duration(
    'How long the first pass, the recovery and the final reads each wait (default 30s)',
  ).optional(),
});

export type RawEtcdLoad = z.output<typeof etcdLoadSchema>;
export type RawWorkload = z.output<typeof workloadSchema>;

const etcdKind = { selector: null, schema: etcdLoadSchema };
/** A load is of the first kind whose selector is among its keys, and otherwise the etcd load. */
const kinds = [
  etcdKind,
  { selector: 'workload', schema: workloadSchema },
  { selector: 'command', schema: commandLoadSchema },
];

export const loadSchema = z.preprocess(
  checkSelectedKind,
  z.union([z.literal(false), etcdLoadSchema, workloadSchema, commandLoadSchema], {
    error: 'expected operations, as in { puts: 50/s }, or false',
  }),
);

/** Reports only the errors of the selected kind. The union alone would report those of its first alternative. */
function checkSelectedKind(load: unknown, context: z.RefinementCtx): unknown {
  if (typeof load !== 'object' || load === null || Array.isArray(load)) return load;
  const kind = kinds.find(({ selector }) => selector !== null && selector in load) ?? etcdKind;
  for (const issue of kind.schema.safeParse(load).error?.issues ?? []) {
    if (issue.code !== 'unrecognized_keys') context.addIssue({ ...issue });
    // zod would continue with the union after `unrecognized_keys`, but it stops after `invalid_key`.
    else
      for (const key of issue.keys) {
        const message = issue.path.length === 0 ? foreignKeyError(key, kind) : unknownKeyError(key, requestSchema);
        context.addIssue({ code: 'invalid_key', origin: 'record', issues: [], path: [...issue.path, key], message });
      }
  }
  return load;
}

function foreignKeyError(key: string, kind: (typeof kinds)[number]): string {
  const owner = kinds.find(({ schema }) => Object.hasOwn(schema.shape, key));
  if (owner === undefined) return unknownKeyError(key, kind.schema);
  return kind === etcdKind
    ? `${key} requires load.${owner.selector}`
    : `${key} cannot be used with load.${kind.selector}`;
}

function unknownKeyError(key: string, { shape }: z.ZodObject): string {
  return `unknown key ${key} (known are ${Object.keys(shape).join(', ')})`;
}

/** Converts a rate that the schema has accepted to operations a second. */
export function rateOf(rate: string | number | undefined): number {
  if (typeof rate !== 'string') return rate ?? 0;
  const [count, unit] = rate.split('/');
  return Number(count) / (unit === 'm' ? 60 : 1);
}

export const guaranteeKeys = {
  consistency: oneOf(consistencies)
    .optional()
    .describe('With a workload: the consistency model (default linearizable)'),
  allow: z
    .array(oneOf(anomalies), { error: 'expected a list, as in [repeated]' })
    .optional()
    .describe('With a workload: the anomalies to accept'),
};
