/**
 * Counts the searches and stacks that a test file starts, for CI's budget. It observes the child processes of the worker, so it counts
 * commands, and not the stacks within a search, whose number depends on the machine. For CI's retry rule, it also marks the tests during
 * which a command with a verdict has started.
 */
import type { ChildProcess } from 'node:child_process';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { afterAll, beforeEach } from 'vitest';
import type { HostReply } from '../../../src/library/host-protocol.ts';

interface Starts {
  searches: number;
  stacks: number;
}

declare module 'vitest' {
  interface TaskMeta {
    starts?: Starts;
    hasVerdict?: boolean;
  }
}

/** Flags may precede the command. */
const commandOf = (names: string) =>
  new RegExp(String.raw`\bclusterctl(?:\.js)?['"]?(?: -\S+(?: -| [^-\s]\S*)??)*? (?:${names})\b(?! --help)`, 'g');
const searchCommand = commandOf('chaos explore');
const stackCommand = commandOf('start|test|tour|session|chaos run|chaos record');
const verdictCommand = commandOf('chaos (?:run|explore|check|watch)');
const libraryHost = /[/-]host\.js$/;

const starts: Starts = { searches: 0, stacks: 0 };
let verdicts = 0;

function count(child: ChildProcess): void {
  const command = child.spawnargs.join(' ');
  starts.searches += command.match(searchCommand)?.length ?? 0;
  starts.stacks += command.match(stackCommand)?.length ?? 0;
  verdicts += command.match(verdictCommand)?.length ?? 0;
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
beforeEach(({ task, onTestFinished }) => {
  const before = verdicts;
  onTestFinished(() => {
    task.meta.hasVerdict = verdicts > before;
  });
});
// biome-ignore lint/correctness/noEmptyPattern: Vitest requires a pattern for the fixtures
afterAll(({}, file) => {
  unsubscribe('child_process', onChildProcess);
  file.meta.starts = { ...starts };
});
