/** The search finds planted and published durability bugs, and its scenarios repeat them. */
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import type { Exploration, Finding } from '../../src/chaos/search/result.ts';
import { chaosProject } from '../e2e/chaos/project.ts';
import { flawedStoreFiles, powerLossData, setStoreFiles } from '../support/chaos/set-store.ts';
import { whyNoTap } from '../support/faults/tap.ts';

type Project = ReturnType<typeof chaosProject>;

async function explore({ chaos, read }: Project, time: string, exitCode: number): Promise<Exploration> {
  await chaos(`explore set.yaml --for ${time} --report evidence`, exitCode);
  return JSON.parse(read('evidence/result.json'));
}

/** A search without `only` uses all of its time, so this interrupts it once it has printed all of the lines. */
async function exploreUntil({ folder, read }: Project, lines: readonly RegExp[]): Promise<Exploration> {
  const bin = join(import.meta.dirname, '../../bin/clusterctl');
  const options = { cwd: folder, env: { TMPDIR: folder, NO_COLOR: '1' }, all: true, reject: false } as const;
  const search = execa(options)`${bin} chaos explore set.yaml --for 20m --report evidence`;
  let missing = lines;
  for await (const line of search.iterable({ from: 'all' })) {
    missing = missing.filter((pattern) => !pattern.test(line));
    if (missing.length === 0 && !search.nodeChildProcess.killed) search.kill('SIGINT');
  }
  console.info((await search).all);
  expect(missing).toEqual([]);
  return JSON.parse(read('evidence/result.json'));
}

async function expectRepeatable({ chaos }: Project, found: readonly Finding[] = [], error: string): Promise<void> {
  const finding = found.find((candidate) => JSON.stringify(candidate).includes(error));
  expect(finding, JSON.stringify(found)).toBeDefined();
  const repeat = async (lane: number) => {
    for (let run = 0; run < 5; run++)
      expect(await chaos(`run ${finding?.file} --discard-data --report again-${lane}`, 1)).toContain(error);
  };
  await Promise.all([1, 2].map(repeat));
}

describe.skipIf(whyNoTap !== null)(`the search${whyNoTap ?? ''}`, { timeout: 1_500_000 }, () => {
  it.for([
    ['never-syncs', 'kill --before rename', /undid rename to log/],
    ['overwrites', 'kill --keep first --before write', /db is killed before write \d to log/],
    ['unsynced-id', 'kill --during recovery sync', /lost unsynced writes to node-id/],
    ['skips-failed-write', 'disk --short', /lost elements.*then restart db/],
  ] as const)('finds the flaw %s', async ([way, only, text], context) => {
    const { findings } = await explore(chaosProject(context, flawedStoreFiles(way, [only])), '5m', 1);
    expect(JSON.stringify(findings)).toMatch(text);
  });

  it('passes a store that refuses writes after a disk error until it is restarted', async (context) => {
    const { trials } = await explore(chaosProject(context, flawedStoreFiles('correct', ['disk --fail'])), '1m', 0);
    expect(trials).toContainEqual(
      expect.objectContaining({ faults: 'disk db --fail EIO --for 2s, then restart db', outcome: 'passed' }),
    );
  });

  it('shows google/leveldb#189 as a note, and #578 as a finding', async (context) => {
    const project = chaosProject(context, setStoreFiles('node level-server.mjs'));
    cpSync(join(powerLossData, 'level-server.mjs'), join(project.folder, 'level-server.mjs'));
    writeFileSync(join(project.folder, 'package.json'), '{}');
    await execa('npm', ['install', '--ignore-scripts', 'classic-level@3.0.0'], { cwd: project.folder });
    const { findings, notes } = await exploreUntil(project, [/^note: db /, /✗ .*lost elements.* fills up/]);
    await expectRepeatable(project, notes, 'no meta-nextfile entry');
    await expectRepeatable(project, findings, 'lost elements');
  });

  it('shows dgraph-io/badger#2207', async (context) => {
    const project = chaosProject(context, setStoreFiles('./server'));
    await execa('go', ['build', '-buildvcs=false', '-o', join(project.folder, 'server')], {
      cwd: join(powerLossData, 'badger'),
    });
    const { findings } = await exploreUntil(project, [/✗ db does not start again .* before truncate/]);
    await expectRepeatable(project, findings, 'Create a new file');
  });
});
