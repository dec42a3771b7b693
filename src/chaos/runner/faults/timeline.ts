/**
 * The record of a run's faults: which were active at which time, and which members the faults have left absent. All
 * times are on the clock of the run. Pure.
 */
import { listed } from '../../../base/text/english.ts';
import type { Harm } from '../../../faults/model/kind.ts';
import { injectionOf } from '../../../faults/planning/check-command.ts';
import { kindOf } from '../../../faults/table.ts';
import type { Aftermath, FaultFacts } from '../../../supervisor/observe/model.ts';
import type { FaultPeriod, Span } from '../../result/result.ts';

/** The longest retransmission timeout of Linux. */
export const backOffMaxMs = 120_000;

export type Fault = Pick<FaultFacts, 'targets' | 'links' | 'healsMs'> & { readonly harm: Harm; readonly type?: string };

export interface FaultRecord extends Pick<FaultPeriod, 'fromMs' | 'partOf'> {
  readonly fault: FaultFacts & Fault;
  /** Null while the fault is active. */
  readonly heal: Heal | null;
}

export interface Heal {
  readonly atMs: number;
  /** The same moment in Unix time, which the exits of processes have. Infinity if the fault's targets stay down. */
  readonly unixMs: number;
  /** Until then, TCP may hold back the messages on the links that were cut. */
  readonly backOffEndMs: number;
}

/** A time with unchanged faults on the links between members that have own addresses. */
interface CutPeriod {
  readonly fromMs: number;
  /** Infinity while the period lasts. */
  toMs: number;
  /** Returns null if the faults are known to have hit the intended links. */
  whyUnverified(): string | null;
}

/** After a cut and TCP's back-off, members get this long to elect the leader that the cut has kept from them. */
const electionAfterCutMs = 10_000;

export class FaultTimeline {
  readonly #cuts: CutPeriod[] = [];
  readonly #records = new Map<string, FaultRecord>();
  readonly #active = new Set<string>();
  readonly #absentMembers: () => readonly string[];

  /** `absentMembers` is the source of `absent`: only the code that runs the user's commands knows their results. */
  constructor(absentMembers: () => readonly string[] = () => []) {
    this.#absentMembers = absentMembers;
  }

  /**
   * The members of declared clusters that may be missing now. A member is absent from the first `remove` command,
   * whatever the command's result, until the member was added again. If `add` fails, the absence outlasts the fault.
   */
  get absent(): readonly string[] {
    return this.#absentMembers();
  }

  /** Returns null unless a member is absent, so that the quorum is unknown. Call this after the last heal. */
  whyNoProgressIsRequired(): string | null {
    const { absent } = this;
    if (absent.length === 0) return null;
    return `no progress is required, because ${listed(absent, 'and')} may be missing from the cluster`;
  }

  /**
   * Returns null unless a cut at that time may have hit other links than the intended links. No cut explains a failure
   * that lasts long after its heal.
   */
  whyCutIsUnverified(when: Span): string | null {
    const overlapping = this.#cuts.filter(({ fromMs, toMs }) => fromMs < when.toMs && when.fromMs < toMs);
    const [reason] = overlapping
      .filter(({ fromMs, toMs }) => when.toMs <= toMs + Math.min(toMs - fromMs, backOffMaxMs) + electionAfterCutMs)
      .flatMap((cut) => cut.whyUnverified() ?? []);
    if (reason === undefined) return null;
    return `without the tap, the fault may have hit other links than the intended ones: ${reason}`;
  }

  /** Begins a period for `whyCutIsUnverified`, and returns the function that ends the period. */
  addCut(fromMs: number, whyUnverified: CutPeriod['whyUnverified']): (toMs: number) => void {
    const cut = { fromMs, toMs: Number.POSITIVE_INFINITY, whyUnverified };
    this.#cuts.push(cut);
    return (toMs) => {
      cut.toMs = toMs;
    };
  }

  /** All faults so far, also the faults that commands have injected, in the order of their announcement. */
  get records(): readonly FaultRecord[] {
    return [...this.#records.values()];
  }

  get active(): readonly FaultRecord[] {
    return [...this.#active].flatMap((id) => this.#records.get(id) ?? []);
  }

  of(id: string): FaultRecord | undefined {
    return this.#records.get(id);
  }

  inject(fault: FaultFacts, fromMs: number, partOf?: FaultPeriod['partOf']): void {
    this.#records.set(fault.id, { fault: withHarm(fault), fromMs, ...(partOf && { partOf }), heal: null });
    this.#active.add(fault.id);
  }

  /** Ignores a fault that was never announced. */
  heal(id: string, atMs: number, unixMs: number, aftermath?: Aftermath): void {
    const record = this.#records.get(id);
    if (record === undefined) return;
    const backOffEndMs = atMs + backOffMs(record.fault, atMs - record.fromMs);
    const fault = { ...record.fault, ...(aftermath && { aftermath }) };
    this.#records.set(id, { ...record, fault, heal: { atMs, unixMs, backOffEndMs } });
    this.#active.delete(id);
  }

  /** Active faults last until `nowMs`. */
  periods(nowMs: number): readonly FaultPeriod[] {
    return this.records.map(({ fault: { type, command, text, holders, aftermath }, heal, ...start }) => ({
      type,
      command,
      text,
      ...(holders && { holders }),
      ...(aftermath && { aftermath }),
      ...start,
      toMs: heal?.atMs ?? nowMs,
    }));
  }
}

/** Whether a fault is on the process itself, and not on its links. */
export function hits({ links, targets }: Fault, name: string): boolean {
  return links.length === 0 && targets.includes(name);
}

export function withHarm<Facts extends Pick<FaultFacts, 'injection'>>(fault: Facts): Facts & Pick<Fault, 'harm'> {
  const injection = injectionOf(fault);
  return { ...fault, harm: injection === null ? 'none' : (kindOf(injection).harm?.(injection) ?? 'stops') };
}

/**
 * TCP doubles its retransmission timeout, so a connection can stay silent after a cut for as long as the cut lasted.
 */
export function backOffMs(fault: Pick<FaultFacts, 'injection'>, lastedMs: number): number {
  const injection = injectionOf(fault);
  const dropsPackets =
    injection?.type === 'offline' || (injection?.type === 'partition' && (injection.mode ?? 'drop') === 'drop');
  return dropsPackets ? Math.min(lastedMs, backOffMaxMs) : 0;
}
