/** Converts a scenario's steps to the schedule's types, and validates what the schema cannot. */

import type { Complaint } from '../../base/files/checked-yaml.ts';
import type { YamlPath } from '../../base/files/yaml.ts';
import { shellWord, shellWords } from '../../base/shell/shell-word.ts';
import { maskEnvFlags } from '../../base/text/shown-url.ts';
import type { CallCommand } from '../../faults/calls/call-words.ts';
import { isHold } from '../../faults/model/call.ts';
import { delayMaxMs } from '../../faults/model/words.ts';
import { parseFault } from '../../faults/planning/parse.ts';
import { takesOneAway } from '../../faults/planning/plan.ts';
import { isInjection, verbOf } from '../../faults/table.ts';
import { durationMs } from '../../supervisor/config/value-schemas.ts';
import { toTiming } from '../../supervisor/ready/check-schema.ts';
import { parseMemberState } from './member-state.ts';
import { scenarioChecks } from './parse-probes.ts';
import {
  type Action,
  type Milestone,
  milestones,
  pastSnapshot,
  type Step,
  type StepExpectations,
  type TimeSpan,
} from './scenario.ts';
import { type RawStep, verbs } from './schema.ts';
import { timeoutsIn } from './value-schemas.ts';

/** How long a step may take that waits for the cluster, or runs a command. */
const milestoneWithinMs = 10_000;
export const recoveredWithinMs = 60_000;
const commandWithinMs = 60_000;
/** The same in a sequence, in election timeouts. */
const stateWithinTimeouts = 12;
/** Real etcd needs up to 105,000 entries for a snapshot. */
const pastSnapshotWithinMs = 120_000;
const triesDefault = 3;
/** The election timeout with which a sequence is checked before it runs. */
const assumedElectionMs = 1_000;
/** The most steps that a scenario can have, with all repetitions. */
const stepsMax = 10_000;

type LineOf = (path: YamlPath) => number;

export interface ParsedSteps {
  readonly steps: readonly Step[];
  readonly complaints: readonly Complaint[];
}

/** Parses the list of steps below this key at the top of a scenario. */
export function parseSteps(key: 'setup' | 'steps', raw: readonly RawStep[], lineOf: LineOf): ParsedSteps {
  const complaints: Complaint[] = [];
  const path = [key];
  const steps = new StepParser(lineOf, complaints).list(raw, path);
  if (complaints.length === 0 && countOf(steps) > stepsMax) {
    const message = `more than ${stepsMax} steps with all repetitions`;
    complaints.push({ path, target: 'value', message, hint: 'lower repeat' });
  }
  return { steps, complaints };
}

/** Returns the number of steps that are carried out, or a number above the limit. */
function countOf(steps: readonly Step[]): number {
  let count = 0;
  for (const { action } of steps) {
    const inner = 'steps' in action ? countOf(action.steps) : 1;
    count += action.type === 'repeat' ? action.times * inner : inner;
  }
  return count;
}

function hasRequiredElection(steps: readonly Step[]): boolean {
  return steps.some(({ action }) => ('steps' in action ? hasRequiredElection(action.steps) : 'mustElect' in action));
}

/** The verbs that each of the other keys belongs to. */
const companions = {
  for: ['fault', 'writes'],
  idle: ['fault'],
  until: ['fault', 'writes', 'reads'],
  atLeast: ['fault'],
  heal: ['fault'],
  within: ['wait', 'run', 'etcdctl', 'names', 'writes', 'reads'],
  to: ['writes', 'reads'],
  alone: ['writes'],
  overwrite: ['writes'],
  padding: ['writes'],
  tries: ['sequence'],
  needs: ['sequence'],
  required: ['sequence'],
  on: ['run', 'etcdctl'],
  repeat: ['do'],
  under: ['action'],
  recovers: ['action'],
  overlap: ['action'],
  ids: ['action'],
  stall: ['action'],
} as const;

/** The verb that each value of `until` belongs to. */
const untilVerbs = {
  failover: 'fault',
  elected: 'fault',
  acknowledged: 'writes',
  appended: 'writes',
  served: 'reads',
} as const;
/** Matches a time in election timeouts among the words of a fault. */
const timeoutsInFault = /(?<= )(\d{1,4}(?:\.\d+)?) timeouts?(?= |$)/g;

class StepParser {
  readonly #lineOf: LineOf;
  readonly #complaints: Complaint[];
  /** Null outside a sequence. */
  readonly #electionMs: number | null;

  constructor(lineOf: LineOf, complaints: Complaint[], electionMs: number | null = null) {
    this.#lineOf = lineOf;
    this.#complaints = complaints;
    this.#electionMs = electionMs;
  }

