/** Nodes of the library that real etcd uses. They run in the program beside this file, in lockstep with the test. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, constants, openSync, readFileSync, readSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execaSync } from 'execa';
import { z } from 'zod';
import { type ConfChange, type ConfState, type Message, messageType } from '../../../src/etcd/proto/raftpb.ts';
import { confChange, confState, raftEntry, raftMessage, raftSnapshot } from '../../../src/etcd/proto/raftpb-tables.ts';
import type { ClusterNode, NodeSettings, Work } from '../../server/raft/harness/cluster-node.ts';

const bytes = z.string().transform((text) => Buffer.from(text, 'base64'));
const workSchema = z.object({
  messages: z.array(bytes.transform((data) => raftMessage.decode(data))),
  installed: z.array(bytes.transform((data) => raftSnapshot.decode(data).metadata)),
  applied: z.array(bytes.transform((data) => raftEntry.decode(data))),
  reads: z.array(z.object({ context: bytes, index: z.number() })),
  leads: z.boolean(),
  term: z.number(),
  committed: z.number(),
});

/** The running program. It is reached through named pipes, because only those can be read without returning to the event loop. */
export class Library {
  readonly #process: ChildProcess;
  readonly #commands: number;
  readonly #answers: number;
  readonly #errorsPath: string;
  readonly #buffer = Buffer.alloc(64 * 1024);
  #unsent = '';

  /** Builds the program in `folder`, and starts it. */
  constructor(folder: string) {
    const [program, commands, answers] = [join(folder, 'oracle'), join(folder, 'commands'), join(folder, 'answers')];
    execaSync('go', ['build', '-o', program], { cwd: import.meta.dirname, env: { GOTOOLCHAIN: 'local' } });
    execaSync('mkfifo', [commands, answers]);
    this.#errorsPath = join(folder, 'errors');
    this.#process = spawn('sh', ['-c', 'exec ./oracle < commands > answers 2> errors'], {
      cwd: folder,
      stdio: 'ignore',
    });
    this.#commands = openSync(commands, constants.O_WRONLY);
    this.#answers = openSync(answers, constants.O_RDONLY);
  }

  /** Queues a command that has no answer. */
  tell(command: object): void {
    this.#unsent += `${JSON.stringify(command)}\n`;
  }

  /** Returns the answer to a command. Throws with the program's last words if it has ended, as it does when the library panics. */
  ask(command: object): unknown {
    this.tell(command);
    writeFileSync(this.#commands, this.#unsent);
    this.#unsent = '';
    let line = '';
    while (!line.endsWith('\n')) {
      const length = readSync(this.#answers, this.#buffer);
      if (length === 0) throw new Error(`the library has ended: ${readFileSync(this.#errorsPath, 'utf8')}`);
      line += this.#buffer.toString('latin1', 0, length);
    }
    return JSON.parse(line);
  }

  async close(): Promise<void> {
    closeSync(this.#commands);
    closeSync(this.#answers);
    if (this.#process.exitCode === null && this.#process.signalCode === null) await once(this.#process, 'exit');
  }
}

export class LibraryNode implements ClusterNode {
  readonly #library: Library;
  readonly #settings: NodeSettings;
  /** The ticks until the node campaigns. The library's own timer cannot be seeded. */
  #ticksLeft = 0;
  #last = { term: 0, leads: false };

  constructor(library: Library, settings: NodeSettings, founding: ConfState | null) {
    const { id, electionTicks: electionTick, preVote, maxSizePerMsg, maxInflightMsgs } = settings;
    this.#library = library;
    this.#settings = settings;
    const data = founding === null ? null : confState.encode(founding).toString('base64');
    library.tell({
      op: 'start',
      node: Number(id),
      data,
      config: { electionTick, preVote, maxSizePerMsg, maxInflightMsgs },
    });
    this.#restartTimer();
  }

  #restartTimer(): void {
    const { electionTicks, random } = this.#settings;
    this.#ticksLeft = electionTicks + random.below(electionTicks);
  }

  #tell(op: string, argument?: Uint8Array | bigint | number): void {
    const rest =
      typeof argument === 'object'
        ? { data: Buffer.from(argument).toString('base64') }
        : { number: Number(argument ?? 0) };
    this.#library.tell({ op, node: Number(this.#settings.id), ...rest });
  }

  receive(message: Message): void {
    const isFromLeader = message.type === messageType.app || message.type === messageType.heartbeat;
    if (isFromLeader && message.term >= this.#last.term) this.#restartTimer();
    this.#tell('receive', raftMessage.encode(message));
  }

  tick(): void {
    this.#tell('tick');
    if (this.#last.leads || --this.#ticksLeft > 0) return;
    this.#restartTimer();
    this.#tell('campaign');
  }

  propose(data: Uint8Array): void {
    this.#tell('propose', data);
  }

  proposeConfChange(change: ConfChange): void {
    this.#tell('proposeConfChange', confChange.encode(change));
  }

  readIndex(context: Uint8Array): void {
    this.#tell('readIndex', context);
  }

  transferLeader(to: bigint): void {
    this.#tell('transferLeader', to);
  }

  forgetLeader(): void {
    this.#tell('forgetLeader');
  }

  reportUnreachable(id: bigint): void {
    this.#tell('unreachable', id);
  }

  reportSnapshot(id: bigint, hasArrived: boolean): void {
    this.#tell(hasArrived ? 'snapshotArrived' : 'snapshotFailed', id);
  }

  compact(kept: number): void {
    this.#tell('compact', kept);
  }

  crash(): void {
    this.#tell('crash');
  }

  work(): Work {
    const work = workSchema.parse(this.#library.ask({ op: 'work', node: Number(this.#settings.id) }));
    if (work.term !== this.#last.term) this.#restartTimer();
    this.#last = work;
    return work;
  }
}
