/**
 * Explains a failed scenario within one screen: the contradicting operations, and what happened to their members
 * between them. `chaos run`, `chaos explore` and `chaos watch` all tell this story. Pure.
 *
 *   31123.311  ┬  c37 at n1   write k18 = "201"  (line 716)
 *   31882.677  ┴  c37 at n1   → ok
 *   40210.020  ·  n3          installed a snapshot
 *   77932.700  ┬  c191 at n3  read k18  (line 2084)
 *   78049.105  ┴  c191 at n3  → "193"
 */
import { counted } from '../../base/text/english.ts';
import { abridged } from '../../base/text/shortened.ts';
import { inTerm } from '../../supervisor/observe/event-text.ts';
import { timeAxis } from '../history/time-axis.ts';
import type { WitnessEntry } from '../history/verdict.ts';
import { tellingCutLines } from '../result/disk-result.ts';
import { drawingLines } from '../result/race.ts';
import {
  type CheckKind,
  type MemberEvent,
  type ProcessOutput,
  type ScenarioResult,
  type Span,
  type StepResult,
  sinceStart,
  spanOf,
} from '../result/result.ts';
import { aftermathLines, type Cause, causesOf, repeatsCheck } from './causes.ts';

export interface FailureStory {
  /** One short line. */
  readonly title: string;
  /** The contradicting operations on a time axis, with the events of members between them. Empty if there are none. */
  readonly operations: readonly string[];
  /** What else was observed: of the members if there are no operations, of read-only connections, and of disks. */
  readonly observed: readonly string[];
  /** A line for each further check or step that has failed. */
  readonly others: readonly string[];
}

/** With the title, the other failures and the verdict, these limits keep a story within 30 lines. */
const operationsMax = 6;
const axisLinesMax = 15;
const diskLinesMax = 10;
const evidenceLinesMax = 17;
const othersMax = 5;
const clausesMax = 8;
const titleLengthMax = 80;
const otherLengthMax = 140;
/** These checks judge what members have reported, so the ends of the members' logs do not explain them. */
const roleKinds: readonly (CheckKind | undefined)[] = ['one-leader', 'terms'];

/** Returns null unless something has failed. `check` names the failure to explain; the default is the likeliest cause. */
export function failureStory(result: ScenarioResult, check?: string): FailureStory | null {
  const failed = causesOf(result).filter(({ outcome }) => outcome === 'failed');
  const cause = failed.find(({ name }) => name === check) ?? failed[0];
  if (cause === undefined) return null;

  const when = cause.when ?? spanOf(cause.witness);
  // After a crash, the operations of another check show the damage. A search gives those operations a finding of their
  // own.
  const witness =
    (check === undefined || cause.kind !== 'process' ? [cause, ...failed] : []).find((one) => one.witness.length > 0)
      ?.witness ?? [];
  const operations = witness.length === 0 ? [] : operationLines(witness, result);
  const members = cause.witness.length === 0 ? memberLines(result, when) : [];
  const aftermaths = aftermathLines(cause, result).map((line) => `observed: ${line}`);
  const room = Math.max(1, Math.min(diskLinesMax, evidenceLinesMax - operations.length - members.length));

  const isRepetition = ({ step }: Cause) => step !== undefined && repeatsCheck(step, result.checks);
  const others = failed
    .filter((other) => other !== cause && !isSameAction(other, cause) && !isRepetition(other))
    .map(otherLine);
  return {
    title: `${subjectOf(cause)} has failed`,
    operations,
    observed: [...members, ...aftermaths, ...firstLines(diskLines(result, when), room)],
    others: firstLines(others, othersMax),
  };
}

/** Names what has failed. The line of a step stays outside the text that is abridged. */
function subjectOf({ name, step }: Cause): string {
  const quote = (text: string): string => `"${abridged(text.replace(/\s+/g, ' ').trim(), titleLengthMax)}"`;
  if (step === undefined) return `the check ${quote(name)}`;
  return step.unmetExpectation === undefined
    ? `the step ${quote(step.text)} (line ${step.line})`
    : `the expectation ${quote(step.unmetExpectation)} of the step in line ${step.line}`;
}

/** Returns the lines below the title of a scenario's story. */
export function storyLines({ operations, observed, others }: FailureStory, result: ScenarioResult): readonly string[] {
  const race = result.checks.find((check) => check.race !== undefined)?.race;
  return [...(race === undefined ? [] : drawingLines(race)), ...operations, ...observed, ...others];
}

/** Returns the log tails that may explain the outcome. Reports have the tails of all logs. */
export function tellingOutput(result: ScenarioResult): readonly ProcessOutput[] {
  const { output = [], checks } = result;
  const [cause] = causesOf(result);
  if (cause?.outcome !== 'failed') return output;
  if (cause.witness.length > 0 || roleKinds.includes(cause.kind)) return [];

  const crashed = checks.filter(({ kind, outcome }) => kind === 'process' && outcome === 'failed');
  const ofCrashed = output.filter(({ name }) => crashed.some(({ subject }) => subject === name));
  return ofCrashed.length > 0 ? ofCrashed : output;
}

