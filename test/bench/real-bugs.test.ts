import { describe, expect, it } from 'vitest';
import { attribute, type Bug, bugsIn, cases, type Evidence, type Library } from '../../bench/real-bugs/bugs.ts';
import { bugText, type Sighting, score } from '../../bench/real-bugs/score.ts';
import type { Finding } from '../../src/chaos/search/result.ts';

type Operation = Evidence['operations'][number];

const bugsOf = (library: Library): readonly Bug[] =>
  cases.flatMap((entry) => (entry.release.library === library ? bugsIn(entry, false) : []));
const nameOf = (library: Library, evidence: Evidence) => attribute(bugsOf(library), evidence)?.name;
const kill = { type: 'kill', command: 'kill n1', text: 'n1 is killed', fromMs: 0, toMs: 1 };
const stuck: Evidence = {
  symptom: { kind: 'progress', code: 'no-progress', detail: 'no progress in 30s' },
  trial: '',
  result: {},
  operations: [],
  lines: [],
};

function write(node: string, callMs: number, error = ''): Operation {
  return {
    line: callMs,
    type: 'write',
    node,
    callMs,
    returnMs: callMs + 1,
    outcome: error === '' ? 'ok' : 'unknown',
    error,
  };
}

/** n1 serves a stale read at 50 ms. */
function staleRead(...writes: readonly Operation[]): Evidence {
  const read: Operation = { ...write('n1', 50), type: 'read' };
  const witness = [{ line: 50, who: 'c1 at n1', callMs: 50, returnMs: 51, request: 'read k1', answer: '"4"' }];
  const operations = [read, ...writes].toSorted((a, b) => a.callMs - b.callMs);
  return { ...stuck, symptom: { kind: 'history', code: 'not-linearizable', detail: 'k1', witness }, operations };
}

describe('the attribution of failures to real bugs', () => {
  it('counts refusals for #493 only if they last, with no acknowledged write among them', () => {
    const refused = (callMs: number) => write('n1', callMs, 'status 503, leadership transfer in progress');
    const named = (...operations: Operation[]) => nameOf('hashicorp', { ...stuck, operations });
    expect(named(refused(0), refused(20_000))).toBe('#493');
    expect(named(refused(0), refused(900))).toBeUndefined();
    expect(named(refused(0), write('n1', 1_000), refused(20_000))).toBeUndefined();
  });

  it('attributes nothing if two bugs explain a failure', () => {
    const lines = Array<string>(10).fill('[INFO] raft: Installed remote snapshot');
    const operations = [0, 20_000].map((callMs) => write('n1', callMs, 'leadership transfer in progress'));
    expect(nameOf('hashicorp', { ...stuck, lines })).toBe('snapshot-loop');
    expect(nameOf('hashicorp', { ...stuck, lines, operations })).toBeUndefined();
  });

  it('tells stale reads apart by who acknowledged the writes around them', () => {
    expect(nameOf('async-raft', staleRead(write('n1', 10), write('n2', 40), write('n2', 60)))).toBe('d60f1e85');
    expect(nameOf('async-raft', staleRead(write('n2', 40), write('n1', 60)))).toBe('early-read');
    expect(nameOf('async-raft', staleRead(write('n1', 40), write('n1', 60)))).toBe('skipped-entries');
    expect(nameOf('async-raft', staleRead(write('n2', 40), write('n2', 60)))).toBeUndefined();
  });

  it('does not count a write that was lost after a restart for #169', () => {
    const lost = { ...staleRead(), trial: 'sequence figure-8' };
    expect(nameOf('pysyncobj', lost)).toBe('#169');
    expect(nameOf('pysyncobj', { ...lost, result: { faults: [kill] } })).toBeUndefined();
  });

  it('counts a lost write for #14370 only if the log has lost bytes', () => {
    const named = (line: string) =>
      nameOf('etcd', { ...staleRead(), result: { disks: [{ process: 'etcd1', cut: [line], untested: [] }] } });
    expect(named('lost unsynced writes to member/wal/0-0.wal (80 bytes)')).toBe('#14370');
    expect(named('lost unsynced writes to member/snap/db (4096 bytes)')).toBeUndefined();
  });

  it('counts a finding only for the bug in its own run, and lists a finding without one', () => {
    const sighting = (run: string, seconds: number, evidence: Evidence): Sighting => ({
      run,
      seconds,
      check: 'linearizability',
      evidence,
    });
    const finding = (run: string): Finding => ({
      severity: 'wrong-data',
      ...{ title: '', outcome: 'failed', check: 'linearizability', detail: 'k1', faults: '', file: '' },
      ...{ runs: 3, failures: 3, repeated: true, takesBackData: false, evidence: `/moved/${run}` },
    });
    const skipped = staleRead(write('n1', 40));
    const { bugs, unattributed } = score(
      bugsOf('async-raft'),
      [finding('run-5'), finding('run-9')],
      [
        sighting('run-5', 70, skipped),
        sighting('run-3', 40, skipped),
        sighting('run-7', 90, staleRead(write('n1', 10), write('n2', 40), write('n2', 60))),
        sighting('run-9', 120, staleRead()),
      ],
    );
    expect(bugs.slice(0, 3).map(bugText)).toEqual([
      'seen after 90 s in run-7 (no trial: linearizability), but no finding shows it',
      'found after 40 s in run-3 (no trial: linearizability); repeated, 3 of 3',
      'missed',
    ]);
    expect(unattributed).toEqual([finding('run-9')]);
  });
});
