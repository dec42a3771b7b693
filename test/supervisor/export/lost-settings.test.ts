import { expect, it } from 'vitest';
import type { Settings } from '../../../src/supervisor/config/setting-table.ts';
import { emptyConfig, restartPolicy } from '../../../src/supervisor/config/settings.ts';
import { engineNames, exportFormats } from '../../../src/supervisor/export/generate.ts';
import { lostSettings } from '../../../src/supervisor/export/lost-settings.ts';
import { unit } from './unit.ts';

const all = [...exportFormats, ...engineNames];

it.each<[string, string, readonly string[], Partial<Settings>]>([
  ['stop', 'web', all, { stop: './stop' }],
  ['autostart', 'web', all, { autostart: false }],
  ['ready', 'web', exportFormats, { ready: { type: 'port', port: '80' } }],
  ['ready', 'etcd', all, { ready: { type: 'port', port: '80' } }],
  ['env', 'etcd', engineNames, { env: { GOGC: '50' } }],
  ['env', 'etcd', [], { env: { ETCD_LOG_LEVEL: 'warn' } }],
  ['ports', 'etcd', engineNames, { ports: { metrics: null } }],
  ['ports', 'web', [], { ports: { metrics: null } }],
  ['restart.when', 'etcd', ['kubernetes'], { restart: { when: 'no' } }],
  ['restart.factor', 'web', all, { restart: { factor: 3 } }],
  ['restart.initial', 'web', ['upstart', 'supervisord', ...engineNames], { restart: { initialMs: 5 } }],
  ['restart.maxRestarts', 'web', ['supervisord', 'launchd', 'kubernetes'], { restart: { maxRestarts: 3 } }],
  [
    'restart.maxRestarts',
    'web',
    ['supervisord', 'launchd', ...engineNames],
    { restart: { when: 'always', maxRestarts: 3 } },
  ],
])('the setting %s of %s gets a warning from %j', (key, entry, formats, part) => {
  const settings = { ...emptyConfig.defaults, ...part };
  const instances = [{ settings, unit: unit({ entry, command: entry, restart: restartPolicy(settings) }) }];
  const warning = `the exported files leave out the setting ${key} of ${entry}`;
  for (const format of all)
    expect(lostSettings(format, emptyConfig, instances), format).toEqual(formats.includes(format) ? [warning] : []);
});
