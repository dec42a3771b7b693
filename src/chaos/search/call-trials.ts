/** Shows the trials at the calls of an action: as a grid, and as the unsafe gaps between its commits. Pure. */

import { html, type Markup } from '../evidence/markup.ts';
import type { CallSequence, SequenceCall } from '../result/call-sequence.ts';
import { actionPhrase } from '../scenario/from-commands.ts';
import type { Exploration, TrialResult } from './result.ts';
import { trialMarks } from './result.ts';

/** Returns a row for each call, with a column for each effect. */
export function callGrid({ action, calls }: CallSequence, all: readonly TrialResult[]): Markup | null {
  const trials = all.filter(({ target, call }) => target === action && call !== undefined);
  const effects = [...new Set(trials.map(({ call }) => call?.effect ?? ''))];
  const byCell = Map.groupBy(trials, ({ call }) => `${call?.number} ${call?.effect}`);
  const cell = (alike: readonly TrialResult[] = []): Markup => {
    const trial = alike.find(({ outcome }) => outcome === 'failed') ?? alike.at(-1);
    return trial === undefined
      ? html`<td></td>`
      : html`<td class="${trial.outcome}"><a href="#trial-${all.indexOf(trial)}">${trialMarks[trial.outcome]}</a></td>`;
  };
  const row = ({ number, server, label }: SequenceCall): Markup =>
    html`<tr><th>${number}. ${server} <code>${label}</code></th>${effects.map((effect) => cell(byCell.get(`${number} ${effect}`)))}</tr>\n`;
  if (trials.length === 0) return null;
  return html`<table class="grid"><thead><tr><th>Call</th>${effects.map((effect) => html`<th>${effect}</th>`)}</tr></thead><tbody>${calls.map(row)}</tbody></table>`;
}

/** Lists the commits of each action that a fault between two of them has left incomplete. */
export function commitLines({
  actions = [],
  trials,
  findings,
}: Pick<Exploration, 'actions' | 'trials' | 'findings'>): readonly string[] {
  const files = findings.flatMap(({ file, writes }) => (writes?.missing.length ? file : []));
  return actions.flatMap(({ action, calls }) => {
    const commits = calls.filter(({ committed }) => committed !== undefined);
    // By the number of commits before the gap.
    const gaps = new Map<number, { readonly file: string; readonly missing: ReadonlySet<string> }>();
    const judged = new Set([0]);
    // Another trial in such a gap may have passed, which says nothing about this one.
    const undecided = new Set<number>();
    for (const { target, call, outcome, finding, missing = [] } of trials) {
      if (target !== action || call === undefined || outcome === 'not-tried') continue;
      const done = commits.filter(({ number }) => number < call.number + Number(call.phase === 'response')).length;
      if (outcome === 'inconclusive' || (outcome === 'failed' && finding === null)) undecided.add(done);
      else judged.add(done);
      if (outcome === 'failed' && finding !== null && files.includes(finding) && done > 0 && done < commits.length)
        gaps.set(done, { file: finding, missing: new Set([...(gaps.get(done)?.missing ?? []), ...missing]) });
    }
    const lines = commits.flatMap(({ number, server, committed }, at) => {
      const gap = gaps.get(at);
      return [
        ...(gap ? [`     ✗ unsafe gap  ${gap.file}  missing ${[...gap.missing].join(', ')}`] : []),
        ...(gap || (judged.has(at) && (at === 0 || !undecided.has(at))) ? [] : ['     – no verdict']),
        `  call ${number} to ${server}: ${committed}`,
      ];
    });
    return gaps.size === 0 ? [] : [`the commits of ${actionPhrase(action)}:`, ...lines];
  });
}
