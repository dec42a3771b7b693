/** Lets two threads call each other's commands. Commands begin in the order in which they were sent. */
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';

/** A worker, or the port to its parent. */
interface Port {
  on(event: 'message', listener: (message: Message<never>) => void): unknown;
  postMessage(message: unknown): void;
}

type Commands<T> = Record<keyof T, (...args: never) => unknown>;
export type Answer<Command extends (...args: never) => unknown> = Result<Awaited<ReturnType<Command>>, string>;

/** Arguments and results have no type in transit: `ask` has checked them against the commands of the other side. */
type Message<Name> =
  | { readonly id: number; readonly name: Name; readonly args: never }
  | { readonly id: number; readonly result: Result<never, string> };

export class Channel<Own extends Commands<Own>, Other extends Commands<Other>> {
  readonly #port: Port;
  readonly #pending = new Map<number, (result: Result<never, string>) => void>();
  #nextId = 0;
  #whyClosed: string | null = null;

  constructor(port: Port, commands: Own) {
    this.#port = port;
    port.on('message', async (message: Message<keyof Own>) => {
      const { id } = message;
      if ('result' in message) {
        this.#pending.get(id)?.(message.result);
        this.#pending.delete(id);
        return;
      }
      try {
        port.postMessage({ id, result: ok(await Reflect.apply(commands[message.name], commands, message.args)) });
      } catch (error) {
        port.postMessage({ id, result: err(messageOf(error)) });
      }
    });
  }

  /** Runs a command in the other thread. Never rejects: the error is what the command has thrown, or why the channel is closed. */
  ask<Name extends keyof Other>(name: Name, ...args: Parameters<Other[Name]>): Promise<Answer<Other[Name]>> {
    if (this.#whyClosed !== null) return Promise.resolve(err(this.#whyClosed));
    const id = this.#nextId++;
    this.#port.postMessage({ id, name, args });
    return new Promise((resolve) => this.#pending.set(id, resolve));
  }

  /** Makes all pending and later commands fail. The first reason stays. */
  close(reason: string): void {
    this.#whyClosed ??= reason;
    for (const resolve of this.#pending.values()) resolve(err(this.#whyClosed));
    this.#pending.clear();
  }
}
