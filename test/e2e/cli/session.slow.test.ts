/** The commands for tests in other languages: `session` and `reset`. */
import { existsSync, mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { builtIn, Run } from '../supervisor-harness.ts';

/** Starts clusterctl in a new folder, whose Procfile has no etcd. Its commands find it as $PROGRAM. */
function start(args: readonly string[], input = ''): Run {
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-'));
  mkdirSync(join(cwd, 'run'));
  writeFileSync(join(cwd, 'Procfile'), 'idle: sleep 600\n');
  const installation = builtIn(cwd);
  const run = new Run(installation, { cwd, args, input, env: { PROGRAM: installation.bin } });
  onTestFinished(async () => {
    run.child.kill();
    await run.ended;
    installation.remove();
  });
  return run;
}

function open(...requests: readonly unknown[]) {
  return start(['session'], requests.map((request) => JSON.stringify(request)).join('\n'));
}

async function session(...requests: readonly unknown[]) {
  const run = open(...requests);
  const { code } = await run.ended;
  expect(run.stderr).toBe('');
  await expect.poll(() => run.survivors()).toEqual([]);
  return { code, replies: run.lines.map((line) => JSON.parse(line)) };
}

it('checks a load across a killed leader, follows a moved member, and leaves no data', async () => {
  const { code, replies } = await session(
    { command: 'start', members: null },
    { command: 'load', puts: 50, gets: 50 },
    { command: 'fault', fault: 'kill leader' },
    { command: 'new-leader', within: '30s' },
    { command: 'heal', id: 'f1' },
    { command: 'caught-up', within: 30_000 },
    { command: 'fault', fault: 'replace etcd1 --new-address' },
    { command: 'check' },
  );
  expect(replies.filter(({ ok }) => !ok)).toEqual([]);
  const [started, , killed, leader, , , moved, checked] = replies;
  expect(leader.result.name).not.toBe(killed.result.targets[0]);
  expect(moved.cluster.endpoints[0]).not.toBe(started.cluster.endpoints[0]);
  expect(checked.result).toContainEqual(expect.objectContaining({ name: 'lost writes' }));
  expect(existsSync(leader.result.dataDir)).toBe(false);
  expect(code).toBe(0);
});

it('says what is wrong with each request, goes on, and exits with 1', async () => {
  const cases = [
    ['start', 'a JSON object on one line'],
    [{ command: 'toString' }, 'expected one of start, '],
    [{ command: 'leader' }, 'no cluster yet'],
    [{ command: 'start', member: 1 }, 'did you mean members?'],
    [{ command: 'start', members: 10 }, 'from 1 to 9'],
    [{ command: 'start', tls: 'no' }, 'start.tls: expected true or false'],
    [{ command: 'start', env: { A: 1 } }, 'start.env.A: expected a string'],
    [{ command: 'start', members: 1 }, null],
    [{ command: 'start' }, 'has a cluster already'],
    [{ command: 'leader', within: 'soon' }, 'within: expected milliseconds'],
    [{ command: 'fault', fault: 'kill "leader' }, 'unterminated quote'],
    [{ command: 'heal', id: 'f9' }, 'no fault with the id "f9"'],
  ] as const;
  expect(await session(...cases.map(([request]) => request))).toMatchObject({
    code: 1,
    replies: cases.map(([, error]) =>
      error === null ? { ok: true } : { code: 'bad-request', error: expect.stringContaining(error) },
    ),
  });
});

it('does not let a fault without effect pass, cancels only earlier waits, and summarizes the test', async () => {
  const { replies } = await session(
    { command: 'start', members: 1, links: true, failOnWarnings: false },
    { command: 'endpoints-of', name: 'idle' },
    { command: 'fault', fault: 'partition --isolate idle' },
    { command: 'heal', id: 'f1' },
    { command: 'new-leader', within: '1h' },
    { command: 'cancel', id: 'c1' },
    { command: 'new-leader', within: 50 },
    { command: 'summary' },
    { command: 'last-lines' },
  );
  expect(replies.slice(2)).toMatchObject([
    { ok: true, result: { id: 'f1' } },
    { code: 'inconclusive' },
    { code: 'timed-out', error: expect.stringContaining('cancelled') },
    { result: 'c1' },
    { code: 'timed-out', error: expect.stringContaining('after 50 ms') },
    { result: expect.stringContaining('fault f1 is healed') },
    { result: expect.stringContaining('etcd1 | {') },
  ]);
});

it('leaves no process when it is killed', async () => {
  const run = open(
    { command: 'start', members: 1 },
    { command: 'fault', fault: 'pause etcd1' },
    { command: 'new-leader', within: '5m' },
  );
  await run.seen(/"f1"/);
  run.child.kill('SIGKILL');
  await expect.poll(() => run.survivors()).toEqual([]);
});

it('reset heals and empties a cluster, but only with the password of root', async () => {
  const script = `set -e
    ctl() { "$PROGRAM" etcdctl --endpoints=$CLUSTERCTL_ENDPOINTS --command-timeout=30s "$@"; }
    ctl put a b; ctl user add root:secret; ctl auth enable
    "$PROGRAM" reset || echo "refused: $? $(ctl --user root:secret get a --print-value-only)"
    "$PROGRAM" fault kill etcd1
    "$PROGRAM" reset --root-password secret
    left=$(ctl get a); echo "left: [$left]"`;
  const run = start(['test', '--members', '1', script]);
  expect((await run.ended).code, run.stderr).toBe(0);
  expect(run.lines).toEqual(expect.arrayContaining(['refused: 1 b', 'left: []']));
  expect(run.stderr).toContain('--root-password');
});

it.each([
  ['a run without etcd', ['test', '"$PROGRAM" reset'], 1, 'nothing to reset'],
  ['the name of a member', ['reset', 'etcd1'], 2, 'the whole cluster'],
])('reset refuses %s', async (_, args, code, message) => {
  const run = start(args);
  expect((await run.ended).code).toBe(code);
  expect(run.stderr).toContain(message);
});
