/** An application with a planted defect, on a virtual clock. The relay's real ledger decides which calls a fault hits. */

import { pause } from '../../../src/base/pause.ts';
import type { Clock, Timer } from '../../../src/base/ports.ts';
import { ok } from '../../../src/base/result.ts';
import type { ActionContext } from '../../../src/chaos/runner/actions/action.ts';
import { FaultWatch } from '../../../src/chaos/runner/context/fault-watch.ts';
import type { Program } from '../../../src/chaos/runner/context/program.ts';
import { Stalls } from '../../../src/chaos/runner/context/stalls.ts';
import { CallLedger } from '../../../src/faults/calls/ledger.ts';
import type { CallEffect, CallRecord } from '../../../src/faults/model/call.ts';
import { sqlOperation } from '../../../src/faults/protocols/sql/calls.ts';
import type { FaultCommand } from '../../../src/faults/table.ts';
import type { FaultFacts, RunEvent } from '../../../src/supervisor/observe/model.ts';
import { liveProcess } from '../../support/participants.ts';

/** All but `leak` show in an essential trial. */
export const defects = [
  'half-write',
  'late-retry',
  'late-shared-damage',
  'wipe',
  'late-worker',
  'restart-crash',
  'leak',
] as const;
export const correctVariants = ['none', 'overwrites', 'correct-worker'] as const;

export interface Shop {
  readonly variant:
    | (typeof defects)[number]
    | (typeof correctVariants)[number]
    | 'bypass'
    | 'overwrites-and-late-retry'
    | 'disguised-write'
    | 'vanishing-call';
  /** The labels of the action's calls to db. */
  readonly calls: readonly string[];
  /** The label of the call that has the defect. */
  readonly culprit: string;
  /** A second defect: a lost response at this call leaks a connection. */
  readonly leaksAt?: string;
  /** The calls that commit a row. With these, the action is atomic and has no `expect`. */
  readonly commits?: readonly string[];
  /** Whether the rows contain the id of their run. */
  readonly storesIds?: boolean;
  readonly callMs: number;
  /** When a retry or a worker's call comes. */
  readonly lateMs: number;
  readonly heartbeatMs: number | null;
}

export const participants = ['web', 'db'].map((name) => liveProcess(name));
export const workerCall = 'insert into mails';
const poolSize = 10;

export class SimulatedShop {
  readonly context: ActionContext;
  readonly #shop: Shop;
  readonly #clock: Clock;
  readonly #ledger: CallLedger;
  readonly #armed = new Map<string, FaultFacts>();
  readonly #ids: string[] = [];
  readonly #damaged = new Set<string>();
  readonly #timers: Timer[] = [];
  #emit = (_event: RunEvent) => {};
  #faults = 0;
  #leaked = 0;

