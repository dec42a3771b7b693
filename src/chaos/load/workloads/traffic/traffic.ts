/** The requests of a workload's clients. Each kind of store needs different traffic to expose data loss. */
import type { Requirement } from '../../../history/coverage.ts';
import type { Phase } from '../../../history/workloads/history.ts';
import type { Client } from '../client.ts';
import type { Exposure } from '../exposure.ts';
import type { WriteLedger } from '../ledger.ts';
import type { Attempt, WorkloadPlan } from '../plan.ts';
import type { Requests } from '../requests.ts';

export interface Traffic {
  /** Runs once after the first pass. `clients` are at a node that accepts writes. */
  prepare?(clients: readonly Client[]): Promise<void>;
  /** Returns the function that performs one turn of a client during the steps. */
  turnsOf(client: Client, role: Role): Turn;
  /** Tries each kind of operation once at the client's node, as far as the earlier ones allow. */
  tryAll(client: Client, phase: Phase): Promise<readonly Attempt[]>;
  /** The queued values or held locks. */
  readonly stake?: number;
  /** A fault step waits, for a limited time, while this is false. */
  readonly isReadyForFault?: boolean;
  /** Whether the clients have to continue in order to see what the last fault has done. */
  readonly isObserving?: boolean;
  /** What a pass requires of this kind of store alone. */
  readonly requirements?: readonly Requirement[];
  /** Why a correct store may go on refusing an operation, or null. */
  readonly doubt?: string | null;
}

export type Role = 'writer' | 'reader';

/** Resolves to the minimum pause before the next turn, in milliseconds. */
export type Turn = () => Promise<number>;

export interface TrafficContext {
  readonly plan: WorkloadPlan;
  readonly nodes: readonly string[];
  readonly requests: Requests;
  readonly ledger: WriteLedger;
  readonly exposure: Exposure;
  /** Aborts when the clients have to finish their turns. */
  readonly stopped: AbortSignal;
  /** Whether a fault step is about to inject its fault, or is injecting it. */
  isInjecting(): boolean;
  /** Whether a fault is imminent, active, or only just over. */
  isDisturbed(): boolean;
}
