/** What commands tell of a run as NDJSON: `clusterctl start --output ndjson`, and `clusterctl events --json`. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, vi } from 'vitest';
import { builtIn, Run } from '../supervisor-harness.ts';

/** A line of NDJSON. */
export type Told = Readonly<Record<string, unknown>> & { readonly event?: string };

/** The events that a command has written so far, except those about a single process. */
export class ToldEvents {
  readonly run: Run;

  constructor(run: Run) {
    this.run = run;
  }

  get all(): Told[] {
    const whole = this.run.stdout.toString().split('\n').slice(0, -1);
    return whole
      .map((line): Told => JSON.parse(line))
      .filter((told) => told.event !== undefined && !('process' in told));
  }

  of(type: string): Told[] {
    return this.all.filter((told) => told.event === type);
  }

  /** Waits for the event of this type that follows the first `past` ones. */
  async next(type: string, past: number): Promise<Told> {
    await expect.poll(() => this.of(type).length, { timeout: 30_000, interval: 10 }).toBeGreaterThan(past);
    return this.of(type)[past] ?? {};
  }

  pidOf(name: unknown): number {
    return Number(this.of('member-started').findLast((told) => told['name'] === name)?.['pid']);
  }
}

/** Three generated members under `clusterctl start --output ndjson`. */
export class ObservedCluster {
  /** Other commands that run here find the cluster. */
  readonly place = builtIn(mkdtempSync(join(tmpdir(), 'clusterctl-observed-')));
  readonly run = new Run(this.place, {
    cwd: this.place.folder,
    args: ['start', '--members', '3', '--recovery=fast', '--output', 'ndjson', '--tui=false'],
  });
  readonly events = new ToldEvents(this.run);

  /** Runs another command in the same folder, and returns its standard output. */
  async command(...args: string[]): Promise<string> {
    const run = new Run(this.place, { cwd: this.place.folder, args: [...args, '--state-dir', '.clusterctl'] });
    const { code } = await run.ended;
    expect([run.stderr, code]).toEqual(['', 0]);
    return run.stdout.toString();
  }

  async close(): Promise<void> {
    await this.run.endBy('SIGKILL');
    // This cannot be expect.poll, which works only inside a test, because the tests of a file may share this run.
    await vi.waitFor(() => expect(this.run.survivors()).toEqual([]), { timeout: 10_000 });
    this.place.remove();
  }
}
