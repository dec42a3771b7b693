import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execaSync } from 'execa';
import { beforeEach, describe, expect, it } from 'vitest';
import { type Run, workplace } from '../supervisor-harness.ts';

const place = workplace();
let cwd: string;
beforeEach(() => {
  cwd = place.cwd;
});

function clusterctl(...args: string[]): Run {
  return place.run(args);
}

async function linesOf(...args: string[]): Promise<string[]> {
  const run = clusterctl(...args);
  expect(await run.ended).toEqual({ code: 0, signal: null });
  return run.lines;
}

describe('clusterctl logs', () => {
  it('prints what was said, while the run lasts and after', async () => {
    writeFileSync(join(cwd, 'Procfile'), 'a: echo one; exec sleep 60\nb: sleep 0.2; echo two >&2; exec sleep 60\n');
    const supervisor = clusterctl('start');
    await supervisor.seen(/two/);
    const during = ['a | Starting a on port 5000', 'b | Starting b on port 5100', 'a | one', 'b | two'];
    expect(await linesOf('logs')).toEqual(during);
    await supervisor.endBy('SIGINT');
    expect((await linesOf('logs')).slice(0, 4)).toEqual(during);
    expect(await linesOf('logs', 'b', '-n', '2')).toEqual(['b | two', 'b | terminated by SIGINT']);
    expect(await linesOf('logs', '--grep', '^t[wx]o$')).toEqual(['b | two']);
    expect(await linesOf('logs', '--since', '1ns')).toEqual([]);
    expect((await linesOf('logs', '--since', '1h')).length).toBe(6);
  });

  it('prints JSON for programs', async () => {
    writeFileSync(join(cwd, 'Procfile'), `a: printf 'one\\n\\377\\n'; echo two >&2\n`);
    await clusterctl('start').ended;
    const records = (await linesOf('logs', '--output', 'ndjson')).map((line) => JSON.parse(line));
    const byName = { time: expect.stringMatching(/^\d{4}-.*Z$/), process: 'a' };
    expect(records).toHaveLength(5);
    expect(records).toEqual(
      expect.arrayContaining([
        { ...byName, event: 'note', text: 'Starting a on port 5000' },
        { ...byName, stream: 'stdout', line: 'one' },
        { ...byName, stream: 'stdout', line: '\ufffd', base64: '/w==' },
        { ...byName, stream: 'stderr', line: 'two' },
        { ...byName, event: 'note', text: 'exited with code 0' },
      ]),
    );
  });

  it('follows', async () => {
    writeFileSync(join(cwd, 'Procfile'), 'a: echo first; read x < fifo; echo second; exec sleep 60\n');
    execaSync('mkfifo', [join(cwd, 'fifo')]);
    const supervisor = clusterctl('start');
    await supervisor.seen(/first/);
    const follower = clusterctl('logs', '-f', '-n', '1');
    await follower.seen(/first/);
    writeFileSync(join(cwd, 'fifo'), 'go\n');
    await follower.seen(/second/);
    expect(follower.lines).toEqual(['a | first', 'a | second']);
  });

  it('follows processes that a reload adds', async () => {
    writeFileSync(join(cwd, 'Procfile'), 'a: echo first; exec sleep 60\n');
    const supervisor = clusterctl('start');
    await supervisor.seen(/first/);
    const follower = clusterctl('logs', '-f');
    await follower.seen(/first/);
    writeFileSync(join(cwd, 'Procfile'), 'a: echo first; exec sleep 60\nb: echo second; exec sleep 60\n');
    await linesOf('run', 'reload');
    await follower.seen(/b \| second/);
  });

  it('prints what all instances of an entry have said', async () => {
    writeFileSync(join(cwd, 'Procfile'), 'web: echo $PS\nwebsite: echo $PS\n');
    await clusterctl('start', '-m', 'web=2,website=1').ended;
    expect((await linesOf('logs', 'web', '--grep', '^web')).sort()).toEqual(['web.1 | web.1', 'web.2 | web.2']);
    expect(await linesOf('logs', 'web.2', '--grep', '^web')).toEqual(['web.2 | web.2']);
  });

  it('prints what the instances of an entry say that had none in an earlier run', async () => {
    writeFileSync(join(cwd, 'Procfile'), 'web: echo "said one"\nweb2: echo "said two"\n');
    await clusterctl('start').ended;
    const output = async () => (await linesOf('logs', 'web', '--grep', '^said')).sort();
    expect(await output()).toEqual(['web | said one']);
    writeFileSync(join(cwd, 'Procfile'), 'web: echo "said $PS"; exec sleep 60\nweb2: echo "said two"; exec sleep 60\n');
    const supervisor = clusterctl('start', '-m', 'web=2,web2=1');
    for (const text of [/said web.1/, /said web.2/, /said two/]) await supervisor.seen(text);
    const now = ['web.1 | said web.1', 'web.2 | said web.2'];
    expect(await output()).toEqual(now);
    await supervisor.endBy('SIGINT');
    expect(await output()).toEqual(['web | said one', ...now]);
  });

  it('takes numbered processes for instances if none has the name itself', async () => {
    writeFileSync(join(cwd, 'Procfile'), 'db1: echo one; exec sleep 60\ndb2: echo two; exec sleep 60\n');
    const supervisor = clusterctl('start');
    for (const text of [/one/, /two/]) await supervisor.seen(text);
    expect((await linesOf('logs', 'db', '--grep', '^(one|two)$')).sort()).toEqual(['db1 | one', 'db2 | two']);
    await supervisor.endBy('SIGINT');
  });

  it('prints what the last run has said, whether it was a Procfile or a generated cluster', async () => {
    writeFileSync(join(cwd, 'Procfile'), 'a: echo one\n');
    await clusterctl('start').ended;
    await clusterctl('start', '--members', '1').ended;
    expect(await linesOf('logs', 'etcd1', '--grep', 'member')).toEqual(['etcd1 | member']);
    await clusterctl('start').ended;
    expect(await linesOf('logs', '--grep', 'one')).toEqual(['a | one', 'a | one']);
  });

  it('says what it does not have', async () => {
    writeFileSync(join(cwd, 'Procfile'), 'a: true\n');
    const none = clusterctl('logs');
    expect((await none.ended).code).toBe(1);
    expect(none.stderr).toContain('clusterctl: no log history here');
    await clusterctl('start').ended;
    const unknown = clusterctl('logs', 'x');
    expect((await unknown.ended).code).toBe(1);
    expect(unknown.stderr).toBe('clusterctl: no log history of x (available: a)\n');
  });

  it('keeps two runs of one Procfile apart, and a writer that is gone stops nobody', async () => {
    writeFileSync(join(cwd, 'Procfile'), 'a: echo "from $RUN"; exec sleep 60\n');
    const first = place.run(['start'], { RUN: 'one' });
    await first.seen(/from one/);
    const second = place.run(['start', '--control=false'], { RUN: 'two' });
    await second.seen(/from two/);
    expect(second.stderr).toMatch(/warning: no log history: process \d+ already writes the history of this Procfile/);
    expect(await linesOf('logs', '--grep', 'from')).toEqual(['a | from one']);
    await second.endBy('SIGINT');
    await first.endBy('SIGKILL');
    const third = place.run(['start', '--set-ports=false'], { RUN: 'three' });
    await third.seen(/from three/);
    expect(third.stderr).toBe('');
    expect(await linesOf('logs', '--grep', 'from')).toEqual(['a | from one', 'a | from three']);
  });

  it('keeps as much as it is told', async () => {
    writeFileSync(join(cwd, 'Procfile'), 'a: i=0; while [ $i -lt 120 ]; do printf "%08000d\\n" $i; i=$((i+1)); done\n');
    await clusterctl('start', '--history-size', '64k', '--history-files', '3').ended;
    const kept = await linesOf('logs', '--grep', '0');
    expect(kept.length).toBeGreaterThan(8);
    expect(kept.length).toBeLessThan(50);
    const wrong = clusterctl('start', '--history-size', '1');
    expect((await wrong.ended).code).toBe(2);
    expect(wrong.stderr).toContain('expected a size from 64K to 1G such as 16M');
  });

  it('has nothing of a run without history', async () => {
    writeFileSync(join(cwd, 'Procfile'), 'a: true\n');
    await clusterctl('start', '--history=false').ended;
    expect((await clusterctl('logs').ended).code).toBe(1);
  });

  it('are kept in no folder that another user could have prepared', async () => {
    writeFileSync(join(cwd, 'Procfile'), 'a: echo one\n');
    const shared = join(cwd, 'tmp');
    const prepared = join(shared, `clusterctl-${process.getuid?.() ?? 0}`);
    mkdirSync(prepared, { recursive: true, mode: 0o777 });
    const run = place.run(['start', '--control=false'], { XDG_RUNTIME_DIR: '', XDG_STATE_HOME: '', TMPDIR: shared });
    expect((await run.ended).code).toBe(0);
    expect(run.stderr).toContain(`no log history: ${prepared} is not a private folder of this user`);
    expect([readdirSync(shared), readdirSync(prepared)]).toEqual([[`clusterctl-${process.getuid?.() ?? 0}`], []]);
  });
});
