/** What the user has written or opened takes effect, or gets a true message. */
import { expect, it, onTestFinished } from 'vitest';
import { project, web } from './shell-project.ts';

it.each([
  ['3000 # for the proxy', /on port 3000/],
  ['three', /\.env:1: warning: PORT is not a number/],
])("by foreman's rules, PORT=%s takes effect or gets a warning", async (value, expected) => {
  const { write, succeed } = project();
  write('Procfile', 'web: true');
  write('.env', `PORT=${value}`);
  expect(await succeed('clusterctl start --tui=false --env-rules foreman')).toMatch(expected);
});

it('a shared env file may pass $CLUSTERCTL_ENDPOINTS on, and passwords take one line each', async () => {
  const { write, succeed, valueAt } = project();
  write('Procfile', web('$URLS'));
  write('.env', 'URLS=$CLUSTERCTL_ENDPOINTS');
  expect(await succeed('clusterctl start -f Procfile --members 1 --detach')).not.toContain('warning');
  expect(await valueAt(1)).toMatch(/^http:/);

  const add = (name: string): string => `clusterctl etcdctl user add ${name} --interactive=false`;
  expect(await succeed(`printf 'a\\nb\\nrest\\n' | { ${add('ann')}; ${add('bob')}; cat; }`)).toMatch(
    /bob created\nrest$/,
  );
});

it('a stop names the detached processes that it ends, and keepDetached spares them, except in a test', async () => {
  const { write, succeed, valueAt } = project();
  const browser = `require('child_process').spawn('sleep', ['1000'], { detached: true, stdio: 'ignore' }).pid`;
  write('web.cjs', `require('fs').appendFileSync('seen', ${browser} + '\\n');`);
  write('Procfile', 'web: node web.cjs');
  const isAlive = async (pid: unknown): Promise<boolean> =>
    /^\s*[^Z\s]/.test(await succeed(`ps -o stat= -p ${pid} || true`));
  await succeed('clusterctl start --detach');
  const first = await valueAt(1);

  await succeed('clusterctl restart web');
  expect(await succeed('clusterctl logs')).toMatch(new RegExp(`ending sleep \\(process ${first}\\).*keepDetached`));
  expect(await isAlive(first)).toBe(false);

  const second = await valueAt(2);
  onTestFinished(() => void process.kill(Number(second)));
  write('clusterctl.yaml', 'defaults: { keepDetached: true }');
  await succeed('clusterctl reload && clusterctl stop');
  await succeed(`clusterctl test 'until [ $(wc -l < seen) = 3 ]; do sleep 0.1; done'`);
  expect([await isAlive(second), await isAlive(await valueAt(3))]).toEqual([true, false]);
});
