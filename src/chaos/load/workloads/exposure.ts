/** Counts what a workload has done before, during and after faults, and says how much a pass requires. Pure. */
import type { Coverage, Requirement } from '../../history/coverage.ts';
import { hasChanged, isQuery, type Request } from '../../history/workloads/history.ts';
import type { Attempt, WorkloadPlan } from './plan.ts';

interface Fault {
  readonly command: string;
  readonly fromMs: number;
  toMs: number;
  /** The queued values or held locks at its start. */
  readonly stake: number;
  readonly overlapsAnother: boolean;
  /** A step has told the clients to rest while it lasted. */
  overlapsRest: boolean;
  /** The requests to each node that overlapped it. Where the workload has reads, only these count. */
  readonly requests: Map<string, number>;
}

/** A shorter fault may be over before a client that is being replaced can send a request. */
const observableMs = 1_000;

export class Exposure {
  /** When a fault last began or ended. */
  changedMs = -Infinity;
  readonly #plan: WorkloadPlan;
  readonly #faults: Fault[] = [];
  readonly #active = new Map<string, Fault>();
  readonly #pending: Map<string, number>;
  /** The successful operations. `during` lasts from the first fault to the last heal. */
  readonly #writes = { before: 0, during: 0, after: 0 };
  readonly #queries = { before: 0, during: 0, after: 0 };
  #rest = AbortSignal.abort();

  constructor(plan: WorkloadPlan, nodes: readonly string[]) {
    this.#plan = plan;
    this.#pending = new Map(nodes.map((node) => [node, 0]));
  }

  get hasActiveFault(): boolean {
    return this.#active.size > 0;
  }

  get isResting(): boolean {
    return !this.#rest.aborted;
  }

  /** Notes that the planned clients rest until `signal` aborts. The faults of that time require no requests. */
  restUntil(signal: AbortSignal): void {
    this.#rest = signal;
    for (const fault of this.#active.values()) fault.overlapsRest = true;
  }

  injected(id: string, command: string, stake: number, nowMs: number): void {
    const fault = {
      command,
      fromMs: nowMs,
      toMs: Infinity,
      stake,
      overlapsAnother: this.hasActiveFault,
      overlapsRest: this.isResting,
      requests: new Map(this.#pending),
    };
    this.#faults.push(fault);
    this.#active.set(id, fault);
    this.changedMs = nowMs;
    for (const counts of [this.#writes, this.#queries]) {
      counts.during += counts.after;
      counts.after = 0;
    }
  }

  healed(id: string, nowMs: number): void {
    const fault = this.#active.get(id);
    if (fault !== undefined) fault.toMs = nowMs;
    this.#active.delete(id);
    this.changedMs = nowMs;
  }

  begin(request: Request, node: string): void {
    if (!this.#observes(request)) return;
    add(this.#pending, node, 1);
    for (const { requests } of this.#active.values()) add(requests, node, 1);
  }

  record(attempt: Attempt): void {
    if (this.#observes(attempt)) add(this.#pending, attempt.node, -1);
    const isAfter = !this.hasActiveFault && attempt.call >= this.changedMs;
    const phase = this.#faults.length === 0 ? 'before' : isAfter ? 'after' : 'during';
    if (hasChanged(attempt)) this.#writes[phase]++;
    else if (attempt.outcome === 'ok' && (isQuery(attempt.type) || attempt.type === 'acquire')) this.#queries[phase]++;
  }

  coverage(): Coverage {
    const { workload } = this.#plan;
    const [writes, queries] =
      workload === 'queue'
        ? ['enqueues', 'dequeues']
        : workload === 'lock'
          ? ['grants', 'refusals']
          : ['writes', 'reads'];
    return [
      ...this.#byPhase(writes, this.#writes, 1),
      // An acquire that blocks is never refused.
      ...this.#byPhase(queries, this.#queries, workload === 'lock' ? 0 : 1),
      ...this.#faults.flatMap((fault) => [...this.#during(fault)]),
    ];
  }

  #byPhase(what: string, counts: Record<'before' | 'during' | 'after', number>, required: number): Coverage {
    const advice = 'raise load.settleWithin if the store needs more time';
    if (this.#faults.length === 0) return [{ what, phase: 'run', required, seen: counts.before, advice }];
    return [
      { what, phase: 'before', required, seen: counts.before, advice },
      { what, phase: 'during', required: 0, seen: counts.during, advice },
      { what, phase: 'after', required, seen: counts.after, advice },
    ];
  }

  *#during({ command, fromMs, toMs, stake, overlapsAnother, overlapsRest, requests }: Fault): Generator<Requirement> {
    const { workload, guarantees, operations } = this.#plan;
    const during = { phase: 'during', fault: command } as const;
    const what = operations.includes('read') ? 'attempted reads' : 'requests';
    for (const [node, seen] of requests)
      yield {
        ...during,
        what,
        node,
        seen,
        required: overlapsRest || toMs - fromMs < observableMs ? 0 : 1,
        advice: 'make the fault last longer',
      };
    // While another fault lasts, the store may be unable to accept anything.
    const atStake = {
      ...during,
      seen: stake,
      required: overlapsAnother ? 0 : 1,
      advice: 'inject it with a fault step, after the store has recovered',
    };
    if (workload === 'queue') yield { ...atStake, what: 'queued values' };
    if (workload === 'lock' && !guarantees.allow.includes('expired')) yield { ...atStake, what: 'held locks' };
  }

  #observes({ type }: Request): boolean {
    return type === 'read' || !this.#plan.operations.includes('read');
  }
}

function add(counts: Map<string, number>, node: string, amount: number): void {
  counts.set(node, (counts.get(node) ?? 0) + amount);
}
