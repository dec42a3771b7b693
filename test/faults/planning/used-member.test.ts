/** Which member `used-by:` picks for a client that connects to all, and whom a fault says that it has hit. */
import { expect, it } from 'vitest';
import { holderClauses } from '../../../src/faults/model/used-member.ts';
import { faultProblem } from '../../../src/faults/planning/dry-run.ts';
import { parseFault } from '../../../src/faults/planning/parse.ts';
import { planFault } from '../../../src/faults/planning/plan.ts';
import { type Injection, isInjection } from '../../../src/faults/table.ts';
import type { EtcdHolding } from '../../../src/supervisor/observe/model.ts';
import { liveMember, liveProcess } from '../../support/faults/participants.ts';

type Holdings = Readonly<Record<string, readonly EtcdHolding[]>>;
const names = ['etcd1', 'etcd2', 'etcd3'];

function runWith(holdings: Holdings) {
  const holders = Object.entries(holdings).map(([server, holds]) => ({ caller: 'web', server, holds }));
  return [
    ...names.map((name) => liveMember(name, { relay: { servers: [], used: [] } })),
    liveProcess('web', { relay: { servers: names, used: names, holders } }),
  ];
}

function commandOf(words: string): Injection {
  const command = parseFault(words.split(' '));
  if (!command.ok || !isInjection(command.value)) throw new Error(`${words} is no fault`);
  return command.value;
}

const plan = (words: string, holdings: Holdings) => planFault(commandOf(words), runWith(holdings), { below: () => 0 });
const apart: Holdings = { etcd2: ['lock'], etcd3: ['watch'] };

it.each<[string, Holdings, string]>([
  ['used-by:web', { etcd3: ['watch'] }, 'etcd3'],
  ['used-by:web', { etcd2: ['lease', 'watch'] }, 'etcd2'],
  ['used-by:web:watch', apart, 'etcd3'],
  ['used-by:web:lock', apart, 'etcd2'],
  ['used-by:web:lease', apart, 'etcd2'],
])('%s with %j is %s, without a doubt', (target, holdings, member) => {
  const planned = plan(`pause ${target}`, holdings);
  expect(planned.ok && [planned.value.targets, planned.value.doubt]).toEqual([[member], undefined]);
});

it.each<[Holdings, string]>([
  [
    apart,
    'web uses several members (its lock on etcd2, its watch on etcd3), and used-by:web is only etcd2: write used-by:web:lock or used-by:web:watch',
  ],
  [{ etcd1: ['watch'], etcd3: ['watch'] }, 'is only etcd1: name each member in a fault of its own'],
  [{}, 'web uses several members (etcd1, etcd2, etcd3), and used-by:web is only the busiest'],
])('used-by:web with %j is doubtful', (holdings, doubt) => {
  expect(plan('pause used-by:web', holdings)).toMatchObject({ value: { doubt: expect.stringContaining(doubt) } });
});

it('refuses a holding that the process lacks, and before the run only one that does not exist', () => {
  expect(plan('pause used-by:web:lock', { etcd1: ['lease'] })).toMatchObject({
    error: expect.stringContaining('web has no lock on any member now'),
  });
  expect(faultProblem(commandOf('pause used-by:web:lock'), runWith({}))).toBeNull();
  expect(faultProblem(commandOf('pause used-by:web:key'), runWith({}))).toBe(
    'used-by:web:key: expected lock, lease or watch after used-by:web:',
  );
});

it.each([
  ['kill etcd1', []],
  ['partition --isolate etcd3', ['web had its watch on etcd3']],
  ['delay 1s --link etcd2>web', ['web had its lock on etcd2']],
  ['offline web', ['web had its lock on etcd2, its watch on etcd3']],
  ['kill web', []],
])('%s hits %j', (words, clauses) => {
  const planned = plan(words, apart);
  expect(planned.ok && holderClauses(planned.value.holders ?? [])).toEqual(clauses);
});
