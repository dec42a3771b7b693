/** The keys that a workload adds to `load` and `expect`. */
import * as z from 'zod';
import { listed } from '../../base/english.ts';
import { anomalies, consistencies, operationsOf, workloads } from '../check/workloads/history.ts';

function oneOf<const Word extends string>(words: readonly Word[]) {
  return z.enum(words, { error: `expected ${listed(words, 'or')}` });
}

export function text(error: string) {
  return z.string({ error }).trim().min(1, { error });
}

const operation = oneOf([...new Set(Object.values(operationsOf).flat())]);
const requestError = 'expected a method and an address, as in GET http://localhost:$NODE_PORT/kv/$KEY';
const requestLine = z.string({ error: requestError }).regex(/^[A-Z]+ +https?:\/\/[^/\s]+\S*$/, { error: requestError });
const headersError = 'expected headers, as in { If-Match: $EXPECTED }';
const statusError = { error: 'expected statuses from 300 to 599, as in [421]' };
const nodesError = 'expected the name of a cluster, or a list of processes';

export const requestSchema = z.strictObject({
  request: requestLine.describe('The method and the address'),
  body: z
    .union([z.string(), z.record(z.string(), z.unknown()), z.array(z.unknown())], {
      error: 'expected text in quotes, or a map or list to send as JSON',
    })
    .optional()
    .describe('Text, or a map or list to send as JSON'),
  headers: z
    .record(
      z.string().regex(/^[\w-]+$/, { error: headersError }),
      z.string({ error: headersError }).regex(/^[ -~]*$/, { error: headersError }),
      { error: headersError },
    )
    .optional(),
  path: text('expected keys with dots between them, as in node.value')
    .optional()
    .describe('Where the result is if the answer is JSON, as in node.value'),
  failed: z
    .array(z.int(statusError).min(300, statusError).max(599, statusError), statusError)
    .optional()
    .describe('The statuses with which a node says that it has certainly done nothing'),
});

export const workloadKeys = {
  workload: oneOf(workloads).optional().describe('Tests the data of any store, through http or client'),
  nodes: z
    .union([text(nodesError), z.array(text(nodesError)).min(1, { error: nodesError })], { error: nodesError })
    .optional()
    .describe('With workload: the cluster or the processes that clients are spread over'),
  http: z
    .record(z.string(), z.union([requestLine, requestSchema], { error: requestError }), {
      error: 'expected a request for each operation, as in { read: GET http://localhost:$NODE_PORT/kv/$KEY }',
    })
    .optional()
    .describe('With workload: the request for each operation'),
  client: text('expected a command, as for the shell')
    .optional()
    .describe('With workload: a program that reads operations as JSON lines, and answers each with one'),
  operations: z
    .array(operation, { error: 'expected a list, as in [read, write, cas]' })
    .optional()
    .describe('With client: the operations that it knows (default: all but remove)'),
  from: oneOf(['outside', 'inside', 'both'])
    .optional()
    .describe('With workload: whether clients are inside the partitions, beside their nodes (default outside)'),
};

export const guaranteeKeys = {
  consistency: oneOf(consistencies).optional().describe('With a workload: what reads return (default linearizable)'),
  allow: z
    .array(oneOf(anomalies), { error: 'expected a list, as in [repeated]' })
    .optional()
    .describe('With a workload: what the store does not rule out'),
};
