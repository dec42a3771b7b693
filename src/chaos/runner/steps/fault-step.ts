/** The step `fault`: waits for the roles that it names, injects it, and waits for its effect. */

import { qualifier } from '../../../base/notices/qualifier.ts';
import type { Clock } from '../../../base/ports.ts';
import { err, type Result } from '../../../base/result.ts';
import { isSeenGap } from '../../../faults/links/link-gaps.ts';
import { roleIn } from '../../../faults/model/target-resolver.ts';
import { ledClustersOf, retarget, targetsOf } from '../../../faults/planning/plan.ts';
import { type FaultCommand, isInjection, verbOf } from '../../../faults/table.ts';
import { etcdCluster } from '../../../supervisor/config/clusters.ts';
import type { FaultReply } from '../../../supervisor/control/protocol.ts';
import { leaderProblem, withClusters } from '../../../supervisor/observe/cluster-progress.ts';
import { durationText } from '../../../supervisor/observe/event-text.ts';
import type { FaultFacts, Observation } from '../../../supervisor/observe/model.ts';
import { fromUnixMs } from '../../clock.ts';
import { recoveredWithinMs } from '../../scenario/parse-steps.ts';
import type { Task } from '../../scenario/schedule.ts';
import type { Failovers } from '../clusters/failovers.ts';
import type { MemberSteps } from '../clusters/member-steps.ts';
import type { StepContext } from '../context/step-context.ts';
import type { AroundFault } from '../loads/load.ts';
import { pause } from '../waits.ts';
import { type Done, endedByCrash, late, together } from './done.ts';
import { readinessProblem } from './recovered.ts';
import { untilFailover } from './until-failover.ts';
import { checkOf, faultsLeftMs } from './wait-step.ts';

/** How long a step that depends on the leader waits for an election. */
export const leaderWithinMs = 10_000;
/** How long it may take until the effect of a fault is seen. A fault without an observed effect proves nothing. */
const effectWithinMs = 30_000;

type FaultTask = Extract<Task, { type: 'fault' }>;

export interface FaultStepTools {
  readonly aroundFault: AroundFault;
  readonly failovers: Pick<Failovers, 'of' | 'restMs'> | undefined;
  readonly members: MemberSteps | undefined;
  isInSequence(): boolean;
  /** Resolves when the checks have recovered under this fault, or have missed their limits. */
  beforeHeal(id: string): Promise<void>;
}

export class FaultSteps {
  /** The ids of the faults with `heal: false`. */
  readonly unhealed = new Set<string>();
  readonly #context: StepContext;
  readonly #clock: Clock;
  readonly #tools: FaultStepTools;
  /**
   * The members that `random` stands for in faults that have not taken effect yet. Parallel faults choose others if
   * they can.
   */
  readonly #chosen = new Set<string>();

  constructor(context: StepContext, tools: FaultStepTools) {
    this.#context = context;
    this.#clock = context.clock;
    this.#tools = tools;
  }

