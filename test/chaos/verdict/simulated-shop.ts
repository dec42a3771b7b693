/** An application with a planted defect, on a virtual clock. The relay's real ledger decides which calls a fault hits. */

import { pause } from '../../../src/base/async/pause.ts';
import type { Clock, Timer } from '../../../src/base/ports.ts';
import { ok } from '../../../src/base/result.ts';
import type { Scenario } from '../../../src/chaos/scenario/scenario.ts';
import { CallLedger } from '../../../src/faults/calls/ledger.ts';
import type { CallEffect, CallRecord } from '../../../src/faults/model/call.ts';
import { phaseOf } from '../../../src/faults/model/call.ts';
import { targetsOf } from '../../../src/faults/planning/plan.ts';
import { sqlOperation } from '../../../src/faults/protocols/sql/calls.ts';
import type { FaultCommand } from '../../../src/faults/table.ts';
import { isInjection } from '../../../src/faults/table.ts';
import type { FaultFacts, Observation, RunEvent } from '../../../src/supervisor/observe/model.ts';
import { liveProcess } from '../../support/faults/participants.ts';
import { SimulatedContext, type SimulatedRun } from './simulated-context.ts';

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
    | 'no-reconnect'
    | 'bypass'
    | 'overwrites-and-late-retry'
    | 'disguised-write'
    | 'vanishing-call'
    | 'reports-success'
    | 'resends'
    | 'retried-decrement'
    | 'hangs'
    | 'stuck'
    | 'rate-limit';
  /** The labels of the action's calls to db. */
  readonly calls: readonly string[];
  /** The label of the call that has the defect. */
  readonly culprit: string;
  /** A second defect: a lost response at this call leaks a connection. */
  readonly leaksAt?: string;
  /** The action ignores a failure of this call. */
  readonly optionalCall?: string;
  /** The calls that commit a row: an `update` overwrites the same row each time. With these, the action is atomic and has no `expect`. */
  readonly commits?: readonly string[];
  /** Whether the rows contain the id of their run. */
  readonly storesIds?: boolean;
  /** After a failed call, web makes the remaining commits `lateMs` later, unless it is killed first. */
  readonly repairs?: 'all' | 'all-but-culprit';
  /** From the first fault on, web runs a script this often. Each call whose label begins with `evalsha` is unreadable. */
  readonly timerMs?: number;
  readonly callMs: number;
  /** When a retry or a worker's call comes. */
  readonly lateMs: number;
  readonly heartbeatMs: number | null;
}

export const participants = ['web', 'db'].map((name) => liveProcess(name));
export const workerCall = 'insert into mails';
/** A relative update without an id, which follows the action and is retried after any error. */
export const decrementCall = 'update stock';
const restartMs = 2_000;
const poolSize = 10;
const rateLimit = 7;
const hangMs = 60_000;

export class SimulatedShop {
  readonly context: SimulatedContext;
  hasCrashed = false;
  readonly #shop: Shop;
  readonly #clock: Clock;
  readonly #ledger: CallLedger;
  readonly #seenCalls = new Map<string, string | undefined>();
  readonly #armed = new Map<string, FaultFacts>();
  readonly #ids: string[] = [];
  readonly #damaged: Set<string>;
  readonly #timers: Timer[] = [];
  readonly #listeners = new Set<(event: RunEvent) => void>();
  #isDisconnected = false;
  #hasFailed = false;
  #faults = 0;
  #leaked = 0;
  #kills = 0;

