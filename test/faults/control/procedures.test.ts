import { once } from 'node:events';
import { expect, it, vi } from 'vitest';
import { err } from '../../../src/base/result.ts';
import { plainEndpoint } from '../../../src/etcd/member-endpoint.ts';
import { Procedures } from '../../../src/faults/control/procedures.ts';
import { memberClients } from '../../../src/faults/etcd/member-clients.ts';
import type { FaultProcesses } from '../../../src/faults/model/processes.ts';
import { type FaultTools, success } from '../../../src/faults/model/tools.ts';
import type { FaultPlan } from '../../../src/faults/planning/plan.ts';
import { clusterHintOf } from '../../../src/supervisor/etcd/members.ts';
import { type ServedMember, serveFakeMember } from '../../support/member/served-member.ts';

const alarm: FaultPlan = { command: { type: 'alarm', target: 'a', alarm: 'nospace' }, text: '', targets: ['a'] };

/** Returns the procedures of a run with this member, which is called `a`. It is in the run until `gone` aborts. */
function proceduresWith({ address }: ServedMember, gone = new AbortController().signal): Procedures {
  const endpoint = plainEndpoint(`http://${address}`);
  const cluster = () => clusterHintOf('etcd', {});
  const process = { name: 'a', state: 'running', paused: false, endpoint, cluster, generated: null };
  const all = () => (gone.aborted ? [] : [process]);
  return new Procedures({ ...memberClients, processes: { all } } as unknown as FaultTools);
}

it('has nothing to undo for an alarm whose cluster has left the run', async () => {
  const served = await serveFakeMember();
  const gone = new AbortController();
  const procedures = proceduresWith(served, gone.signal);
  expect(await procedures.begin(alarm)).toEqual(success);
  gone.abort();
  expect(await procedures.end(alarm)).toEqual(success);
  await served.close();
});

it('disarms an alarm for whoever asks when a quorum is back, although an earlier try fails', async () => {
  const served = await serveFakeMember();
  const procedures = proceduresWith(served);
  expect(await procedures.begin(alarm)).toEqual(success);
  served.member.stuck = true;
  // The calls of the client end by these timers.
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  try {
    const first = procedures.end(alarm);
    let isOver = false;
    const second = procedures.end(alarm).finally(() => {
      isOver = true;
    });
    void first.then(() => {
      served.member.stuck = false;
    });
    while (!isOver) await vi.advanceTimersByTimeAsync(1_000);
    expect(await first).toMatchObject({ error: expect.stringMatching(/time|deadline/i) });
    expect(await second).toEqual(success);
  } finally {
    vi.useRealTimers();
  }
  await served.close();
});

it('leaves an alarm to the next run if there is no quorum when the run closes', async () => {
  const served = await serveFakeMember();
  const procedures = proceduresWith(served);
  expect(await procedures.begin(alarm)).toEqual(success);

  served.member.stuck = true;
  const { asked } = served.member;
  // The calls of the client end by these timers.
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  try {
    const ended = procedures.end(alarm);
    await expect.poll(() => served.member.asked).toBeGreaterThan(asked);
    procedures.close();
    let isOver = false;
    void ended.then(() => {
      isOver = true;
    });
    while (!isOver) await vi.advanceTimersByTimeAsync(1_000);
    expect(await ended).toMatchObject({ error: expect.stringMatching(/time|deadline/i) });
  } finally {
    vi.useRealTimers();
  }

  served.member.stuck = false;
  expect(await procedures.end(alarm)).toEqual(success);
  await served.close();
});

it('cancels a fault in progress when the run closes, and says so', async () => {
  const started = Promise.withResolvers<void>();
  const rollingRestart: FaultProcesses['rollingRestart'] = async (_names, signal) => {
    started.resolve();
    await once(signal, 'abort');
    return err('timed out after 60 s');
  };
  const procedures = new Procedures({ processes: { rollingRestart } } as unknown as FaultTools);
  const begun = procedures.begin({ command: { type: 'rolling-restart' }, text: '', targets: ['a'] });
  await started.promise;
  procedures.close();
  expect(await begun).toEqual(err('the run was stopped during the fault'));
});
