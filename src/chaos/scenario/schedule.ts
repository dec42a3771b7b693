/**
 * Makes a scenario's random choices: which steps run, how long they take, and which members they hit. The same seed and
 * the same members always give the same schedule. Pure.
 */

import { seededRandom } from '../../base/algorithms/prng.ts';
import { unreachable } from '../../base/assert.ts';
import type { Random } from '../../base/ports.ts';
import { formatMs } from '../../faults/model/words.ts';
import { formatFault } from '../../faults/planning/parse.ts';
import { targetsOf } from '../../faults/planning/plan.ts';
import type { FaultCommand } from '../../faults/table.ts';
import { soleActionName } from './from-commands.ts';
import type { Overlap } from './scenario.ts';
import {
  type Action,
  type Addressee,
  nothingExpected,
  type Scenario,
  type Step,
  type StepExpectations,
  type TimeSpan,
} from './scenario.ts';

export interface PlannedStep {
  /** The step as a person would type it: `fault kill leader --for 3s`. */
  readonly text: string;
  /** Independent of the seed: a random duration appears as its range, and alternative steps share a name. */
  readonly name: string;
  readonly line: number;
  /** When to begin, counted from the beginning of the list that the step is in. Null: when the step before is done. */
  readonly atMs: number | null;
  readonly task: Task;
  readonly says?: string;
  readonly expect: StepExpectations;
}

export type Task =
  | {
      readonly type: 'fault';
      readonly command: FaultCommand;
      /** All members, in the order in which `random` picks the running ones. Empty if no target is random. */
      readonly order: readonly string[];
      readonly idleMs?: number | undefined;
      readonly staysDown?: true | undefined;
      readonly mustElect?: true;
      readonly untilFailover?: { readonly minMs: number } | undefined;
    }
  | { readonly type: 'pause'; readonly ms: number }
  | Extract<Action, { readonly type: 'wait' | 'run' | 'etcdctl' | 'action' | 'names' | 'state' | 'writes' | 'reads' }>
  /** Each call of `stepsAt` makes new random choices. */
  | {
      readonly type: 'sequence';
      readonly tries: number;
      readonly isOptional?: boolean;
      readonly needsStepDown?: boolean;
      stepsAt(electionMs: number): readonly PlannedStep[];
    }
  | { readonly type: 'list'; readonly steps: readonly PlannedStep[] }
  | { readonly type: 'parallel'; readonly steps: readonly PlannedStep[] };

/** Returns the steps as they are to be carried out. `members` are the names among which the target `random` chooses. */
export function scheduleOf(
  { steps }: Pick<Scenario, 'steps'>,
  seed: number,
  members: readonly string[],
): readonly PlannedStep[] {
  const random = seededRandom(seed);
  return steps.map((step) => plan(step, random, members, false));
}

