/** Reads a scenario from YAML, collecting every problem with its line and column. */

import { toJSONSchema } from 'zod';
import { type Complaint, readYaml } from '../../base/files/checked-yaml.ts';
import type { Problem } from '../../base/files/problem.ts';
import type { YamlPath } from '../../base/files/yaml.ts';
import type { ReadScalar } from '../../base/files/yaml-values.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import { releaseNames } from '../../etcd/releases.ts';
import { commandKeysAt } from '../../faults/remote/read-commands.ts';
import { durationMs } from '../../supervisor/config/value-schemas.ts';
import { isEventCheck } from '../../supervisor/ready/check.ts';
import type { ReadySetting } from '../../supervisor/ready/setting.ts';
import { toReady } from '../../supervisor/ready/setting-schema.ts';
import { actionOf } from './parse-action.ts';
import { loadComplaints, loadOf } from './parse-load.ts';
import { probeComplaints, probeOf } from './parse-probes.ts';
import { parseSteps, stepExpectationsOf } from './parse-steps.ts';
import {
  type AppPlan,
  type ClusterPlan,
  catchUpDefaultMs,
  type Expectations,
  isRacePattern,
  type ProgressLimits,
  promises,
  type Scenario,
  withRaces,
} from './scenario.ts';
import { knownKeys, type RawScenario, scenarioSchema, stepsError } from './schema.ts';
import { hasSearchHeading } from './search-heading.ts';
import { explainSlips } from './slips.ts';
import { stepHint } from './step-hints.ts';
import { limitMs } from './value-schemas.ts';

const readyWithinDefault = '1m';
/** The cluster exists only for one run, and listens only on this machine. */
const passwordDefault = 'clusterctl';

/** Parses the text of a file. Never throws on user input. */
export function parseScenario(file: string, text: string): Result<Scenario, readonly Problem[]> {
  const read = readYaml(file, text, { schema: scenarioSchema, keysAt, nameOf, readScalar, hintAt: stepHint });
  if (!read.ok) return err(explainSlips(read.error, text));
  const { data } = read.value;
  const setup = parseSteps('setup', data.setup ?? [], read.value.lineOf);
  const { steps, complaints } = parseSteps('steps', data.steps ?? [], read.value.lineOf);
  const probes = Object.entries(data.probes ?? {});
  const all = [
    ...emptyComplaints(data),
    ...appComplaints(data),
    ...loadComplaints(data),
    ...setup.complaints,
    ...probes.flatMap(([name, probe]) => [...probeComplaints(name, probe)]),
    ...complaints,
    ...endComplaints(data),
  ];
  if (all.length > 0) return err(read.value.problemsOf(all));
  return ok({
    name: data.name ?? nameOfFile(file),
    seed: data.seed ?? null,
    ...(data.rounds !== undefined && { rounds: data.rounds }),
    cwd: data.cwd ?? '.',
    ...(data.relativeTo === 'command' && { isPortable: true }),
    isFair: data.fair ?? false,
    ...((data.fromSearch ?? (data.fair && hasSearchHeading(text))) && { isFromSearch: true }),
    awaitCalls: data.awaitCalls ?? [],
    ...(data.awaitEtcd && { awaitEtcd: data.awaitEtcd }),
    ...(data.fileCalls && { listsFileCalls: true }),
    ...(data.askDeposed === false && { asksDeposed: false }),
    ...(data.electionTimeout !== undefined && { electionTimeoutMs: durationMs(data.electionTimeout) }),
    policy: { failOnWarnings: data.failOnWarnings ?? true, acceptWarnings: data.acceptWarnings ?? [] },
    explore: exploreOf(data.explore ?? {}),
    cluster: clusterOf(data.cluster ?? {}),
    app: appOf(data),
    load: loadOf(data),
    setup: setup.steps,
    probes: probes.map(([name, probe]) => probeOf(name, probe)),
    actions: Object.entries(data.actions ?? {}).map(([name, action]) => actionOf(name, action)),
    steps,
    settleMs: data.settle === undefined ? null : durationMs(data.settle),
    expect: expectationsOf(data.expect ?? {}),
    problemsOf: read.value.problemsOf,
  });
}

