/** Says what a failure does to the application, and how to fix it. Pure. `items.ts` groups the findings by their fixes. */
import { listed } from '../../base/text/english.ts';
import type { RaceCode } from '../result/race.ts';
import { type WriteComparison, type WriteCount, writesText } from '../result/write-comparison.ts';
import { projectFolderOf } from '../topology.ts';
import type { Failed, Phase } from './phase.ts';
import type { Fix } from './result.ts';
import { entryOf } from './symptom.ts';

export function fixOf(failed: Failed, { wording }: Phase): Fix | undefined {
  return wording.fixOf?.(failed) ?? dataFix(failed);
}

/** For a trial whose faults have only hit what the crashed process calls. Undefined unless a caller has crashed. */
export function crashFix({ trial, symptom, ran: { result } }: Failed): Fix | undefined {
  const { process, subject, severity, code } = symptom;
  if (process === undefined || severity !== 'crash' || code !== 'crashed' || trial.length === 0) return undefined;
  const isCaller = result.topology?.calls.some(({ caller }) => caller === process) === true;
  if (!isCaller || projectFolderOf(process, result.topology) === undefined) return undefined;
  return {
    shared: { id: `crash ${subject}`, title: `${subject} crashes when a call fails` },
    processes: [subject],
    harm: `${subject} exits, and does no work until something restarts it.`,
    remedy: 'catch the errors of each call, close that connection, and try again on a new one after a pause',
    manual: 'reference/stale-primary.md#if-a-process-crashes',
  };
}

/** Undefined unless the writes of an atomic action or of a race are wrong. Each cause has a fix of its own. */
function dataFix({ symptom: { kind, code, writes, race }, ran }: Failed): Fix | undefined {
  if (race !== undefined) {
    const harm = `Two executions at once leave ${race.overlapping}, but in a row they leave ${race.inRow}.`;
    return { processes: [], harm, remedy: raceRemedies[race.code], manual: 'reference/races.md' };
  }
  if (writes === undefined || kind !== 'atomic') return undefined;
  const faulted = ran.result.calls?.calls.flatMap(({ fault, caller }) => (fault ? entryOf(caller) : [])) ?? [];
  const text = code === 'done-twice' ? doubledText(writes) : missingText(writes);
  return { processes: faulted, ...text, manual: 'reference/atomic.md#remedies' };
}

const raceRemedies: Readonly<Record<RaceCode, string>> = {
  'done-twice': 'let the store refuse the second write, as with a unique index or a conditional update',
  'lost-update': 'update in one statement, lock the row from the read to the write, or compare a version',
  'expectation-unmet': 'make the check and the write one atomic step, as with a lock or a conditional update',
};

function doubledText({ doubled }: WriteComparison): Pick<Fix, 'harm' | 'remedy'> {
  return {
    harm: `One execution writes ${placesOf(doubled)} more than once.`,
    remedy:
      'make the retry idempotent: send the same key with each attempt, and let the server ignore a key that it knows',
  };
}

function missingText({ written, missing }: WriteComparison): Pick<Fix, 'harm' | 'remedy'> {
  const [lost] = missing;
  if (written.length === 0 || lost === undefined)
    return {
      harm: `The action reports a success, but ${placesOf(missing) || 'its data'} is never written.`,
      remedy: 'report the error to the caller, or retry the write',
    };

  const harm = `The action writes ${placesOf(written)}, but never ${placesOf(missing)}.`;
  const [caller, own] = [entryOf(lost.caller), written.filter((write) => write.caller === lost.caller)];
  if (own.length === 0)
    return {
      harm,
      remedy: `keep the work stored until ${caller} has finished it, as in a table or a list of jobs in progress, and let ${caller} take it up again after an error or a restart, without doing it twice`,
    };
  return {
    harm,
    remedy: own.every(({ server }) => server === lost.server)
      ? `let ${caller} make these writes in one transaction`
      : `let ${caller} store the remaining work in the transaction of its first write (an outbox), and let a worker finish it from there`,
  };
}

/** Returns a text such as "orders in db and mail in cache". */
function placesOf(writes: readonly WriteCount[]): string {
  const servers = [...new Set(writes.map(({ server }) => server))];
  return listed(
    servers.map((server) => `${writesText(writes.filter((write) => write.server === server))} in ${server}`),
    'and',
  );
}
