/** The help: the keys that work, and the meaning of the signs. Pure. */
import type { Observation } from '../../supervisor/observe/model.ts';
import {
  type AnyBinding,
  dialogBindings,
  logBindings,
  namesOf,
  screenBindings,
  switchBindings,
  textBindings,
  tourBindings,
  typingBindings,
} from '../input/bindings.ts';
import { type Keymap, keyText } from '../input/keymap.ts';
import { type Line, padTo, span } from './line.ts';
import { hasCluster, isOffered } from './offers.ts';

/** What the dashboard shows: a run, the recording of `clusterctl replay`, or the slides of `chaos watch`. */
export type Playback = 'live' | 'replay' | 'slides';

/** The keys that have another meaning in a recording, in the order of the help. */
const playbackKeys: Readonly<Record<Playback, ReadonlyMap<AnyBinding, string>>> = {
  live: new Map(),
  replay: new Map([
    ['earlier', 'The step before'],
    ['later', 'The next step'],
    ['first', 'The first step'],
    ['live', 'The last step'],
    ['freeze', 'Go to the last election'],
    ['quit', 'Quit'],
  ]),
  slides: new Map([
    ['freeze', 'Play or pause'],
    ['earlier', 'The step before'],
    ['later', 'The next step'],
    ['first', 'The first step'],
    ['live', 'The last step'],
    ['quit', 'Quit'],
  ]),
};

/** Lists the keys as they are set. A recording begins with its own keys, and omits those that act on a run. */
export function helpLines(
  keymap: Keymap,
  hasLogs: boolean,
  observation: Observation,
  playback: Playback = 'live',
): readonly Line[] {
  const isLive = playback === 'live';
  const ownKeys = playbackKeys[playback];
  const row = (name: AnyBinding): Line => {
    const keys = keymap.keysOf(name).map(keyText).join(' ');
    return [
      span(padTo(keys === '' ? '-' : keys, helpKeysWidth), 'accent'),
      span(ownKeys.get(name) ?? keymap.describe(name).help),
    ];
  };
  const part = (title: string, names: readonly AnyBinding[]): readonly Line[] => [
    [span(title, 'title')],
    ...names.map(row),
    [],
  ];

  const onScreen = namesOf(screenBindings).filter((name) => isOffered(name, observation) && !ownKeys.has(name));
  const split = onScreen.indexOf(isLive ? 'copy' : 'zoom');

  return [
    ...(isLive ? part('On the run', onScreen.slice(0, split)) : part('In a recording', [...ownKeys.keys()])),
    ...part('On the screen', onScreen.slice(split)),
    ...(hasLogs ? part('In the logs', namesOf(logBindings)) : []),
    ...(hasLogs ? part('Switching processes on and off', namesOf(switchBindings)) : []),
    ...part('In menus, questions and help', namesOf(dialogBindings)),
    ...part('While a text is typed', namesOf(textBindings)),
    ...(isLive ? part('While you type into a process', namesOf(typingBindings)) : []),
    ...(isLive && hasCluster(observation) ? part('In clusterctl tour', namesOf(tourBindings)) : []),
    [span('Signs', 'title')],
    ...[...processSigns, ...(hasCluster(observation) ? clusterSigns : [])].map(
      ([sign, text]): Line => [span(padTo(sign, helpKeysWidth), 'accent'), span(text)],
    ),
    [],
    [span('Every action is shown as the command that does the same.', 'dim')],
    [span('To rebind a key, set keys in clusterctl.yaml.', 'dim')],
  ];
}

const helpKeysWidth = 12;

type Sign = readonly [signs: string, meaning: string];

const processSigns: readonly Sign[] = [['● … ✓ ○ ✗ ‖', 'running, waiting, done, stopped, failed, paused']];

const clusterSigns: readonly Sign[] = [
  ['★ ● ▲ △ ◇', 'leader, follower, candidate, pre-candidate, learner'],
  ['‼ ▒', 'claims to lead at the same time as another member'],
  ['cut off', 'a fault cuts all links of the member'],
  ['0.1s of 1s', 'election timer: heartbeats reset it, or the member campaigns'],
  ['[2] (2) [?]', 'Raft entry of term 2: committed, uncommitted; term unknown'],
  ['! + ▲ × ↑', 'fault, heal, election, end and start of a member'],
  ['█ ▓ ░ ×', 'leads, leads under a fault, under a fault, down'],
  ['▁ ▅ · ×', 'writes of the load: acknowledged, slow, pending, failed'],
  ['≠f1 ~f2 %f3', 'a link that fault f1 cuts, f2 delays, f3 loses from'],
];
