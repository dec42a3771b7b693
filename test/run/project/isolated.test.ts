import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { defaultOptions } from '../../../src/run/options.ts';
import { isolatedData, isolatedRun } from '../../../src/run/project/isolated.ts';
import { releasePort } from '../../../src/supervisor/ports/claims.ts';
import { freePorts } from '../../support/machine/ports.ts';

it.each([
  ['etcd --name infra1', { ETCD_WAL_DIR: 'shared' }, { ETCD_DATA_DIR: '/own', ETCD_WAL_DIR: 'meant' }],
  ['etcd --name infra1 --data-dir mine', {}, {}],
  ['etcd --name infra1', { ETCD_DATA_DIR: 'mine' }, {}],
  ['node web.js', {}, {}],
])('the data of %j with %j is where nobody else finds it, unless the user says where', (command, env, added) => {
  expect(isolatedData(command, env, '/own', { ETCD_WAL_DIR: 'meant' })).toEqual(added);
});

it('an etcd with data of its own leaves the log of the environment alone', () => {
  expect(isolatedData('etcd', { ETCD_WAL_DIR: 'shared' }, '/own', {})).toStrictEqual({
    ETCD_DATA_DIR: '/own',
    ETCD_WAL_DIR: undefined,
  });
});

it('removes its state folder although the log history has no place', async () => {
  vi.stubEnv('XDG_STATE_HOME', import.meta.filename);
  onTestFinished(() => void vi.unstubAllEnvs());
  const run = await isolatedRun({ ...defaultOptions, basePort: 6100 });
  run.removeFolders();
  expect(existsSync(run.stateDir)).toBe(false);
});

it('no process gets a PORT that browsers refuse', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  const procfile = join(folder, 'Procfile');
  writeFileSync(procfile, 'api: true\nweb: true\n');
  const blocked = [6697, 6000, 9980]; // the last one gives web 10080
  const free = await freePorts(5);
  const proposals = [...blocked, ...free];
  const { options, removeFolders } = await isolatedRun({ ...defaultOptions, procfile }, () => proposals.shift() ?? 0);
  removeFolders();
  rmSync(folder, { recursive: true });
  const { basePort } = options;
  for (const port of typeof basePort !== 'number' ? [] : [basePort, basePort + 100]) await releasePort(port);
  expect(free).toContain(basePort);
});
