/** Real Python and Ruby under `start`, which would keep their lines in a buffer. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { environmentIn } from '../e2e/ui/dashboard-terminal.ts';
import { scratchFolder } from '../support/clusters/clusters.ts';

const bin = join(import.meta.dirname, '../../bin/clusterctl');

/** Each program is killed after its line, as by a restart. */
const procfile = `py: python3 -c "import os; print('line'); os.kill(os.getpid(), 9)"
rb: ruby -e "puts 'line'; Process.kill(9, Process.pid)"
env: printf '%s\\n' "$RUBYOPT" "$RUBYLIB" > variables
`;

function project(variables: Readonly<Record<string, string>> = {}) {
  const cwd = scratchFolder();
  mkdirSync(join(cwd, 'run'), { mode: 0o700 });
  writeFileSync(join(cwd, 'Procfile'), procfile);
  return execa({ cwd, env: { ...environmentIn(cwd), ...variables }, extendEnv: false, reject: false });
}

it.each(['state', 'my state'])('start shows their lines, with a file in "%s" that outlives the run', async (name) => {
  const run = project({ XDG_STATE_HOME: join(scratchFolder(), name), RUBYOPT: '-W0' });
  const { stdout } = await run`${bin} start --set-ports=false`;
  expect(stdout).toMatch(/py \| line/);
  expect(stdout).toMatch(/rb \| line/);
  const later = `{ read -r RUBYOPT; read -r RUBYLIB; } < variables; export RUBYLIB; ruby -e 'p [STDOUT.sync, $VERBOSE]'`;
  expect((await run`sh -c ${later}`).stdout).toBe('[true, nil]');
});

it("start keeps the user's PYTHONUNBUFFERED", async () => {
  const { stdout } = await project({ PYTHONUNBUFFERED: '' })`${bin} start --set-ports=false`;
  expect(stdout).toMatch(/rb \| line/);
  expect(stdout).not.toMatch(/py \| line/);
});

it('export writes neither variable', async () => {
  const run = project();
  await run`${bin} export systemd units`;
  expect((await run`grep -rq python3 units`).exitCode).toBe(0);
  expect((await run`grep -rE ${'PYTHONUNBUFFERED|RUBYOPT=|unbuffered'} units`).stdout).toBe('');
});
