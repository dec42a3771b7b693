/** Crosses each code of a warning with each entry point where the warning can occur. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import {
  endsTest,
  lenientPolicy,
  type Qualifier,
  type QualifierCode,
  qualifier,
  qualifierCodes,
  qualifierLine,
  rowOf,
  type WarningPolicy,
} from '../../src/base/notices/qualifier.ts';
import { junitXml } from '../../src/chaos/evidence/junit.ts';
import { qualified } from '../../src/chaos/runner/judge.ts';
import { explorationMarkdown } from '../../src/chaos/search/report.ts';
import { trialQualifier } from '../../src/chaos/search/trial-qualifiers.ts';
import { TestWarnings } from '../../src/cli/testing/test-warnings.ts';
import { Warnings } from '../../src/library/warnings.ts';
import { plainDraw, simulateRun, simulateSearch } from './verdict/simulated-search.ts';

/** A session is the library. `trial` is a warning about the steps that a search has generated. */
type EntryPoint = 'scenario' | 'search' | 'trial' | 'test' | 'library';

const everywhere = ['scenario', 'search', 'test', 'library'] as const;

const table: Partial<Record<QualifierCode, readonly EntryPoint[]>> = {
  'health-only': everywhere,
  'missing-member': everywhere,
  'no-control': everywhere,
  'no-tracer': everywhere,
  'relay-error': everywhere,
  'out-of-reach': ['search'],
  'empty-check': ['scenario', 'trial'],
  'unmatched-pattern': ['scenario', 'search'],
  'ambiguous-response': ['scenario', 'search'],
  'partial-fault': everywhere,
  crash: ['test', 'library'],
  'no-effect': ['scenario', 'trial', 'test', 'library'],
  'idle-cut': ['scenario', 'trial', 'library'],
  'missed-overlap': ['scenario', 'trial'],
  'reused-election': ['scenario', 'trial', 'test', 'library'],
  'passed-after-fault': ['scenario', 'trial', 'library'],
  'no-successor': ['scenario', 'search'],
  'fault-already-over': ['library'],
  'member-returned': ['scenario'],
  'unchecked-cluster': ['scenario', 'trial', 'library'],
};

const run = await simulateRun(plainDraw, [{ wait: '1s' }]);
const search = await simulateSearch({ ...plainDraw, explore: 'only: [restart db]', hasSweep: false, forMs: 60_000 });

/** Each returns whether a passing test still passes with this warning, and what the user is shown. */
const entryPoints: Record<EntryPoint, (item: Qualifier, policy: WarningPolicy) => readonly [boolean, string]> = {
  scenario(item, policy) {
    const result = qualified(run, [item], policy);
    return [result.outcome === 'passed', junitXml([result])];
  },
  search(item, policy) {
    const verdict = search.verdictWith([trialQualifier(item, 'trial.yaml') ?? []].flat(), policy);
    const start = {
      version: 1,
      name: '',
      project: '',
      command: '',
      folder: '',
      flags: [],
      seed: 1,
      learned: '',
    } as const;
    return [verdict.outcome === 'passed', explorationMarkdown({ ...start, ...verdict })];
  },
  trial: (item, policy) => entryPoints.search(item, policy),
  test(item, policy) {
    const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    const warnings = new TestWarnings(policy);
    warnings.report(item);
    expect(warnings.exitCodeOf(7)).toBe(7);
    return [warnings.exitCodeOf(0) === 0, write.mock.calls.join()];
  },
  library(item, policy) {
    const shown: string[] = [];
    const warnings = new Warnings(policy, (one) => shown.push(qualifierLine(one)));
    // The second test of a shared cluster has the same warning.
    const [first, second] = [1, 2].map(() => {
      warnings.add([item]);
      return warnings.endTest() === null;
    });
    expect(second).toBe(first);
    return [first === true, shown.join()];
  },
};

afterEach(() => vi.restoreAllMocks());

const warningCodes = qualifierCodes.filter((code) => rowOf(code).level === 'warning');

it('has a row for each code of a warning', () => {
  expect(Object.keys(table).toSorted()).toEqual(warningCodes.toSorted());
});

it.each(warningCodes.flatMap((code) => (table[code] ?? []).map((entry) => [code, entry] as const)))(
  '%s in a %s is always shown, and prevents a pass unless it is accepted',
  (code, entry) => {
    const policies = [
      lenientPolicy,
      { failOnWarnings: true, acceptWarnings: [] },
      { failOnWarnings: true, acceptWarnings: [code] },
    ];
    const results = policies.map((policy) => entryPoints[entry](qualifier(code, 'a doubt'), policy));
    expect(results.map(([passes]) => passes)).toEqual([code !== 'crash', entry === 'trial', true]);
    for (const [, shown] of results) expect(shown).toContain('a doubt');
  },
);

