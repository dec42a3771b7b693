/** What etcdctl makes of answers that a test cluster rarely gives. */

import { describe, expect, it } from 'vitest';
import { Failure } from '../../../../src/cli/etcd-tools/cobra/failure.ts';
import { checkCommandEnd } from '../../../../src/cli/etcd-tools/etcdctl/command-end.ts';
import { LoadReport } from '../../../../src/cli/etcd-tools/etcdctl/load-report.ts';
import { statusText } from '../../../../src/cli/etcd-tools/etcdctl/printers/endpoints.ts';
import { hex16 } from '../../../../src/cli/etcd-tools/etcdctl/printers/text.ts';
import { statusResponse } from '../../../../src/etcd/proto/etcdserverpb-maintenance.ts';
import { defaultRelease } from '../../../../src/etcd/releases.ts';

describe('a load test', () => {
  const report = (tookMs: readonly number[], errors: readonly string[] = []) => {
    const all = new LoadReport();
    for (const ms of tookMs) all.add(ms, null);
    for (const error of errors) all.add(1, error);
    return all;
  };

  it('passes if the cluster keeps up', () => {
    expect(report(Array(150).fill(10)).verdict(150, 1000)).toEqual({
      text: 'PASS: Throughput is 151 writes/s\nPASS: Slowest request took 0.010000s\nPASS: Stddev is 0.000000s\nPASS\n',
      isPassed: true,
    });
  });

  it('says everything that was not good enough', () => {
    expect(report([0, 600], ['no leader', 'no leader']).verdict(150, 1000)).toEqual({
      text: [
        'FAIL: too many errors',
        'FAIL: ERROR(no leader) -> 2',
        'FAIL: Throughput too low: 3 writes/s',
        'Slowest request took too long: 0.600000s',
        'Stddev too high: 0.300000s',
        'FAIL',
        '',
      ].join('\n'),
      isPassed: false,
    });
  });
});

describe('the status of endpoints', () => {
  const style = { release: defaultRelease, isHex: false, isValueOnly: false };
  const status = statusResponse.create({
    header: { clusterId: 1n, memberId: 0xabcn, revision: 0, raftTerm: 2 },
    ...{ version: '3.6.5', storageVersion: '3.6.0', dbSize: 20_480, dbSizeInUse: 16_384, dbSizeQuota: 2_147_483_648 },
    ...{ leader: 0xabcn, raftTerm: 2, raftIndex: 9, raftAppliedIndex: 8, errors: ['NOSPACE', 'CORRUPT'] },
  });

  it('fits a line', () => {
    expect(statusText('simple', [{ endpoint: 'a:1', status }], style)).toBe(
      'a:1, abc, 3.6.5, 3.6.0, 20 kB, 16 kB, 20%, 2.1 GB, true, false, 2, 9, 8, NOSPACE, CORRUPT, , false\n',
    );
  });

  it('has a column as wide as the text that is broken into lines, up to 30', () => {
    const errors = ['memberID:10276657743932975437 alarm:NOSPACE '];
    const rows = statusText('table', [{ endpoint: 'a:1', status: { ...status, errors } }], style).split('\n');
    expect(rows.map((row) => row.split(/[|+]/)[14])).toEqual([
      '-'.repeat(32),
      '             ERRORS             ',
      '-'.repeat(32),
      '  memberID:10276657743932975437 ',
      '                 alarm:NOSPACE  ',
      '-'.repeat(32),
      undefined,
    ]);
  });

  it('is no protobuf message', () => {
    expect(() => statusText('protobuf', [{ endpoint: 'a:1', status }], style)).toThrow(Failure);
  });
});

it.each([
  [0x1fn, '000000000000001f'],
  [-0x1fn, '-00000000000001f'],
  [-(2n ** 63n), '-8000000000000000'],
])('the lease %d is shown as Go shows it', (lease, shown) => {
  expect(hex16(lease)).toBe(shown);
});

it.each([
  [{ type: 'exited', code: 0 }, null],
  [{ type: 'exited', code: 7 }, 'exit status 7'],
  [{ type: 'killed', signal: 'SIGTERM' }, 'signal: terminated'],
  [
    { type: 'missing', reason: 'exec: "x": executable file not found in $PATH' },
    'exec: "x": executable file not found in $PATH',
  ],
] as const)('a command that ended as %j: %s', (end, problem) => {
  expect(checkCommandEnd(end)).toEqual(problem === null ? { ok: true } : { ok: false, error: problem });
});
