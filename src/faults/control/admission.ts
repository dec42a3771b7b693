/** Turns a command into plans, unless the state of the run rules it out. */
import { err, ok, type Result } from '../../base/result.ts';
import { type FileLoss, keepDataAdvice } from '../../supervisor/containers/container-data.ts';
import { isSevered } from '../../supervisor/observe/links.ts';
import { hasContainers } from '../../supervisor/participant.ts';
import { composeLinks } from '../links/compose.ts';
import type { LiveParticipant } from '../model/live-state.ts';
import { firstFailure, type Outcome, success } from '../model/tools.ts';
import { planFaults } from '../planning/all-target.ts';
import { faultProblem } from '../planning/dry-run.ts';
import { formatFault, nestedFault } from '../planning/parse.ts';
import type { FaultPlan } from '../planning/plan.ts';
import { carrierOf, type Injection } from '../table.ts';
import type { ActiveFaults } from './active-faults.ts';
import type { FaultOptions } from './options.ts';

export class Admission {
  readonly #options: FaultOptions;
  readonly #active: ActiveFaults;
  readonly #ending: AbortSignal;
  readonly #fileLosses: (FileLoss & { readonly atMs: number })[] = [];

  constructor(options: FaultOptions, active: ActiveFaults, ending: AbortSignal) {
    this.#options = options;
    this.#active = active;
    this.#ending = ending;
  }

  /** The plans say which files of containers they remove. */
  async plan(command: Injection): Promise<Result<readonly FaultPlan[], string>> {
    if (this.#ending.aborted) return err('cannot inject a fault while the run is stopping');
    const participants = await this.#participants();
    const planned = planFaults(command, participants, this.#options.random);
    if (!planned.ok) return planned;
    const nested = nestedFault(command);
    const problem = nested.ok ? nested.value && faultProblem(nested.value, participants) : nested.error;
    if (problem !== null) return err(problem);
    const plans: FaultPlan[] = [];
    for (const plan of planned.value) {
      const admitted = this.#admit(plan);
      if (!admitted.ok) return admitted;
      plans.push(admitted.value);
    }
    const reached = await this.#reachesServers(plans);
    if (!reached.ok) return reached;
    // `#reachesServers` waits for a Docker client that is starting, and other faults are possible once it has a container.
    const targets = new Set(plans.flatMap((plan) => plan.targets));
    const uncontained = participants.filter((one) => targets.has(one.name) && !hasContainers(one));
    const isOutdated = this.#options.processes
      .all()
      .some(
        ({ name, containers }) =>
          (containers?.states().length ?? 0) > 0 && uncontained.some((one) => one.name === name),
      );
    return isOutdated ? this.plan(command) : ok(await Promise.all(plans.map((plan) => this.#withDataLoss(plan))));
  }

  /** Returns the plan as it will be carried out, unless the fault is impossible in this run. */
  #admit(planned: FaultPlan): Result<FaultPlan, string> {
    const adopted = this.#options.adopt?.(planned) ?? ok(planned);
    if (!adopted.ok) return adopted;
    const plan = adopted.value;
    const kind = carrierOf(plan);
    const hit =
      kind.onProcess === undefined ? [] : plan.targets.map((name) => this.#options.standIns?.admit(name) ?? success);
    const admitted = firstFailure([...hit, kind.admit?.(plan, this.#options, this.#active.plans) ?? success]);
    return admitted.ok ? adopted : admitted;
  }

  /** Fails if a process fault would miss the server of one of its targets. */
  async #reachesServers(plans: readonly FaultPlan[]): Promise<Outcome> {
    const targets = plans.flatMap((plan) => {
      const { family, onProcess, ends } = carrierOf(plan);
      const hitsProcess = family === 'process' || onProcess !== undefined;
      return hitsProcess ? plan.targets.map((name) => ({ name, isGraceful: ends === 'gracefully' })) : [];
    });
    return this.#options.outsideServers?.admit(targets) ?? success;
  }

  /** Adds to the text of a fault that it removes the files of a container. */
  async #withDataLoss(plan: FaultPlan): Promise<FaultPlan> {
    const { ends } = carrierOf(plan);
    if (ends === undefined) return plan;
    const found = plan.targets.map(async (name) => this.#options.fileLosses?.(name, ends === 'gracefully') ?? []);
    const losses = (await Promise.all(found)).flat();
    const atMs = this.#options.now();
    for (const { text, isCertain } of losses)
      this.#fileLosses.push({
        text: `at \`${formatFault(plan.command)}\`, ${text}: ${keepDataAdvice}`,
        isCertain,
        atMs,
      });
    const certain = losses.filter(({ isCertain }) => isCertain()).map(({ text }) => text);
    return { ...plan, text: [plan.text, ...certain].join('; ') };
  }

  /** The first fault after which a container has lost its files, with its Unix time. Null if there is none. */
  get dataLoss(): { readonly text: string; readonly atMs: number } | null {
    return this.#fileLosses.find(({ isCertain }) => isCertain()) ?? null;
  }

  /** Returns the running processes, the leaders and the partitions. */
  async #participants(): Promise<readonly LiveParticipant[]> {
    const cuts = composeLinks(this.#active.plans).filter(isSevered);
    const cutFrom = (name: string) =>
      new Set(cuts.flatMap(({ from, to }) => (from === name ? [to] : to === name ? [from] : [])));
    return (await this.#options.participants()).map((participant) => ({
      ...participant,
      cutFrom: cutFrom(participant.name),
    }));
  }
}
