/** Puts the faults of databases into words, and says what to do about a pool that does not recover. Pure. */
import { counted, firstOf, listed } from '../../../base/text/english.ts';
import { plainText } from '../../../base/text/plain-text.ts';
import { formatMs } from '../../../faults/model/words.ts';
import { durationText } from '../../../supervisor/observe/event-text.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { hasRun, isUnchecked } from '../../search/ledger.ts';
import type { Entry, Failure, FailureText, Wording } from '../../search/phase.ts';
import { type DatabaseCell, databaseFaultTitles } from '../../search/result.ts';
import type { Symptom } from '../../search/symptom.ts';
import { type DatabaseFault, durationOf, faultWords, verbs } from './faults.ts';
import { actionOf, databaseFix, limitMsOf } from './fix.ts';

type Trial = readonly DatabaseFault[];

export function databaseWording(scenario: Scenario): Wording<DatabaseFault> {
  const planned = (entries: readonly Entry<DatabaseFault>[]) => entries.filter(({ exclusion }) => !exclusion);
  const serversOf = (entries: readonly Entry<DatabaseFault>[]) => [
    ...new Set(entries.flatMap(({ trial }) => trial.map(({ server }) => server))),
  ];
  const shareOf = (entries: readonly Entry<DatabaseFault>[]) =>
    `${entries.filter(hasRun).length} of ${counted(planned(entries).length, 'fault')} of databases`;
  return {
    name: 'a fault of a database',
    describe: (trial) => ({
      faults: trial.map((fault) => [faultWords(fault), durationOf(fault) ?? []].flat().join(' --for ')).join(', then '),
      target: trial.map(({ callers, server }) => `${callers.join(', ')} → ${server}`).join(', '),
      description: sentenceOf(trial),
    }),
    explain: (failure) => failureText(failure, scenario),
    fixOf: (failed) => databaseFix(failed, scenario),
    announce: (added) =>
      added.length === 0
        ? []
        : [
            `first: ${listed(
              added.flatMap(({ trial }) => trial.map(nameOf)),
              'and',
            )}`,
          ],
    summary: (entries, namesMax) =>
      planned(entries).length === 0 ? [] : [`Tried ${shareOf(entries)} (${firstOf(serversOf(entries), namesMax)}).`],
  };
}

export function nameOf({ type, server }: DatabaseFault): string {
  return `${type === 'silence' ? '' : 'a '}${databaseFaultTitles[type]} ${type === 'silence' ? 'to' : 'of'} ${server}`;
}

/** `downMs` is the time without writes, if the trial has passed. */
export function cellOf({ type }: DatabaseFault, entry: Entry<DatabaseFault>, downMs = 0): DatabaseCell {
  const { outcome, symptom, hasMissed, finding } = entry;
  const cell = { type, outcome, finding: finding?.file ?? null };
  if (entry.state === 'running' && outcome === 'not-tried') return { ...cell, text: 'running' };
  if (outcome === 'passed') return { ...cell, text: durationText(downMs) };
  const doubt = finding?.outcome === 'inconclusive' ? ', not confirmed' : '';
  if (outcome !== 'not-tried')
    return { ...cell, text: symptom === undefined ? 'no verdict' : whatFailed(symptom) + doubt };
  if (isUnchecked(entry)) return { ...cell, text: 'not checked for late damage' };
  return { ...cell, text: type === 'silence' && hasMissed ? 'no open connection' : 'not tried' };
}

function whatFailed({ kind, code, subject, says, severity, writes }: Symptom): string {
  // How long a probe was watched differs between the repetitions of one finding.
  if (kind === 'probe' && code === 'not-recovered') return `${subject} is not back in time`;
  if (kind !== 'action') return says.replace(/ (?:when|after)$/, '');
  const action = actionOf(subject);
  if (severity === 'hang') return 'only a request hangs';
  return writes === undefined ? `${action} stays down` : `no writes to ${firstOf(missingTargets(writes), 2)}`;
}

function missingTargets({ missing }: NonNullable<Symptom['writes']>): readonly string[] {
  return [...new Set(missing.map(({ target }) => target))];
}

function sentenceOf(trial: Trial, hasReachedOldPrimary = false): string {
  const clauses = trial.map(({ type, server }) => {
    if (type === 'failover')
      return `${server} fails over${hasReachedOldPrimary ? ' and new connections reach its read-only old primary' : ''}`;
    return type === 'restart' ? `${server} restarts` : `the open connections to ${server} go silent`;
  });
  return clauses.join(', then ') || 'the run starts, before any fault';
}

function failureText(failure: Failure<DatabaseFault>, scenario: Scenario): FailureText {
  const { symptom, trial } = failure;
  const says =
    symptom.severity === 'hang'
      ? 'a request hangs, although later ones work, after'
      : symptom.kind === 'action'
        ? `${whatFailed(symptom)} after`
        : symptom.says;
  const hasReachedOldPrimary = failure.ran.result.topology?.calls.some(({ readOnly }) => readOnly?.connections);
  const text = { title: `${says} ${sentenceOf(trial, hasReachedOldPrimary)}`, takesBackData: false };
  const [fault] = trial;
  if (fault === undefined) return { ...text, name: symptom.subject };
  const name = `${verbs[fault.type]}-${fault.server}`;
  return { ...text, ...holdersOf(fault, failure), name, hint: hintOf(fault, failure, scenario) };
}

/** Blames only the connections on which a write was refused. */
function holdersOf({ server }: DatabaseFault, { ran }: Failure<DatabaseFault>): Pick<FailureText, 'holders'> {
  const holders = (ran.result.topology?.calls ?? []).flatMap(({ caller, server: called, readOnly }) =>
    called !== server || readOnly?.stuck === undefined
      ? []
      : `${caller} holds ${counted(readOnly.stuck.connections, 'read-only connection')}`,
  );
  return holders.length === 0
    ? {}
    : { holders: `${listed(holders, 'and')} to ${server}, on which a write was refused` };
}

function hintOf({ type, server }: DatabaseFault, failure: Failure<DatabaseFault>, scenario: Scenario): string {
  if (type === 'restart') return `connect to ${server} again after an error, and retry while it refuses connections`;
  if (type === 'silence')
    return `only new connections to ${server} work: give each call a timeout in the client, and close the connection when it expires`;
  const calls = failure.ran.result.topology?.calls.filter((call) => call.server === server) ?? [];
  const errors = calls.flatMap(({ readOnly }) => readOnly?.error ?? []).slice(0, 1);
  return [
    ...errors.map((error) => `the first refused write got: ${plainText(error)}`),
    failure.symptom.severity === 'crash'
      ? `catch that error and connect again${errors.length === 0 ? '' : ', or check the role when connecting'}`
      : `check the role when connecting, drop a connection on that error, or give connections a lifetime below ${formatMs(limitMsOf(failure.symptom, scenario))}`,
    `if ${server} never fails over behind one address in production, as Aurora, RDS and ElastiCache do, leave this trial out with --except '${verbs.failover} ${server}'`,
  ].join('\n');
}