  /** The shop adds the ids of damaged orders to `damaged`, or `all`. */
  constructor(shop: Shop, scenario: Scenario, clock: Clock, interrupted: AbortSignal, damaged: Set<string>) {
    const ledger = new CallLedger({ below: () => 0 }, () => clock.monotonicMs());
    this.#shop = shop;
    this.#damaged = damaged;
    this.#clock = clock;
    this.#ledger = ledger;
    const observation = () =>
      ({ processes: [], events: [], faults: [...this.#armed.values()] }) as unknown as Observation;
    const run: SimulatedRun = {
      participants,
      everybody: [],
      remote: null,
      supervisor: { processes: [] },
      changed: (timeoutMs) => pause(timeoutMs, interrupted, clock),
      observer: {
        observation,
        poll: async () => observation(),
        pollRoles: async () => observation(),
        subscribe: () => () => {},
        follow: (listener) => {
          this.#listeners.add(listener);
          return () => this.#listeners.delete(listener);
        },
      },
      faults: {
        faults: () => [...this.#armed.values()],
        callsSeenBy: (id) => this.#seenCalls.get(id),
        execute: async (command) => ok({ text: '', faults: this.#execute(command) }),
      },
      relay: {
        dropsPackets: true,
        freshCalls: async () => [],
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
    };
    this.context = new SimulatedContext(run, { clock, interrupted, scenario }, (command) => this.#exitCodeOf(command));
    if (shop.variant === 'disguised-write') this.#timers.push(clock.every(300, () => this.#call(shop.culprit)));
    if (shop.heartbeatMs !== null) this.#timers.push(clock.every(shop.heartbeatMs, () => this.#call('ping')));
  }

  close(): Promise<void> {
    for (const timer of this.#timers) timer.cancel();
    return this.context.close();
  }

  async #exitCodeOf(command: string): Promise<number> {
    if (command === 'health') return Number(this.#isDisconnected);
    const id = this.context.actionVariables['CLUSTERCTL_ACTION_ID'] ?? '';
    return command === 'curl order' ? Number(!(await this.#order(id))) : this.#audit(id);
  }

  async #order(id: string): Promise<boolean> {
    const { variant, calls, culprit, callMs } = this.#shop;
    this.#ids.push(id);
    await pause(calls.length * callMs, this.context.interrupted, this.#clock);
    if (this.#leaked >= poolSize || (variant === 'rate-limit' && this.#ids.length > rateLimit)) return false;
    if (variant === 'stuck' && this.#hasFailed) return false;
    if (variant === 'resends' && this.#hasFailed) this.#damaged.add('all');
    for (const label of calls) {
      if (variant === 'vanishing-call' && label === culprit && this.#faults > 0) continue;
      const effect = this.#call(label, id);
      if (variant === 'retried-decrement' && label === calls.at(-1) && effect?.type !== 'lose-request')
        this.#timers.push(this.#clock.after(callMs, () => this.#decrement()));
      if (effect?.type === 'late') await pause(effect.delayMs, this.context.interrupted, this.#clock);
      if (effect === undefined || effect.type === 'late' || label === this.#shop.optionalCall) continue;
      this.#hasFailed = true;
      if (effect.type === 'lose-response' && label === this.#shop.leaksAt) this.#leaked++;
      if (effect.type === 'kill-caller') this.#leaked = 0;
      if (effect.type === 'lose-response' && label === culprit) this.#misbehave(id);
      if (effect.type === 'kill-caller') this.#kills++;
      this.#repair(label, effect, id);
      if (variant === 'hangs') await pause(hangMs, this.context.interrupted, this.#clock);
      if (variant !== 'reports-success') return false;
      this.#damaged.add(id);
      return true;
    }
    if (variant.endsWith('worker'))
      this.#later(
        () =>
          this.#call(workerCall, id)?.type === 'lose-response' && variant === 'late-worker' && this.#damaged.add(id),
      );
    return true;
  }

  #decrement(): void {
    if (this.#call(decrementCall) !== undefined) this.#later(() => this.#decrement());
  }

  #repair(failed: string, effect: CallEffect, id: string): void {
    const { repairs, calls, culprit } = this.#shop;
    if (repairs === undefined || (repairs === 'all-but-culprit' && failed === culprit)) return;
    const [kills, done] = [this.#kills, calls.indexOf(failed) + Number(phaseOf(effect) === 'response')];
    this.#later(() => {
      if (done > 0 && kills === this.#kills) for (const label of calls.slice(done)) this.#call(label, id);
    });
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
    const row = { store: 'sql', target: label.replace(/.* /, ''), count: 1, value: id } as const;
    const write = label.startsWith('update')
      ? ({
          ...row,
          verb: 'update',
          key: 'one',
          actionIds: [],
          ...(label === decrementCall && { isRelative: true }),
        } as const)
      : ({ ...row, verb: 'insert', actionIds: storesIds ? [Number(id)] : [] } as const);
    const committed = commits.includes(label) ? [write] : [];
    const isScript = label.startsWith('evalsha');
    const unchecked = isScript && { unchecked: [{ reason: 'procedure', what: 'a Lua script', statement: label }] };
    const rule =
      this.#ledger.count(call, 'request') ??
      this.#ledger.count(Object.assign(call, { responseBytes: 9, committed }, unchecked), 'response');
    if (rule === null) return undefined;
    this.#emit({ type: 'fault-effective', id: String(rule.id), afterMs: 0 } as RunEvent);
    this.#heal(String(rule.id));
    return rule.effect;
  }

  #execute(command: FaultCommand): readonly FaultFacts[] {
    if (!isInjection(command)) {
      for (const id of this.#armed.keys()) this.#heal(id);
      return [];
    }
    const [id, injectedMs] = [++this.#faults, this.#clock.now()];
    const { type, forMs = restartMs } = command;
    const { timerMs } = this.#shop;
    if (id === 1 && timerMs) this.#timers.push(this.#clock.every(timerMs, () => this.#call('evalsha sweep')));
    const times =
      type === 'call' ? { effectiveMs: null, healsMs: null } : { effectiveMs: injectedMs, healsMs: injectedMs + forMs };
    const targets = targetsOf(command);
    const fault: FaultFacts = {
      id: String(id),
      type,
      command: '',
      text: '',
      targets,
      links: [],
      injectedMs,
      delayMs: null,
      ...times,
    };
    if (command.type === 'call') this.#ledger.add({ ...command, id });
    else this.#timers.push(this.#clock.after(forMs, () => this.#heal(fault.id)));
    if ((type === 'restart' || type === 'kill') && targets.includes('db')) {
      this.hasCrashed ||= this.#shop.variant === 'restart-crash';
      this.#isDisconnected ||= this.#shop.variant === 'no-reconnect';
      if (this.hasCrashed) this.context.noteViolation();
    }
    this.#armed.set(fault.id, fault);
    this.#emit({ type: 'fault-injected', fault } as RunEvent);
    return [fault];
  }

  #emit(event: RunEvent): void {
    for (const listener of this.#listeners) listener(event);
  }

  #heal(id: string): void {
    this.#seenCalls.set(id, this.#ledger.remove(Number(id)) ?? undefined);
    this.#armed.delete(id);
    this.#emit({ type: 'fault-healed', id } as RunEvent);
  }
}
