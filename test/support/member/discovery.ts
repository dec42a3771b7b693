/** Members that find each other at a discovery service. Works with any etcd. */
import { expect, onTestFinished } from 'vitest';
import { clientOf } from '../clusters/clusters.ts';
import { until } from '../until.ts';
import { type NewMember, TestMember } from './member.ts';

/** Returns a member that has not started, and is removed after the test. */
export async function newMember(wanted: NewMember = {}): Promise<TestMember> {
  const member = await TestMember.create(wanted);
  onTestFinished(() => member.close());
  return member;
}

/** Returns one member for each program, called m0, m1 and so on, that looks for the cluster "t" at the service. */
export function seekers(
  service: TestMember,
  programs: readonly string[],
  more: readonly string[] = [],
): Promise<TestMember[]> {
  const flags = ['--discovery-token=t', `--discovery-endpoints=${service.endpoint}`, ...more];
  return Promise.all(programs.map((binary, at) => newMember({ name: `m${at}`, binary, flags, discovers: true })));
}

export const sizeKey = '/_etcd/registry/t/_config/size';

/** Starts the members, and checks that each of them lists all by their names, in the same cluster. */
export async function expectOneCluster(members: readonly TestMember[]): Promise<void> {
  await Promise.all(members.map((member) => member.start().ready));
  const names = members.map(({ options }) => options.name).sort();
  const clusterIds = members.map(async (member) => {
    const client = clientOf(member);
    const { header } = await until(async () => {
      const list = await client.call('etcdserverpb.Cluster/MemberList', { linearizable: true });
      const answer = list.ok ? (list.answer as { header: { cluster_id: string }; members: { name: string }[] }) : null;
      return `${answer?.members.map(({ name }) => name).sort()}` === `${names}` && answer;
    });
    return header.cluster_id;
  });
  expect(new Set(await Promise.all(clusterIds)).size).toBe(1);
}
