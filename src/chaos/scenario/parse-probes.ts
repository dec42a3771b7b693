/** Turns the probes of a scenario from what the schema accepts into what the runner needs, and finds what the schema cannot. */
import type { Complaint } from '../../base/files/checked-yaml.ts';
import type { Probe, ProbeLimits, ProbeRequest } from './scenario.ts';
import type { RawProbe } from './schema.ts';
import { limitMs, timeMs } from './value-schemas.ts';

const kinds = ['http', 'tcp', 'command', 'never'] as const;
const asking = ['http', 'tcp', 'command'] as const;

/** The kinds of probes that each of the other keys belongs to. */
const companions: readonly (readonly [keyof RawProbe, readonly string[]])[] = [
  ['status', ['http']],
  ['contains', ['http']],
  ['json', ['http']],
  ['in', ['never']],
  ...(['every', 'timeout', 'outage', 'good', 'latency', 'needs'] as const).map((key) => [key, asking] as const),
];

const requestTiming = { everyMs: 100, timeoutMs: 2_000 };
/** Commands are run less often and may take longer, because each one is a new process. */
const commandTiming = { everyMs: 500, timeoutMs: 10_000 };
/** Shorter times would keep a core busy, or fail every attempt. */
const timeMinMs = 10;

/** Returns a complaint for each mistake in the probe of this name. */
export function* probeComplaints(name: string, raw: RawProbe): Generator<Complaint> {
  const about = (key: string, message: string): Complaint => ({
    path: ['probes', name, key],
    target: 'key',
    message: `probes.${name}: ${message}`,
  });
  const [kind, another] = kinds.filter((one) => raw[one] !== undefined);
  if (kind === undefined) {
    yield {
      path: ['probes', name],
      target: 'key',
      message: `probes.${name}: a probe needs one of ${kinds.join(', ')}`,
    };
    return;
  }
  if (another !== undefined) yield about(another, `${kind} and ${another} are two probes`);
  for (const [key, owners] of companions)
    if (raw[key] !== undefined && !owners.includes(kind))
      yield about(key, `${key} belongs to ${owners.join(', ')}, not to ${kind}`);
  for (const key of ['every', 'timeout'] as const)
    if (raw[key] !== undefined && timeMs(raw[key]) < timeMinMs)
      yield about(key, `${key} must be at least ${timeMinMs}ms`);
  const { latency } = limitsOf(raw);
  if (latency !== null && raw.timeout !== undefined && timeMs(raw.timeout) <= latency.ms)
    yield about('timeout', 'timeout must be longer than latency, or no answer could be too slow');
}

/** Converts a probe without mistakes. */
export function probeOf(name: string, raw: RawProbe): Probe {
  if (raw.never !== undefined)
    return { type: 'log', name, pattern: new RegExp(raw.never, 'u'), process: raw.in ?? null };
  const usual = raw.command === undefined ? requestTiming : commandTiming;
  const limits = limitsOf(raw);
  return {
    type: 'polled',
    name,
    question: questionOf(raw),
    everyMs: raw.every === undefined ? usual.everyMs : timeMs(raw.every),
    timeoutMs:
      raw.timeout === undefined ? Math.max(usual.timeoutMs, 2 * (limits.latency?.ms ?? 0)) : timeMs(raw.timeout),
    limits,
    ...(raw.needs !== undefined && { needs: raw.needs }),
  };
}

function questionOf({ http, status = 200, contains, json, tcp, command = '' }: RawProbe): ProbeRequest {
  if (http !== undefined) return { type: 'http', address: http, status, contains, json };
  return tcp === undefined ? { type: 'command', command } : { type: 'tcp', address: tcp };
}

function limitsOf({ outage, good, latency }: RawProbe): ProbeLimits {
  const [, percentile = '100', time] = /^(?:p([\d.]+)\s+)?(.+)$/.exec(latency ?? '') ?? [];
  return {
    outageMs: outage === undefined ? null : limitMs(outage),
    goodPercent: good === undefined ? null : Number(good.replace(/[^\d.]/g, '')),
    latency: time === undefined ? null : { ms: limitMs(time), percentile: Number(percentile) },
  };
}
