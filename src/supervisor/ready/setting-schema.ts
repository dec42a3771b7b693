/** The schema of the setting `ready`. */
import * as z from 'zod';
import { expand } from '../../base/shell/expand.ts';
import { isPattern } from '../config/clusters.ts';
import { checkKeys, refineCheck, timingKeys, toChecks, toTiming, urlError } from './check-schema.ts';
import type { ReadySetting } from './setting.ts';

const log = z
  .string({ error: 'expected a regular expression' })
  .min(1, { error: 'expected a regular expression', abort: true })
  .refine(isPattern, { error: 'expected a regular expression in JavaScript syntax' })
  .describe('Ready when a line of its output matches this regular expression');

/** `portVariables` is a pattern for the variables that can stand for a port. */
export function readyCheckSchema(portVariables: string) {
  return z
    .strictObject({
      ...checkKeys(portVariables),
      log: log.optional(),
      ...timingKeys('100ms, or 500ms for a command', '1s, or 5s for a command'),
    })
    .refine((raw) => toChecks(raw).length === (raw.log === undefined ? 1 : 0), {
      error: 'expected exactly one of port, http, log, exec',
    })
    .refine(({ http }) => http === undefined || isValidUrl(http, new RegExp(`^(?:${portVariables})$`)), {
      path: ['http'],
      error: urlError,
    })
    .superRefine(refineCheck)
    .meta({ oneOf: ['port', 'tcp', 'http', 'log', 'exec', 'command'].map((key) => ({ required: [key] })) });
}

export const readySchema = z
  .union([z.enum(['started', 'finished', 'port']), readyCheckSchema(String.raw`PORT(?:_\w+)?`)], {
    error: 'expected started, finished, port, or a check such as { http: /health }',
  })
  .describe(
    'When the process is ready: once started, once finished with code 0, or by a check; port alone means its PORT. An etcd is ready when it knows a leader.',
  );

export function toReady(raw: z.output<typeof readySchema>): ReadySetting {
  if (raw === 'started' || raw === 'finished') return { type: raw };
  if (raw === 'port') return { type: 'port', port: '$PORT' };
  const [check] = toChecks(raw);
  return check === undefined ? { type: 'log', pattern: raw.log ?? '' } : { ...check, ...toTiming(raw) };
}

function isValidUrl(url: string, portVariable: RegExp): boolean {
  return url.startsWith('/') || URL.canParse(expand(url, (name) => (portVariable.test(name) ? '1' : undefined)));
}
