/** Writes the result of a scenario for the page of a CI job, in Markdown. Pure. */

import { qualifierText } from '../../base/notices/qualifier.ts';
import { counted } from '../../base/text/english.ts';
import { plainText } from '../../base/text/plain-text.ts';
import { durationText } from '../../supervisor/observe/event-text.ts';
import { leaderChanges } from '../../supervisor/observe/leader-timeline.ts';
import { timeAxis } from '../history/time-axis.ts';
import { type ScenarioResult, sinceStart } from '../result/result.ts';
import { wrongAnswerLines } from '../result/wrong-answers.ts';
import {
  type Cause,
  causeNotes,
  distinctCausesOf,
  excerptLines,
  outputTitle,
  rerunCommand,
  rerunPlace,
  shownName,
} from './causes.ts';
import { warningsClause } from './headline.ts';
import { hasCluster, leadershipText, type Story } from './story.ts';

/** The most failures and faults that the summary shows. The report has all of them. */
const failuresMax = 3;
const faultsMax = 10;
const levelTitles = { blocker: 'Blocker', warning: 'Warning', hint: 'Hint' } as const;

export function summaryMarkdown(result: ScenarioResult, story: Story | null): string {
  const { name, outcome, checks, seed, durationMs, etcd, members, output = [], excerpts = [] } = result;
  const marks = { passed: '✅', failed: '❌', inconclusive: '⚠️' } as const;
  const facts = [
    ...(outcome === 'passed' ? [`${checks.length} of ${checks.length} checks passed`] : []),
    durationText(durationMs),
    ...(members.length === 0 ? [] : [`${counted(members.length, 'member')} (${etcd.program} ${etcd.version})`]),
    `seed ${seed}`,
  ];
  const blamed = distinctCausesOf(result);
  const excused = wrongAnswerLines(result.probes);
  const blocks = [
    `### ${marks[outcome]} ${inline(name)}: ${outcome}${warningsClause(result.qualifiers ?? [])}`,
    ...blamed.slice(0, failuresMax).map((check) => failureText(check, result)),
    ...(blamed.length > failuresMax ? [`${blamed.length - failuresMax} more did not pass: see report.html.`] : []),
    ...(excerpts.length === 0 ? [] : [fenced(excerptLines(excerpts).join('\n'), 'text')]),
    ...(outcome === 'passed' ? [] : [inline(`Run it again${rerunPlace(result)}:`), fenced(rerunCommand(result), 'sh')]),
    ...(excused.length === 0 ? [] : [fenced(excused.join('\n'), 'text')]),
    ...(result.qualifiers ?? []).map((item) => `**${levelTitles[item.level]}:** ${inline(qualifierText(item))}`),
    inline(facts.join(' · ')),
    ...(story === null ? [] : storyBlocks(story)),
    ...output.flatMap((process) => [`${inline(outputTitle(process))}:`, fenced(process.lines.join('\n'), 'text')]),
  ];
  return `${blocks.join('\n\n')}\n`;
}

function failureText(check: Cause, result: ScenarioResult): string {
  const { name, outcome, witness } = check;
  const detail = [check.detail, ...causeNotes(check, result)].join('; ');
  const text = `**${inline(shownName(name))}** ${outcome === 'failed' ? 'failed' : 'is inconclusive'}: ${inline(detail)}`;
  return witness.length === 0 ? text : `${text}\n\n${fenced(timeAxis(sinceStart(witness, result)).join('\n'), 'text')}`;
}

function storyBlocks(story: Story): string[] {
  const { leaders, faults } = story;
  const changes = leaderChanges(leaders);
  const changed =
    changes === 0 ? 'No other leader was elected' : `The leader changed ${changes === 1 ? 'once' : `${changes} times`}`;
  const lines = faults
    .slice(0, faultsMax)
    .map(({ text, fromMs, toMs }) => `- ${inline(text)}, for ${durationText(toMs - fromMs)}`);
  const more = faults.length > faultsMax ? [`- ${faults.length - faultsMax} more`] : [];
  return [
    ...(hasCluster(story) ? [`${leadershipText(story)} ${changed}.`] : []),
    ...(faults.length === 0 ? [] : [[...lines, ...more].join('\n')]),
  ];
}

/** Returns text that Markdown and HTML leave as it is, on one line. */
function inline(text: string): string {
  return plainText(text)
    .replace(/\s+/g, ' ')
    .replace(/&/g, '&amp;')
    .replace(/</g, '&lt;')
    .replace(/[\\`*_{}[\]|~#@$]/g, '\\$&');
}

/** Returns a block of code, in a fence that is longer than any in the text. */
function fenced(text: string, language: string): string {
  const longest = Math.max(2, ...[...text.matchAll(/`+/g)].map(([run]) => run.length));
  const fence = '`'.repeat(longest + 1);
  return `${fence}${language}\n${plainText(text)}\n${fence}`;
}
