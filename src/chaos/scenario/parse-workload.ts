/** Turns a `load` with a workload into its plan, and finds the mistakes in it that the schema cannot. */
import type { Complaint } from '../../base/files/checked-yaml.ts';
import type { YamlPath } from '../../base/files/yaml.ts';
import {
  type Guarantees,
  guaranteesProblem,
  type OperationType,
  operationsOf,
  type Workload,
} from '../check/workloads/history.ts';
import type { HttpTemplate, WorkloadPlan } from '../load/workloads/plan.ts';
import { promises } from './scenario.ts';
import { type RawScenario, timeMs } from './schema.ts';
import { variablesOf } from './workload-references.ts';
import { guaranteeKeys, workloadKeys } from './workload-schema.ts';

type RawLoad = Exclude<RawScenario['load'], false | undefined>;
type RawExpect = NonNullable<RawScenario['expect']>;

const ownKeys = [...Object.keys(workloadKeys), 'rate', 'settleWithin'];
/** The load for etcd has these too. */
const sharedKeys = ['clients', 'keys', 'timeout'];
const optionalOperations: readonly OperationType[] = ['cas', 'remove'];
const perSecondDefault = 100;

/** Whether the load is meant as a workload, even if it does not name one. */
export function isWorkload(load: RawLoad): boolean {
  return ownKeys.some((key) => key in load);
}

/** `perSecond` is 0 if the load has no rate. */
export function workloadPlanOf(workload: Workload, load: RawLoad, expect: RawExpect, perSecond: number): WorkloadPlan {
  const requests = requestsOf(workload, load);
  const hasKeys = [...requests.values()].every(mentionsKey);
  const usual = operationsOf[workload].filter((type) => type !== 'remove');
  return {
    workload,
    guarantees: guaranteesOf(expect),
    operations: load.http === undefined ? (load.operations ?? usual) : [...requests.keys()],
    nodes: load.nodes === undefined ? null : [load.nodes].flat(),
    client: load.client === undefined ? { type: 'http', requests } : { type: 'program', command: load.client },
    from: load.from ?? 'outside',
    clients: load.clients ?? null,
    keys: load.keys ?? (workload === 'register' && hasKeys ? null : 1),
    perSecond: perSecond || perSecondDefault,
    timeoutMs: timeMs(load.timeout ?? '2s'),
    settleWithinMs: timeMs(load.settleWithin ?? '30s'),
  };
}

export function* workloadComplaints({ load = false, expect = {} }: RawScenario): Generator<Complaint> {
  if (load === false || load.workload === undefined) {
    const key = ownKeys.find((one) => load !== false && one in load);
    const paths = Object.keys(guaranteeKeys).flatMap((one) => (one in expect ? [['expect', one]] : []));
    for (const path of key === undefined ? paths : [['load', key]])
      yield about(path, 'this is for a workload', 'add workload: register, set, counter, queue or lock to load');
    return;
  }
  const { workload } = load;
  for (const key of Object.keys(load).filter((one) => ![...ownKeys, ...sharedKeys].includes(one)))
    yield about(['load', key], 'this is not for a workload', `leave out ${key} or workload`);
  for (const key of ['rate', 'timeout', 'settleWithin'] as const)
    if (!/[1-9]/.test(String(load[key] ?? 1))) yield about(['load', key], 'expected more than 0');
  for (const key of promises.filter((one) => one in expect))
    yield about(['expect', key], 'a workload has checks of its own', 'leave this out; consistency and allow set them');
  const problem = guaranteesProblem(workload, guaranteesOf(expect));
  if (problem !== null) yield about(['expect', problem.key], problem.message);
  if ((load.http === undefined) === (load.client === undefined))
    yield about(['load', 'workload'], 'expected either http or client', 'one of them says how to do an operation');
  else if (load.http !== undefined && load.operations !== undefined)
    yield about(['load', 'operations'], 'http names the operations already', 'leave this out');
  else if (load.http !== undefined) yield* operationComplaints(workload, Object.keys(load.http), 'http');
  else if (load.operations !== undefined) yield* operationComplaints(workload, load.operations, 'operations');
  yield* requestComplaints(workload, load);
}

function* operationComplaints(workload: Workload, given: readonly string[], key: string): Generator<Complaint> {
  const known: readonly OperationType[] = operationsOf[workload];
  for (const name of given.filter((one) => !known.some((type) => type === one)))
    yield about(['load', key], `a ${workload} has no operation ${name}`, `it has ${known.join(', ')}`);
  for (const name of known.filter((one) => !given.includes(one) && !optionalOperations.includes(one)))
    yield about(['load', key], `a ${workload} needs the operation ${name}`);
}

function* requestComplaints(workload: Workload, load: RawLoad): Generator<Complaint> {
  const requests = requestsOf(workload, load);
  const hasKeys = (load.keys ?? 1) > 1 || [...requests.values()].some(mentionsKey);
  for (const [type, template] of requests) {
    const path = ['load', 'http', type];
    const isQuestion = type === 'read' || type === 'dequeue';
    const needed = [
      ...(hasKeys ? ['KEY'] : []),
      // A counter grows by 1, and an owner of a lock may be known by its token alone.
      ...(isQuestion || workload === 'counter' || workload === 'lock' ? [] : ['VALUE']),
      ...(type === 'cas' ? ['EXPECTED'] : []),
    ];
    for (const name of needed.filter((one) => !variablesOf(template).includes(one)))
      yield about(path, `the request does not send $${name}`, 'put it into the address, the body or a header');
    if (template.path !== null && !isQuestion && type !== 'cas' && type !== 'acquire')
      yield about([...path, 'path'], `${type} has no result, so only its status counts`, 'leave this out');
  }
}

function requestsOf(workload: Workload, { http = {} }: RawLoad): ReadonlyMap<OperationType, HttpTemplate> {
  const requests = new Map<OperationType, HttpTemplate>();
  for (const type of operationsOf[workload]) {
    const raw = http[type];
    if (raw === undefined) continue;
    const { request, body = '', headers, path = null, failed = [] } = typeof raw === 'string' ? { request: raw } : raw;
    const [method = '', url = ''] = request.split(/ +/);
    const content =
      typeof body === 'string'
        ? { body, headers: { ...headers } }
        : { body: JSON.stringify(body), headers: { 'Content-Type': 'application/json', ...headers } };
    requests.set(type, { method, url, ...content, path, failed });
  }
  return requests;
}

function mentionsKey(template: HttpTemplate): boolean {
  return variablesOf(template).includes('KEY');
}

function guaranteesOf({ consistency = 'linearizable', allow = [] }: RawExpect): Guarantees {
  return { consistency, allow };
}

function about(path: YamlPath, message: string, hint?: string): Complaint {
  return { path, target: 'key', message: `${path.join('.')}: ${message}`, ...(hint !== undefined && { hint }) };
}
