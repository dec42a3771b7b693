/** Follows the values of env files through the built program: to `env`, `exec`, the processes, tests and exports. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: env files have this syntax.
import { expect, it } from 'vitest';
import { project, web } from '../supervisor/shell-project.ts';

const shown = '$URL $STAGE $SELF $OWN';

function composeProject() {
  const created = project();
  const { write } = created;
  write('Procfile', web(shown));
  write('clusterctl.yaml', 'envRules: compose\nprocesses: { web: { envFile: web.env } }');
  write('base.env', 'db_host=${NOT_SET:-db.test}\nURL="pg://${db_host:?}/app"\nSTAGE=base\nSELF=at-${PORT:-none}');
  write('local.env', 'STAGE=${STAGE:+after-}$STAGE');
  write('web.env', 'OWN=own-${db_host:-nothing}');
  return { ...created, flags: '-e base.env -e local.env' };
}

it("env, exec and the processes agree under Compose's rules, and a restart names what an edit changes", async () => {
  const { write, succeed, valueAt, flags } = composeProject();
  expect(JSON.parse(await succeed(`clusterctl env ${flags} --json`)).variables).toEqual({
    db_host: 'db.test',
    URL: 'pg://db.test/app',
    STAGE: 'after-base',
    SELF: 'at-none',
  });
  expect(await succeed(`clusterctl check ${flags}`)).toBe('valid procfile detected (web)');

  expect(await succeed(`clusterctl start --detach --base-port auto ${flags}`)).not.toContain('warning');
  const { port } = JSON.parse(await succeed('clusterctl status --json')).processes[0];
  expect(await valueAt(1)).toBe(`pg://db.test/app after-base at-${port} own-db.test`);
  await succeed(`ONCE=1 PORT=${port} clusterctl exec web`);
  expect(await valueAt(2)).toBe(await valueAt(1));
  // Other rules apply to the run's files, and the later -e still wins.
  expect(await succeed(`clusterctl exec --env-rules goreman 'echo $STAGE' 2>/dev/null`)).toBe('after-base');

  write('local.env', 'STAGE=edited');
  expect(await succeed('clusterctl restart')).toBe('clusterctl: variables of web: changed STAGE');
  expect(await valueAt(3)).toContain(' edited ');
  expect(await succeed('clusterctl logs')).toContain('variables of web: changed STAGE');
});

it.each(['systemd', 'upstart', 'supervisord', 'launchd', 'compose', 'kubernetes'])(
  'the export for %s has the same values, and none of the shell',
  async (format) => {
    const { succeed, flags } = composeProject();
    await succeed(
      `NOT_SET=shell db_host=shell clusterctl export ${format} out --app shop --image shop:1 -p 7100 ${flags}`,
    );
    const written = await succeed('cat out/*');
    // A Secret of Kubernetes has its values in base64.
    const text = `${written}${written.match(/(?<=: "?)[\w+/]+=*/g)?.map((word) => Buffer.from(word, 'base64'))}`;
    for (const value of ['pg://db.test/app', 'after-base', 'at-7100', 'own-db.test']) expect(text).toContain(value);
  },
);

it('test hints that -e reaches only the processes, and the advice of the hint passes the files to the command', async () => {
  const { write, succeed, valueAt } = project();
  write('Procfile', web('$A$B'));
  write('a.env', 'A=hunter\nB=1');
  write('b.env', 'B=2');
  const test = 'clusterctl test --fail-on-warnings -e a.env -e b.env --';
  expect((await succeed(`${test} sh -c 'echo "[$A$B]"'`)).split('\n')).toEqual([
    expect.stringMatching(/hint: .*a\.env and b\.env.*-- clusterctl exec CMD/),
    '[]',
  ]);
  expect(await valueAt(1)).toBe('hunter2');
  expect(await succeed(`${test} clusterctl exec sh -c 'echo "[$A$B]"'`)).toBe('[hunter2]');
});

it('an empty reference is a warning outside tests, and a repeated flag is a hint', async () => {
  const { write, succeed } = project();
  write('.env', 'A=${x}');
  write('clusterctl.yaml', 'envRules: docker');
  expect((await succeed('clusterctl env --json=true --json=false 2>&1')).split('\n')).toEqual([
    expect.stringContaining('hint: --json is given several times'),
    expect.stringContaining('clusterctl.yaml:1:11: envRules: expected goreman'),
    expect.stringContaining('.env:1:1: warning: A is empty'),
    'A=',
  ]);
});

it('check refuses what start would refuse, and an export names the variables that it lacks', async () => {
  const { write, succeed } = project();
  write('Procfile', web('$A'));
  write('.env', 'A=$SHELL_HAS/$shell_has');
  expect(await succeed('clusterctl check 2>&1; echo $?')).toMatch(/\.env:1:1: the value of A .*\n2$/);
  const shell = 'SHELL_HAS=1 shell_has=1';
  await succeed(`${shell} clusterctl check`);
  expect(await succeed(`${shell} clusterctl export systemd out 2>&1; echo $?`)).toMatch(
    /SHELL_HAS and shell_has, which the export lacks.*\n2$/,
  );
});

it('the later file of .foreman wins, and env --explain follows the files of the active run', async () => {
  const { write, succeed, valueAt } = project();
  write('Procfile', web('$A'));
  write('.env', 'A=shared');
  write('.env.local', 'A=mine');
  write('.foreman', 'env: .env.local,.env');
  expect(await succeed('clusterctl check 2>&1; echo $?')).toMatch(/\.foreman: .*swap them.*\n2$/);
  write('.foreman', 'env: .env,.env.local');
  expect(await succeed('clusterctl env')).toBe('A=mine');

  await succeed('rm .foreman; clusterctl start --detach --base-port auto -e .env -e .env.local');
  expect(await valueAt(1)).toBe('mine');
  expect((await succeed('clusterctl env --explain')).split('\n')).toEqual([
    '.env:1: A="shared" (not used: .env.local:1 has it)',
    '.env.local:1: A="mine" (used)',
  ]);
});
