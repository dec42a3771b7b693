/** Adds overlaps of the actions to a search that asks for races. */
import { isRacePattern } from '../../scenario/scenario.ts';
import type { PhaseKind } from '../../search/search.ts';
import { RacePhase } from './race-phase.ts';

export const raceKind: PhaseKind = {
  ownsPattern: isRacePattern,
  mustMatch: (pattern, key) => pattern !== 'race' && key === 'only',
  phasesOf({ request, deadline, note }) {
    const { scenario } = request.subject;
    if (scenario.actions.length === 0 || scenario.explore.except.includes('race')) return [];
    if (scenario.explore.hasRaces) return [new RacePhase(scenario, deadline.clock)];
    note('actions run one at a time; --races also overlaps two executions');
    return [];
  },
};
