/** Which warnings `test` and `chaos` print, what the warnings advise, and when the commands end at a warning. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { Qualifier } from '../../../src/base/notices/qualifier.ts';
import { builtIn, Run, workplace } from '../supervisor-harness.ts';

const place = workplace();
const bin = builtIn('').bin;
const strict = '--fail-on-warnings';

function write(files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) writeFileSync(join(place.cwd, name), text);
}

const exists = (name: string): boolean => existsSync(join(place.cwd, name));

/** Runs the words of `line`, followed by `more`, and asserts the exit code. `-f -` gets the Procfile. */
async function clusterctl(code: number, line: string, ...more: readonly string[]): Promise<Run> {
  const args = [...line.split(' '), ...more];
  const input = line.includes(' -f -') ? readFileSync(join(place.cwd, 'Procfile'), 'utf8') : '';
  const run = new Run(builtIn(place.installation.folder), { cwd: place.cwd, args, env: { TMPDIR: place.cwd }, input });
  onTestFinished(async () => void (await run.endBy('SIGTERM')));
  expect((await run.ended).code, `${run.stdout}${run.stderr}`).toBe(code);
  return run;
}

/** Returns the codes in the JSON of a search, or of the first scenario. */
function codesIn({ stdout }: Run): readonly string[] {
  type Listed = { readonly qualifiers?: readonly Qualifier[] };
  const result: Listed & { readonly scenarios: readonly Listed[] } = JSON.parse(stdout.toString());
  return (result.qualifiers ?? result.scenarios[0]?.qualifiers ?? []).map(({ code }) => code);
}

beforeEach(() => write({ Procfile: 'web: exec sleep 1000' }));

describe('a process that changes data outside the state folder', () => {
  beforeEach(() => {
    mkdirSync(join(place.cwd, 'kept'));
    write({
      'kept/old': 'row',
      Procfile: 'store: echo changed > kept/rows; exec sleep 1000',
      'clusterctl.yaml': 'processes: { store: { data: kept } }',
      '.overmind.env': 'COLOUR=green',
      's.yaml': 'cluster: { procfile: Procfile }\nsettle: 0s\nsteps: [{ wait: 1ms }]',
    });
  });

  it('does not start under test, although its code and stack are accepted', async () => {
    const { stderr } = await clusterctl(1, 'test --accept-warnings changes-data,stack touch ran');
    expect(stderr).toContain('remove the cause of changes-data,');
    expect([exists('kept/rows'), exists('ran')]).toEqual([false, false]);
  });

  it.each(['run', 'explore'])('does not start under chaos %s, whose result has the blocker', async (command) => {
    const run = await clusterctl(3, `chaos ${command} s.yaml --json`);
    expect(codesIn(run)).toEqual(expect.arrayContaining(['ignored-file', 'changes-data']));
    expect(exists('kept/rows')).toBe(false);
  });

  it('does not start in a search of a piped Procfile, which gets a hint', async () => {
    const run = await clusterctl(3, `chaos explore -f - ${strict} --json`);
    expect(codesIn(run)).toEqual(expect.arrayContaining(['incomplete-scenario', 'changes-data']));
  });
});

it('a test does not start in the state folder of a running start', async () => {
  write({ Procfile: 'web: touch "$CLUSTERCTL_STATE_DIR/rows"; exec sleep 1000' });
  await clusterctl(0, 'start --detach');
  const { stderr } = await clusterctl(1, 'test --state-dir .clusterctl touch ran').finally(() => clusterctl(0, 'stop'));
  expect(stderr).toMatch(/keeps its data in \S+ too: .*remove the cause of other-run,/s);
  expect(exists('ran')).toBe(false);
});

it("a failed start prints the other processes' last lines, and no password", async () => {
  write({
    Procfile: `db: echo wrong version; touch said; exec sleep 1000\nweb: cat config; exit 1`,
    config: "{ password: 'hunter2' }\n",
    'clusterctl.yaml': 'processes: { db: { ready: { exec: test -e said } }, web: { dependsOn: [db], ready: port } }',
  });
  const { stderr } = await clusterctl(1, 'test true');
  expect(stderr).toContain('wrong version');
  expect(stderr).toContain('password:');
  expect(stderr).not.toContain('hunter2');
});