/** `isChoice` is true within a `random` step. */
function plan(step: Step, random: Random, members: readonly string[], isChoice: boolean): PlannedStep {
  const { line, atMs, expect, action, says } = step;
  const planAll = (steps: readonly Step[]) => steps.map((child) => plan(child, random, members, isChoice));
  const planned = (text: string, task: Task, name = text): PlannedStep => ({
    text,
    line,
    atMs,
    expect,
    task,
    name: isChoice ? 'random steps' : name,
    ...(says !== undefined && { says }),
  });
  switch (action.type) {
    case 'fault': {
      const { command, time, idleMs, untilFailover, staysDown } = action;
      const forMs = time === null ? null : drawTime(time, random);
      const order = targetsOf(command).includes('random') ? shuffled(members, random) : [];
      const text = `fault ${action.text}`;
      if (action.mustElect)
        return planned(`${text}, until elected`, { type: 'fault', command, order, mustElect: true });
      const end = `${untilFailover === undefined ? '' : ', until a failover'}${staysDown ? ', never healed' : ''}`;
      if (forMs === null || time === null || command.forMs !== undefined)
        return planned(`${text}${end}`, { type: 'fault', command, order, idleMs, untilFailover, staysDown });
      const task = { type: 'fault', command: { ...command, forMs }, order, idleMs, untilFailover, staysDown } as const;
      return planned(`${text} --for ${formatMs(forMs)}${end}`, task, `${text} --for ${spanText(time)}${end}`);
    }
    case 'pause': {
      const ms = drawTime(action.time, random);
      return planned(`wait ${formatMs(ms)}`, { type: 'pause', ms }, `wait ${spanText(action.time)}`);
    }
    case 'wait':
      return planned(`wait ${action.until}`, action);
    case 'run':
      return planned(`run ${action.command}${onText(action)}`, action);
    case 'etcdctl':
      return planned(`etcdctl ${action.line}${onText(action)}`, action);
    case 'action':
      if (action.recovers) return planned(`${actionText(action.name, [])} recovers`, action);
      return planned(actionText(action.name, action.faults.map(formatFault), action.overlap), action);
    case 'names':
      return planned(`names ${[...action.roles].map(([name, role]) => `${name}: ${role}`).join(', ')}`, action);
    case 'state':
      return planned(`wait ${action.text}`, action);
    case 'writes':
      return planned(
        `writes ${action.count} to ${action.to}${action.isAlone ? ', alone' : ''}${action.mustAppend ? ', until appended' : action.withinMs === null ? '' : ', until acknowledged'}`,
        action,
      );
    case 'reads':
      return planned(`reads ${action.keys} to ${action.to}${action.withinMs === null ? '' : ', until served'}`, action);
    case 'sequence': {
      const own = seededRandom(random.below(2 ** 30));
      const stepsAt = (electionMs: number) =>
        action.stepsAt(electionMs).map((child) => plan(child, own, members, isChoice));
      const { tries, isOptional, needsStepDown } = action;
      return planned('sequence', { type: 'sequence', tries, isOptional, needsStepDown, stepsAt });
    }
    case 'repeat': {
      const rounds = Array.from({ length: action.times }, (_, at) => {
        const round = planned(`round ${at + 1} of ${action.times}`, { type: 'list', steps: planAll(action.steps) });
        // Only the whole group waits for its time, and only after it the expectations are checked.
        const { says: _says, ...silent } = round;
        return { ...silent, atMs: null, expect: nothingExpected };
      });
      return planned(`repeat ${action.times}`, { type: 'list', steps: rounds });
    }
    case 'random': {
      const chosen = action.steps[random.below(action.steps.length)];
      return planned('random', {
        type: 'list',
        steps: chosen === undefined ? [] : [plan(chosen, random, members, true)],
      });
    }
    case 'parallel':
      return planned('parallel', { type: 'parallel', steps: planAll(action.steps) });
    default:
      return unreachable(action);
  }
}

export function actionText(name: string, faults: readonly string[], overlap?: Overlap): string {
  const second =
    overlap &&
    `, overlapped by ${overlap.action === name ? 'itself' : overlap.action} with ${overlap.hasSameId ? 'the same id' : 'another id'}${overlap.stallMs === null ? '' : ' after its lock has ended'}`;
  if (faults.length === 0) return `action ${name}`;
  return `${name === soleActionName ? name : `action ${name}`} under ${faults.join(' and ')}${second ?? ''}`;
}

function onText({ on }: { readonly on?: Addressee }): string {
  return on === undefined ? '' : ` (on the ${on})`;
}

function spanText({ minMs, maxMs, text }: TimeSpan): string {
  return text ?? (minMs === maxMs ? formatMs(minMs) : `${formatMs(minMs)}..${formatMs(maxMs)}`);
}

function drawTime({ minMs, maxMs }: TimeSpan, random: Random): number {
  return minMs + random.below(maxMs - minMs + 1);
}

function shuffled(names: readonly string[], random: Random): readonly string[] {
  const rest = [...names];
  return names.flatMap(() => rest.splice(random.below(rest.length), 1));
}
