import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { plannedParticipant } from '../../../src/run/faults/inventory.ts';
import { defaultOptions } from '../../../src/run/options.ts';
import { planRun } from '../../../src/run/project/plan.ts';

const etcdOf = (name: string, peers: string) =>
  `${name}: etcd --name ${name} --initial-cluster ${[...peers].map((peer) => `${peer}=http://${peer}:2380`).join()}\n`;
const declared = 'clusters: { kv: { members: [a, b, c, d], learners: [d], exec: x, leader: y } }';

it.each([
  ['a generated cluster', 'etcd: etcd', 'processes: { etcd: { replicas: 3 } }', ['etcd1', 'etcd2'], ['etcd3']],
  ['two etcd clusters', etcdOf('a', 'ab') + etcdOf('b', 'ab') + etcdOf('x', 'x'), '{}', ['a'], ['b']],
  ['a declared cluster with a learner', 'a: x\nb: x\nc: x\nd: x\nweb: x', declared, ['a', 'b'], ['c']],
  ['a whole cluster', 'a: x\nb: x\nc: x\nd: x\nweb: x', declared, ['a', 'b', 'c'], undefined],
])('a member of %s knows the voters that the run leaves out', async (_, entries, settings, names, omitted) => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const procfile = join(folder, 'Procfile');
  writeFileSync(procfile, entries);
  writeFileSync(join(folder, 'clusterctl.yaml'), settings);
  const plan = await planRun({ ...defaultOptions, procfile, names }, { report: () => {}, checkKeys: () => [] });
  if (!plan.ok) return expect.unreachable(plan.error);
  const members = plan.value.planned.specs.map((spec) => plannedParticipant(spec, plan.value, true));
  expect(members.map(({ omittedVoters }) => omittedVoters)).toEqual(names.map(() => omitted));
});
