/**
 * Tries `stale-primary` once on each database that the application writes to. Not every database fails over, so a failure
 * is only a note, and a trial without a verdict only a hint. Pure.
 */
import { type Qualifier, qualifiersOf } from '../../../base/qualifier.ts';
import { whyUnsupported } from '../../../faults/model/read-only-calls.ts';
import { staleWindowMs } from '../../scenario/ending.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import type { Ran, Script } from '../../search/lab.ts';
import type { BatchPhase, Entry, Limits, Proposal, Queue, Shrinking, Wording } from '../../search/phase.ts';
import { type Failover, faultWords, scriptOf, termsOf, verb } from './failover.ts';
import { failoverWording } from './wording.ts';

/** A guess at how long a stack takes to recover, and is then watched. */
const aftermathMs = 7_000;

export class StalePrimaryPhase implements BatchPhase<Failover> {
  readonly type = 'batch';
  readonly isLenient = true;
  readonly termsOf = termsOf;
  readonly wording: Wording<Failover>;
  readonly shrinking: Shrinking<Failover> = {
    /**
     * All equally severe failures at one server have one cause. A crash that other faults cause too belongs to the
     * finding of those faults.
     */
    causesOf: ({ key, severity }, [failover]) =>
      failover === undefined ? [key] : [`${failover.server} ${severity}`, key],
  };
  readonly #scenario: Scenario;
  readonly #unproposed: Failover[];
  /** Why the fault cannot work, for each server with another protocol. */
  readonly #unsupported: readonly string[];
  /** By text. */
  readonly #observed = new Map<string, Qualifier>();

  constructor(scenario: Scenario, failovers: readonly Failover[]) {
    const reasonOf = ({ calls }: Failover) => calls.flatMap((call) => whyUnsupported(call) ?? [])[0];
    this.#scenario = scenario;
    this.wording = failoverWording(scenario);
    this.#unproposed = failovers.filter((failover) => reasonOf(failover) === undefined);
    this.#unsupported = failovers.flatMap((failover) => {
      const reason = reasonOf(failover);
      return reason === undefined ? [] : untriedText(failover.server, reason);
    });
  }

  async propose(): Promise<readonly Proposal<Failover>[]> {
    return this.#unproposed.splice(0).map((failover) => ({
      trial: [failover],
      kind: 'single',
      rank: 0,
      priority: 'early',
      shardKey: faultWords(failover),
    }));
  }

  observe({ result }: Ran): void {
    const gaps = (result.faults ?? []).flatMap(({ type, aftermath }) => (type === verb ? (aftermath?.gaps ?? []) : []));
    const unnoticed = (result.outcome === 'passed' ? (result.topology?.calls ?? []) : []).flatMap(
      ({ caller, server, readOnly }) =>
        readOnly?.error != null && readOnly.open > 0
          ? `after a managed failover, ${caller} has kept a read-only connection to ${server} on which a write had failed, but no check has failed: let a probe with an outage limit depend on that write`
          : [],
    );
    const texts = [...gaps.map((gap) => `a managed failover has missed connections: ${gap}`), ...unnoticed];
    for (const item of qualifiersOf('caveat', texts)) this.#observed.set(item.text, item);
  }

  limits(entries: readonly Entry<Failover>[]): Limits {
    const untried = entries
      .filter(({ state, outcome }) => state === 'done' && outcome === 'not-tried')
      .flatMap(({ trial, detail }) => trial.map(({ server }) => untriedText(server, detail ?? '')));
    return { qualifiers: [...qualifiersOf('caveat', [...this.#unsupported, ...untried]), ...this.#observed.values()] };
  }

  improvise(): null {
    return null;
  }

  /** A pool may stay stuck without failing a check, so a stack serves no further trial. */
  batchOf({ offered }: Queue<Failover>, leftMs: number): readonly Entry<Failover>[] {
    return offered.filter(({ trial }) => this.expectedMs(trial) <= leftMs).slice(0, 1);
  }

  isLong(): boolean {
    return true;
  }

  isShort(): boolean {
    return false;
  }

  mostlyWaits(): boolean {
    return true;
  }

  completedIn({ result }: Pick<Ran, 'result'>): number {
    return result.steps.filter(({ until, outcome }) => until === 'recovered' && outcome === 'passed').length;
  }

  expectedMs(trial: readonly Failover[]): number {
    return trial.length * (staleWindowMs + aftermathMs);
  }

  supersedes(): null {
    return null;
  }

  scriptOf(trial: readonly Failover[]): Script {
    return scriptOf(trial, this.#scenario);
  }
}

function untriedText(server: string, reason: string): string {
  return `a managed failover of ${server} was not tried: ${reason}`;
}
