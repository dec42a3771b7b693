import { expect, it } from 'vitest';
import { formatProblem } from '../../../src/base/files/problem.ts';
import { parseScenario } from '../../../src/chaos/scenario/parse.ts';
import { workloadReferences } from '../../../src/chaos/scenario/workload-references.ts';
import { liveProcess } from '../../support/faults/participants.ts';

const nodes = [liveProcess('n1', { cluster: 'kv' })];

function mistakesIn(load: string, expected = ''): readonly string[] {
  const parsed = parseScenario('a.yaml', `load: { ${load} }\nexpect: { ${expected} }\nsteps: [{ wait: 1s }]`);
  if (!parsed.ok) return parsed.error.map(formatProblem);
  const { load: choice, problemsOf } = parsed.value;
  return choice.type === 'workload'
    ? problemsOf([...workloadReferences(choice.plan, nodes, [])]).map(formatProblem)
    : [];
}

const set = 'workload: set, client: c';
const http = (add: string) => `workload: set, http: { read: GET http://localhost/$KEY, add: ${add} }`;

it.for<[string, string, string?]>([
  ['a.yaml:1:9: load: client requires load.workload', 'client: c'],
  ['a.yaml:2:11: expect.consistency: this requires load.workload', 'puts: 5', 'consistency: eventual'],
  ['expected register, set, counter, queue or lock', 'workload: bank'],
  ['expected either http or client', 'workload: set'],
  ['load: keys cannot be used with load.command', 'command: c, keys: 2'],
  ['load: unknown key clint (known are', `${set}, clint: c`],
  ['load: puts cannot be used with load.workload', `${set}, puts: 5`],
  ['load.rate: expected more than 0', `${set}, rate: 0/s`],
  ['a set has no operation cas', `${set}, operations: [read, add, cas]`],
  ['a set needs the operation read', `${set}, operations: [add]`],
  ['a set is linearizable or eventual', set, 'consistency: sequential'],
  ['this contradicts consistency: eventual', set, 'linearizable: true, consistency: eventual'],
  ['this contradicts allow: [lost]', 'workload: queue, client: c', 'lostWrites: 0, allow: [lost]'],
  ['load.hold: this requires workload: lock', `${set}, hold: 1s`],
  ['this check does not apply to a workload', set, 'watches: true'],
  ['there is no cluster or process db (there are n1, kv)', `${set}, nodes: db`],
  ['expected a method and a URL', http('http://localhost/')],
  ['the request does not send $VALUE', http('PUT http://localhost/$KEY')],
  ['the request does not send $KEY', http('PUT http://localhost/$VALUE')],
  ['$PORT has no value in add', http('PUT http://localhost:$PORT/$KEY/$VALUE')],
  ['unknown key bdy (known are request, body', http('{ request: PUT http://localhost/, bdy: x }')],
])('reports %s', ([message, load, expected]) => {
  expect(mistakesIn(load, expected)).toEqual([expect.stringContaining(message)]);
});
