/** Puts overlaps and races into words. Pure. */

import { counted } from '../../../base/text/english.ts';
import { soleActionName } from '../../scenario/from-commands.ts';
import { hasRun, uncheckedSentences } from '../../search/ledger.ts';
import type { Wording } from '../../search/phase.ts';
import type { RaceMove } from './plan.ts';
import { moveWords } from './plan.ts';

const stallHint =
  'the first request has stalled until its lock expired, and has then written as if it still held it\n' +
  "        make the write depend on the lock: compare the lock's key, a fencing token or the version in the same transaction";

export const raceWording: Wording<RaceMove> = {
  name: 'the races between actions',

  describe: (trial) => ({
    faults: trial.map(moveWords).join(', then '),
    target: [...new Set(trial.flatMap(({ action, overlap }) => [action, overlap.action]))].join(', '),
    description: trial.map(clauseOf).join(', then '),
  }),

  explain: ({ symptom, trial }) => ({
    name: 'race',
    title: `${symptom.race?.code === 'done-twice' && trial.some(isMixed) ? 'more is done than in either order when' : symptom.says} ${trial.map(clauseOf).at(-1) ?? 'nothing overlaps'}`,
    hint: trial.some(({ overlap }) => overlap.stallMs !== null) ? stallHint : undefined,
    takesBackData: false,
  }),

  announce: (added) => [`${counted(added.length, 'overlap')} of two executions planned`],

  summary(entries) {
    const skipped = entries.filter((entry) => entry.state === 'skipped' && !hasRun(entry)).length;
    const tried = `Tried ${entries.filter(hasRun).length} of ${counted(entries.length, 'overlap')}`;
    return [`${tried}${skipped === 0 ? '' : `, and skipped ${skipped}`}.`, ...uncheckedSentences(entries)];
  },
};

function isMixed({ action, overlap }: RaceMove): boolean {
  return overlap.action !== action;
}

function clauseOf({ action, site, hold, overlap }: RaceMove): string {
  const second = overlap.action === action ? 'a second request' : overlap.action;
  const place = `${hold.effect.type === 'hold-request' ? 'before' : 'after'} "${site.call.label}"${action === soleActionName ? '' : ` of ${action}`}`;
  return overlap.stallMs === null
    ? `${second} arrives ${place}`
    : `the holder of a lock stalls ${place}, and ${second} takes over`;
}
