/** `clusterctl mcp`, through the client of the protocol's SDK. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Client } from '@modelcontextprotocol/client';
import { StdioClientTransport } from '@modelcontextprotocol/client/stdio';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { isAlive } from '../../../src/supervisor/process/alive.ts';

const program = fileURLToPath(new URL('../../../bin/clusterctl', import.meta.url));
const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-mcp-'));
/** Clients pass on few variables. TMPDIR only keeps the files of scenarios in the test's folder. */
const ofServer = { PATH: process.env['PATH'] ?? '', HOME: cwd, TMPDIR: cwd };
const env = { ...ofServer, XDG_RUNTIME_DIR: cwd, XDG_STATE_HOME: cwd };
const ofRun = ['-f', 'Procfile.agent'];

const files = {
  'Procfile.agent': [
    'etcd: etcd',
    String.raw`talker: printf 'one\n\033[31mtwo\033[m\b\nthree\n'; exec sleep 1000`,
    String.raw`flood: node -e "console.log(('x'.repeat(999) + '\n').repeat(200) + 'the end')"; exec sleep 1000`,
    `emoji: node -e "for (const end of ['a', 'bb']) console.log('🚀'.repeat(30000) + end)"; exec sleep 1000`,
  ].join('\n'),
  'Procfile.idle': 'idle: echo $$ > pid.new; mv pid.new pid; exec sleep 1000',
  'short.yaml': 'cluster: { procfile: Procfile.idle }\nsteps:\n  - { fault: pause idle, for: 100ms }\n',
  'long.yaml': 'cluster: { procfile: Procfile.idle }\nsteps:\n  - { fault: pause idle, for: 1000s }\n',
  'search.yaml': 'cluster: { members: 3 }\nload: { puts: 10/s }\n',
  'wrong.yaml': 'steps:\n  - { fault: kil leader }\n',
};

beforeAll(async () => {
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  await execa(program, ['start', '--detach', '-m', 'all=1,etcd=3', '--set-ports=false', ...ofRun], { cwd, env });
});
afterAll(async () => {
  await execa(program, ['stop', ...ofRun], { cwd, env });
  rmSync(cwd, { recursive: true, force: true });
});

async function connect(...flags: string[]) {
  const client = new Client({ name: 'test', version: '1' });
  await client.connect(
    new StdioClientTransport({ command: program, args: ['mcp', ...ofRun, ...flags], cwd, env: ofServer }),
  );
  onTestFinished(() => client.close());
  const call = async (name: string, input: Record<string, unknown>, options?: Parameters<Client['callTool']>[1]) => {
    const { content, isError } = await client.callTool({ name, arguments: input }, options);
    const text = content.map((part) => (part.type === 'text' ? part.text : '')).join('');
    return isError === true ? `error: ${text}` : text;
  };
  return { client, call };
}

it('lets an agent break the cluster, watch it, and heal it', async () => {
  const { call } = await connect();
  await call('wait', { for: 'leader' });
  const [, leader = ''] = /^(\S+) +leader /m.exec(await call('status', { cluster: true })) ?? [];
  expect(await call('fault', { words: ['pause', 'leader'] })).toContain(leader);
  expect(await call('status', {})).toMatch(new RegExp(`^${leader} +paused`, 'm'));
  expect(await call('wait', { for: 'new-leader' })).toBe('[done, without output]');
  expect(await call('heal', {})).not.toContain('error');
  expect(await call('status', {})).not.toContain('paused');
  expect(await call('timeline', {})).toContain(`${leader} is paused`);
});

it('restarts a process', async () => {
  const { call } = await connect();
  const pid = async () => /^etcd1 +\S+ +\S+ +(\d+)/m.exec(await call('status', {}))?.[1];
  const before = await pid();
  await call('restart', { names: ['etcd1'] });
  await call('wait', { names: ['etcd1'] });
  expect([before, undefined]).not.toContain(await pid());
});

