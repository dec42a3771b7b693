/** Converts a scenario's probes to the runner's types, and validates what the schema cannot. */

import type { Complaint } from '../../base/files/checked-yaml.ts';
import { durationMs } from '../../supervisor/config/value-schemas.ts';
import type { Check } from '../../supervisor/ready/check.ts';
import { type RawCheck, toChecks, toTiming } from '../../supervisor/ready/check-schema.ts';
import type { Probe, ProbeLimits } from './scenario.ts';
import type { RawProbe } from './schema.ts';
import { limitMs, timingMinMs } from './value-schemas.ts';

const kinds = ['http', 'tcp', 'command', 'ready', 'never', 'port', 'exec'] as const;
const pollingKeys = ['every', 'interval', 'timeout', 'outage', 'good', 'latency', 'needs'] as const;

const regExpLiteral = /^\/.+\/[gimsux]*$/;

const requestTiming = { everyMs: 100, timeoutMs: 2_000 };
/** Commands are run less often and may take longer, because each one is a new process. */
export const commandTiming = { everyMs: 500, timeoutMs: 10_000 };

/** Returns a complaint for each mistake in the probe of this name. */
export function* probeComplaints(name: string, raw: RawProbe): Generator<Complaint> {
  const about = (key: string, message: string): Complaint => ({
    path: ['probes', name, key],
    target: 'key',
    message: `probes.${name}: ${message}`,
  });
  const [kind, another] = kinds.filter((key) => raw[key] !== undefined);
  if (kind === undefined) {
    yield {
      path: ['probes', name],
      target: 'key',
      message: `probes.${name}: a probe needs one of http, port, exec, ready, never`,
    };
    return;
  }
  if (another !== undefined) yield about(another, `${kind} and ${another} cannot be combined in one probe`);
  for (const key of kind === 'never' ? pollingKeys : (['in'] as const))
    if (raw[key] !== undefined) yield about(key, `${key} does not apply to ${kind}`);
  if (raw.invariant !== undefined && (raw.http ?? raw.command ?? raw.exec) === undefined)
    yield about('invariant', `invariant applies only to http and command, not to ${kind}`);
  yield* putMistakes(raw, kind).map(([key, message]) => about(key, message));
  for (const key of ['every', 'interval', 'timeout'] as const)
    if (raw[key] !== undefined && durationMs(raw[key]) < timingMinMs)
      yield about(key, `${key} must be at least ${timingMinMs}ms`);
  const { latency } = limitsOf(raw);
  if (latency !== null && raw.timeout !== undefined && durationMs(raw.timeout) <= latency.ms)
    yield about('timeout', 'timeout must be longer than latency, or no answer could be too slow');
}

function* putMistakes(raw: RawProbe, kind: string): Generator<readonly [key: string, message: string]> {
  if (raw.put === undefined) {
    if (raw.value !== undefined) yield ['value', 'value needs put, which names its key'];
    return;
  }
  if ((raw.http ?? raw.command ?? raw.exec) === undefined)
    yield ['put', `put needs http or exec, because ${kind} cannot show a value`];
  if (raw.put.includes('$CLUSTERCTL_')) yield ['put', 'put is a fixed key: write $CLUSTERCTL_ACTION_ID into value'];
  if (raw.invariant !== undefined) yield ['invariant', 'invariant does not apply to put, whose check may lag'];
  if (raw.value !== undefined && !/\$\{?CLUSTERCTL_ACTION_ID\b/.test(raw.value))
    yield ['value', 'value must contain $CLUSTERCTL_ACTION_ID, or the key would never change'];
}

/** Refuses `never: /panic/`. The slashes cannot be stripped, because `/admin/` may mean a path. */
export function* slashComplaints(probes: readonly Probe[]): Generator<Complaint> {
  for (const probe of probes) {
    if (probe.type !== 'log' || !probe.isInSlashes) continue;
    yield {
      path: ['probes', probe.name, 'never'],
      target: 'value',
      message: 'never: the slashes are part of the pattern, so it matches only lines that contain them',
      hint: 'remove them and any flags, or write the first as \\/ if they are intended',
    };
  }
}

/** Converts a valid probe. */
export function probeOf(name: string, raw: RawProbe): Probe {
  if (raw.never !== undefined)
    return {
      type: 'log',
      name,
      pattern: new RegExp(raw.never, 'u'),
      process: raw.in ?? null,
      ...(regExpLiteral.test(raw.never) && { isInSlashes: true }),
    };
  const timing = toTiming(raw);
  // A URL alone is a check as in `expect`, which follows redirects and expects 200.
  const isRequest = raw.body !== undefined || raw.http?.includes(' ') === true;
  const [check = { type: 'ready', process: raw.ready ?? '', timing } as const] = isRequest
    ? requestChecks(raw)
    : scenarioChecks(raw);
  const defaults = check.type === 'exec' ? commandTiming : requestTiming;
  const limits = limitsOf(raw);
  return {
    type: 'polled',
    name,
    check,
    ...(raw.put !== undefined && { put: { key: raw.put, value: raw.value ?? '$CLUSTERCTL_ACTION_ID' } }),
    ...(raw.status !== undefined && { hasStatus: true }),
    everyMs: timing.intervalMs ?? defaults.everyMs,
    timeoutMs: timing.timeoutMs ?? Math.max(defaults.timeoutMs, 2 * (limits.latency?.ms ?? 0)),
    limits,
    isInvariant: raw.invariant,
    ...(raw.needs !== undefined && { needs: raw.needs }),
  };
}

/** In a scenario, a path alone is requested at the PORT of the application. */
export function scenarioChecks(raw: RawCheck): readonly Check<string>[] {
  return toChecks(raw.http?.startsWith('/') ? { ...raw, http: `http://localhost:$PORT${raw.http}` } : raw);
}

/** Like `scenarioChecks`, but `http` may begin with a method, and have a `body`. A body that is no string is JSON. */
export function requestChecks(raw: RawCheck & Pick<RawProbe, 'body'>): readonly Check<string>[] {
  const { http, headers, body = '' } = raw;
  const [url, method = 'GET'] = http?.split(/ +/).reverse() ?? [];
  const content =
    typeof body === 'string'
      ? { request: { method, body } }
      : {
          request: { method, body: JSON.stringify(body) },
          headers: { 'Content-Type': 'application/json', ...headers },
        };
  return scenarioChecks({ ...raw, http: url }).map((check) =>
    check.type === 'http' ? { ...check, ...content } : check,
  );
}

function limitsOf({ outage, good, latency }: RawProbe): ProbeLimits {
  const [, percentile = '100', time] = /^(?:p([\d.]+)\s+)?(.+)$/.exec(latency ?? '') ?? [];
  return {
    outageMs: outage === undefined ? null : limitMs(outage),
    goodPercent: good === undefined ? null : Number(good.replace(/[^\d.]/g, '')),
    latency: time === undefined ? null : { ms: limitMs(time), percentile: Number(percentile) },
  };
}
