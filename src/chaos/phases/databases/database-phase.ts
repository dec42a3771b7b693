/** Tries each fault of each database once, before all other trials, and sums the trials up in a table. Pure. */
import { type Qualifier, qualifiersOf } from '../../../base/notices/qualifier.ts';
import type { ScenarioResult } from '../../result/result.ts';
import { staleWindowMs } from '../../scenario/ending.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import type { Ran, Script } from '../../search/lab.ts';
import type { BatchPhase, Entry, Proposal, Queue, Shrinking, Wording } from '../../search/phase.ts';
import type { Topology } from '../../topology.ts';
import { type DatabaseLimits, withoutFalsePasses } from './development-servers.ts';
import { type DatabaseFault, faultWords, scriptOf, termsOf, verbs } from './faults.ts';
import { cellOf, databaseWording, nameOf } from './wording.ts';

/** A guess at how long a stack takes to recover, and is then watched. */
const aftermathMs = 7_000;

export class DatabasePhase implements BatchPhase<DatabaseFault> {
  readonly type = 'batch';
  readonly isLenient = true;
  readonly termsOf = termsOf;
  readonly wording: Wording<DatabaseFault>;
  readonly shrinking: Shrinking<DatabaseFault> = {
    // Each cell of the table has its own scenario, because each fault has another remedy.
    keepsCrashesApart: true,
    causesOf: ({ key, severity }, [fault]) => [fault === undefined ? key : `${nameOf(fault)} ${severity}`],
  };
  readonly #scenario: Scenario;
  readonly #faultsOf: (topology: Topology) => readonly DatabaseFault[];
  /** Each fault with all callers that are known, by its name. */
  readonly #faults = new Map<string, DatabaseFault>();
  #firstCalls: Topology['calls'] | undefined;
  /** By text. */
  readonly #observed = new Map<string, Qualifier>();
  /** The time without writes in the last passed run of each fault, by its words. */
  readonly #downMs = new Map<string, number>();
  /** The words of the faults whose passed run had a hang that was not judged. */
  readonly #unjudged = new Set<string>();
  #lastTopology: ScenarioResult['topology'];

  constructor(scenario: Scenario, faultsOf: (topology: Topology) => readonly DatabaseFault[]) {
    this.#scenario = scenario;
    this.wording = databaseWording(scenario);
    this.#faultsOf = faultsOf;
  }

