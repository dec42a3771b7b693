/** Makes the kernel drop packets at the relay's sockets, by handing them to `tap-drop.c`. */
import { spawnSync } from 'node:child_process';
import type { Server, Socket } from 'node:net';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';

/** A socket of the relay, and which of its packets are to be lost. */
export interface Gate {
  readonly socket: Socket | Server;
  /** It receives and acknowledges nothing. */
  readonly isDeaf: boolean;
  /** What it sends does not arrive, provided that the other end runs under the tap. */
  readonly isMute: boolean;
}

/** Node's object for an open socket. A server that listens again has a new one. */
interface Handle {
  readonly fd: number;
}

/** The program gets no more sockets at once, because starting it needs a free descriptor for each. */
const batchMax = 512;
const timeoutMs = 10_000;

export class Firewall {
  readonly #program: string;
  /** The states as the program takes them. A socket that is not here has 0. */
  readonly #states = new WeakMap<Handle, number>();

  constructor(program: string) {
    this.#program = program;
  }

  /** Blocks for some milliseconds if a gate has changed, so that no descriptor can be closed and used again meanwhile. */
  set(gates: readonly Gate[]): Result<void, string> {
    const changes = gates.flatMap(({ socket, isDeaf, isMute }) => {
      const [handle, state] = [handleOf(socket), (isDeaf ? 1 : 0) + (isMute ? 2 : 0)];
      return handle === null || state === (this.#states.get(handle) ?? 0) ? [] : { handle, state };
    });
    for (let at = 0; at < changes.length; at += batchMax) {
      const batch = changes.slice(at, at + batchMax);
      const { status, signal, error, stderr } = spawnSync(this.#program, [batch.map(({ state }) => state).join('')], {
        stdio: ['ignore', 'ignore', 'pipe', ...batch.map(({ handle }) => handle.fd)],
        encoding: 'utf8',
        timeout: timeoutMs,
        killSignal: 'SIGKILL',
      });
      // After a failure the state is unknown, so the next call sets it in any case.
      for (const { handle, state } of batch) this.#states.set(handle, status === 0 ? state : Number.NaN);
      if (status !== 0)
        return err(`cannot change which packets the relay drops: ${messageOf(error ?? signal ?? stderr.trim())}`);
    }
    return ok(undefined);
  }
}

/** Returns null if the socket is closed, or not open yet. */
function handleOf(socket: Socket | Server): Handle | null {
  // Passing the socket itself to a child would make Node stop reading from it.
  const handle: Handle | null = Reflect.get(socket, '_handle') ?? null;
  return handle !== null && handle.fd >= 0 ? handle : null;
}
