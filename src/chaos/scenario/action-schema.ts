/** The schema of one entry of `actions`. */
import * as z from 'zod';
import { duration, durationMs } from '../../supervisor/config/value-schemas.ts';
import { checkKeys, commandKeys, refineCheck, statusSchema } from '../../supervisor/ready/check-schema.ts';
import { answerTable, mapAnswers } from './answers.ts';
import { requestSchema } from './load-schema.ts';

const httpError = 'expected a method and a URL, as in POST http://localhost:$CLUSTERCTL_PORT_WEB/order';
const { headers, contains, json } = checkKeys('PORT');
const positiveDuration = (description: string) =>
  duration(description).refine((text) => durationMs(text) >= 100, { error: 'expected a duration of at least 100ms' });

const prepareError = 'expected a command, as in ./create-order.sh $CLUSTERCTL_ACTION_ID';
const atomicError = 'expected true, false, or lists of tables and keys, as in { accept: [audit], require: [sessions] }';
const targets = (description: string) =>
  z
    .array(z.string({ error: atomicError }), { error: atomicError })
    .optional()
    .describe(description);

export const atomicSchema = z.strictObject({
  ...mapAnswers((answer) => targets(`Tables, keys and requests, each of which ${answerTable[answer].meaning}`)),
  strict: z
    .boolean({ error: 'expected true or false' })
    .optional()
    .describe('Has no effect. Stored findings contain it'),
});

/** The request of an action or a probe. */
export const requestKeys = {
  http: z
    .string({ error: httpError })
    .regex(/^(?:(?!HEAD)[A-Z]+ +)?(?:https?:\/\/[^/\s]|\/)\S*$/, { error: httpError })
    .describe('The method (default GET) and the URL'),
  headers,
  body: requestSchema.shape.body.refine((body) => !hasUnsafeInteger(body), {
    error: 'an integer of 2^53 or more would lose digits: quote it, or write the whole body as a string',
  }),
};

/** Reports keys of an action or a probe that do not go together. */
export function refineRequest(
  raw: Parameters<typeof refineCheck>[0] & { readonly body?: unknown },
  context: z.RefinementCtx,
): void {
  refineCheck(raw, context);
  if (raw.body !== undefined && raw.http === undefined)
    context.addIssue({ code: 'custom', path: ['body'], message: 'this needs http' });
}

export const actionSchema = z
  .strictObject(
    {
      ...requestKeys,
      status: statusSchema.describe('With http: the status that means success (default: any below 400)'),
      contains,
      json,
      ...commandKeys('A command, such as a test. It reports success by exiting with 0'),
      prepare: z
        .string({ error: prepareError })
        .trim()
        .min(1, { error: prepareError })
        .describe(
          'A command that runs before each execution, with the same id. It gets no faults, and its writes are not compared',
        ),
      atomic: z
        .union([z.boolean(), atomicSchema], { error: atomicError })
        .describe('After a fault, all its writes are there once, or it has failed and none remains'),
      timeout: positiveDuration('An action that takes longer hangs (default 10s, or 1m for a command)'),
      settleWithin: positiveDuration(
        'How soon after a fault atomic and expect must hold, and the action work again (default 10s)',
      ),
    },
    { error: 'expected an action, as in { http: POST http://localhost:$PORT/order } or { exec: ./order.sh }' },
  )
  .partial()
  .superRefine((raw, context) => {
    refineRequest(raw, context);
    if ((raw.http === undefined) === ((raw.command ?? raw.exec) === undefined))
      context.addIssue({ code: 'custom', message: 'an action needs either http or command' });
  });

export type RawAction = z.output<typeof actionSchema>;

function hasUnsafeInteger(value: unknown): boolean {
  if (typeof value === 'object' && value !== null) return Object.values(value).some(hasUnsafeInteger);
  return Number.isInteger(value) && !Number.isSafeInteger(value);
}
