/** Writes the result of a scenario as JUnit XML, which every CI system reads. Pure. */

import { qualifierLine } from '../../base/notices/qualifier.ts';
import { plainText } from '../../base/text/plain-text.ts';
import { timeAxis } from '../history/time-axis.ts';
import {
  type CheckResult,
  checkText,
  type Outcome,
  type ScenarioResult,
  type StepResult,
  severest,
  sinceStart,
} from '../result/result.ts';
import { wrongAnswerLines } from '../result/wrong-answers.ts';
import { causeNotes, outputTitle, repeatsCheck, rerunCommand, rerunPlace } from './causes.ts';

interface TestCase {
  /** Stays the same from run to run, so that CI systems can follow it. */
  readonly name: string;
  readonly seconds: number;
  readonly outcome: Outcome;
  /** One line. */
  readonly message: string;
  readonly details: readonly string[];
}

/** Returns a test suite for each scenario, with a test case for each check, and one for each different step. */
export function junitXml(results: readonly ScenarioResult[]): string {
  const suites = results.flatMap((result, index) =>
    suiteXml(result, suiteName(result, results.slice(0, index)), index),
  );
  return ['<?xml version="1.0" encoding="UTF-8"?>', '<testsuites>', ...suites, '</testsuites>', ''].join('\n');
}

/** Returns a unique name that does not depend on the seed. GitLab drops test cases with duplicate names. */
function suiteName({ name, file }: ScenarioResult, earlier: readonly ScenarioResult[]): string {
  const namesakes = earlier.filter((result) => result.name === name);
  const round = namesakes.filter((result) => result.file === file).length + 1;
  const marks = [...((namesakes[0]?.file ?? file) === file ? [] : [file]), ...(round === 1 ? [] : [`round ${round}`])];
  return marks.length === 0 ? name : `${name} (${marks.join(', ')})`;
}

function suiteXml(result: ScenarioResult, name: string, index: number): readonly string[] {
  const steps = result.steps.filter((step) => !repeatsCheck(step, result.checks));
  const cases = [...result.checks.map((check) => caseOfCheck(check, result)), ...casesOfSteps(steps)];
  const count = (outcome: Outcome) => cases.filter((testCase) => testCase.outcome === outcome).length;
  const { durationMs, startedAt, seed, etcd, file, output = [] } = result;
  // The schema of Ant's JUnit allows output only on a suite, and some readers take any child of a case for a failure.
  const printed = [
    ...result.checks.flatMap((check) =>
      check.outcome === 'passed' ? `passed ${check.name}: ${checkText(check)}` : [],
    ),
    ...(result.qualifiers ?? []).map(qualifierLine),
    ...wrongAnswerLines(result.probes),
    ...output.flatMap((process) => ['', `${outputTitle(process)}:`, ...process.lines]),
  ].join('\n');
  const attributes = attributesOf({
    id: String(index),
    package: 'chaos',
    name,
    timestamp: startedAt.slice(0, 'yyyy-mm-ddThh:mm:ss'.length),
    hostname: 'localhost',
    tests: String(cases.length),
    failures: String(count('failed')),
    errors: String(count('inconclusive')),
    time: secondsText(durationMs / 1_000),
  });
  const properties = { seed: String(seed), scenario: file, etcd: `${etcd.program} ${etcd.version}` };
  return [
    `  <testsuite${attributes}>`,
    '    <properties>',
    ...Object.entries(properties).map(([key, value]) => `      <property${attributesOf({ name: key, value })}/>`),
    '    </properties>',
    ...cases.map((testCase) => caseXml(name, testCase, `Run it again${rerunPlace(result)}: ${rerunCommand(result)}`)),
    printed === '' ? '    <system-out/>' : `    <system-out>${xmlText(printed)}</system-out>`,
    '    <system-err/>',
    '  </testsuite>',
  ];
}

function caseOfCheck(check: CheckResult, result: ScenarioResult): TestCase {
  const { name, outcome, detail, witness } = check;
  const axis = witness.length === 0 ? [] : ['', ...timeAxis(sinceStart(witness, result))];
  return {
    name,
    seconds: 0,
    outcome,
    message: detail,
    details: [checkText(check), ...causeNotes(check, result), ...axis],
  };
}

/** A repeated step is one test case. Randomly chosen steps share a case, because they vary with the seed. */
function casesOfSteps(steps: readonly StepResult[]): TestCase[] {
  return [...new Set(steps.map(({ name }) => name))].map((name) => {
    const group = steps.filter((step) => step.name === name);
    const outcome = severest(group.map((step) => step.outcome));
    const blamed = group.filter((step) => step.outcome !== 'passed');
    const details = blamed.map(({ text, detail, line }) => `${text} (line ${line}): ${detail}`);
    const ms = group.reduce((sum, { startMs, endMs }) => sum + endMs - startMs, 0);
    return { name, seconds: ms / 1_000, outcome, message: blamed[0]?.detail ?? '', details };
  });
}

/** A failure carries the command that repeats it, because GitLab does not show the properties of a suite. */
function caseXml(suite: string, { name, seconds, outcome, message, details }: TestCase, rerun: string): string {
  const open = `    <testcase${attributesOf({ classname: suite, name, time: secondsText(seconds) })}`;
  if (outcome === 'passed') return `${open}/>`;
  // A check that could not be decided is an error: the test itself did not work out.
  const tag = outcome === 'failed' ? 'failure' : 'error';
  const attributes = attributesOf({ type: outcome, message });
  const text = [...details, '', rerun].join('\n');
  return `${open}>\n      <${tag}${attributes}>${xmlText(text)}</${tag}>\n    </testcase>`;
}

function secondsText(seconds: number): string {
  return Math.max(0, seconds).toFixed(3);
}

function attributesOf(values: Readonly<Record<string, string>>): string {
  return Object.entries(values)
    .map(([name, value]) => ` ${name}="${xmlText(value).replace(/[\n\t]/g, ' ')}"`)
    .join('');
}

/** XML has no way to write these: lone surrogates and two others. */
const unwritable = /[\ufffe\uffff]|\p{Cs}/gu;
const escapes: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' };

function xmlText(text: string): string {
  return plainText(text)
    .replace(unwritable, '\ufffd')
    .replace(/[&<>"]/g, (character) => escapes[character] ?? '');
}
