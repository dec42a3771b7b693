import { describe, expect, it } from 'vitest';
import { putRequest } from '../../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { internalField } from '../../../../src/etcd/proto/raft-internal.ts';
import { CompactionRunner } from '../../../../src/server/member/upkeep/compaction-runner.ts';
import { silentLogger } from '../../../simulator/world/silent-logger.ts';
import { unmeasured } from '../../../simulator/world/unmeasured.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { AppliedState, request } from '../../../support/member/applied-state.ts';
import { encodePutRequest } from '../../../support/member/kv-requests.ts';
import { notedMaintenance } from '../../../support/member/maintenance-metrics.ts';
import { MemoryBackend } from '../../../support/member/memory-backend.ts';

/** Makes a store with thirty revisions of one key. Compactions look at five records per batch. */
async function filled() {
  const backend = new MemoryBackend();
  const member = await AppliedState.over(backend);
  for (let i = 0; i < 30; i++) {
    const put = putRequest.create({ key: Buffer.from('k'), value: Buffer.from(`${i}`) });
    member.apply(request(internalField.put, encodePutRequest(put)));
  }
  backend.commitNow();
  return { state: member.state, backend };
}

function runnerOf(state: AppliedState['state'], clock: ManualClock, lines: string[] = [], notes: string[] = []) {
  return runnerOver({ current: state }, clock, lines, notes);
}

function runnerOver(
  states: { current: AppliedState['state'] },
  clock: ManualClock,
  lines: string[] = [],
  notes: string[] = [],
) {
  const environment = {
    clock,
    logger: { ...silentLogger, info: (message: string) => lines.push(message) },
    metrics: { ...unmeasured, maintenance: notedMaintenance(notes) },
    schedule: (callback: () => void) => clock.after(0, callback),
    failed: (error: Error) => {
      throw error;
    },
  };
  return new CompactionRunner(environment, 0, states);
}

describe('compactions in the background', () => {
  it('are measured: each part of one, the whole, and when the last one ended', async () => {
    const { state, backend } = await filled();
    const clock = new ManualClock();
    const notes: string[] = [];
    const runner = runnerOf(state, clock, [], notes);
    expect(state.store.compact(28).ok).toBe(true);
    const finished = runner.finish(28);
    await clock.advance(20);
    backend.commitNow();
    await clock.advance(1000);
    await finished;
    expect(notes.filter((note) => note.startsWith('compactionPauseMs 0')).length).toBeGreaterThan(4);
    expect(notes.slice(-2)).toEqual(['compactionMs 50', 'compacted 50']);
  });

  it('rest ten milliseconds after each batch, and what they delete is committed without an entry', async () => {
    const { state, backend } = await filled();
    const clock = new ManualClock();
    const runner = runnerOf(state, clock);
    expect(state.store.compact(28).ok).toBe(true);
    const finished = runner.finish(28).then(() => clock.now());
    expect(state.store.finishedCompactRevision).toBe(-1);
    await clock.advance(20);
    backend.commitNow();
    expect(backend.dump('key').length).toBeGreaterThan(10);
    await clock.advance(1000);
    expect(await finished).toBe(50);
    backend.commitNow();
    expect(backend.dump('key')).toHaveLength(4);
    expect(backend.committedIndex).toBe(30);
  });

  it('are taken up again by the next run of the member', async () => {
    const { state, backend } = await filled();
    expect(state.store.compact(28).ok).toBe(true);
    state.store.compactionStep();
    state.markAgain();
    backend.commitNow();
    const reopened = backend.reopen();
    const clock = new ManualClock();
    const next = await AppliedState.over(reopened);
    const lines: string[] = [];
    runnerOf(next.state, clock, lines).resume();
    await clock.advance(1000);
    expect(lines).toEqual([
      'resume scheduled compaction',
      'finished scheduled compaction',
      'previous compaction was interrupted, skip storing compaction hash value',
    ]);
    reopened.commitNow();
    expect(next.state.store.finishedCompactRevision).toBe(28);
    expect(reopened.dump('key')).toHaveLength(4);
  });

  it('are over for clients who wait for them once a crash cannot undo them', async () => {
    const { state, backend } = await filled();
    const clock = new ManualClock();
    state.store.compact(28);
    const finished = runnerOf(state, clock).finish(28, true);
    await clock.advance(1000);
    await finished;
    const next = await AppliedState.over(backend.reopen());
    expect(next.state.store.finishedCompactRevision).toBe(28);
  });

  it('that end while an entry is half applied are over when the rest of it is there', async () => {
    const { state, backend } = await filled();
    const clock = new ManualClock();
    state.store.compact(28);
    state.isChanging = true;
    let isOver = false;
    const finished = runnerOf(state, clock)
      .finish(28, true)
      .then(() => {
        isOver = true;
      });
    await clock.advance(1000);
    expect([state.store.finishedCompactRevision, isOver]).toEqual([28, false]);
    state.isChanging = false;
    state.mark(31, 3);
    await clock.advance(10);
    await finished;
    const next = await AppliedState.over(backend.reopen());
    expect(next.state.store.finishedCompactRevision).toBe(28);
  });

  it('go on for those who wait when a snapshot has replaced the state, which has the old revisions', async () => {
    const [before, after] = [await filled(), await filled()];
    const clock = new ManualClock();
    const states = { current: before.state };
    const runner = runnerOver(states, clock);
    expect(before.state.store.compact(28).ok).toBe(true);
    let isOver = false;
    const finished = runner.finish(28, true).then(() => {
      isOver = true;
    });
    expect(after.state.store.compact(28).ok).toBe(true);
    states.current = after.state;
    runner.replaced();
    await clock.advance(20);
    expect(isOver).toBe(false);
    await clock.advance(1000);
    after.backend.commitNow();
    await finished;
    expect(after.state.store.finishedCompactRevision).toBe(28);
  });

  it('fail for those who wait when the member stops', async () => {
    const { state } = await filled();
    const runner = runnerOf(state, new ManualClock());
    state.store.compact(28);
    const finished = runner.finish(28);
    runner.stop();
    await expect(finished).rejects.toThrow('the member stops');
    expect(state.store.finishedCompactRevision).toBe(-1);
  });
});
