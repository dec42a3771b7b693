import { expect, it } from 'vitest';
import { possiblePlans, usesRelay } from '../../../src/faults/planning/dry-run.ts';
import { type Injection, isInjection } from '../../../src/faults/table.ts';
import { remoteParticipant } from '../../../src/supervisor/participant.ts';
import { faultOf } from '../../support/faults/fault-words.ts';
import { bundledEtcd, liveMember, liveProcess } from '../../support/faults/participants.ts';

const names = ['a', 'b', 'c'];
const web = liveProcess('web');
const real = { ...bundledEtcd, isBundled: false };
const runs = {
  bundled: [web, ...names.map((name) => liveMember(name))],
  generated: names.map((name) => liveMember(name, { etcd: real })),
  'hand-written': names.map((name) => liveMember(name, { etcd: { ...real, isGenerated: false } })),
  declared: names.map((name) => liveProcess(name, { cluster: 'db' })),
  remote: [web, remoteParticipant({ name: 'etcd' })],
};

function injection(line: string): Injection {
  const command = faultOf(line);
  if (!isInjection(command)) throw new Error(`${line} is not a fault`);
  return command;
}

it.each([
  ['bundled', 'partition --isolate leader', false],
  ['bundled', 'kill web', false],
  ['bundled', 'delay 1s --link web=etcd', true],
  ['bundled', 'kill used-by:web', true],
  ['generated', 'partition --halves', false],
  ['hand-written', 'partition --halves', true],
  ['declared', 'partition --isolate leader', true],
  ['declared', 'partition --ring', true],
  ['remote', 'partition --isolate leader', false],
  ['remote', 'partition --isolate web', true],
] as const)('with a %s cluster, %s turns on the relay: %s', (run, line, expected) => {
  expect(usesRelay(injection(line), runs[run])).toBe(expected);
});

it.each(['kill leader', 'kill random', 'kill all', 'kill used-by:web'])('%s can hit every member', (line) => {
  const plans = possiblePlans(injection(line), runs.bundled);
  expect(plans.ok && new Set(plans.value.flatMap(({ targets }) => targets))).toEqual(new Set(names));
});