  async propose(topology: Topology): Promise<readonly Proposal<DatabaseFault>[]> {
    this.#firstCalls ??= topology.calls;
    // Only the run without faults observes writes, so any later caller may write.
    const calls = topology.calls.map((call) =>
      this.#firstCalls?.includes(call) ? call : { ...call, hasWritten: true as const },
    );
    const faults = this.#faultsOf({ ...topology, calls });
    const added = faults.filter((fault) => !this.#faults.has(nameOf(fault)));
    for (const fault of faults)
      if (fault.exclusion === undefined || added.includes(fault)) this.#faults.set(nameOf(fault), fault);
    return added.map((fault) => ({
      trial: [fault],
      kind: 'single',
      rank: 0,
      priority: 'first',
      shardKey: faultWords(fault),
      essential: fault.isEssential ? nameOf(fault) : undefined,
      ...(fault.exclusion !== undefined && { exclusion: fault.exclusion }),
    }));
  }

  withLaterCallers([planned]: readonly DatabaseFault[]): readonly DatabaseFault[] | null {
    const fault = planned && this.#faults.get(nameOf(planned));
    if (fault === undefined || fault.callers.every((caller) => planned?.callers.includes(caller))) return null;
    this.#downMs.delete(faultWords(fault));
    return [fault];
  }

  observe({ result }: Ran, { steps: [first] }: Script): void {
    this.#lastTopology = result.topology ?? this.#lastTopology;
    const words = first?.['fault'];
    if (typeof words === 'string' && result.outcome === 'passed' && !this.#downMs.has(words))
      this.#downMs.set(words, downMsOf(result));
    if (typeof words === 'string' && result.steps.some(({ hasUnjudgedHang }) => hasUnjudgedHang))
      this.#unjudged.add(words);
    const gaps = (result.faults ?? []).flatMap(({ type, aftermath }) =>
      type === verbs.failover ? (aftermath?.gaps ?? []) : [],
    );
    const unnoticed = (result.outcome === 'passed' ? (result.topology?.calls ?? []) : []).flatMap(
      ({ caller, server, readOnly }) =>
        readOnly?.stuck === undefined
          ? []
          : `after a managed failover, ${caller} has kept a read-only connection to ${server} on which a write had failed, and has then been idle: let an action or a probe depend on that write`,
    );
    const missed = gaps.map((gap) => `a managed failover has missed connections: ${gap}`);
    for (const item of [
      ...qualifiersOf('partial-failover', missed),
      ...qualifiersOf('read-only-connection', unnoticed),
    ])
      this.#observed.set(item.text, item);
  }

  databases(entries: readonly Entry<DatabaseFault>[]): DatabaseLimits['databases'] {
    return this.limits(entries).databases;
  }

  limits(entries: readonly Entry<DatabaseFault>[]): DatabaseLimits {
    if (this.#lastTopology === undefined) return this.#limitsOf(entries);
    return withoutFalsePasses(entries, this.#lastTopology, (judged) => this.#limitsOf(judged));
  }

  #limitsOf(entries: readonly Entry<DatabaseFault>[]): DatabaseLimits {
    const trials = entries.flatMap((entry) => entry.trial.map((fault) => ({ entry, fault })));
    const untried = trials.flatMap(({ entry: { state, outcome, detail, essential, exclusion, hasMissed }, fault }) => {
      // The summary names an essential trial, and a client without open connections has none that could go silent.
      const isTold = (essential !== undefined && exclusion === undefined) || (fault.type === 'silence' && hasMissed);
      if (state !== 'done' || outcome !== 'not-tried' || isTold) return [];
      const remedy = hasMissed ? `; it needs an action or a probe that writes to ${fault.server}` : '';
      return `${nameOf(fault)} ${fault.type === 'silence' ? 'were' : 'was'} not tried: ${detail}${remedy}`;
    });
    const isUnjudged = ({ entry, fault }: (typeof trials)[number]): boolean =>
      entry.outcome === 'passed' && fault.type === 'silence' && this.#unjudged.has(faultWords(fault));
    const unjudged = trials
      .filter(isUnjudged)
      .map(
        ({ fault }) =>
          `a request hung after ${nameOf(fault)}, which is not judged because no packet is dropped here: give each call a timeout in the client, or search on Linux`,
      );
    const databases = [...Map.groupBy(trials, ({ fault }) => fault.server)].map(([server, own]) => ({
      server,
      cells: own.map((trial) => {
        const cell = cellOf(trial.fault, trial.entry, this.#downMs.get(faultWords(trial.fault)));
        return isUnjudged(trial)
          ? { ...cell, outcome: 'inconclusive' as const, text: 'a request hangs, not judged' }
          : cell;
      }),
    }));
    return {
      qualifiers: [
        ...qualifiersOf('untried-fault', untried),
        ...qualifiersOf('untested', unjudged),
        ...this.#observed.values(),
      ],
      databases,
    };
  }

  improvise(): null {
    return null;
  }

  /** A pool may stay stuck without failing a check, so a stack serves no further trial. */
  batchOf({ offered }: Queue<DatabaseFault>, leftMs: number): readonly Entry<DatabaseFault>[] {
    return offered.filter(({ trial }) => this.expectedMs(trial) <= leftMs).slice(0, 1);
  }

  /** The actions watch for a stuck pool themselves. */
  isLong(): boolean {
    return this.#scenario.actions.length === 0;
  }

  isShort(): boolean {
    return false;
  }

  mostlyWaits(): boolean {
    return true;
  }

  /** A fault without an effect has not been survived, nor has a fault that came before the first call of a process. */
  completedIn({ result: { steps, qualifiers = [] } }: Pick<Ran, 'result'>): number {
    if (qualifiers.some(({ code }) => code === 'silent-process')) return 0;
    if (steps.some(({ action, outcome }) => action === 'fault' && outcome !== 'passed')) return 0;
    return steps.filter(({ until, outcome }) => until === 'recovered' && outcome === 'passed').length;
  }

  expectedMs(trial: readonly DatabaseFault[]): number {
    return trial.length * (staleWindowMs + aftermathMs);
  }

  supersedes(): null {
    return null;
  }

  scriptOf(trial: readonly DatabaseFault[]): Script {
    return scriptOf(trial, this.#scenario);
  }
}

/** Returns the time from the beginning of the fault until the last action or probe worked again. */
function downMsOf({ steps, probes = [], faults: [fault] = [] }: ScenarioResult): number {
  const ofActions = steps.flatMap(({ downMs }) => downMs ?? []);
  if (ofActions.length > 0 || fault === undefined) return Math.max(0, ...ofActions);
  // The failures of a probe during the fault are excused, and so are not among its outages.
  return Math.max(fault.toMs, ...probes.flatMap(({ bad }) => bad.map(({ toMs }) => toMs))) - fault.fromMs;
}
