/** Chooses the states of a scenario that become slides, both in its recording and while it still runs. Pure. */
import { isEndingSentence, restartSentence } from '../scenario/ending-sentences.ts';
import type { Step } from '../scenario/scenario.ts';
import type { StateRecord } from './format.ts';

type Caption = Pick<StateRecord, 'kind' | 'say' | 'try'>;

/**
 * Returns the states up to `untilMs` that get a slide:
 * - A try that has missed its state by then gets none.
 * - In a sequence that has sentences, the steps without one only lead to the next.
 * - The generic ending of a search gets one, with its last state.
 */
export function shownStates<State extends Caption & { readonly at: number }>(
  states: readonly State[],
  untilMs = Number.POSITIVE_INFINITY,
): readonly State[] {
  const isInTime = ({ at }: State) => at <= untilMs;
  const groups = groupsOf(states.filter((state) => state.kind !== 'miss' || isInTime(state)));
  const shown: State[] = [];
  let ending: State[] = [];

  for (const group of groups) {
    const [first] = group;
    if (first?.kind === 'start' && isEndingSentence(first.say)) {
      ending.push(...group.filter(isInTime));
      continue;
    }

    const hasSentences = group.some(({ kind, say }) => kind === 'step' && say !== undefined);
    shown.push(...asOneState(ending));
    shown.push(...group.filter((state) => isInTime(state) && (!hasSentences || state.say !== undefined)));
    ending = [];
  }
  return [...shown, ...asOneState(ending)];
}

/**
 * Returns the slide that a run is recording after the `reached` states, counted from 0, and the number of slides with
 * the verdict. Both are estimates if the steps have a `random` choice, or if an optional sequence misses its state.
 */
export function recordingProgress(steps: readonly Step[], reached: readonly Caption[]): { at: number; count: number } {
  const planned = shownStates(plannedCaptions(steps, {}).map((caption, at) => ({ ...caption, at })));
  const reachedCount = groupsOf(reached).flat().length;
  return { at: planned.filter(({ at }) => at < reachedCount).length, count: planned.length + 1 };
}

/** Returns a group for each try that has not missed its state, and for each step outside a sequence. */
function groupsOf<State extends Caption>(states: readonly State[]): readonly State[][] {
  const groups: State[][] = [];
  for (const state of states) {
    if (state.kind === 'miss') groups.pop();
    else if (state.kind === 'start' || state.try === undefined) groups.push([state]);
    else groups.at(-1)?.push(state);
  }
  return groups;
}

function asOneState<State extends Caption>(ending: readonly State[]): readonly State[] {
  const restart = ending.some(({ say }) => say === restartSentence) ? 'restarts all members, and ' : '';
  const say = `To reveal any damage, the scenario ${restart}reads each member's copy.`;
  return ending.slice(-1).map((last) => ({ ...last, say }));
}

/** Returns the captions that the steps report if each sequence reaches its state in the first try. */
function plannedCaptions(steps: readonly Step[], within: Pick<Caption, 'try'>): readonly Caption[] {
  return steps.flatMap(({ action, says }): readonly Caption[] => {
    const own: Caption = { ...within, kind: 'step', say: says };
    if (!('steps' in action)) return [own];
    if (action.type === 'sequence') return [{ ...own, kind: 'start' }, ...plannedCaptions(action.steps, { try: 1 })];

    const round = plannedCaptions(action.type === 'random' ? action.steps.slice(0, 1) : action.steps, within);
    const rounds = Array.from({ length: action.type === 'repeat' ? action.times : 1 }, () => round).flat();
    return says === undefined ? rounds : [...rounds, own];
  });
}
