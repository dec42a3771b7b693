/** Adds a sweep of each action's calls to a search. */

import { sparedAtCalls } from '../../search/learn.ts';
import type { Phase } from '../../search/phase.ts';
import type { PhaseKind, Search } from '../../search/search.ts';
import { isCallPattern } from '../../search/selection.ts';
import { CallPhase } from './call-phase.ts';

export const callKind: PhaseKind = { ownsPattern: isCallPattern, mustMatch: (pattern) => pattern !== 'call', phasesOf };

function phasesOf(
  { request: { subject }, baseline, topology, selection, deadline, note }: Search,
  owners: readonly string[],
): readonly Phase[] {
  const { scenario } = subject;
  const { actions, explore, expect, probes } = scenario;
  if (actions.length === 0 || explore.except.includes('call')) return [];
  const spared = [...owners, ...sparedAtCalls(baseline, topology, subject, note)];
  const isChecked = expect.checks.length > 0 || probes.some((probe) => probe.type === 'polled' && probe.isInvariant);
  if (!isChecked && actions.some(({ atomic }) => atomic === null))
    note(
      'without expect, wrong data after a failed call goes unnoticed: add atomic: true to the action, or expect: { exec: … }',
    );
  return actions.map((action) => new CallPhase(action, { scenario, spared, selection, clock: deadline.clock }));
}
