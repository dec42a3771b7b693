/** Converts a `load` with a workload to its plan, and validates what the schema cannot. */
import type { Complaint } from '../../base/files/checked-yaml.ts';
import type { YamlPath } from '../../base/files/yaml.ts';
import { durationMs } from '../../supervisor/config/value-schemas.ts';
import {
  type Guarantees,
  guaranteesProblem,
  isQuery,
  type OperationType,
  operationsOf,
  type Workload,
} from '../history/workloads/history.ts';
import type { HttpTemplate, WorkloadPlan } from '../load/workloads/plan.ts';
import { type RawWorkload, rateOf } from './load-schema.ts';
import { promises } from './scenario.ts';
import type { RawScenario } from './schema.ts';
import { variablesOf } from './workload-references.ts';

type RawExpect = NonNullable<RawScenario['expect']>;

const optionalOperations: readonly OperationType[] = ['cas', 'remove'];
const perSecondDefault = 100;

export function workloadPlanOf(load: RawWorkload, expect: RawExpect): WorkloadPlan {
  const { workload } = load;
  const requests = requestsOf(load);
  const hasKeys = requests.values().every(mentionsKey);
  const defaults = operationsOf[workload].filter((type) => type !== 'remove');
  return {
    workload,
    guarantees: guaranteesOf(expect),
    operations: load.http === undefined ? (load.operations ?? defaults) : [...requests.keys()],
    nodes: load.nodes === undefined ? null : [load.nodes].flat(),
    client: load.client === undefined ? { type: 'http', requests } : { type: 'program', command: load.client },
    from: load.from ?? 'outside',
    clients: load.clients ?? null,
    keys: load.keys ?? ((workload === 'register' || workload === 'lock') && hasKeys ? null : 1),
    perSecond: rateOf(load.rate) || perSecondDefault,
    timeoutMs: durationMs(load.timeout ?? '2s'),
    settleWithinMs: durationMs(load.settleWithin ?? '30s'),
    holdMs: load.hold === undefined ? Infinity : durationMs(load.hold),
    ...(load.electionReads && { readsInElections: true }),
    ...(load.padding !== undefined && { padding: load.padding }),
  };
}

export function* workloadComplaints(load: RawWorkload, expect: RawExpect): Generator<Complaint> {
  const { workload } = load;
  for (const key of ['rate', 'timeout', 'settleWithin', 'hold'] as const)
    if (!/[1-9]/.test(String(load[key] ?? 1))) yield keyComplaint(['load', key], 'expected more than 0');
  if (load.hold !== undefined && workload !== 'lock')
    yield keyComplaint(['load', 'hold'], 'this requires workload: lock');
  if (load.electionReads && !workloadPlanOf(load, expect).operations.includes('read'))
    yield keyComplaint(['load', 'electionReads'], 'this requires a workload with reads', 'leave this out');
  if (load.padding !== undefined && (workload === 'counter' || workload === 'lock'))
    yield keyComplaint(['load', 'padding'], `a ${workload} has no values to pad`, 'leave this out');
  yield* promiseComplaints(expect);
  const problem = guaranteesProblem(workload, guaranteesOf(expect));
  if (problem !== null) yield keyComplaint(['expect', problem.key], problem.message);
  if ((load.http === undefined) === (load.client === undefined))
    yield keyComplaint(
      ['load', 'workload'],
      'expected either http or client',
      'set exactly one, to define how operations are sent',
    );
  else if (load.http !== undefined && load.operations !== undefined)
    yield keyComplaint(
      ['load', 'operations'],
      'not allowed with http, whose keys are the operations',
      'leave this out',
    );
  else if (load.http !== undefined) yield* operationComplaints(workload, Object.keys(load.http), 'http');
  else if (load.operations !== undefined) yield* operationComplaints(workload, load.operations, 'operations');
  yield* requestComplaints(load);
}

/** `linearizable: true` and `lostWrites: 0` state what a workload checks unless its guarantees are weakened. */
function* promiseComplaints(expect: RawExpect): Generator<Complaint> {
  const { consistency, allow } = guaranteesOf(expect);
  for (const key of promises.filter((name) => name in expect)) {
    const path = ['expect', key];
    if ((key !== 'linearizable' && key !== 'lostWrites') || expect[key] === false)
      yield keyComplaint(path, 'this check does not apply to a workload', 'remove it, and use consistency or allow');
    else if (key === 'linearizable' && consistency !== 'linearizable')
      yield keyComplaint(path, `this contradicts consistency: ${consistency}`);
    else if (allow.some((anomaly) => key === 'linearizable' || anomaly === 'lost' || anomaly === 'expired'))
      yield keyComplaint(path, `this contradicts allow: [${allow.join(', ')}]`);
  }
}

function* operationComplaints(workload: Workload, given: readonly string[], key: string): Generator<Complaint> {
  const known: readonly OperationType[] = operationsOf[workload];
  for (const name of given.filter((name) => !known.some((type) => type === name)))
    yield keyComplaint(['load', key], `a ${workload} has no operation ${name}`, `it has ${known.join(', ')}`);
  for (const name of known.filter((name) => !given.includes(name) && !optionalOperations.includes(name)))
    yield keyComplaint(['load', key], `a ${workload} needs the operation ${name}`);
}

function* requestComplaints(load: RawWorkload): Generator<Complaint> {
  const { workload } = load;
  const requests = requestsOf(load);
  const hasKeys = (load.keys ?? 1) > 1 || requests.values().some(mentionsKey);
  for (const [type, template] of requests) {
    const path = ['load', 'http', type];
    const needed = [
      ...(hasKeys ? ['KEY'] : []),
      // A counter grows by 1, and an owner of a lock may be known by its token alone.
      ...(isQuery(type) || workload === 'counter' || workload === 'lock' ? [] : ['VALUE']),
      ...(type === 'cas' ? ['EXPECTED'] : []),
    ];
    if (template.empty !== undefined && !isQuery(type))
      yield keyComplaint([...path, 'empty'], 'only a read or a dequeue can find no value', 'use failed or done');
    if (template.done?.length === 0)
      yield keyComplaint([...path, 'done'], 'no response would be a success', 'add a status or a rule');
    for (const name of needed.filter((name) => !variablesOf(template).includes(name)))
      yield keyComplaint(path, `the request does not send $${name}`, 'put it into the URL, the body or a header');
  }
}

function requestsOf({ workload, http = {} }: RawWorkload): ReadonlyMap<OperationType, HttpTemplate> {
  const requests = new Map<OperationType, HttpTemplate>();
  for (const type of operationsOf[workload]) {
    const raw = http[type];
    if (raw === undefined) continue;
    const {
      request,
      body = '',
      headers,
      path = null,
      failed = [],
      empty,
      done,
    } = typeof raw === 'string' ? { request: raw } : raw;
    const [method = '', url = ''] = request.split(/ +/);
    const content =
      typeof body === 'string'
        ? { body, headers: { ...headers } }
        : { body: JSON.stringify(body), headers: { 'Content-Type': 'application/json', ...headers } };
    requests.set(type, { method, url, ...content, path, failed, ...(empty && { empty }), ...(done && { done }) });
  }
  return requests;
}

function mentionsKey(template: HttpTemplate): boolean {
  return variablesOf(template).includes('KEY');
}

function guaranteesOf({ consistency = 'linearizable', allow = [] }: RawExpect): Guarantees {
  return { consistency, allow };
}

export function keyComplaint(path: YamlPath, message: string, hint?: string): Complaint {
  return { path, target: 'key', message: `${path.join('.')}: ${message}`, ...(hint !== undefined && { hint }) };
}
