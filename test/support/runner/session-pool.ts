/**
 * A Vitest pool that gives each worker a session of its own. Linux can share the CPU equally between sessions, and each supervised
 * process has one. In a common session, all workers and their commands would together get as much CPU time as one member.
 */
import { type ChildProcess, fork, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { PoolOptions, PoolRunnerInitializer, PoolWorker, WorkerRequest } from 'vitest/node';

const name = 'sessions';
const killTimeoutMs = 500;

/** `wrapper` is a program such as in-namespace.sh. It gets the worker's command line as its arguments, and must `exec` it. */
export function sessionPool(wrapper?: string): PoolRunnerInitializer {
  return { name, createPoolWorker: (options) => new SessionWorker(options, wrapper) };
}

class SessionWorker implements PoolWorker {
  readonly name = name;
  readonly cacheFs = true;
  readonly #child: ChildProcess;

  constructor({ distPath, env, execArgv, project }: PoolOptions, wrapper: string | undefined) {
    this.#child = fork(join(distPath, 'workers/forks.js'), [], {
      ...(wrapper ? { execPath: wrapper, execArgv: [process.execPath, ...execArgv] } : { execArgv }),
      env,
      detached: true,
      stdio: 'pipe',
      serialization: 'advanced',
    });
    endWithVitest(this.#child);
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

/**
 * Ctrl-C reaches only the session of Vitest. So a watchdog terminates the worker's process group when its pipe from Vitest closes. That
 * also works if Vitest is killed, or if the worker's event loop is blocked.
 */
function endWithVitest(worker: ChildProcess): void {
  if (worker.pid === undefined) return;
  const watchdog = spawn('/bin/sh', ['-c', `read -r _; kill -s TERM -- -${worker.pid}`], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  worker.once('exit', () => watchdog.kill('SIGKILL'));
}
