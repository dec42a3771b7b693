/** The keys of a check in `clusterctl.yaml` and in scenarios. Both files accept both spellings of each key. */
import * as z from 'zod';
import { duration, durationMs, wholeNumber } from '../config/value-schemas.ts';
import type { Check, Timing } from './check.ts';
import { portMax } from './setting.ts';

const synonyms = [
  ['port', 'tcp'],
  ['exec', 'command'],
  ['interval', 'every'],
] as const;

export const urlError = 'expected an address such as http://127.0.0.1:$PORT/health, or a path such as /health';
const statusError = 'expected an HTTP status such as 200';
const containsError = 'expected a string that the body must contain';
const jsonError = 'expected paths with plain values, as in { status: ok, db.connected: true }';
const headersError = 'expected headers, as in { Accept: text/html }';
export const commandError = 'expected a shell command';

export const urlSchema = z
  .string({ error: urlError })
  .regex(/^(?:https?:\/\/[^/\s]|\/)\S*$/, { error: urlError, abort: true });
export const statusSchema = z
  .int({ error: statusError })
  .min(100, { error: statusError })
  .max(599, { error: statusError });
export const headersSchema = z.record(
  z.string().regex(/^[\w-]+$/, { error: headersError }),
  z.string({ error: headersError }).regex(/^[ -~]*$/, { error: headersError }),
  { error: headersError },
);
export const jsonSchema = z
  .record(z.string(), z.union([z.string(), z.number(), z.boolean(), z.null()], { error: jsonError }), {
    error: jsonError,
  })
  .refine((values) => Object.keys(values).length > 0, { error: jsonError });
export const commandSchema = z.string({ error: commandError }).trim().min(1, { error: commandError });

/** Returns the schema keys of a check. `portVariables` is a pattern for the variables allowed as a port. */
export function checkKeys(portVariables: string) {
  const error = `expected a port from 1 to ${portMax}, or $PORT`;
  const portText = z
    .string()
    .regex(new RegExp(String.raw`^(?:localhost:)?(?:[1-9]\d{0,4}|\$\{?(?:${portVariables})\}?)$`), { error })
    .refine((text) => !(Number(portOf(text)) > portMax), { error });
  const port = z.union([wholeNumber(portMax, error), portText], { error }).optional();
  return {
    http: urlSchema.optional().describe('A URL that must respond; a path alone is requested at $PORT'),
    headers: headersSchema.optional().describe('With http: request headers, as in { Authorization: Bearer $TOKEN }'),
    status: statusSchema.optional().describe('With http: the expected status (default 200)'),
    contains: z
      .string({ error: containsError })
      .min(1, { error: containsError })
      .optional()
      .describe('With http: a string that the body must contain'),
    json: jsonSchema
      .optional()
      .describe('With http: values that the body must have, by their paths, as in { db.connected: true }'),
    port: port.describe('A port of this machine that must accept connections, as in $PORT or localhost:8080'),
    tcp: port.describe('The same as port'),
    ...commandKeys('A command that must exit with 0'),
  };
}

export function commandKeys(description: string) {
  const command = commandSchema.optional();
  return { exec: command.describe(description), command: command.describe('The same as exec') };
}

/** The defaults only appear in the descriptions. */
export function timingKeys(defaultInterval: string, defaultTimeout: string) {
  return {
    interval: duration(`The time between attempts (default ${defaultInterval})`).optional(),
    every: duration('The same as interval').optional(),
    timeout: duration(`An attempt that takes longer has failed (default ${defaultTimeout})`).optional(),
  };
}

export type RawCheck = z.output<z.ZodObject<ReturnType<typeof checkKeys> & ReturnType<typeof timingKeys>>>;

/** Reports keys that do not go together. */
export function refineCheck(raw: { readonly [Key in keyof RawCheck]?: unknown }, context: z.RefinementCtx): void {
  const complain = (key: string, message: string) => context.addIssue({ code: 'custom', path: [key], message });
  for (const [key, synonym] of synonyms)
    if (raw[key] !== undefined && raw[synonym] !== undefined)
      complain(synonym, `this is another spelling of ${key}: remove one of the two`);
  for (const key of ['headers', 'status', 'contains', 'json'] as const)
    if (raw[key] !== undefined && typeof raw.http !== 'string') complain(key, 'this needs http with a single URL');
}

/** Returns a check for each of `http`, `port` and `exec` that is present. */
export function toChecks(raw: RawCheck): readonly Check<string>[] {
  const { http: url, headers, status = 200, contains, json, port = raw.tcp, command = raw.exec } = raw;
  const checks: Check<string>[] = [];
  if (url !== undefined)
    checks.push({
      type: 'http',
      url,
      status,
      ...(headers && { headers }),
      ...(contains && { contains }),
      ...(json && { json }),
    });
  if (port !== undefined) checks.push({ type: 'port', port: portOf(String(port)) });
  if (command !== undefined) checks.push({ type: 'exec', command });
  return checks;
}

export function toTiming({
  every,
  interval = every,
  timeout,
}: Pick<RawCheck, 'every' | 'interval' | 'timeout'>): Partial<Timing> {
  return {
    ...(interval !== undefined && { intervalMs: durationMs(interval) }),
    ...(timeout !== undefined && { timeoutMs: durationMs(timeout) }),
  };
}

function portOf(address: string): string {
  return address.replace(/^localhost:/, '');
}
