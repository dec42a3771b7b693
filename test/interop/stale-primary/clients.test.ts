/** Real clients of real servers under `stale-primary`, with and without the tap. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { FaultRun } from '../../support/faults/fault-run.ts';
import { whyNoTap } from '../../support/faults/tap.ts';
import { until } from '../../support/until.ts';
import { hasServers, password, python, startPostgres, startRedis } from './servers.ts';

const writers = ['postgres', 'redis'].flatMap((server) =>
  ['stuck', 'mended'].map((variant) => ({ server, variant, name: `${server}_${variant}` })),
);

describe.skipIf(!hasServers)('clients of services (needs postgresql, redis-server and their Python clients)', () => {
  let urls: Readonly<Record<string, string>>;
  beforeAll(async () => {
    const [postgres, redis] = await Promise.all([startPostgres(), startRedis()]);
    urls = {
      DATABASE_URL: `postgresql://app:${password}@127.0.0.1:${postgres.primary}/postgres`,
      REDIS_URL: `redis://:${password}@127.0.0.1:${redis.primary}`,
    };
    return () => Promise.all([postgres.close(), redis.close()]);
  });

  it.each(whyNoTap === null ? ['on', 'off'] : ['off'])(
    'with the tap %s, only mended clients write after the heal',
    async (tap) => {
      const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
      onTestFinished(() => rmSync(folder, { recursive: true }));
      const writer = `exec ${python} '${join(import.meta.dirname, 'writer.py')}'`;
      const lines = writers.map(({ name, server, variant }) => `${name}: ${writer} ${server} ${variant}`);
      const procfile = join(folder, 'Procfile');
      writeFileSync(procfile, [...lines, `secure: PGSSLMODE=require ${writer} postgres stuck\n`].join('\n'));
      writeFileSync(
        join(folder, 'clusterctl.yaml'),
        'services: { postgres: { env: DATABASE_URL, shareData: true }, redis: { env: REDIS_URL, shareData: true } }',
      );
      await using run = await FaultRun.start({ procfile, links: true, env: { ...urls, CLUSTERCTL_TAP: tap } });
      const outcomes = (name: string, sinceMs: number) =>
        [...run.log(name).matchAll(/^(\d+) (\w+)$/gm)].flatMap(([, ms, outcome]) =>
          Number(ms) > sinceMs ? outcome : [],
        );
      const untilAll = (outcome: string, sinceMs: number, names = writers.map(({ name }) => name)) =>
        until(() => names.every((name) => outcomes(name, sinceMs).includes(outcome)), { everyMs: 20 });
      await untilAll('written', 0, ['secure', ...writers.map(({ name }) => name)]);

      // The connections to PostgreSQL have optional TLS until the fault.
      const links = writers.map(({ name, server }) => `${name}=${server}`).join();
      await run.cluster.during(run.cluster.fault(`stale-primary --link ${links}`), async () => {
        const injectedMs = Date.now();
        await untilAll('refused', injectedMs);
        expect(writers.flatMap(({ name }) => outcomes(name, injectedMs))).not.toContain('written');
      });

      const healedMs = Date.now();
      await untilAll('written', healedMs, ['postgres_mended', 'redis_mended']);
      for (const name of ['postgres_stuck', 'redis_stuck']) {
        await until(() => outcomes(name, healedMs).length >= 10, { everyMs: 20 });
        expect(new Set(outcomes(name, healedMs))).toEqual(new Set(['refused']));
      }

      const { hint, faults } = await run.do('stale-primary', '--link', 'secure=postgres', '--for', '300ms');
      expect(hint).toContain('secure requires TLS to postgres');
      expect(faults).toMatchObject([{ effectiveMs: null }]);
      expect(new Set(outcomes('secure', 0))).toEqual(new Set(['written']));
    },
  );
});
