/** `clusterctl exec` beside a run that was started with its own files and variables. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { askSupervisor } from '../../../src/supervisor/control/client.ts';
import { workplace } from '../supervisor-harness.ts';

const place = workplace();

async function exec(args: readonly string[], env = {}): Promise<string> {
  const command = place.run(
    ['exec', ...args, 'echo "$FILE,$SETTING,$INHERITED,$TMUX,$(basename $CLUSTERCTL_STATE_DIR)"'],
    env,
  );
  await command.ended;
  return `${command.stdout}${command.stderr}`.trim();
}

it('uses the files and the inherited variables of the run, which are not served over TCP', async () => {
  const token = 'a'.repeat(64);
  const files = {
    'Procfile.dev': 'web: sleep 100',
    '.env': 'FILE=default\nINHERITED=default',
    'run.env': 'FILE=run',
    'run.yaml': 'defaults: { env: { SETTING: run } }',
    token,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(place.cwd, name), text, { mode: 0o600 });
  const flags =
    '-f Procfile.dev -e run.env --config run.yaml --state-dir data --control-tcp 0 --control-token-file token';
  const started = place.run(['start', ...flags.split(' ')], { INHERITED: 'run', TMUX: 'other terminal' });
  await started.seen(/Starting web/);
  expect(await exec([])).toBe('run,run,run,,data');
  expect(await exec([], { INHERITED: 'own', SETTING: 'own' })).toBe('run,own,own,,data');
  expect(await exec(['-e', '.env'])).toBe('default,run,default,,data');
  const port = Number(/--control-tcp 127.0.0.1:(\d+)/.exec(started.stderr)?.[1]);
  expect(await askSupervisor({ host: '127.0.0.1', port, token }, { command: 'environment' })).toEqual({
    ok: false,
    error: 'environment is available only on the control socket',
  });
});
