import type { Unit } from '../../../src/supervisor/export/application.ts';

/** Returns an instance of the entry `web` with the usual settings, but for those in `part`. */
export function unit(part: Partial<Unit>): Unit {
  return {
    entry: 'web',
    instance: 1,
    command: 'true',
    env: {},
    fromEnvFiles: [],
    ready: null,
    cwd: '/srv/app',
    stopSignal: 'SIGTERM',
    graceMs: 10_000,
    restart: null,
    tty: false,
    finishes: false,
    dependsOn: [],
    ...part,
  };
}

export const usualHandOver = {
  app: 'shop',
  root: '/srv/app',
  image: 'shop:1',
  etcdImage: 'etcd:3',
  snapshot: null,
  digest: () => 'abc',
};
