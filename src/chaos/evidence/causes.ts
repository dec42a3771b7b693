/** Says why a scenario has not passed, and how to run it again. All reports begin with this. Pure. */

import { shellWord } from '../../base/shell/shell-word.ts';
import { abridged } from '../../base/text/shortened.ts';
import { maskPasswords } from '../../base/text/shown-url.ts';
import { holderClauses } from '../../faults/model/used-member.ts';
import { durationText } from '../../supervisor/observe/event-text.ts';
import {
  type CheckKind,
  type CheckResult,
  type FaultPeriod,
  type ProcessOutput,
  remoteProgram,
  type ScenarioResult,
  type StepResult,
  spanOf,
} from '../result/result.ts';

/** A step or a check that has not passed. */
export type Cause = Pick<CheckResult, 'name' | 'outcome' | 'detail' | 'witness' | 'when' | 'failure'> & {
  /** Absent for a step. */
  readonly kind?: CheckKind;
  readonly subject?: CheckResult['subject'];
  /** Absent for a check. */
  readonly step?: StepResult;
};

/** The checks that report a process which has crashed, has not started, or has broken an assertion. */
const processKinds: readonly CheckKind[] = ['application', 'process', 'assertion'];
/** By default, a cause names no more faults than this: the latest ones. */
const faultsMax = 5;
const responseLengthMax = 300;

/**
 * Returns the steps and checks that have not passed, with the likeliest cause first. Failures precede inconclusive
 * results. Crashes precede steps, and steps the other checks, because each tends to make the later ones fail.
 */
export function causesOf({ steps, checks }: Pick<ScenarioResult, 'steps' | 'checks'>): readonly Cause[] {
  const isEffect = (step: StepResult) => followsFailedProbe(step, checks);
  const all = [
    ...checks.filter(({ kind }) => processKinds.includes(kind)),
    ...steps.filter((step) => !isEffect(step)).map(stepCause),
    ...checks.filter(({ kind }) => !processKinds.includes(kind)),
    ...steps.filter(isEffect).map(stepCause),
  ];
  return (['failed', 'inconclusive'] as const).flatMap((outcome) => all.filter((cause) => cause.outcome === outcome));
}

/** A failed probe is the reason why the wait for a recovery has timed out. */
function followsFailedProbe({ until }: StepResult, checks: readonly CheckResult[]): boolean {
  return until === 'recovered' && checks.some(({ kind, outcome }) => kind === 'probe' && outcome === 'failed');
}

/** Like `causesOf`, but has each bug once. */
export function distinctCausesOf(result: Pick<ScenarioResult, 'steps' | 'checks'>): readonly Cause[] {
  return causesOf(result).filter(({ step }) => step === undefined || !repeatsCheck(step, result.checks));
}

/** Whether a step has not passed for a failure that a check reports too. */
export function repeatsCheck(step: StepResult, checks: readonly CheckResult[]): boolean {
  if (step.outcome === 'passed') return false;
  const isSameAction = step.action === 'action' && checks.some(({ detail }) => detail === step.detail);
  return isSameAction || followsFailedProbe(step, checks);
}

/** Says what the last `stale-primary` had left behind. A crash at its reset explains why no connection has followed. */
export function aftermathLines({ kind }: Cause, { faults = [] }: Pick<ScenarioResult, 'faults'>): readonly string[] {
  const { command, aftermath } = faults.findLast((fault) => fault.aftermath !== undefined) ?? {};
  const isCrash = kind === 'process' || kind === 'application';
  if (aftermath === undefined || (isCrash && aftermath.readOnly.connections === 0)) return [];
  return [`at the end of ${command}, ${aftermath.summary}`];
}

function stepCause(step: StepResult): Cause {
  const { text, line, outcome, detail, when, startMs, endMs } = step;
  return {
    step,
    name: `${text} (line ${line})`,
    outcome,
    detail,
    witness: [],
    when: when ?? { fromMs: startMs, toMs: endMs },
  };
}

/** Returns the lines below a cause: the faults around it, and the failed response unless its detail has that. */
export function causeNotes(cause: Cause, result: Pick<ScenarioResult, 'faults'>, shorten = latest): readonly string[] {
  const response = cause.failure?.body?.trim() ? responseText(cause.failure) : undefined;
  const isNew = response !== undefined && !cause.detail.includes(cause.failure?.body?.trim() ?? '');
  return [
    ...shorten(faultsAround(cause, { faults: writtenFaults(result) })),
    ...(isNew ? [`response: ${response}`] : []),
  ];
}

/** Returns the status and the start of the body, or a command's output, in one line. */
export function responseText(failure: Cause['failure']): string | undefined {
  const text = `${failure?.status ?? ''} ${failure?.body ?? ''}`.replace(/\s+/g, ' ').trim();
  return text === '' ? undefined : abridged(maskPasswords(text), responseLengthMax);
}

