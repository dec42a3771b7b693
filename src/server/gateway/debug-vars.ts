/** Answers /debug/vars with those variables of etcd that this process has. etcd publishes them through Go's expvar. */
import { readFileSync } from 'node:fs';
import { getHeapStatistics } from 'node:v8';
import { residentBytes } from '../../base/resident-bytes.ts';
import type { MemberApi } from '../member/api.ts';
import type { HttpAnswer } from './answer.ts';

/** The part of the member that raft.status shows. */
export type RaftStatusSource = Pick<
  MemberApi,
  'memberId' | 'leaderId' | 'raftTerm' | 'committedIndex' | 'appliedIndex' | 'isLearner'
>;

/** Prints one variable per line, as expvar does. memstats has only the fields for which V8 or the system has a figure. */
export function debugVars(member: RaftStatusSource): HttpAnswer {
  const { used_heap_size: used, total_heap_size: total } = getHeapStatistics();
  const variables = {
    cmdline: process.argv.slice(1),
    file_descriptor_limit: fileDescriptorLimit(),
    memstats: { Alloc: used, Sys: residentBytes(), HeapAlloc: used, HeapSys: total },
    'raft.status': {
      id: member.memberId.toString(16),
      term: member.raftTerm(),
      commit: member.committedIndex(),
      lead: member.leaderId().toString(16),
      raftState: member.leaderId() === member.memberId ? 'StateLeader' : 'StateFollower',
      applied: member.appliedIndex(),
    },
  };
  const lines = Object.entries(variables).map(([name, value]) => `${JSON.stringify(name)}: ${JSON.stringify(value)}`);
  return {
    status: 200,
    headers: { 'Content-Type': 'application/json; charset=utf-8' },
    body: `{\n${lines.join(',\n')}\n}\n`,
  };
}

/** Returns the soft limit on open files, or 0 on a system that does not report it. */
function fileDescriptorLimit(): number {
  try {
    const limits = readFileSync('/proc/self/limits', 'utf8');
    return Number(/^Max open files\s+(\d+)/m.exec(limits)?.[1] ?? 0);
  } catch {
    return 0;
  }
}
