import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { readIfThere } from '../../../src/supervisor/small-files.ts';
import { recordingWorker } from '../../support/chaos/drawn-scripts.ts';
import { setsid } from '../../support/machine/processes.ts';
import { until } from '../../support/until.ts';
import { endlessGrace, startHarness } from './start-harness.ts';

const { place, clusterctl, runIn, procfile, startCase } = startHarness();

describe('clusterctl start', () => {
  it('runs all entries, and ends when they have ended', async () => {
    const run = startCase('01-simple');
    expect(await run.ended).toEqual({ code: 0, signal: null });
    // Only the lines of one process have an order.
    expect(run.lines.toSorted((x, y) => x.charCodeAt(0) - y.charCodeAt(0))).toEqual([
      'a | Starting a on port 5000',
      'a | hello from a',
      'a | exited with code 0',
      'bb | Starting bb on port 5100',
      'bb | hello from bb',
      'bb | exited with code 0',
    ]);
    expect(run.stdout.toString()).toMatch(/^\d\d:\d\d:\d\d {2}a \| Starting a on port 5000\n/);
  });

  it('tears no line of a flood', { tags: 'slow' }, async () => {
    procfile(
      `${[0, 1, 2].map((at) => `p${at}: seq -f 'line %.0f of p${at} abcdefghijklmnopqrstuvwxyz' 1 20000`).join('\n')}\n`,
    );
    const run = clusterctl('start', '-logtime=false');
    await run.ended;
    for (const at of [0, 1, 2]) {
      const lines = run.lines.filter((line) => line.startsWith(`p${at} | line`));
      expect(lines.length).toBe(20_000);
      lines.forEach((line, index) => {
        if (line !== `p${at} | line ${index + 1} of p${at} abcdefghijklmnopqrstuvwxyz`)
          throw new Error(`torn: ${line}`);
      });
    }
  });

  it('ends all at once on Ctrl-C, with code 0', async () => {
    const run = startCase('21-term', ...endlessGrace);
    await run.seen(/up/);
    const { code } = await run.endBy('SIGINT');
    expect(code).toBe(0);
    expect(run.lines).toEqual(
      expect.arrayContaining(['a | got int', 'a | exited with code 0', 'b | terminated by SIGINT']),
    );
  });

  it('kills what ignores the signals when the grace period is over', { tags: 'slow' }, async () => {
    const run = startCase('10-stubborn', '--grace', '1s');
    await run.seen(/(?:\| ready\n[\s\S]*){3}/);
    const { code, tookMs } = await run.endBy('SIGINT');
    expect(code).toBe(0);
    expect(tookMs).toBeGreaterThan(950);
    expect(run.stdout.toString()).toContain('still running after 1 s');
    expect(run.lines.filter((line) => line.endsWith('terminated by SIGKILL')).length).toBe(3);
  });

  it('stops a program before the reader of its output and before its script', async () => {
    writeFileSync(join(place.cwd, 'worker.pl'), recordingWorker);
    writeFileSync(join(place.cwd, 'a.sh'), `trap 'echo cleaned >> a.events' EXIT; perl worker.pl a | cat`);
    procfile('a: bash a.sh\n');
    const events = () => readIfThere(join(place.cwd, 'a.events'));
    const run = clusterctl('start', ...endlessGrace);
    await until(() => events() === 'up\n');
    await run.endBy('SIGTERM');
    expect(events()).toBe('up\nsignal\nsaved\ncleaned\n');
  });

  it('leaves nothing when it is killed itself', async () => {
    const stray = `${setsid} node -e 'console.log("up"); setInterval(Date, 1e3)'`;
    procfile(`a: ${stray} & sleep 972\nb: (sleep 973 & sleep 974) & echo up; exec sleep 975\n`);
    const run = clusterctl('start');
    await run.seen(/(?:\| up\n[\s\S]*){2}/);
    run.child.kill('SIGKILL');
    await run.ended; // the pipes close when the last process that holds them has ended
    await expect.poll(() => run.survivors()).toEqual([]);
  });

  it('lets the others live when one fails, and says so', async () => {
    procfile('ok: exec sleep 30\nbad: exit 3\n');
    const run = clusterctl('start');
    await run.seen(/bad \| exited with code 3/);
    expect((await run.endBy('SIGINT')).code).toBe(0);
    expect(run.lines).toContain('ok | terminated by SIGINT');
  });

  it('leaves variables to the shell', { tags: 'slow' }, async () => {
    procfile(`x: echo 1:$FOO 2:\${FOO} 4:'$FOO' 5:\\$FOO 6:$FOOBAR 7:"$FOO" 8:$PORT\n`);
    const run = runIn({ FOO: 'foo' }, 'start', '-b', '7000');
    await run.ended;
    expect(run.lines).toContain('x | 1:foo 2:foo 4:$FOO 5:$FOO 6: 7:foo 8:7000');
  });

  it('prints events and lines as NDJSON', async () => {
    procfile('a: echo out; echo err >&2; exit 3\n');
    const run = clusterctl('start', '--output', 'ndjson');
    await run.ended;
    const records = run.lines.map((line) => JSON.parse(line));
    const pid = expect.any(Number);
    expect(records[0]).toMatchObject({ process: 'a', event: 'starting', text: 'Starting a on port 5000' });
    expect(records).toContainEqual(expect.objectContaining({ process: 'a', pid, stream: 'stdout', line: 'out' }));
    expect(records).toContainEqual(expect.objectContaining({ process: 'a', pid, stream: 'stderr', line: 'err' }));
    expect(records.at(-1)).toMatchObject({ event: 'exited', code: 3, signal: null });
  });

  it('says which name it does not know', async () => {
    const run = startCase('01-simple', 'nosuch');
    expect((await run.ended).code).toBe(1);
    expect(run.stderr).toBe('clusterctl: unknown proc: nosuch (entries: a, bb)\n');
  });
});
