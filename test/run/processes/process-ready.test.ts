import { expect, it } from 'vitest';
import { defaultOptions } from '../../../src/run/options.ts';
import { readyCheckOf } from '../../../src/run/processes/process-ready.ts';
import { processSettings } from '../../../src/run/project/process-settings.ts';
import { parseConfig } from '../../../src/supervisor/config/parse.ts';
import { planProcesses } from '../../../src/supervisor/plan.ts';

it('a ready check asks at the PORT that the process gets, also if the supervisor sets none', async () => {
  const entries = [{ name: 'web', command: 'web', index: 0, line: 1 }];
  const planned = planProcesses(entries, { formation: null, only: [], basePort: 5000, setPorts: false });
  const [spec] = planned.ok ? planned.value : [];
  if (spec === undefined) throw new Error('no spec');
  const { config } = parseConfig('clusterctl.yaml', 'processes: { web: { ready: port } }', null);
  const options = { ...defaultOptions, setPorts: false };
  const check = (env: Record<string, string>) =>
    readyCheckOf('web', env, processSettings(spec, config, options), options);
  expect(await check({ PORT: '3000' })).toMatchObject({ ok: true, value: { ready: { type: 'port', port: 3000 } } });
  expect(await check({})).toEqual({
    ok: false,
    error: 'ready: PORT is not set: write a port number, or set port for this process',
  });
});
