import { expect, it } from 'vitest';
import { project } from './supervisor-project.ts';

const { run, command, write } = project();

async function output(line: string): Promise<string> {
  const [stdout, stderr, code] = await command(...line.split(' '));
  expect(code, `${line}: ${stderr}`).toBe(0);
  return stdout;
}

it('heals and empties the cluster of the folder, but only with the password of root', async () => {
  await run('start', '--members', '1').seen(/ready to serve/);
  for (const line of ['put a b', 'user add root:secret', 'auth enable']) await output(`etcdctl ${line}`);
  expect(await command('reset')).toEqual(['', expect.stringContaining('--root-password'), 1]);
  expect(await output('etcdctl --user root:secret get a')).toBe('a\nb\n');
  await output('fault kill etcd1');
  await output('reset --root-password secret');
  expect(await output('etcdctl get a')).toBe('');
});

it('refuses a run without etcd, and the name of a member', async () => {
  write({ Procfile: 'web: echo listening; exec sleep 600\n' });
  await run('start').seen(/listening/);
  expect(await command('reset')).toEqual(['', expect.stringContaining('nothing to reset'), 1]);
  expect(await command('reset', 'etcd1')).toEqual(['', expect.stringContaining('the whole cluster'), 2]);
});