it('returns logs that are searched, bounded and free of control characters', async () => {
  const { call } = await connect();
  await expect.poll(() => call('logs', { names: ['talker'], grep: 'two' })).toMatch(/^[^\n]* \| two\\x08$/);
  await expect.poll(() => call('logs', { names: ['talker'], lines: 1 })).toMatch(/^[^\n]* \| three$/);
  await expect.poll(() => call('logs', { names: ['flood'], lines: 1 })).toContain('the end');
  const flood = await call('logs', { names: ['flood'], lines: 1_000 });
  expect(flood).toMatch(/^\[\d+ characters before this are left out\]\n.*the end$/s);
  expect(flood.length).toBeLessThan(50_100);
  expect(await call('logs', { lines: 1_001 })).toMatch(/^error: .*lines/);
  expect(await call('logs', { search: 'two' })).toMatch(/^error: .*search/);
});

it('cuts a long answer between characters', async () => {
  const { call } = await connect();
  for (const grep of ['a$', 'bb$'])
    await expect.poll(() => call('logs', { names: ['emoji'], grep })).toMatch(/left out\]\n🚀+[ab]+$/u);
});

it('reloads, scales and stops', async () => {
  const other = ['-f', 'Procfile.other'];
  writeFileSync(join(cwd, 'Procfile.other'), 'one: sleep 1000\n');
  const run = execa(program, ['start', ...other], { cwd, env, reject: false });
  onTestFinished(async () => {
    run.kill();
    await run;
  });
  const { call } = await connect(...other);
  await call('wait', {});
  writeFileSync(join(cwd, 'Procfile.other'), 'one: sleep 1000\ntwo: sleep 1000\n');
  await call('reload', {});
  await call('scale', { counts: { two: 2 } });
  await call('stop', { names: ['one'] });
  expect(await call('stop', { names: [] })).toMatch(/^error/);
  expect(await call('status', {})).toMatch(/^one +stopped.*^two\.2 +running/ms);
  await call('stop', { names: ['two'] });
  writeFileSync(join(cwd, 'Procfile.other'), 'one: echo broken; exit 3\ntwo: sleep 1000\n');
  expect(await call('restart', { names: ['one'] })).toMatch(/^error.*one exited with code 3\n {2}broken/s);
  await call('stop', {});
  expect((await run).exitCode).toBe(0);
});

it('never takes the words of an agent for flags of its own', async () => {
  const { call } = await connect();
  expect(await call('logs', { names: ['--follow'] })).toContain('no log history of --follow');
  expect(await call('restart', { names: ['-f', 'Procfile.idle'] })).toContain('unknown proc: -f');
  expect(await call('fault', { words: ['kill', 'idle', '-f', 'Procfile.idle'] })).toContain('exit code 2');
});

it('offers nothing that changes anything with --read-only', async () => {
  const { client, call } = await connect('--read-only');
  const { tools } = await client.listTools();
  expect(tools.map(({ name }) => name)).toEqual(['status', 'logs', 'timeline', 'wait']);
  await expect(call('fault', { words: ['kill', 'talker'] })).rejects.toThrow('not found');
});

it('runs a scenario with progress, and reports one that has mistakes', async () => {
  const { call } = await connect();
  const progress: unknown[] = [];
  const onprogress = ({ message }: { message?: string | undefined }) => progress.push(message);
  expect(await call('run_scenario', { file: 'short.yaml', seed: 7 }, { onprogress })).toMatch(/seed 7\n.*\npassed$/s);
  expect(progress).toContain('short.yaml with seed 7');
  expect(await call('run_scenario', { file: 'wrong.yaml' })).toMatch(/^error: .*wrong.yaml:2.*exit code 2/s);
});

it('lists the trials of a search', async () => {
  const { call } = await connect();
  expect(await call('explore', { file: 'search.yaml', plan: true })).toMatch(/^(?!error).*kill leader/s);
});

it.each(['cancels', 'leaves'])('stops the processes of a scenario when the agent %s', async (what) => {
  const { client, call } = await connect();
  const file = join(cwd, 'pid');
  rmSync(file, { force: true });
  const cancel = new AbortController();
  const ended = expect(call('run_scenario', { file: 'long.yaml' }, { signal: cancel.signal })).rejects.toThrow();
  await expect.poll(() => existsSync(file)).toBe(true);
  const pid = Number(readFileSync(file, 'utf8'));
  if (what === 'cancels') cancel.abort();
  else await client.close();
  await ended;
  await expect.poll(() => isAlive(pid)).toBe(false);
});
