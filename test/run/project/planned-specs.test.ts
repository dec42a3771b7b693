import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { noticeText } from '../../../src/base/notices/notice.ts';
import { headlessOptions } from '../../../src/run/headless.ts';
import { defaultOptions, type RunOptions } from '../../../src/run/options.ts';
import { alsoRunning, basePortIn, planAll } from '../../../src/run/project/planned-specs.ts';
import { parseFormation } from '../../../src/supervisor/formation.ts';

describe('the first port', () => {
  it.each([
    ['comes from the environment under the rules of foreman', 'foreman', null, {}, 3000],
    ['comes from an env file before that', 'foreman', null, { PORT: '4000' }, 4000],
    ['is what the options say before both', 'foreman', 6000, { PORT: '4000' }, null],
    ['is no matter of the environment under the rules of goreman', 'goreman', null, {}, null],
  ] as const)('%s', (_, envRules, basePort, added, port) => {
    expect(basePortIn({ envRules, basePort }, added, { PORT: '3000' })).toBe(port);
  });
});

describe('a Procfile in a run for a program', () => {
  /** Returns each process with its command, or what the user is told. */
  function planned(text: string, wanted: Partial<RunOptions>): readonly string[] {
    const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
    const procfile = join(folder, 'Procfile');
    writeFileSync(procfile, text);
    const output: string[] = [];
    const plan = planAll(headlessOptions({ ...wanted, procfile }), {}, (notice) => output.push(noticeText(notice)));
    rmSync(folder, { recursive: true });
    return plan.ok ? plan.value.specs.map(({ name, command }) => `${name}: ${command}`) : output;
  }

  it('gives members and flags to its etcd, and keeps the names of the others', () => {
    expect(planned('db: exec etcd | tee log\nweb: a', { members: 2, etcdFlags: '--debug=true' })).toEqual([
      'db1: exec etcd --debug=true | tee log',
      'db2: exec etcd --debug=true | tee log',
      'web: a',
    ]);
  });

  it('gets an etcd if members are wanted and it has none', () => {
    expect(planned('web: a', { members: 1 })).toEqual(['web: a', 'etcd1: exec etcd']);
  });

  it('keeps the name app if there is an application too', () => {
    const application = { command: 'b', cwd: '/', env: {}, hasPort: true, ready: null };
    expect(planned('app: a', { application })).toEqual(['app: a', 'app-2: b']);
  });

  it.each([
    ['web: a', { tls: true }, 'add members'],
    ['db: etcd --name one', { members: 3 }, 'write `db: etcd`'],
    ['etcd: etcd', { members: 3, formation: { others: 1, counts: new Map([['etcd', 5]]) } }, 'use --members 5'],
  ])('refuses what it cannot obey: %s', (text, wanted, advice) => {
    expect(planned(text, wanted)).toEqual([expect.stringContaining(advice)]);
  });
});

describe('a run with more of its entries', () => {
  it('names them too, or has one instance of each', () => {
    const entries = ['web', 'work', 'db'];
    expect(alsoRunning({ ...defaultOptions, names: ['web'] }, ['db'], entries).names).toEqual(['web', 'db']);
    const formation = parseFormation('web=2,work=0');
    if (!formation.ok) throw new Error(formation.error);
    const more = alsoRunning({ ...defaultOptions, formation: formation.value }, ['work', 'web', 'web.2'], entries);
    expect([more.names, [...(more.formation?.counts ?? [])]]).toEqual([
      [],
      [
        ['web', 2],
        ['work', 1],
      ],
    ]);
  });
});
