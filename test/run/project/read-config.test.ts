import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { type Notice, noticeText } from '../../../src/base/notices/notice.ts';
import { type Reader, readConfig } from '../../../src/run/project/read-config.ts';
import type { KnownProcesses } from '../../../src/supervisor/config/parse.ts';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ctl-config-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

async function fits(
  options: Parameters<typeof readConfig>[0],
  known: KnownProcesses,
  reader: Reader,
): Promise<boolean> {
  const read = await readConfig(options, reader);
  return read.ok && read.value.fits(known);
}

it('lets a cluster run in the folder of a project whose settings are for its Procfile', async () => {
  const config = join(folder, 'clusterctl.yaml');
  writeFileSync(config, 'processes: { web: { grace: 1s }, wbe: {} }\n');
  const output: string[] = [];
  const reader = { report: (notice: Notice) => void output.push(noticeText(notice)), checkKeys: () => [] };
  const known = { entries: ['etcd'], specs: [{ name: 'etcd1', entry: 'etcd' }] };
  const read = () => fits({ config, members: 1, procfile: null, envRules: 'goreman' }, known, reader);
  expect(await read()).toBe(false);
  expect(output).toHaveLength(2);
  writeFileSync(join(folder, 'Procfile'), 'web: true\nwbe: true\n');
  expect(await read()).toBe(true);
});

it('is one file for all Procfiles of a folder', async () => {
  const config = join(folder, 'clusterctl.yaml');
  writeFileSync(config, 'processes: { css: { tty: true }, worker: { grace: 1s }, web: { dependsOn: [css] } }\n');
  writeFileSync(join(folder, 'Procfile'), 'web: true\nworker: true\n');
  mkdirSync(join(folder, 'Procfile.d'));
  const output: string[] = [];
  const reader = { report: (notice: Notice) => void output.push(noticeText(notice)), checkKeys: () => [] };
  const read = (...names: readonly string[]) => {
    const known = { entries: names, specs: names.map((name) => ({ name, entry: name })) };
    return fits(
      { config: null, members: null, procfile: join(folder, 'Procfile'), envRules: 'goreman' },
      known,
      reader,
    );
  };
  expect(await read('web', 'worker')).toBe(false);
  expect(output[0]).toContain('there is no process css (there are web, worker)');
  for (const backup of ['Procfile~', 'Procfile.bak', 'Procfile.dev.orig']) {
    writeFileSync(join(folder, backup), 'css: true\n');
    expect(await read('web', 'worker')).toBe(false);
  }
  writeFileSync(join(folder, 'Procfile.dev'), 'web: true\ncss: true\n');
  expect(await read('web', 'worker')).toBe(true);
  expect(await read('web', 'css')).toBe(true);
});
