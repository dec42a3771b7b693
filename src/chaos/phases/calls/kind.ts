/** Adds a sweep of each action's calls to a search. */

import { listed } from '../../../base/text/english.ts';
import { sqliteAmong } from '../../../faults/disk/sqlite-files.ts';
import { commandCaller } from '../../../supervisor/participant.ts';
import { isRacePattern } from '../../scenario/scenario.ts';
import { emptiedGroups } from '../../search/containers.ts';
import { sharedFiles, sparedAtCalls } from '../../search/learn.ts';
import type { Phase } from '../../search/phase.ts';
import { missedServers } from '../../search/reach.ts';
import type { PhaseKind, Search } from '../../search/search.ts';
import { isCallPattern, triesOnlyCalls } from '../../search/selection.ts';
import { CallPhase } from './call-phase.ts';

export const callKind: PhaseKind = {
  ownsPattern: isCallPattern,
  mustMatch: (pattern) => pattern !== 'call',
  obstacle,
  phasesOf,
};

/** Without any call through the relay, the first execution has shown where the data goes instead. */
async function obstacle({ request: { subject }, baseline, topology }: Search): Promise<string | null> {
  if (!triesOnlyCalls(subject.scenario) || topology.calls.length > 0) return null;
  const missed = missedServers(topology, subject.scenario.explore);
  if (missed.length > 0)
    return `nothing can be judged, because ${listed(missed, 'and')} must first be declared under services in clusterctl.yaml`;
  const [file] = await sqliteAmong([...sharedFiles(baseline, topology, subject), ...copiedFiles(topology)]);
  return file === undefined
    ? null
    : `nothing can be judged, because the writes to ${file.what} pass no connection: use PostgreSQL or MySQL for the test`;
}

async function phasesOf(
  { request: { subject }, baseline, topology, selection, deadline, note }: Search,
  owners: readonly string[],
): Promise<readonly Phase[]> {
  const { scenario } = subject;
  const { actions, explore, expect, probes } = scenario;
  const triesOnlyRaces = explore.only.length > 0 && explore.only.every(isRacePattern);
  if (actions.length === 0 || triesOnlyRaces || explore.except.includes('call')) return [];
  const spared = [
    commandCaller,
    ...owners,
    ...emptiedGroups(topology),
    ...sparedAtCalls(baseline, topology, subject, note),
  ];
  const isChecked = expect.checks.length > 0 || probes.some((probe) => probe.type === 'polled' && probe.isInvariant);
  if (!isChecked && actions.some(({ atomic }) => atomic === null))
    note(
      'without expect, wrong data after a failed call goes unnoticed: add atomic: true to the action, or expect: { exec: … }',
    );
  const files = await sqliteAmong([...sharedFiles(baseline, topology, subject), ...copiedFiles(topology)]);
  return actions.map((action) => new CallPhase(action, { scenario, spared, files, selection, clock: deadline.clock }));
}

/** The copies are gone with the first run, but their originals show what they were. */
function copiedFiles({ copiedPaths = [] }: Search['topology']): readonly { readonly path: string }[] {
  return copiedPaths.map((path) => ({ path }));
}
