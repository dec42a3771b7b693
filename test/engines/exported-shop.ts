/** An application with a task, Redis and a snapshot, its images, and its export for a real engine. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll } from 'vitest';
import { shellCopy } from '../../src/supervisor/export/engine.ts';
import { program } from '../support/clusters/elsewhere.ts';
import { hostile, saveSnapshot } from '../support/containers/exported-project.ts';
import { importImage } from '../support/containers/images.ts';
import { realProgram } from '../support/real-etcd/real-etcd.ts';

const etcdctl = 'etcdctl --endpoints "$CLUSTERCTL_ENDPOINTS"';
const files = {
  Procfile: [
    'etcd: etcd',
    `migrate: ${etcdctl} put migrated "$(${etcdctl} get seeded --print-value-only)"`,
    'cache: redis-server --protected-mode no --save "" --port $PORT',
    `web: { ${etcdctl} get migrated --print-value-only && redis-cli -h $CLUSTERCTL_HOST_CACHE -p $CLUSTERCTL_PORT_CACHE ping && printf %s "$QUOTES$DOLLARS"; } > /tmp/index.html && exec httpd -f -h /tmp -p $PORT`,
  ].join('\n'),
  'clusterctl.yaml': JSON.stringify({
    processes: {
      migrate: { ready: 'finished', dependsOn: ['etcd'], restart: 'on-failure' },
      cache: { ready: 'port' },
      web: {
        ready: { http: '/' },
        dependsOn: ['migrate', 'cache'],
        env: { QUOTES: hostile.QUOTES, DOLLARS: hostile.DOLLARS },
      },
    },
  }),
};

/** The page of `web`: what the task has copied from the snapshot, the response of Redis, and two variables. */
export const page = `at home\nPONG\n${hostile.QUOTES}${hostile.DOLLARS}`;
export const webPort = 5300;
export const images = ['shop:1', 'etcd:v3.6.5', shellCopy.image];

/** Call this once in a file. `create` builds the images and exports the application into `folder`. */
export function exportedShop(engine: 'compose' | 'kubernetes') {
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-shop-'));
  const folder = join(cwd, 'deploy');
  afterAll(() => rmSync(cwd, { recursive: true }));
  return {
    folder,
    async create(): Promise<void> {
      const real = (name: string) => realProgram(name) ?? name;
      await importImage('shop:1', [real('etcdctl'), 'redis-server', 'redis-cli', 'bash']);
      await importImage('etcd:v3.6.5', ['etcd', 'etcdctl', 'etcdutl'].map(real));
      await importImage(shellCopy.image, []);
      for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
      await saveSnapshot(join(cwd, 'local.db'));
      const flags = ['--app=shop', '--image=shop:1', '--etcd-image=etcd:v3.6.5', '--snapshot=local.db'];
      await execa(program, ['export', engine, folder, '-m', 'all=1,etcd=3,web=2', ...flags], { cwd });
    },
    /** Runs a scenario under load. Resolves to all output, and a last line such as `exit 1`. */
    async play(cluster: object, steps: readonly object[]): Promise<string> {
      const scenario = {
        cluster: { ...cluster, writePrefix: 'chaos/' },
        steps,
        expect: { lostWrites: 0, linearizable: true },
      };
      const file = join(engine === 'compose' ? folder : cwd, 'scenario.yml');
      writeFileSync(file, JSON.stringify(scenario));
      const options = { cwd, reject: false, all: true } as const;
      const { all, exitCode } = await execa(program, ['chaos', 'run', file, '--report', 'evidence'], options);
      return `${all}\nexit ${exitCode}`;
    },
  };
}

/** Returns the steps that inject a fault, heal it, and wait for the cluster. */
export function faultAndHeal(fault: string): readonly object[] {
  return [{ fault }, { wait: 'leader', within: '2m' }, { fault: 'heal --all' }, { wait: 'caught-up', within: '3m' }];
}
