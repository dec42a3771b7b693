/** Runs a load on a cluster, and checks what its clients have seen. */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '../base/thrown.ts';
import { timeAxis } from '../chaos/history/time-axis.ts';
import type { LoadedCluster, LoadTarget } from '../chaos/load/etcd/api.ts';
import { LoadThread } from '../chaos/load/etcd/load-thread.ts';
import { defaultLoad, loadPlan, operations } from '../chaos/load/etcd/plan.ts';
import type { Span } from '../chaos/result/result.ts';
import { judge } from '../chaos/runner/judge.ts';
import type { GapVerdict } from '../chaos/runner/test-judge.ts';
import { ClusterError, type Load, type LoadOptions, type PassedCheck } from './api.ts';
import { requireKnown } from './known-options.ts';
import { monotonicMs, nextPoll } from './real-time.ts';
import { milliseconds } from './time.ts';

export class CheckedLoad implements Load {
  readonly thread: LoadThread;
  /** On the clock of `monotonicMs`. */
  readonly startMs = monotonicMs();
  readonly #history: string;
  readonly #isKept: boolean;

  private constructor(load: LoadThread, history: string, isKept: boolean) {
    this.thread = load;
    this.#history = history;
    this.#isKept = isKept;
  }

  /** Starts the load. `folder` is where its history goes, unless the options name a file. */
  static async start(
    target: LoadTarget,
    cluster: LoadedCluster,
    folder: string,
    { timeout, seed = 1, history, ...rates }: LoadOptions,
  ): Promise<CheckedLoad> {
    const timeoutMs = timeout === undefined ? undefined : milliseconds(timeout, 'timeout');
    const isDefault = operations.every((operation) => rates[operation] === undefined);
    const file = history ?? join(folder, 'history.jsonl');
    try {
      const load = await LoadThread.start(
        {
          program: join(__dirname, 'load.js'),
          target,
          plan: loadPlan({ ...rates, ...(isDefault && defaultLoad), timeoutMs }),
          seed,
          history: file,
        },
        cluster,
      );
      return new CheckedLoad(load, file, history !== undefined);
    } catch (error) {
      throw new ClusterError('refused', messageOf(error));
    }
  }

  get tally(): Load['tally'] {
    const { ok, failed, unknown } = this.thread.tally;
    return { ok, failed, unknown };
  }

  /** Resolves when a write is acknowledged, or when the load has missed this limit. */
  async untilWritten(writeGapMs: number): Promise<void> {
    const hasWritten = this.thread.watchWrites();
    const { beyondLimitMs } = await import('../chaos/runner/faults/heal-wait.ts');
    for (const endMs = monotonicMs() + writeGapMs + beyondLimitMs; !hasWritten() && monotonicMs() < endMs;)
      await nextPoll();
  }

  /** Ends the load and judges it. The cluster must be healed before. Without a limit, `writeGapMs` is null. */
  async check(
    writeGapMs: number | null,
    clausesOf: (gaps: readonly Span[]) => Promise<GapVerdict['clauses']>,
  ): Promise<readonly PassedCheck[]> {
    const regression = await this.thread.finish().catch((error: unknown) => {
      throw new ClusterError('inconclusive', messageOf(error));
    });
    const { historyChecks, ofOwnLoad, withWriteGapClause } = await import('../chaos/runner/expect/history-checks.ts');
    const gaps: Span[] = [];
    const onGap = (fromMs: number, toMs: number) => void gaps.push({ fromMs, toMs });
    const reports = historyChecks(this.#history, { promises: new Map(), writeGapMs, onGap }).map(ofOwnLoad);
    const clauses = await clausesOf(gaps);
    const results = reports.map((report) => judge(withWriteGapClause(report, clauses)));
    if (!this.#isKept) rmSync(this.#history, { force: true });
    const broken = results.filter(({ outcome }) => outcome === 'failed');
    if (broken.length > 0) {
      const texts = broken.map(({ name, detail, witness }) => [`${name}: ${detail}`, ...timeAxis(witness)].join('\n'));
      throw new ClusterError('broken-promise', texts.join('\n\n'));
    }
    if (regression !== null) throw new ClusterError('broken-promise', `load recovery: ${regression}`);
    const open = results.find(({ outcome }) => outcome === 'inconclusive');
    if (open !== undefined) throw new ClusterError('inconclusive', `${open.name}: ${open.detail}`);
    return results.map(({ name, detail }) => ({ name, detail }));
  }

  /** Ends the load without judging it. A history that the options have named stays. */
  async discard(): Promise<void> {
    await this.close();
    if (!this.#isKept) rmSync(this.#history, { force: true });
  }

  close(): Promise<void> {
    return this.thread.close();
  }
}

/** Throws a TypeError at unknown options, and at a load without operations, whose checks would have nothing to judge. */
export function checkLoadOptions(options: LoadOptions): void {
  // `compactions` and `valueBytes` are not in `LoadOptions`, but reach the plan like the other rates.
  const known = {
    puts: true,
    gets: true,
    deletes: true,
    swaps: true,
    txns: true,
    leases: true,
    locks: true,
    watchers: true,
    clients: true,
    keys: true,
    timeout: true,
    seed: true,
    history: true,
    compactions: true,
    valueBytes: true,
  } as const;
  requireKnown('load()', options, known);

  const rates = operations.flatMap((operation) => options[operation] ?? []);
  if (rates.length === 0 || rates.some((rate) => rate !== 0)) return;
  throw new TypeError(
    'load() sends no requests, because all of its rates are 0: raise one, or omit them for the default load',
  );
}
