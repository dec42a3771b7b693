/** Lets a program that is an object of this process take the place of a process group. Signals become calls of its methods. */
import { Readable } from 'node:stream';
import type { InProcessProgram, StartInProcess } from '../../base/in-process.ts';
import { shellWords } from '../../base/shell/shell-word.ts';
import { programWord } from '../plan.ts';
import { ProcessGroup } from './group.ts';
import type { GroupLeader } from './leader.ts';
import type { Signal } from './machine.ts';
import type { Leftovers } from './scan.ts';
import type { ProcessSpec } from './spec.ts';

/** The id of a group without a process. Nothing is ever sent to it. */
export const noGroup = 0;

/** With this many unread bytes in a stream, the program has to keep further ones, as with a full pipe. */
const unreadBytesMax = 1024 * 1024;

export class InProcessGroup extends ProcessGroup {
  readonly #program: InProcessProgram;
  /** The last signal that has told the program to end. */
  readonly #told: { signal: Signal | null };

  /** Starts the program. Its command has only words, which may be quoted: no shell reads it. */
  constructor(start: StartInProcess, command: string, environment: ProcessSpec['env']) {
    const words = shellWords(command) ?? [];
    const streams = { stdout: new Readable({ read() {} }), stderr: new Readable({ read() {} }) };
    const program = start({
      args: words.slice(words.indexOf(programWord(command)) + 1),
      environment,
      print(name, bytes) {
        if (streams[name].readableLength > unreadBytesMax) return false;
        streams[name].push(bytes);
        return true;
      },
    });
    const told: { signal: Signal | null } = { signal: null };
    const ended = program.ended.finally(() => {
      for (const stream of Object.values(streams)) stream.push(null);
    });
    const once: GroupLeader['once'] = (_, listener) =>
      ended.then((code) => listener(code, code === null ? told.signal : null));
    super({ ...streams, once }, noGroup, null, []);
    this.#program = program;
    this.#told = told;
  }

  override signal(signal: Signal): void {
    if (signal === 'SIGUSR1' || signal === 'SIGUSR2') return; // etcd ignores them, too
    this.#told.signal = signal;
    if (signal === 'SIGTERM' || signal === 'SIGINT') this.#program.stop();
    else this.#program.abort();
  }

  override async survey(): Promise<Leftovers> {
    return { group: false, strays: [] };
  }

  override describe(): string {
    return 'the object that runs it';
  }
}
