/** A Vitest pool that starts each worker through a wrapper program, such as in-namespace.sh. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { PoolOptions, PoolRunnerInitializer, PoolWorker, WorkerRequest } from 'vitest/node';

const name = 'wrapped';
const killTimeoutMs = 500;

/** `wrapper` gets the worker's command line as its arguments, and must `exec` it. */
export function wrappedPool(wrapper: string): PoolRunnerInitializer {
  return { name, createPoolWorker: (options) => new WrappedWorker(wrapper, options) };
}

class WrappedWorker implements PoolWorker {
  readonly name = name;
  readonly cacheFs = true;
  readonly #child: ChildProcess;

  constructor(wrapper: string, { distPath, env, execArgv, project }: PoolOptions) {
    this.#child = fork(join(distPath, 'workers/forks.js'), [], {
      execPath: wrapper,
      execArgv: [process.execPath, ...execArgv],
      env,
      stdio: 'pipe',
      serialization: 'advanced',
    });
    const { outputStream, errorStream } = project.vitest.logger;
    this.#child.stdout?.on('data', (chunk: Buffer) => outputStream.write(chunk));
    this.#child.stderr?.on('data', (chunk: Buffer) => errorStream.write(chunk));
  }

  async start(): Promise<void> {
    if (this.#child.pid === undefined) await once(this.#child, 'spawn');
  }

  async stop(): Promise<void> {
    const child = this.#child;
    if (child.exitCode !== null || child.signalCode !== null) return;
    const timer = setTimeout(() => child.kill('SIGKILL'), killTimeoutMs);
    child.kill();
    await once(child, 'exit').finally(() => clearTimeout(timer));
  }

  on(event: string, listener: (value: unknown) => void): void {
    this.#child.on(event, listener);
  }

  off(event: string, listener: (value: unknown) => void): void {
    this.#child.off(event, listener);
  }

  send(request: WorkerRequest): void {
    this.#child.send(request);
  }

  deserialize(data: unknown): unknown {
    return data;
  }
}
