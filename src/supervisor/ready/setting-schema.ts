/** The schema of the setting `ready`. */
import * as z from 'zod';
import { expand } from '../../base/expand.ts';
import { isPattern } from '../config/clusters.ts';
import { checkKeys, refineCheck, timingKeys, toChecks, toTiming, urlError } from './check-schema.ts';
import { isPortVariable, type ReadySetting } from './setting.ts';

const log = z
  .string({ error: 'expected a regular expression' })
  .min(1, { error: 'expected a regular expression', abort: true })
  .refine(isPattern, { error: 'expected a regular expression in JavaScript syntax' })
  .describe('Ready when a line of its output matches this regular expression');

const readyObject = z
  .strictObject({
    ...checkKeys(String.raw`PORT(?:_\w+)?`),
    log: log.optional(),
    ...timingKeys('100ms, or 500ms for a command', '1s, or 5s for a command'),
  })
  .refine((raw) => toChecks(raw).length === (raw.log === undefined ? 1 : 0), {
    error: 'expected exactly one of port, http, log, exec',
  })
  .refine(({ http }) => http === undefined || isValidUrl(http), { path: ['http'], error: urlError })
  .superRefine(refineCheck)
  .meta({ oneOf: ['port', 'tcp', 'http', 'log', 'exec', 'command'].map((key) => ({ required: [key] })) });

export const readySchema = z
  .union([z.enum(['started', 'finished', 'port']), readyObject], {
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

/** Other variables than ports, such as $WEB_PORT, are not expanded. */
function isValidUrl(url: string): boolean {
  return url.startsWith('/') || URL.canParse(expand(url, (name) => (isPortVariable(name) ? '1' : undefined)));
}
