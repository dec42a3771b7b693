/** The page of one trial or scenario, from results that the test makes up. */
import { expect, it } from 'vitest';
import { type PagePlace, reportHtml } from '../../../src/chaos/evidence/report.ts';
import type { ScenarioResult, StepResult } from '../../../src/chaos/result/result.ts';
import { actionSpanOf } from '../../../src/chaos/runner/actions/action-span.ts';
import { judge } from '../../../src/chaos/runner/judge.ts';

const kill = { type: 'kill', command: 'kill db', text: '', fromMs: 4_800, toMs: 9_000 };
const step: StepResult = {
  text: 'fault kill db',
  name: '',
  line: 3,
  action: 'fault',
  outcome: 'passed',
  detail: '',
  startMs: 2_900,
  endMs: 9_000.9,
};

function pageOf(rest: Partial<ScenarioResult>, place: PagePlace = {}): string {
  const result: ScenarioResult = {
    version: 1,
    name: 'scenario',
    file: 'scenario.yaml',
    seed: 1,
    outcome: 'failed',
    startedAt: '2030-01-01T00:00:00Z',
    startMs: 0,
    durationMs: 10_000,
    etcd: { program: 'bundled', version: '' },
    members: [],
    steps: [step],
    checks: [],
    faults: [kill],
    ...rest,
  };
  return reportHtml({ result, story: null, elections: [], load: null, files: [], ...place });
}

it('has its finding as its title, and leads back to its item', () => {
  const page = pageOf({}, { isOfSearch: true, title: 'web crashes', item: { number: 2, anchor: 'item-2' } });
  expect(page).toMatch(/<title>web crashes: failed<.*href="\.\.\/report\.html#item-2">← item 2 of the search/s);
  expect(pageOf({}, { isOfSearch: true })).toContain('<h1>A trial of kill db</h1>');
});

it('draws the outage of an action, for each series of failed executions', () => {
  const executions = (['succeeded', 'failed', 'failed', 'succeeded', 'failed'] as const).map((outcome, id) => ({
    id,
    outcome,
    isFaulted: false,
    fromMs: 2_000 * id,
    toMs: 2_000 * id + 100,
  }));
  const span = actionSpanOf('order', executions, null);
  expect(pageOf({ actionSpans: span === null ? [] : [span] })).toMatch(
    /<span>order<.*"found" style="left:20%;width:21%".*"found" style="left:80%;width:1%"/,
  );
});

it('shows a fault when it began, and the final heal although the step of the fault has ended with it', () => {
  const page = pageOf({ finalHealMs: 8_900 });
  expect(page).toMatch(/4\.8 s<\/td><td><code>fault kill db.*final heal.*ends kill db/s);
  expect(pageOf({ finalHealMs: 9_500 })).not.toContain('final heal');
});

it('names a failure of an action once', () => {
  const detail = 'does not work again';
  const page = pageOf({
    steps: [{ ...step, text: 'action order recovers', action: 'action', outcome: 'failed', detail }],
    checks: [judge({ kind: 'action', subject: 'order', outcome: 'failed', code: 'not-recovered', detail })],
  });
  expect(page).toContain('failed</span> · action order</p>');
});

it('says what to do about a fault without an effect, and that the checks prove nothing', () => {
  const steps = [{ ...step, outcome: 'inconclusive', detail: 'nothing has passed the relay' }] as const;
  expect(pageOf({ outcome: 'inconclusive', steps })).toMatch(
    /What to do.*use the target.*The relay is.*prove nothing/s,
  );
});