  list(raw: readonly RawStep[], path: YamlPath): readonly Step[] {
    return raw.flatMap((step, at) => this.#step(step, [...path, at]) ?? []);
  }

  #step(raw: RawStep, path: YamlPath): Step | null {
    const given = verbs.filter((verb) => raw[verb] !== undefined);
    const [verb, another] = given;
    if (verb === undefined) return this.#complain(path, `a step needs one of ${verbs.join(', ')}`);
    if (another !== undefined)
      return this.#complain(
        [...path, another],
        `${verb} and ${another} cannot be combined in one step`,
        'split it into two list items',
      );
    for (const [key, owners] of Object.entries(companions)) {
      const isStray = raw[key as keyof typeof companions] !== undefined && !owners.some((owner) => owner === verb);
      if (isStray) return this.#complain([...path, key], `${key} belongs to ${owners.join(', ')}, not to ${verb}`);
    }
    const relative = (['wait', 'for', 'within'] as const).find((key) => timeoutsIn(raw[key] ?? '') !== null);
    if (relative !== undefined && this.#electionMs === null)
      return this.#complain(
        [...path, relative],
        'only a sequence measures the election timeout',
        'move the step into a sequence, or use a duration such as 2s',
      );
    const line = this.#lineOf(path);
    const action = this.#action(raw, path);
    if (action === null) return null;
    return {
      line,
      path,
      atMs: raw.at === undefined ? null : durationMs(raw.at),
      action,
      ...(raw.say !== undefined && { says: raw.say }),
      expect: stepExpectationsOf(raw.expect ?? {}),
    };
  }

  #action(raw: RawStep, path: YamlPath): Action | null {
    const withinMs = raw.within === undefined ? null : this.#spanOf(raw.within).maxMs;
    const stateWithinMs =
      withinMs ?? (this.#electionMs === null ? milestoneWithinMs : stateWithinTimeouts * this.#electionMs);
    if (raw.until !== undefined && raw[untilVerbs[raw.until]] === undefined)
      return this.#complain(
        [...path, 'until'],
        'until is failover or elected with fault, acknowledged or appended with writes, and served with reads',
      );
    if (raw.sequence !== undefined) return this.#sequence(raw.sequence, raw, [...path, 'sequence']);
    if (raw.names !== undefined)
      return { type: 'names', roles: new Map(Object.entries(raw.names)), withinMs: stateWithinMs };
    if (raw.writes !== undefined) return this.#writes(raw.writes, raw, stateWithinMs, path);
    if (raw.reads !== undefined)
      return raw.until === undefined && withinMs !== null
        ? this.#complain([...path, 'within'], 'within requires a step that waits', 'add until: served')
        : { type: 'reads', keys: raw.reads, to: raw.to ?? 'leader', withinMs: raw.until ? stateWithinMs : null };
    if (raw.fault !== undefined) {
      const fault = this.#withHeal(this.#fault(raw.fault, raw.for, [...path, 'fault']), raw, path);
      if (fault?.type === 'fault' && raw.until === 'elected')
        return fault.command.type === 'elect' && !fault.command.holdsVotes && (raw.atLeast ?? raw.idle) === undefined
          ? { ...fault, mustElect: true }
          : this.#complain([...path, 'until'], 'until: elected requires a plain elect', 'as in fault: elect follower');
      if (fault?.type === 'fault' && (raw.until ?? raw.atLeast) !== undefined)
        return this.#untilFailover(fault, raw, path);
      if (fault?.type !== 'fault' || raw.idle === undefined) return fault;
      if (fault.time === null && verbOf(fault.command).lasts)
        return this.#complain([...path, 'idle'], 'idle requires a fault that ends', 'add a duration, as in for: 1s');
      return { ...fault, idleMs: durationMs(raw.idle) };
    }
    if (raw.action !== undefined)
      return this.#withOverlap(this.#actionStep(raw.action, [raw.under ?? []].flat(), [...path, 'under']), raw, path);
    if (raw.wait !== undefined) {
      const until = milestones.find((milestone) => milestone === raw.wait);
      if (until !== undefined) return waitFor(until, withinMs);
      const state = parseMemberState(raw.wait);
      if (state !== null) return { type: 'state', state, text: raw.wait, withinMs: stateWithinMs };
      if (withinMs === null) return { type: 'pause', time: this.#spanOf(raw.wait) };
      return this.#complain(
        [...path, 'within'],
        'within applies to a wait for a state, not for a duration',
        `as in wait: ${milestones[1]}`,
      );
    }
    const ofCommand = { withinMs: withinMs ?? commandWithinMs, ...(raw.on !== undefined && { on: raw.on }) };
    if (raw.run !== undefined) return { type: 'run', command: raw.run, ...ofCommand };
    if (raw.etcdctl !== undefined) return { type: 'etcdctl', line: raw.etcdctl, ...ofCommand };
    const { do: steps, repeat: times = 1, random, parallel } = raw;
    if (steps !== undefined) return { type: 'repeat', times, steps: this.list(steps, [...path, 'do']) };
    if (random !== undefined) return { type: 'random', steps: this.list(random, [...path, 'random']) };
    return { type: 'parallel', steps: this.list(parallel ?? [], [...path, 'parallel']) };
  }

  #writes(count: NonNullable<RawStep['writes']>, raw: RawStep, withinMs: number, path: YamlPath): Action | null {
    const values = { overwrite: raw.overwrite === true, hasRandomPadding: raw.padding === 'random' };
    const writes = {
      type: 'writes',
      count,
      to: raw.to ?? 'leader',
      isAlone: raw.alone ?? false,
      ...((values.overwrite || values.hasRandomPadding) && { values }),
    } as const;
    if (raw.until === 'acknowledged')
      return {
        ...writes,
        withinMs: count === pastSnapshot && raw.within === undefined ? pastSnapshotWithinMs : withinMs,
        ...(raw.for !== undefined && { forMs: this.#spanOf(raw.for).maxMs }),
      };
    const key = (['within', 'for'] as const).find((one) => raw[one] !== undefined);
    if (key === undefined && count !== pastSnapshot)
      return { ...writes, withinMs: null, ...(raw.until === 'appended' && { mustAppend: true }) };
    const message = `${key ?? pastSnapshot} requires a step that waits`;
    return this.#complain([...path, key ?? 'writes'], message, 'add until: acknowledged');
  }

  #sequence(
    raw: readonly RawStep[],
    { tries = triesDefault, required = true, needs }: RawStep,
    path: YamlPath,
  ): Action | null {
    if (this.#electionMs !== null || path.includes('parallel') || path[0] === 'setup')
      return this.#complain(
        path,
        'a sequence cannot be part of a sequence, of parallel, or of setup',
        'move it to steps',
      );
    const steps = new StepParser(this.#lineOf, this.#complaints, assumedElectionMs).list(raw, path);
    if (needs !== undefined && !hasRequiredElection(steps))
      return this.#complain(
        [...path.slice(0, -1), 'needs'],
        'needs has no effect without elect and until: elected',
        'leave it out',
      );
    const stepsAt = (electionMs: number) => new StepParser(this.#lineOf, [], electionMs).list(raw, path);
    return { type: 'sequence', tries, isOptional: !required, needsStepDown: needs === 'step-down', steps, stepsAt };
  }

  #spanOf(text: string): TimeSpan {
    const timeouts = timeoutsIn(text);
    const msOf = (count: number) => Math.max(1, Math.round(count * (this.#electionMs ?? assumedElectionMs)));
    if (timeouts !== null) return { minMs: msOf(timeouts[0]), maxMs: msOf(timeouts[1]), text };
    const [from = '', to = from] = text.split('..');
    return { minMs: durationMs(from), maxMs: durationMs(to) };
  }

  #withHeal(fault: Action | null, raw: RawStep, path: YamlPath): Action | null {
    if (fault?.type !== 'fault' || raw.heal === undefined) return fault;
    const { command, time } = fault;
    if ((command.type !== 'kill' && command.type !== 'stop') || verbOf(command).defers)
      return this.#complain([...path, 'heal'], 'heal: false requires a plain kill or stop', 'remove it');
    return time === null || raw.until === 'failover'
      ? { ...fault, staysDown: true }
      : this.#complain([...path, 'heal'], 'heal: false contradicts for', 'remove one of them');
  }

  #untilFailover(fault: Extract<Action, { type: 'fault' }>, raw: RawStep, path: YamlPath): Action | null {
    const { command, time } = fault;
    const at = [...path, 'until'];
    if (raw.until === undefined)
      return this.#complain([...path, 'atLeast'], 'atLeast requires until', 'add until: failover');
    if (!isInjection(command) || !takesOneAway(command))
      return this.#complain(
        at,
        'until requires a fault that takes one member away',
        'use kill, stop, pause, offline or partition --isolate on leader',
      );
    if (time === null) return this.#complain(at, 'until requires a limit', 'add one, as in for: 30s');
    for (const key of ['idle', 'expect'] as const)
      if (raw[key] !== undefined)
        return this.#complain([...path, key], `${key} cannot be combined with until`, 'leave out one of them');
    const minMs = raw.atLeast === undefined ? 0 : durationMs(raw.atLeast);
    if (minMs > time.minMs) return this.#complain([...path, 'atLeast'], 'atLeast exceeds for', 'raise for');
    return { ...fault, untilFailover: { minMs } };
  }

  #actionStep(name: string, texts: readonly string[], path: YamlPath): Action | null {
    const faults: CallCommand[] = [];
    for (const text of texts) {
      const step = this.#fault(text, undefined, path);
      if (step?.type !== 'fault') return null;
      if (step.command.type !== 'call')
        return this.#complain(
          path,
          'under takes only the fault call',
          `inject ${step.command.type} in a step before the action, or with call --before`,
        );
      faults.push(step.command);
    }
    return { type: 'action', name, faults };
  }

  #withOverlap(step: Action | null, { overlap, ids, stall, recovers }: RawStep, path: YamlPath): Action | null {
    if (step?.type !== 'action') return step;
    if (recovers && (step.faults.length > 0 || (overlap ?? ids ?? stall) !== undefined))
      return this.#complain(path, 'recovers takes no under or overlap', 'give recovers a step of its own');
    if (recovers) return { ...step, recovers };
    const holds = step.faults.filter(({ effect }) => isHold(effect));
    if (overlap === undefined)
      return (ids ?? stall) === undefined
        ? step
        : this.#complain(path, 'ids and stall require overlap', `add overlap: ${step.name}`);
    if (step.faults.length !== 1 || holds[0]?.times !== 1)
      return this.#complain(
        [...path, 'overlap'],
        'overlap requires one fault that holds one call',
        "add under: call --link 'web>db' --match insert --hold-request",
      );
    return {
      ...step,
      overlap: { action: overlap, hasSameId: ids === 'same', stallMs: stall === undefined ? null : durationMs(stall) },
    };
  }

  #fault(text: string, time: string | undefined, path: YamlPath): Action | null {
    const msOf = (span: string) => `${Math.min(delayMaxMs, this.#spanOf(span).maxMs)}ms`;
    const words = shellWords(this.#electionMs === null ? text : text.replace(timeoutsInFault, msOf));
    if (words === null) return this.#complain(path, 'unterminated quote');
    // Word processors and web pages turn two hyphens into one of these.
    const dashed = words.find((word) => /^[–—]/.test(word));
    if (dashed !== undefined)
      return this.#complain(
        path,
        `${dashed} begins with a typographic dash`,
        `type --${dashed.replace(/^[–—-]+/, '')}`,
      );
    const parsed = parseFault(words);
    if (!parsed.ok) return this.#complain(path, parsed.error);
    const { type, forMs } = parsed.value;
    if (type === 'list') return this.#complain(path, 'fault list cannot be a step', 'name a fault, as in kill leader');
    if (time !== undefined && !verbOf(parsed.value).lasts)
      return this.#complain(
        [...path.slice(0, -1), 'for'],
        `fault ${type} is instantaneous and takes no duration`,
        'leave out for',
      );
    const fault = { type: 'fault', command: parsed.value, text: maskEnvFlags(words.map(shellWord).join(' ')) } as const;
    if (forMs === undefined) return { ...fault, time: time === undefined ? null : this.#spanOf(time) };
    if (time !== undefined) return this.#complain(path, 'the duration is set by both for and --for', 'leave out --for');
    return { ...fault, time: { minMs: forMs, maxMs: forMs } };
  }

  #complain(path: YamlPath, message: string, hint?: string): null {
    const target = typeof path.at(-1) === 'number' || path.at(-1) === 'fault' ? 'value' : 'key';
    this.#complaints.push({ path, target, message, ...(hint !== undefined && { hint }) });
    return null;
  }
}

