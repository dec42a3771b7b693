/** A cut is the move of the power phase. This file turns cuts into the steps of a scenario, and into words. Pure. */
import { shellWord } from '../../../base/shell/shell-word.ts';
import { aimWords } from '../../../faults/disk/aim-words.ts';
import { aimText, type FileAim } from '../../../faults/model/file-call.ts';
import { pastSnapshot, type Scenario } from '../../scenario/scenario.ts';
import { recovered, type Script, type WrittenStep } from '../../search/lab.ts';

const losses = {
  none: { flags: [], clause: '' },
  all: { flags: ['--lose-unsynced'], clause: '' },
  'keep-first': { flags: ['--lose-unsynced', '--keep', 'first'], clause: ', and keeps only the first unsynced page' },
  'keep-later': { flags: ['--lose-unsynced', '--keep', 'later'], clause: ', and keeps only the later unsynced pages' },
  strict: { flags: ['--lose-unsynced', '--strict'], clause: ', and replaced files end up empty' },
} as const;

/** What happens to unsynced writes. `none` is a plain kill. */
export type Loss = keyof typeof losses;

export interface Cut {
  readonly process: string;
  /** Null: right after a clean stop. */
  readonly aim: FileAim | null;
  readonly loss: Loss;
  /** The process goes down in this way first, so that the next action makes its first writes. */
  readonly after?: 'kill' | 'stop';
  /** The call is one of a member of a Raft that compacts its log, or that installs a snapshot from these peers. */
  readonly amid?: { readonly work: 'compaction' | 'install'; readonly peers: readonly string[] };
}

export type Trial = readonly Cut[];

const downtime = '100ms';
const healed: WrittenStep = { wait: 'healed' };
const snapshotWrites: WrittenStep = { writes: pastSnapshot, until: 'acknowledged' };
const healAll: WrittenStep = { fault: 'heal --all' };

/** Shows the file calls of a first start, of some work, of a recovery with the first work after it, and of a clean stop. */
export function surveyScript(processes: readonly string[], actions: readonly string[]): Script {
  const names = processes.map(shellWord);
  const steps = [
    // Every script runs the actions once before its steps.
    ...actions.map((action) => ({ action })),
    { wait: '1s' },
    ...names.flatMap((name) => [{ fault: `kill ${name}`, for: downtime }, recovered]),
    ...actions.map((action) => ({ action })),
    ...names.map((name) => ({ fault: `stop ${name}` })),
  ];
  return { steps, settleMs: 0, listsFileCalls: true };
}

/** The script's first period of work has a compaction, and its last period an install. */
export function snapshotSurveyScript(process: string, peers: readonly string[]): Script {
  const restart = { fault: `kill ${shellWord(process)}`, for: downtime };
  const caughtUp = { wait: 'caught-up', within: '30s' };
  const steps = [snapshotWrites, caughtUp, restart, caughtUp, ...leftBehind(peers), caughtUp, { wait: '500ms' }];
  return { steps, settleMs: 0, listsFileCalls: true, demandsNoProgress: true };
}

/**
 * After these steps, the member that is not among the `peers` needs a snapshot. The member's partition ends a moment
 * later.
 */
function leftBehind(peers: readonly string[]): readonly WrittenStep[] {
  const links = peers.flatMap((from, at) => peers.slice(at + 1).map((to) => `${from}=${to}`));
  const fault = `partition --only ${shellWord(links.join())} --mode reset`;
  return [
    { fault },
    { wait: `${peers.join(' or ')} is leader`, within: '30s' },
    snapshotWrites,
    { fault, for: '500ms' },
  ];
}

/** Each cut ends with one wait for a state. A cut with `after` has another wait before the cut. */
export function scriptOf(trial: readonly Cut[], { actions, probes, load }: Scenario): Script {
  const runs = actions.map(({ name }) => ({ action: name }));
  // At the end of a run, a workload waits for the recovery itself, and then watches the store.
  const lastWait = load.type === 'workload' && probes.length + actions.length === 0 ? healed : recovered;
  const faultOf = (cut: Cut) => ({ fault: killWords(cut), for: downtime });
  const stepsOf = (cut: Cut): readonly WrittenStep[] => {
    if (cut.aim === null) return [...commandsOf(cut).map((fault) => ({ fault })), healAll];
    if (isInFirstStart(cut)) return [];
    if (cut.amid !== undefined)
      return cut.amid.work === 'install'
        ? [...leftBehind(cut.amid.peers), faultOf(cut)]
        : [faultOf(cut), snapshotWrites];
    const restart = restartOf(cut).flatMap((fault) => [{ fault, for: downtime }, recovered]);
    return cut.aim.during === undefined ? [...restart, faultOf(cut), ...runs, ...runs] : [faultOf(cut)];
  };
  return {
    setup: trial.filter(isInFirstStart).map(faultOf),
    steps: [
      ...trial.flatMap((cut, at) => [...(at === 0 ? [] : [recovered]), ...stepsOf(cut)]),
      trial.length === 0 ? recovered : lastWait,
    ],
    settleMs: 0,
    ...(trial.some(({ amid }) => amid?.work === 'install') && { demandsNoProgress: true }),
  };
}

export function withLoss(trial: Trial, loss: Loss): Trial {
  return trial.map((cut) => ({ ...cut, loss }));
}

function restartOf({ after, process }: Cut): readonly string[] {
  return after === undefined ? [] : [`${after} ${shellWord(process)}`];
}

function isInFirstStart({ aim }: Cut): boolean {
  return aim?.during === 'start';
}

/** Returns the cut's faults in the words of `clusterctl fault`. */
export function commandsOf(cut: Cut): readonly string[] {
  if (cut.aim !== null) return [...restartOf(cut), killWords(cut)];
  return [`stop ${shellWord(cut.process)}`, ...(cut.loss === 'none' ? [] : [killWords(cut)])];
}

export function killWords({ process, aim, loss }: Cut): string {
  return ['kill', process, ...losses[loss].flags, ...(aim === null ? [] : aimWords(aim))].map(shellWord).join(' ');
}

/** Returns the cut as a clause for people. */
export function cutSentence({ process, aim, loss, after, amid }: Cut): string {
  if (aim === null && loss === 'none') return `${process} is restarted`;
  const when = aim === null ? 'after a clean stop' : aimText(aim).replace(/its start$/, 'its first start');
  const occasion =
    amid === undefined ? '' : amid.work === 'install' ? ' while it is sent a snapshot' : ' around a compaction';
  return `${process} ${loss === 'none' ? 'is killed' : 'loses power'} ${when}${occasion}${after === undefined ? '' : ` after ${after === 'kill' ? 'a recovery' : 'a restart'}`}${losses[loss].clause}`;
}

/** Returns why a failure of this trial is only a note, or null. */
export function leniencyOf(trial: Trial): string | null {
  if (trial.some(isInFirstStart)) return 'no write had been acknowledged yet';
  return trial.some(({ loss }) => loss === 'strict') ? 'POSIX allows this state, but ext4 guards against it' : null;
}