  async carryOut(task: FaultTask): Promise<Done> {
    const commands = this.#tools.members?.commandsOf(task.command) ?? [task.command];
    return together(await Promise.all(commands.map((command) => this.#fault({ ...task, command }))));
  }

  #fault(task: FaultTask): Promise<Done> {
    if (task.untilFailover !== undefined) return this.#injectUntilFailover(task, task.untilFailover.minMs);
    return task.idleMs === undefined ? this.#inject(task) : this.#injectWhileIdle(task, task.idleMs);
  }

  async #injectUntilFailover(task: FaultTask, minMs: number): Promise<Done> {
    const { forMs: maxMs = minMs, ...command } = task.command;
    const { isFair, interrupted } = this.#context;
    if (isFair) await pause(this.#tools.failovers?.restMs() ?? 0, interrupted, this.#clock);
    if (interrupted.aborted) return { outcome: 'inconclusive', detail: 'the run ended early' };
    const injected = await this.#inject({ ...task, command });
    const [id] = injected.faults ?? [];
    if (injected.outcome !== 'passed' || id === undefined) return injected;
    const failover = this.#tools.failovers?.of(id);
    if (failover === undefined) {
      const reason =
        'a failover requires that the target is a member, that the others run and can elect a leader, that no other fault is active, and that a cut reaches the links between members';
      return { outcome: 'inconclusive', detail: `${injected.detail}; but ${reason}` };
    }
    const seen = await untilFailover(failover, { minMs, maxMs }, this.#context);
    if (!task.staysDown && seen.warning === undefined) await this.#tools.beforeHeal(id);
    const healed = task.staysDown ? null : await this.#context.run.faults.execute({ type: 'heal', ids: [id] });
    if (healed?.ok === false) return { outcome: 'inconclusive', detail: healed.error };
    return { ...seen, outcome: 'passed', detail: `${injected.detail}; ${seen.detail}` };
  }

  #injectWhileIdle(task: FaultTask, idleMs: number): Promise<Done> {
    const { idleGate, run, interrupted } = this.#context;
    return idleGate.idle(async () => {
      const { outcome, detail } = await this.#inject(task);
      if (outcome !== 'passed') return { outcome, detail };
      const startMs = this.#clock.monotonicMs();
      const caughtUp = checkOf('caught-up', this.#clock.now());
      const withinMs = recoveredWithinMs + faultsLeftMs(this.#context);
      const ready = await this.#context.until(withinMs, (now) =>
        this.#context.lostMembers.length > 0 ? null : (caughtUp(now) ?? readinessProblem(run)),
      );
      const [crashed] = this.#context.lostMembers;
      if (crashed !== undefined) return endedByCrash(crashed);
      if (!ready.ok) return late(this.#context, startMs, `${detail}; not ready within ${withinMs} ms: ${ready.error}`);
      await pause(idleMs, interrupted, this.#clock);
      return { outcome, detail: `${detail}; then idle for ${durationText(idleMs)}` };
    });
  }

  async #inject({ command, order, mustElect, staysDown }: FaultTask): Promise<Done> {
    for (const led of ledClustersOf(command)) {
      // In a run without etcd, a transfer is about the declared cluster.
      const cluster = led === etcdCluster && this.#context.members.size === 0 ? null : led;
      const problemOf = (now: Observation) =>
        leaderProblem(withClusters(now, cluster === null ? undefined : [cluster]));
      const elected = await this.#context.untilRoles(leaderWithinMs, problemOf);
      if (!elected.ok)
        return {
          outcome: 'inconclusive',
          detail: `this fault requires a leader, but none was elected: ${elected.error}`,
        };
    }
    // Without a follower in the end, the fault says what is wrong.
    for (const target of targetsOf(command).flatMap((one) => roleIn(one) ?? []))
      if (target.role === 'follower')
        await this.#context.untilRoles(leaderWithinMs, (now) =>
          electionProblem(withClusters(now, target.cluster === null ? undefined : [target.cluster])),
        );
    const { run } = this.#context;
    const running = run.everybody
      .map((process) => process.status(new Date(this.#clock.now())))
      .filter(({ state, paused }) => state === 'running' && !paused);
    const able = order.filter((name) => running.some((process) => process.name === name));
    const names = [...able.filter((name) => !this.#chosen.has(name)), ...able.filter((name) => this.#chosen.has(name))];
    const healsMs =
      command.forMs === undefined || verbOf(command).defers
        ? {}
        : { healsMs: this.#clock.monotonicMs() + command.forMs };
    const chosen = names.slice(0, targetsOf(command).filter((target) => target === 'random').length);
    for (const name of chosen) this.#chosen.add(name);
    // If too few members run, `random` stays, and the fault says what is wrong.
    const aimed = retarget(command, (target) => (target === 'random' ? (names.shift() ?? target) : target));
    const execute = () => (aimed.type === 'elect' ? this.#elect(aimed) : run.faults.execute(aimed));
    // The load must know of a restore even in a sequence.
    const done = await (!this.#tools.isInSequence() || aimed.type === 'restore'
      ? this.#tools.aroundFault(aimed, execute)
      : execute());
    for (const name of chosen) this.#chosen.delete(name);
    if (!done.ok) return { outcome: 'inconclusive', detail: done.error };
    const { faults, text, hint, doubt, election, isElected, isUndeposed, gaps = [] } = done.value;
    const bypasses = gaps.filter(isSeenGap);
    const bypassed = bypasses.length > 0 && { warning: qualifier('partial-fault', bypasses.join('; ')) };
    if (staysDown) for (const { id } of faults) this.unhealed.add(id);
    if (mustElect && !isElected)
      return { outcome: 'inconclusive', detail: `not reached: ${election}`, ...(isUndeposed && { isUndeposed }) };
    if ('env' in command && command.env !== undefined)
      await this.#warnOfUnreached(faults.flatMap(({ targets }) => targets));
    if (doubt !== undefined) return { outcome: 'inconclusive', detail: doubt };
    if (faults.length === 0 || !isInjection(command)) return { outcome: 'passed', detail: text.replaceAll('\n', '; ') };
    if (verbOf(command).isArmed)
      return { outcome: 'passed', detail: text, faults: faults.map(({ id }) => id), ...healsMs, ...bypassed };
    // The election's own clause already names its winner.
    if (election !== undefined) this.#tools.members?.newLeaders();
    const crashed = command.type === 'kill' || command.type === 'stop';
    const observed = election ?? (crashed && this.#tools.isInSequence() ? endText(command, faults) : undefined);
    const effects = await Promise.all(faults.map((fault) => this.#effectOf(fault)));
    const unseen = faults[effects.indexOf(null)];
    if (unseen !== undefined)
      return {
        outcome: 'inconclusive',
        detail: `${unseen.text}: no effect was observed${hint === undefined ? '' : `: ${hint}`}`,
      };
    const detail = faults.map((fault, at) => `${fault.text} (after ${Math.round(effects[at] ?? 0)} ms)`).join('; ');
    const injectedMs = fromUnixMs(Math.max(...faults.map((fault) => fault.injectedMs)), this.#clock);
    return {
      outcome: 'passed',
      detail,
      faults: faults.map(({ id }) => id),
      ...healsMs,
      injectedMs,
      ...bypassed,
      ...(observed && { observed }),
    };
  }

  /** Does not wait for the rest of an election once the steps have ended. The last heal ends the election. */
  #elect(command: FaultCommand): Promise<Result<FaultReply, string>> {
    const { run, interrupted } = this.#context;
    const ended = Promise.withResolvers<unknown>();
    if (interrupted.aborted) ended.resolve(null);
    interrupted.addEventListener('abort', ended.resolve);
    return Promise.race([run.faults.execute(command), ended.promise.then(() => err('the run ended early'))]).finally(
      () => interrupted.removeEventListener('abort', ended.resolve),
    );
  }

  async #warnOfUnreached(processes: readonly string[]): Promise<void> {
    for (const text of await this.#context.run.unreachedVariables(processes))
      this.#context.qualify('partial-fault', text);
  }

  /**
   * Resolves to the milliseconds that a fault took to show its effect, or to null if it shows none. Some show only with
   * the next write.
   */
  async #effectOf({ id, injectedMs, effectiveMs }: FaultFacts): Promise<number | null> {
    if (effectiveMs !== null) return effectiveMs - injectedMs;
    const late = pause(effectWithinMs, this.#context.interrupted, this.#clock).then(() => null);
    return Promise.race([this.#context.faults.effect(id), late]);
  }
}

function endText({ type, forMs }: FaultCommand, faults: readonly FaultFacts[]): string {
  const what = forMs !== undefined ? 'restarted' : type === 'kill' ? 'was killed' : 'was stopped';
  return `${faults.flatMap(({ targets }) => targets).join(', ')} ${what}`;
}

/** Returns why no member follows yet, or null. A cluster without a quorum has no leader, but may well have a follower. */
function electionProblem({ processes }: Observation): string | null {
  const awake = processes.filter(({ state }) => state === 'running');
  return awake.length === 0 || awake.some(({ member }) => member?.role === 'follower') ? null : 'no member follows';
}
