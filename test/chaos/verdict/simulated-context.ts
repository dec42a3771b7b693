/** The real context of steps, on a run without processes. */
import { tmpdir } from 'node:os';
import type { ActionContext } from '../../../src/chaos/runner/actions/action.ts';
import type { Program } from '../../../src/chaos/runner/context/program.ts';
import type { StepContextOptions } from '../../../src/chaos/runner/context/step-context.ts';
import { StepContext } from '../../../src/chaos/runner/context/step-context.ts';
import type { ObservedRun } from '../../../src/chaos/runner/faults/observed-run.ts';
import type { Run } from '../../../src/run/run.ts';

/** The parts of a run that steps, probes and actions use. */
export type SimulatedRun = ActionContext['run'] &
  ObservedRun &
  Pick<Run, 'everybody' | 'remote' | 'changed'> & {
    readonly observer: Pick<Run['observer'], 'poll' | 'pollRoles'>;
    readonly faults: Pick<Run['faults'], 'callsSeenBy'>;
  };

/** Carries out a command of the scenario, and resolves to its exit code. */
type Execute = (command: string) => Promise<number>;

export class SimulatedContext extends StepContext {
  override readonly variable = () => undefined;
  readonly #execute: Execute;

  constructor(
    run: SimulatedRun,
    options: Pick<StepContextOptions, 'clock' | 'interrupted' | 'scenario' | 'qualify' | 'failsFast'>,
    execute: Execute,
  ) {
    super({
      failsFast: true,
      ...options,
      run: run as unknown as Run,
      stateDir: tmpdir(),
      cwd: tmpdir(),
      logs: tmpdir(),
    });
    this.#execute = execute;
  }

  override expand(url: string): string {
    return url;
  }

  override startAppending(command: string): Program {
    const endedWithin = async (timeoutMs: number) => {
      const endMs = this.clock.monotonicMs() + timeoutMs;
      const code = await this.#execute(command);
      return this.clock.monotonicMs() > endMs ? null : { code, signal: null };
    };
    // An attempt uses no more of a program than this.
    return { endedWithin, log: '/dev/null', logStart: 0 } as unknown as Program;
  }

  override async relayed(command: string): Promise<() => Program> {
    return () => this.startAppending(command);
  }

  override async end(): Promise<void> {}
}