/** Joins the faults that a step with the target `all` has injected, one for each process. */
function writtenFaults({ faults = [] }: Pick<ScenarioResult, 'faults'>): readonly FaultPeriod[] {
  return [...Map.groupBy(faults, (fault) => fault.partOf?.id ?? fault).values()].flatMap((parts) =>
    parts.slice(0, 1).map((first) => ({
      ...first,
      command: first.partOf?.command ?? first.command,
      toMs: Math.max(...parts.map(({ toMs }) => toMs)),
    })),
  );
}

/** Returns a sentence for each fault that was active when a check failed, or else for the last one before. */
function faultsAround(cause: Cause, { faults = [] }: Pick<ScenarioResult, 'faults'>): readonly string[] {
  if (faults.length === 0 || cause.outcome !== 'failed') return [];
  const when = cause.when ?? spanOf(cause.witness);
  if (when === undefined) return faults.map(({ command }) => `in a run with fault ${command}`);
  const begun = faults.filter(({ fromMs }) => fromMs <= when.toMs);
  const relative = (ms: number) =>
    `${durationText(Math.abs(when.fromMs - ms))} ${ms <= when.fromMs ? 'before the failure' : 'after the start of the failure'}`;
  const active = begun.filter(({ toMs }) => toMs >= when.fromMs);
  if (active.length > 0)
    return active.map((fault) =>
      withHolders(`during fault ${fault.command}, which began ${relative(fault.fromMs)}`, fault),
    );
  const [last] = begun.sort((a, b) => b.toMs - a.toMs);
  if (last === undefined) return ['before the first fault'];
  // Silenced connections never work again.
  const end = last.type === 'silence' ? '' : ` and ended ${relative(last.toMs)}`;
  return [withHolders(`after fault ${last.command}, which began ${relative(last.fromMs)}${end}`, last)];
}

function withHolders(sentence: string, { holders = [] }: FaultPeriod): string {
  return [sentence, ...holderClauses(holders)].join('; ');
}

function latest(sentences: readonly string[]): readonly string[] {
  const more = sentences.length - faultsMax;
  return more > 0 ? [...sentences.slice(more), `and ${more} more before these`] : sentences;
}

/**
 * Keeps the first two faults, for a cause below its diagram. More would push the diagram off the screen, and the last
 * ones tend to be the elections with which a sequence ends.
 */
export function earliest(sentences: readonly string[]): readonly string[] {
  return sentences.length > 3 ? [...sentences.slice(0, 2), `and ${sentences.length - 2} more after these`] : sentences;
}

export function excerptLines(excerpts: readonly ProcessOutput[]): readonly string[] {
  const width = Math.max(0, ...excerpts.map(({ name }) => name.length));
  // A program that quotes a message of several lines, as Python's `repr` does, escapes its indented continuations.
  const unescaped = (line: string) => line.replaceAll('\\n\\t', ' ');
  return excerpts.flatMap(({ name, lines }) => lines.map((line) => `${name.padEnd(width)} | ${unescaped(line)}`));
}

/** Returns the heading for the last lines of a process. */
export function outputTitle({ name, lines }: ProcessOutput): string {
  return `The last ${lines.length === 1 ? 'line' : `${lines.length} lines`} of ${name}`;
}

/** Returns the command that runs the same scenario with the same random choices. */
export function rerunCommand({ file: given, folder, seed, etcd, flags = [], command }: ScenarioResult): string {
  if (command !== undefined) return command;
  const file = pathWithin(folder, given) ?? given;
  const program = ['bundled', remoteProgram].includes(etcd.program) ? [] : ['--etcd', etcd.program];
  return `clusterctl chaos run ${[file, '--seed', String(seed), ...program, ...flags].map(shellWord).join(' ')}`;
}

/** Says where such a command works. Completes "Run it again". */
export function rerunPlace({ folder }: Pick<ScenarioResult, 'folder'>): string {
  return folder === undefined ? '' : ` in the project's folder (${folder.slice(folder.lastIndexOf('/') + 1)})`;
}

/** Returns the relative path, which is the same in every checkout. Null if the path is not below the folder. */
export function pathWithin(folder: string | undefined, path: string): string | null {
  if (folder !== undefined && `${path}/`.startsWith(`${folder}/`)) return path.slice(folder.length + 1) || '.';
  return /^(?:\/|\.\.(?:\/|$))/.test(path) ? null : path;
}

/** Returns the name of a check or a step for people. The sole action of `--action` is itself named `action`. */
export function shownName(name: string): string {
  return name.replace(/^action action(?= |$)/, 'the action');
}
