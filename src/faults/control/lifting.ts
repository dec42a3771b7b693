/** Lifts immediate faults, and restarts the processes that they ended. `active` lists the remaining faults. */

import type { ProcessHandle } from '../model/processes.ts';
import { type FaultTools, firstFailure, type Outcome, success } from '../model/tools.ts';
import type { FaultPlan } from '../planning/plan.ts';
import { carrierOf, kindOf } from '../table.ts';

export interface Injected {
  readonly plan: FaultPlan;
  /** Whether its process ran before the fault, or was down only because of another one. */
  readonly wasRunning: boolean;
}

/** Resolves to the outcome of each plan, in their order. */
export function lift(plans: readonly FaultPlan[], active: readonly FaultPlan[], tools: FaultTools): Promise<Outcome[]> {
  const lifting = new Map<string, Promise<Outcome>>();
  return Promise.all(
    plans.map((plan) => {
      const kind = carrierOf(plan);
      if ('steps' in kind || kind.lift === undefined) return success;
      const setting = plan.links === undefined ? `${kind.type} ${plan.process}` : 'links';
      const lifted = lifting.get(setting) ?? kind.lift(plan, tools, active);
      lifting.set(setting, lifted);
      return lifted;
    }),
  );
}

/** Starts the processes that these faults have brought down, unless an active one keeps them down. */
export async function startAgain(
  faults: readonly Injected[],
  active: readonly FaultPlan[],
  { processes }: FaultTools,
): Promise<Outcome> {
  // These are undone later. A member that was removed, for example, starts only when a new one has been added in its
  // place.
  const later = faults.map(({ plan }) => plan).filter(({ command }) => kindOf(command).needsQuorum);
  const kept = new Set([...active, ...later].filter(keepsDown).map(({ process }) => process));
  const returns = (process: ProcessHandle) =>
    !kept.has(process.name) && faults.some((fault) => bringsBack(fault, process));
  // A process that is still ending starts again afterwards.
  const down = processes.all().filter((process) => process.state !== 'running' && returns(process));
  const start = (process: ProcessHandle) => {
    // What it needs may be down because of a fault that goes on.
    const isAlone = [...process.needs()].some((name) => kept.has(name));
    return processes.control(isAlone ? 'restart' : 'start', process.name);
  };
  return firstFailure(await Promise.all(down.map(start)));
}

/** Whether healing the fault starts this process again if it is down. */
export function bringsBack({ plan, wasRunning }: Injected, process: ProcessHandle): boolean {
  if (!wasRunning || plan.process !== process.name) return false;
  return kindOf(plan.command).bringsBack?.(plan.command, process) ?? keepsDown(plan);
}

function keepsDown(plan: FaultPlan): boolean {
  return carrierOf(plan).keepsDown?.(plan.command) === true;
}
