/** Faults on the links to a server outside the run, under the tap where there is one, and without it. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { echoProject, echoService } from '../../support/faults/echo-service.ts';
import { FaultRun } from '../../support/faults/fault-run.ts';
import { whyNoTap } from '../../support/faults/tap.ts';
import { isFull } from '../../support/sweep.ts';
import { until } from '../../support/until.ts';

it.each(whyNoTap === null ? ['on', ...(isFull ? ['off'] : [])] : ['off'])(
  'with the tap %s, a fault hits only the named link to a service',
  async (tap) => {
    const db = await echoService();
    const url = `postgres://user:hunter2@127.0.0.1:${db.port}/app`;
    const procfile = echoProject('services: { db: { env: DB_URL, shareData: true } }');
    await using run = await FaultRun.start({ procfile, links: true, env: { CLUSTERCTL_TAP: tap, DB_URL: url } });
    await until(() => db.heard('web', 0) && run.log('web').includes('url '));
    expect(run.log('web').includes(url)).toBe(tap === 'on');

    await run.cluster.during(run.cluster.fault('partition --link web=db'), async () => {
      const cutMs = Date.now();
      await until(() => db.heard('worker', cutMs + 200));
      expect(db.heard('web', cutMs)).toBe(false);
    });
    for (const line of ['delay 10ms --member db', 'rate 1K --link web=db', 'cut-after 0 --link db>web']) {
      const healedMs = Date.now();
      await until(() => db.heard('web', healedMs));
      await run.inject(...line.split(' '));
      await run.cluster.heal();
    }
    const emitWarning = vi.spyOn(process, 'emitWarning');
    onTestFinished(() => emitWarning.mockRestore());
    for (const line of ["call --link 'web>db' --lose-response", 'silence --link web=db']) {
      const healedMs = Date.now();
      await until(() => db.heard('web', healedMs));
      await run.cluster.during(run.cluster.fault(line), () =>
        until(async () => (await run.status()).faults?.length === 0),
      );
    }
    // The silenced connections stay silent, so the block has run under the fault.
    expect(emitWarning.mock.calls.flat().join('\n')).not.toContain('`silence --link web=db` was over');
    const silencedMs = Date.now();
    await until(() => db.heard('worker', silencedMs + 200));
    expect(db.heard('web', silencedMs)).toBe(false);
    await run.cluster.partition({ isolate: 'db' }, { mode: 'refuse' });
    await until(() => run.log('worker').includes('ECONNREFUSED'));

    await expect(run.cluster.kill('db')).rejects.toThrow('the closest fault is `partition --isolate db --mode refuse`');
    await expect(run.cluster.fault('throttle web')).rejects.toThrow(TypeError);
    const status = await run.status();
    expect(status.services).toEqual([{ name: 'db', address: `127.0.0.1:${db.port}`, isUp: true, error: null }]);
    expect(JSON.stringify(status)).not.toContain('hunter2');
  },
);

it('without the tap, a fault reports a process that does not read the address from the variable', {
  tags: 'slow',
}, async () => {
  const db = await echoService();
  const url = `postgres://127.0.0.1:${db.port}`;
  const procfile = echoProject(`services: { db: { env: UNUSED_URL, shareData: true } }`);
  const env = { CLUSTERCTL_TAP: 'off', DB_URL: url, UNUSED_URL: url };
  const emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => emitWarning.mockRestore());
  await using run = await FaultRun.start({ procfile, links: true, env });
  await until(() => db.heard('web', 0));
  const call = "call --link 'web>db' --lose-response";
  for (const line of [call, 'silence --link web=db'])
    await expect(run.cluster.fault(line)).rejects.toThrow('must take the address from UNUSED_URL');

  // Short-lived connections are not open when the fault looks for them.
  db.close();
  await until(() => run.log('web').includes('ECONNREFUSED'));
  await expect(run.cluster.during(run.cluster.fault(call), () => {})).rejects.toMatchObject({ code: 'inconclusive' });
  expect(emitWarning.mock.calls.join()).toContain('no connection from web to db has passed the relay');
});