function operationLines(witness: readonly WitnessEntry[], result: ScenarioResult): readonly string[] {
  const ordered = witness.toSorted((a, b) => a.callMs - b.callMs);
  const shown = ordered.filter((_, at) => at < operationsMax / 2 || at >= ordered.length - operationsMax / 2);
  const between = eventsBetween(ordered, result.memberEvents ?? []);
  const chosen = between.slice(0, axisLinesMax - 1 - 2 * shown.length);
  const notes = chosen.map((event) => ({
    ms: event.atMs - result.startMs,
    who: event.member,
    text: eventClause(event),
  }));

  const omitted = [
    ...(shown.length < ordered.length ? [counted(ordered.length - shown.length, 'more operation')] : []),
    ...(chosen.length < between.length ? [counted(between.length - chosen.length, 'more event')] : []),
  ];
  const rest = omitted.length === 0 ? [] : [`… and ${omitted.join(' and ')} in the evidence`];
  return [...timeAxis(sinceStart(shown, result), notes), ...rest];
}

/**
 * Returns the changes of leader, and the other events of the members that served the operations, the most telling
 * first. The member of the last operation has given the wrong response, so its latest event of each type leads. Other
 * events follow in their order, because a sequence does its harm before its final elections.
 */
function eventsBetween(ordered: readonly WitnessEntry[], all: readonly MemberEvent[]): readonly MemberEvent[] {
  const { fromMs = 0, toMs = 0 } = spanOf(ordered) ?? {};
  const isAt = ({ who }: WitnessEntry, member: string): boolean => who === member || who.endsWith(` at ${member}`);
  const hasServed = ({ member }: MemberEvent): boolean => ordered.some((operation) => isAt(operation, member));
  // The history of etcd names only clients.
  const namesMembers = ordered.some(({ who }) => who.includes(' at ')) || all.some(hasServed);
  const events = all
    .filter(({ atMs }) => atMs >= fromMs && atMs <= toMs)
    .filter((event) => event.type === 'leader' || !namesMembers || hasServed(event));

  const ofLast = events.filter(({ member }) => ordered.slice(-1).some((operation) => isAt(operation, member)));
  const latest = ['snapshot', 'restart', 'leader'].flatMap(
    (type) => ofLast.findLast((event) => event.type === type) ?? [],
  );
  return [...new Set([...latest, ...events.filter(({ type }) => type === 'snapshot'), ...events])];
}

function eventClause({ type, term = null }: MemberEvent): string {
  if (type === 'leader') return `became the leader${inTerm(term)}`;
  return type === 'restart' ? 'restarted' : 'installed a snapshot';
}

/** The steps of a sequence have also seen the votes, so the steps' account is preferred. */
function memberLines({ steps, memberEvents = [] }: ScenarioResult, when: Span | undefined): readonly string[] {
  const before = memberEvents.filter(({ atMs }) => atMs <= (when?.toMs ?? Number.POSITIVE_INFINITY));
  // Every cluster gets a first leader.
  const clauses = before.length < 2 ? [] : before.map((event) => `${event.member} ${eventClause(event)}`);
  const told = sequenceStory(steps, { when });
  const texts = told === '' ? [lastClauses(clauses)] : [told, sinceSnapshots(before)];
  return texts.filter((text) => text !== '').map((text) => `observed: ${text}`);
}

/** Says what each member has done from its last installed snapshot on. Steps report only the snapshots they await. */
function sinceSnapshots(events: readonly MemberEvent[]): string {
  const sentences = [...Map.groupBy(events, ({ member }) => member)].flatMap(([member, own]) => {
    const from = own.findLastIndex(({ type }) => type === 'snapshot');
    return from < 0
      ? []
      : `${member} ${own
          .slice(from, from + 3)
          .map(eventClause)
          .join(', then ')}`;
  });
  return sentences.join('; ');
}

/** Returns what the members were seen to do in the try that led to a failure. Empty if nothing was seen. */
export function sequenceStory(steps: readonly StepResult[], { when }: Pick<Cause, 'when'>): string {
  const inTries = steps.filter((step) => step.try !== undefined);
  const isLater = ({ startMs }: StepResult): boolean => startMs > (when?.toMs ?? Number.POSITIVE_INFINITY);
  const last = inTries.findLast((step) => !isLater(step))?.try;
  // A wait may begin only after the state that it reports, which can be the failure itself.
  const end = inTries.findIndex((step) => isLater(step) && step.action !== 'state' && step.action !== 'pause');
  const clauses = (end < 0 ? inTries : inTries.slice(0, end))
    .flatMap((step) => (step.try === last ? (step.observed ?? []) : []))
    .filter((clause, at, all) => clause !== all[at - 1]);
  return lastClauses(clauses);
}

function lastClauses(clauses: readonly string[]): string {
  return [...(clauses.length > clausesMax ? ['…'] : []), ...clauses.slice(-clausesMax)].join(', ');
}

/** A disk reports only its last cut, which explains nothing if the cut came after the failure. */
function diskLines({ disks = [], faults = [] }: ScenarioResult, when: Span | undefined): readonly string[] {
  const later = faults.filter(({ type, fromMs }) => type === 'kill' && when !== undefined && fromMs > when.toMs);
  return tellingCutLines(
    disks.filter(({ process }) => !later.some(({ command }) => command.split(' ').includes(process))),
  );
}

/** The step of an action repeats the failure of the action's check. */
function isSameAction(a: Cause, b: Cause): boolean {
  return a.detail === b.detail && [a, b].some(({ step }) => step?.action === 'action');
}

function otherLine({ name, detail }: Cause): string {
  return abridged(`also failed: ${name}: ${detail}`.replace(/\s+/g, ' '), otherLengthMax);
}

/** Returns at most `count` lines, of which the last counts the lines that are left out. */
function firstLines(lines: readonly string[], count: number): readonly string[] {
  if (lines.length <= count) return lines;
  return [...lines.slice(0, count - 1), `… and ${counted(lines.length - count + 1, 'more line')} in the evidence`];
}