  constructor(shop: Shop, clock: Clock, interrupted: AbortSignal) {
    const ledger = new CallLedger({ below: () => 0 }, () => clock.monotonicMs());
    this.#shop = shop;
    this.#clock = clock;
    this.#ledger = ledger;
    const follow = (listener: (event: RunEvent) => void) => {
      this.#emit = listener;
      return () => {};
    };
    const start = (command: string) => this.#start(command);
    this.context = {
      clock,
      interrupted,
      stalls: new Stalls(clock),
      faults: new FaultWatch({ follow }, clock),
      actionVariables: {},
      members: new Map(),
      ports: { until: async () => ok(undefined) },
      prefix: '',
      expand: String,
      variable: () => undefined,
      poll: () => Promise.reject(new Error('the shop has no cluster')),
      untilBaseline: async () => {},
      start,
      startAppending: start,
      end: async () => {},
      run: {
        participants,
        supervisor: { processes: [] },
        faults: {
          faults: () => [...this.#armed.values()],
          execute: async (command) => ok({ text: '', faults: this.#execute(command) }),
        },
        relay: {
          bypasses: async () =>
            shop.variant === 'bypass' ? [{ caller: 'web', server: 'pay', text: 'web bypasses the relay' }] : [],
          calls: {
            startTrace: async () => ledger.startTrace(),
            trace: async () => ledger.trace(),
            hideCredentials: async () => {},
            recordWrites: async () => {},
            tlsFallbacks: async () => [],
          },
        },
      },
    };
    this.context.stalls.start();
    if (shop.variant === 'disguised-write') this.#timers.push(clock.every(300, () => this.#call(shop.culprit)));
    if (shop.heartbeatMs !== null) this.#timers.push(clock.every(shop.heartbeatMs, () => this.#call('ping')));
  }

  close(): void {
    this.context.stalls.close();
    for (const timer of this.#timers) timer.cancel();
  }

  #start(command: string): Program {
    const id = this.context.actionVariables['CLUSTERCTL_ACTION_ID'] ?? '';
    const endedWithin = async (timeoutMs: number) => {
      const endMs = this.#clock.monotonicMs() + timeoutMs;
      const code = command === 'order' ? Number(!(await this.#order(id))) : await this.#audit(id);
      return this.#clock.monotonicMs() > endMs ? null : { code, signal: null };
    };
    // An attempt uses no more of a program than this.
    return { endedWithin, log: '/dev/null', logStart: 0 } as unknown as Program;
  }

  async #order(id: string): Promise<boolean> {
    const { variant, calls, culprit, callMs } = this.#shop;
    this.#ids.push(id);
    await pause(calls.length * callMs, this.context.interrupted, this.#clock);
    if (this.#leaked >= poolSize) return false;
    for (const label of calls) {
      if (variant === 'vanishing-call' && label === culprit && this.#faults > 0) continue;
      const effect = this.#call(label, id);
      if (effect?.type === 'late') await pause(effect.delayMs, this.context.interrupted, this.#clock);
      if (effect === undefined || effect.type === 'late') continue;
      if (effect.type === 'lose-response' && label === this.#shop.leaksAt) this.#leaked++;
      if (effect.type === 'kill-caller') this.#leaked = 0;
      if (effect.type === 'lose-response' && label === culprit) this.#misbehave(id);
      return false;
    }
    if (variant.endsWith('worker'))
      this.#later(
        () =>
          this.#call(workerCall, id)?.type === 'lose-response' && variant === 'late-worker' && this.#damaged.add(id),
      );
    return true;
  }

  #misbehave(id: string): void {
    const { variant } = this.#shop;
    const earlier = [...this.#ids];
    if (variant === 'half-write') this.#damaged.add(id);
    if (variant.endsWith('late-retry')) this.#later(() => this.#damaged.add(id));
    if (variant === 'late-retry' && this.#shop.commits) this.#later(() => this.#call(this.#shop.culprit, id));
    if (variant === 'late-shared-damage') this.#later(() => this.#damaged.add('all'));
    if (variant === 'wipe') this.#later(() => earlier.map((old) => this.#damaged.add(old)));
    if (variant === 'leak') this.#leaked++;
  }

  /** Resolves to the exit code: 1 for damaged data, and 2 for overwritten data. */
  async #audit(id: string): Promise<number> {
    await pause(20, this.context.interrupted, this.#clock);
    if (this.#damaged.has(id) || this.#damaged.has('all')) return 1;
    const { variant, calls } = this.#shop;
    return variant.startsWith('overwrites') && !this.#ids.slice(-calls.length).includes(id) ? 2 : 0;
  }

  #later(work: () => void): void {
    this.#timers.push(this.#clock.after(this.#shop.lateMs, work));
  }

  #call(label: string, id = ''): CallEffect | undefined {
    const call: CallRecord = {
      caller: 'web',
      server: 'db',
      label,
      access: sqlOperation(label).access,
      previous: null,
      requestBytes: 9,
      responseBytes: null,
    };
    const { commits = [], storesIds } = this.#shop;
    const row = { store: 'sql', verb: 'insert', target: label.replace(/.* /, ''), count: 1, value: id } as const;
    const committed = commits.includes(label) ? [{ ...row, actionIds: storesIds ? [Number(id)] : [] }] : [];
    const rule =
      this.#ledger.count(call, 'request') ??
      this.#ledger.count(Object.assign(call, { responseBytes: 9, committed }), 'response');
    if (rule === null) return undefined;
    this.#emit({ type: 'fault-effective', id: String(rule.id), afterMs: 0 } as RunEvent);
    this.#heal(String(rule.id));
    return rule.effect;
  }

  #execute(command: FaultCommand): readonly FaultFacts[] {
    if (command.type !== 'call') {
      for (const id of this.#armed.keys()) this.#heal(id);
      return [];
    }
    const id = ++this.#faults;
    const times = { injectedMs: this.#clock.now(), effectiveMs: null, healsMs: null, delayMs: null };
    const fault: FaultFacts = { id: String(id), type: 'call', command: '', text: '', targets: [], links: [], ...times };
    this.#ledger.add({ ...command, id });
    this.#armed.set(fault.id, fault);
    this.#emit({ type: 'fault-injected', fault } as RunEvent);
    return [fault];
  }

  #heal(id: string): void {
    this.#ledger.remove(Number(id));
    this.#armed.delete(id);
    this.#emit({ type: 'fault-healed', id } as RunEvent);
  }
}