function waitFor(until: Milestone, withinMs: number | null): Action {
  if (until === 'recovered') return { type: 'wait', until, withinMs: withinMs ?? recoveredWithinMs, afterFaults: true };
  const isAfterFaults = withinMs === null && (until === 'healed' || until === 'caught-up');
  return { type: 'wait', until, withinMs: withinMs ?? milestoneWithinMs, ...(isAfterFaults && { afterFaults: true }) };
}

/** Converts what a step or the scenario expects of members and of the application. */
export function stepExpectationsOf(raw: NonNullable<RawStep['expect']>): StepExpectations {
  const { majority = null, minority = null, http = {}, headers, status, contains, json, port = raw.tcp } = raw;
  const requests =
    typeof http === 'string'
      ? [{ http, headers, status, contains, json }]
      : Object.entries(http).map(([http, status]) => ({ http, status }));
  const commands = [raw.command ?? raw.exec ?? []].flat().map((command) => ({ command }));
  const checks = [...requests, { port }, ...commands].flatMap(scenarioChecks);
  const emptyKey = (['http', 'exec', 'command'] as const).find(
    (key) => typeof raw[key] === 'object' && Object.keys(raw[key]).length === 0,
  );
  return {
    majority,
    minority,
    ...(emptyKey && { emptyKey }),
    checks: checks.map((check) => ({ ...check, ...toTiming(raw) })),
  };
}