describe('a command within a test', () => {
  it('adds the warnings about its fault to the list, and prints any other warning as a hint', async () => {
    write({ Procfile: 'web: MODE=a exec sleep 1000' });
    // The cause of `bare-share` is an error in a test.
    const faults = [`! ${bin} fault throttle web 0.5 --for 100ms`, `${bin} fault restart web --env MODE=b`];
    const { stderr } = await clusterctl(3, `test ${strict}`, [...faults, `${bin} version --tls`].join(' && '));

    expect(stderr.match(/warning: .{15}/g)).toEqual(['warning: --env MODE has ']);
    expect(stderr).toContain('clusterctl: 0.5 is taken as');
    expect(stderr).toContain('hint: --tls has no effect on version');
    expect(stderr).toMatch(/--accept-warnings partial-fault\n$/);
  });

  it('does not go on if its warning ends the test', async () => {
    // With an unknown format, etcdctl would print an error and connect to nothing.
    const { stderr } = await clusterctl(1, 'test', `trap '' TERM; ${bin} etcdctl get a -w unknown 2> printed`);
    expect(stderr).toContain('remove the cause of default-endpoint,');
    expect(readFileSync(join(place.cwd, 'printed'), 'utf8')).not.toContain('unknown');
  });
});

it('an unused flag is a warning outside a test, and an error in a test, where an unused setting is a hint', async () => {
  write({ '.goreman': 'args: [a]', 's.yaml': 'cluster: { procfile: Procfile }\nsettle: 0s\nsteps: [{ wait: 1ms }]' });
  expect((await clusterctl(0, 'check --tls')).stderr.match(/warning: /g)).toHaveLength(2);
  expect((await clusterctl(2, 'test --tui touch ran')).stderr).toContain('--tui has no effect on test: remove it');
  expect(exists('ran')).toBe(false);
  await clusterctl(2, 'chaos run s.yaml --tls');
  expect((await clusterctl(0, 'test true')).stderr).toMatch(/^clusterctl: .goreman:1:1: hint: /); // ignored-flag
});

it('a report that cannot be written is the hint incomplete-evidence, and an empty data folder a warning', async () => {
  write({
    'clusterctl.yaml': 'processes: { web: { data: $CLUSTERCTL_STATE_DIR/web } }',
    's.yaml': 'cluster: { procfile: Procfile }\nsettle: 0s\nsteps: [{ wait: 1ms }]',
  });
  mkdirSync(join(place.cwd, 'junit.xml'));
  const run = await clusterctl(0, 'chaos run s.yaml --junit junit.xml --json');
  expect(run.stderr).toContain('hint: cannot write the JUnit report');
  expect(codesIn(run)).toEqual(['unused-folder']);
});

it('--members beside a Procfile names -f, in test and in start', async () => {
  const hint = /hint: --members starts only a cluster, so Procfile is not used: add -f Procfile/g;
  expect((await clusterctl(0, `test ${strict} --members 1 true`)).stderr.match(hint)).toHaveLength(1);
  expect((await clusterctl(0, 'test --members 1 -f Procfile true')).stderr).not.toContain('-f Procfile');
  // The snapshot is missing, so nothing starts.
  expect((await clusterctl(1, 'start --members 1 --snapshot none --detach')).stderr.match(hint)).toHaveLength(1);
});

describe('a search', () => {
  const web = (before: string) => ({
    Procfile: `web: ${before} node -e "require('http').createServer((_, r) => r.end()).listen(process.env.PORT, '127.0.0.1')"`,
    'clusterctl.yaml': 'processes: { web: { ready: { http: / } } }',
    's.yaml': `cluster: { procfile: Procfile }
load: false
settle: 0s
probes: { up: { http: "http://127.0.0.1:$CLUSTERCTL_PORT_WEB/", outage: 1m } }
explore: { only: [restart web] }
steps: [{ run: "false" }]`,
  });

  it('says in a hint, which failOnWarnings lets pass, that the search ignores the steps', async () => {
    write(web(''));
    const run = await clusterctl(
      3,
      `chaos explore s.yaml --for 1ms --jobs 1 ${strict} --accept-warnings out-of-reach --json`,
    );
    expect(run.stderr).toContain('hint: the steps of s.yaml are ignored');
    // Only the time is lacking.
    expect(JSON.parse(run.stdout.toString()).summary).not.toContain('failOnWarnings');
    expect(codesIn(run)).toEqual(expect.arrayContaining(['ignored-steps', 'out-of-reach']));
  });
});
