/** Finds out what comes next in the words of a fault, which have flags of their own. Pure. */
import { cutModes } from '../../etcd/admin-protocol.ts';
import { type FaultVerb, faultVerbs } from '../../faults/command.ts';
import { diskErrors } from '../../faults/limits.ts';
import { faultFlags } from '../../faults/parse.ts';
import type { Kind, Wanted } from './wanted.ts';

const summaries: Readonly<Record<string, string>> = {
  all: 'All active faults',
  bridge: 'Two halves, connected only through this member',
  corrupt: 'Raise CORRUPT: the cluster refuses writes',
  database: 'A database that cannot be opened',
  drift: 'The clock runs too fast, or too slow (-10%)',
  every: 'How often leadership moves',
  fail: 'Syncs fail with this error',
  files: 'No more files and connections, or only this many',
  flap: 'On for this time, then off, and so on',
  for: 'Heal it after this time',
  force: 'Even if no quorum is left',
  full: 'Every write fails: no space',
  halves: 'Cut these members off from the rest',
  isolate: 'Cut this member off from all others',
  jump: 'The clock is ahead, or behind (-1h)',
  'leader-inbound': 'The leader hears nobody',
  'leader-outbound': 'Nobody hears the leader',
  learner: 'The new member joins as a learner',
  link: 'A>B for one direction, A=B for both',
  'lose-unsynced': 'Lose what was not synced',
  majority: 'Two parts, with the leader in the larger one',
  member: 'All links of this member',
  memory: 'Only this much more memory, such as 100M',
  messages: 'Only these types of Raft messages',
  minority: 'Two parts, with the leader in the smaller one',
  mode: 'What happens to messages on a cut link',
  nospace: 'Raise NOSPACE: the cluster refuses writes',
  ring: 'Connect each member only to two neighbours',
  slow: 'Each sync takes this much longer',
  snapshot: 'Without the newest snapshot file',
  strobe: 'The clock jumps back and forth',
  'tear-wal': 'End the log with a part of a record',
  wal: 'A changed record in the log',
  wipe: 'Without any data',
};

const targets: Kind = { type: 'targets' };

const flagValues: Readonly<Record<string, Kind>> = {
  bridge: targets,
  fail: { type: 'words', words: diskErrors },
  isolate: targets,
  member: targets,
  mode: { type: 'words', words: cutModes },
};

/** `operands` are the words after `fault`. Null means to offer what every command takes, including its general flags. */
export function wantedOfFault(operands: readonly string[], current: string): Wanted | null {
  const verb = faultVerbs.find((one) => one === operands[0]);
  if (verb === undefined) return null;
  const [, name = '', given] =
    /^--?([a-z-]+)(?:=(.*))?$/.exec(operands.length > 1 ? (operands.at(-1) ?? '') : '') ?? [];
  if (given === undefined && takesValue(verb, name) && !current.startsWith('-')) return kindOfValue(name, '');
  const [prefix = '', own = ''] = /^--?([a-z-]+)=/.exec(current) ?? [];
  if (takesValue(verb, own)) return kindOfValue(own, prefix);
  if (current.startsWith('-')) return { type: 'candidates', candidates: flagsOf(verb) };
  return wordsOf(verb, operands);
}

function takesValue(verb: FaultVerb, name: string): boolean {
  const flags = faultFlags[verb];
  return Object.hasOwn(flags, name) && flags[name] !== 'none';
}

function kindOfValue(name: string, prefix: string): Wanted {
  return { type: 'kind', kind: flagValues[name] ?? { type: 'anything' }, prefix, used: [] };
}

function flagsOf(verb: FaultVerb): { readonly word: string; readonly summary: string }[] {
  const own = Object.keys(faultFlags[verb]).map((name) => ({ word: `--${name}`, summary: summaries[name] ?? '' }));
  return [...own, { word: '--json', summary: 'Print JSON' }];
}

function wordsOf(verb: FaultVerb, operands: readonly string[]): Wanted {
  switch (verb) {
    case 'partition':
      return { type: 'candidates', candidates: flagsOf(verb) };
    case 'heal':
      return { type: 'kind', kind: { type: 'faults' }, prefix: '', used: operands };
    case 'kill':
    case 'stop':
    case 'restart':
    case 'pause':
    case 'resume':
    case 'move-leader':
    case 'disk':
    case 'clock':
    case 'damage':
    case 'replace':
    case 'outdate':
    case 'remove':
    case 'alarm':
    case 'defrag':
    case 'throttle':
    case 'limit':
      return { type: 'kind', kind: targets, prefix: '', used: operands };
    case 'delay':
    case 'loss':
    case 'compact':
    case 'rolling-restart':
    case 'elections':
    case 'list':
      return { type: 'candidates', candidates: [] };
  }
}
