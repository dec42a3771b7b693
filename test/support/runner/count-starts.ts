/**
 * Counts the searches and stacks that a test file starts, for CI's budget. It observes the child processes of the worker, so it counts
 * commands, and not the stacks within a search, whose number depends on the machine.
 */
import type { ChildProcess } from 'node:child_process';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { afterAll } from 'vitest';
import type { HostReply } from '../../../src/library/host-protocol.ts';

interface Starts {
  searches: number;
  stacks: number;
}

declare module 'vitest' {
  interface TaskMeta {
    starts?: Starts;
  }
}

/** Flags may precede the command. */
const commandOf = (names: string) =>
  new RegExp(String.raw`\bclusterctl(?:\.js)?['"]?(?: -\S+(?: -| [^-\s]\S*)??)*? (?:${names})\b(?! --help)`, 'g');
const searchCommand = commandOf('chaos explore');
const stackCommand = commandOf('start|test|tour|session|chaos run|chaos record');
const libraryHost = /[/-]host\.js$/;

const starts: Starts = { searches: 0, stacks: 0 };

function count(child: ChildProcess): void {
  const command = child.spawnargs.join(' ');
  starts.searches += command.match(searchCommand)?.length ?? 0;
  starts.stacks += command.match(stackCommand)?.length ?? 0;
  // A host is reused for a later cluster if that comes soon enough, so its replies are counted.
  if (libraryHost.test(command))
    child.on('message', ({ type }: HostReply) => (starts.stacks += Number(type === 'ready')));
}

/** Node publishes a child process before it has its arguments. */
function onChildProcess(message: unknown): void {
  const { process: child } = message as { readonly process: ChildProcess };
  child.once('spawn', () => count(child));
}

subscribe('child_process', onChildProcess);
// biome-ignore lint/correctness/noEmptyPattern: Vitest requires a pattern for the fixtures
afterAll(({}, file) => {
  unsubscribe('child_process', onChildProcess);
  file.meta.starts = { ...starts };
});