/** Returns the JSON Schema (draft 2020-12) of scenarios, for editors. */
export function scenarioJsonSchema(): object {
  return toJSONSchema(scenarioSchema, { io: 'input' });
}

function nameOfFile(file: string): string {
  return file.replace(/^.*\//, '').replace(/\.ya?ml$/, '');
}

/** Reads variables, passwords and required texts as they are in the file: VERSION: 1.10 must not become 1.1. */
const readScalar: ReadScalar = ({ value, source }, path) =>
  /^load\.http\.\w+\.(?:failed|empty|done)\.\d+\.contains$/.test(path.join('.'))
    ? (source ?? String(value))
    : /^(?:run\.env\.|cluster\.auth\.|(?:actions|probes)\..+\.(?:headers\.|contains$))|\b(?:expect|ready)\.(?:headers\.|contains$)/.test(
          path.join('.'),
        ) &&
        path[2] !== 'json' &&
        value !== null
      ? (source ?? value)
      : value;

function keysAt(path: YamlPath): readonly string[] {
  const last = path.at(-1);
  if (path.length === 0) return knownKeys.file;
  if (path.join('.') === 'explore') return knownKeys.explore;
  if (path.length === 2 && path[0] === 'probes') return knownKeys.probe;
  if (path.length === 2 && path[0] === 'actions') return knownKeys.action;
  if (path.length === 3 && path[0] === 'actions' && last === 'atomic') return knownKeys.atomic;
  if (path.length === 5 && path[0] === 'load') return ['status', 'contains', 'path', 'json'];
  if (path.length === 3 && path[0] === 'load') return knownKeys.request;
  if (path.join('.') === 'run.ready') return knownKeys.ready;
  if (path.join('.') === 'cluster.auth') return knownKeys.auth;
  if (path[0] === 'cluster' && path[1] === 'faults') return commandKeysAt(path.slice(2));
  if (typeof last === 'number') return knownKeys.step;
  if (last === 'expect') return path.length === 1 ? knownKeys.expect : knownKeys.stepExpect;
  if (path.length === 1 && (last === 'cluster' || last === 'run')) return knownKeys[last];
  return [];
}

/** Returns a name such as `cluster.members`. The line says which step is meant. */
function nameOf(path: YamlPath): string {
  const step = path.findLastIndex((key) => typeof key === 'number');
  return path
    .slice(step + 1)
    .map(String)
    .join('.');
}

/** A file without steps is for `chaos explore`, if it says what to explore. */
function* emptyComplaints({ steps, cluster, run, probes, load, explore, actions }: RawScenario): Generator<Complaint> {
  if ((steps ?? cluster ?? run ?? probes ?? load ?? explore ?? actions) === undefined)
    yield { path: ['steps'], target: 'value', message: `steps: ${stepsError}` };
}

function* appComplaints({ run }: RawScenario): Generator<Complaint> {
  if (typeof run !== 'object' || run.readyWithin === undefined || run.ready !== undefined) return;
  const message = 'run.readyWithin: this requires run.ready';
  yield { path: ['run', 'readyWithin'], target: 'key', message, hint: 'add ready: http://localhost:$PORT/' };
}

function* endComplaints({ expect = {} }: RawScenario): Generator<Complaint> {
  if (expect.minority === undefined) return;
  const message = 'expect.minority: there is no minority at the end, because all faults are healed';
  yield { path: ['expect', 'minority'], target: 'key', message, hint: 'expect this in a step, while a fault lasts' };
}

function exploreOf({
  only = [],
  except = [],
  notData = [],
  failOnNotes,
  races = only.some(isRacePattern),
  hold,
}: NonNullable<RawScenario['explore']>): Scenario['explore'] {
  const explore: Scenario['explore'] = {
    only,
    except,
    notData,
    holdMs: hold === undefined ? null : durationMs(hold),
    ...(failOnNotes && { failsOnNotes: true }),
  };
  return races ? withRaces(explore) : explore;
}

function clusterOf(raw: NonNullable<RawScenario['cluster']>): ClusterPlan {
  const { members, etcd, flags = {}, tls, auth = false, procfile, readyWithin = readyWithinDefault } = raw;
  const { endpoints, cacert, cert, key, writePrefix, faults } = raw;
  return {
    remote: { endpoints, cacert, cert, key, writePrefix, faults },
    members: members ?? null,
    procfile: procfile ?? null,
    etcd: etcd ?? null,
    etcdVersion: releaseNames.find((name) => name === String(raw.etcdVersion)) ?? null,
    recovery: raw.recovery ?? null,
    flags: Object.entries(flags)
      .map(([name, value]) => shellWord(`--${name}=${value}`))
      .join(' '),
    tls: tls ?? false,
    fsync: raw.fsync ?? true,
    realAddresses: raw.realAddresses ?? null,
    auth: auth === true ? { password: passwordDefault } : auth || null,
    readyWithinMs: durationMs(readyWithin),
  };
}

function appOf({ run, probes, steps, expect }: RawScenario): AppPlan | null {
  if (run === undefined) return null;
  const {
    command,
    env = {},
    ready: rawReady,
    shareData,
    readyWithin,
  } = typeof run === 'string' ? { command: run } : run;
  const ready =
    rawReady === undefined
      ? null
      : toReady(typeof rawReady === 'object' || rawReady === 'port' ? rawReady : { http: rawReady });
  const variables = Object.entries(env).map(([name, value]) => [name, String(value)]);
  return {
    command,
    env: Object.fromEntries(variables),
    hasPort: !hasFixedPort(JSON.stringify([env, ready && readyAddress(ready), probes, steps, expect])),
    ready,
    readyWithinMs: durationMs(readyWithin ?? readyWithinDefault),
    ...(shareData === true && { shareData }),
  };
}

/** Spells out the host and the port that a ready check implies. */
function readyAddress(ready: ReadySetting): string {
  if (isEventCheck(ready)) return '';
  if (ready.type === 'port') return `localhost:${ready.port}`;
  return ready.type === 'http' ? ready.url.replace(/^\//, 'localhost:$PORT/') : ready.command;
}

/**
 * Whether a scenario checks a fixed local port, and never its application's PORT. That port is then probably the
 * application's default, which a PORT would override.
 */
function hasFixedPort(text: string): boolean {
  const isFixed = /(?:localhost|127\.0\.0\.1|0\.0\.0\.0|\[::1\]):\d/.test(text);
  return isFixed && !/\$\{?(?:PORT|CLUSTERCTL_PORT_APP)\b/.test(text);
}

function expectationsOf(raw: NonNullable<RawScenario['expect']>): Expectations {
  const given = promises.flatMap((name) => {
    const value = raw[name];
    return value === undefined ? [] : [[name, value !== false] as const];
  });
  return {
    promises: new Map(given),
    leaderless: leaderlessOf(raw.leaderless ?? {}),
    oneLeader: raw.oneLeader || null,
    writeGapMs: limitOf(raw.writeGap),
    ...(raw.failover && failoverOf(raw.failover)),
    ...(raw.monotonicTerms && { hasMonotonicTerms: true }),
    ...(raw.progress && {
      progress: progressOf(raw.progress, raw.failover ? failoverOf(raw.failover).failoverMs : undefined),
    }),
    ...stepExpectationsOf(raw),
  };
}

function progressOf(
  raw: string | { readonly catchUp?: string | undefined; readonly election?: string | undefined },
  failoverMs: number | undefined,
): ProgressLimits {
  const { catchUp, election } = typeof raw === 'string' ? { catchUp: raw, election: undefined } : raw;
  return { catchUpMs: limitOf(catchUp) ?? catchUpDefaultMs, electionMs: limitOf(election) ?? failoverMs ?? null };
}

function failoverOf(
  raw: string | { readonly limit: string; readonly required?: boolean | undefined },
): Pick<Expectations, 'failoverMs' | 'requiresFailover'> {
  const { limit, required = true } = typeof raw === 'string' ? { limit: raw } : raw;
  return { failoverMs: limitMs(limit), requiresFailover: required };
}

function leaderlessOf(raw: string | Readonly<Record<string, string>>): Expectations['leaderless'] {
  const limits = typeof raw === 'string' ? [[null, raw] as const] : Object.entries(raw);
  return limits.map(([cluster, text]) => ({ cluster, limitMs: limitMs(text) }));
}

function limitOf(text: string | undefined): number | null {
  return text === undefined ? null : limitMs(text);
}