it.each(
  qualifierCodes
    .filter((code) => endsTest({ code }))
    .flatMap((code) => everywhere.map((entry) => [code, entry] as const)),
)('%s in a %s prevents a pass, although its code is accepted', (code, entry) => {
  const policy = { failOnWarnings: false, acceptWarnings: [code, 'stack'] } as const;
  expect(entryPoints[entry](qualifier(code, 'a harm'), policy)).toEqual([false, expect.stringContaining('a harm')]);
});

it('a search leaves out what has its place in the file of a trial', () => {
  const places = ['trial.yaml', 'trial.yaml:3', 'Procfile:1'];
  const kept = places.map((place) => trialQualifier(qualifier('procfile-line', '', place), 'trial.yaml')?.place);
  expect(kept).toEqual([undefined, undefined, 'Procfile:1']);
});

/** The tests that plant the cause of each code, and find that code. The tests above only pass codes along. */
const producers: Readonly<Record<string, string>> = {
  'chaos/load/response-forms': 'ambiguous-response',
  'chaos/phases/faults/fault-phase': 'essential-trial',
  'chaos/runner/crashes/crashes': 'removal-panic',
  'chaos/runner/faults/under-fault': 'passed-after-fault outlasted-fault unchecked-cluster',
  'chaos/runner/lint/lint': 'doubtful-step',
  'e2e/chaos/sweep-reach.slow': 'unmatched-pattern',
  'chaos/runner/steps/overlaps': 'missed-overlap',
  'chaos/runner/test-judge': 'no-effect',
  'chaos/phases/faults/replication': 'no-successor untried-fault',
  'run/isolation/servers/other-hosts': 'other-host',
  'chaos/search/verdict': 'undecided-trial',
  'chaos/verdict/atomic-searches': 'open-question not-covered untested caveat unchecked-writes',
  'chaos/verdict/lost-violations': 'secondary-failure',
  'chaos/phases/faults/etcd-trials': 'unchecked-etcd-use',
  'chaos/phases/databases/database-phase': 'partial-failover read-only-connection',
  'chaos/verdict/sightings': 'search-stopped unexplained-failure',
  'cli/hints': 'other-command degraded-cluster unused-procfile command-env',
  'cli/repeated-flags': 'repeated-flag',
  'cli/wait': 'health-only',
  'e2e/chaos/sabotages.slow': 'reused-election silent-process background-process empty-check',
  'e2e/chaos/waits.slow': 'slow-start unmatched-role',
  'e2e/chaos/without-tap.slow': 'start-repeated',
  'e2e/cli/test-warnings.slow':
    'bare-share partial-fault default-endpoint ignored-flag ignored-steps incomplete-scenario incomplete-evidence ' +
    'unused-folder out-of-reach',
  'e2e/faults/remote-faults.slow': 'member-returned',
  'e2e/library/warnings.slow': 'crash idle-cut fault-already-over',
  'e2e/run/harm.slow': 'trials-change-data changed-files undeclared-server',
  'e2e/run/sharing.slow': 'unseen-data reaches-development unknown-development',
  'run/isolation/files/container-check': 'taken-over',
  'interop/private-servers/differential': 'unread-settings',
  'interop/private-servers/mysql-clients': 'sandbox',
  'interop/private-servers/servers': 'empty-server private-server-died shared-broker',
  'run/isolation/private-servers': 'no-private-server closed-port closed-call',
  'run/isolation/servers/texts': 'late-copy',
  'run/project/env-rules': 'ignored-env-text',
  'run/changes/rereading.slow': 'empty-pipe',
  'run/folder-watch/folder-watch': 'lost-folder',
  'run/qualifier-causes':
    'changes-data stray-etcdctl port-in-use other-run ignored-file procfile-line env-line unset-variable ' +
    'ignored-setting missing-program missing-member not-saved no-control no-tracer http-proxy relay-error no-tap ' +
    'interrupted-connect replaced-endpoints default-port cleanup',
};

it('each code has a test that produces the code', () => {
  const named = Object.entries(producers).flatMap(([file, codes]) => {
    const text = readFileSync(join(import.meta.dirname, `../${file}.test.ts`), 'utf8');
    return codes.split(' ').filter((code) => text.includes(code));
  });
  expect(qualifierCodes.filter((code) => !named.includes(code))).toEqual([]);
});

it("a search keeps the harm of a trial's step, without its place", () => {
  expect(trialQualifier(qualifier('default-endpoint', 'a', 'trial.yaml:3'), 'trial.yaml')).toEqual(
    qualifier('default-endpoint', 'a'),
  );
});
