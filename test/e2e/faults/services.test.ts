/** Faults on the links to a server outside the run, under the tap where there is one, and without it. */
import { expect, it } from 'vitest';
import { echoProject, echoService } from '../../support/echo-service.ts';
import { FaultRun } from '../../support/fault-run.ts';
import { whyNoTap } from '../../support/tap.ts';
import { until } from '../../support/until.ts';

it.each(whyNoTap === null ? ['on', 'off'] : ['off'])(
  'with the tap %s, a fault hits only the named link to a service',
  async (tap) => {
    const db = await echoService();
    const url = `postgres://user:hunter2@127.0.0.1:${db.port}/app`;
    const procfile = echoProject('services: { db: { env: DB_URL } }');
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
    await run.cluster.partition({ isolate: 'db' }, { mode: 'refuse' });
    await until(() => run.log('worker').includes('ECONNREFUSED'));

    await expect(run.cluster.kill('db')).rejects.toThrow('the closest fault is `partition --isolate db --mode refuse`');
    await expect(run.cluster.fault('throttle web')).rejects.toThrow(TypeError);
    const status = await run.status();
    expect(status.services).toEqual([{ name: 'db', address: `127.0.0.1:${db.port}`, isUp: true, error: null }]);
    expect(JSON.stringify(status)).not.toContain('hunter2');
  },
);
