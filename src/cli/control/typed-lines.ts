/** Sends the lines that the user types to a process on pipes. The user's own terminal echoes and edits them. */
import { spawnSync } from 'node:child_process';
import { fstatSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { messageOf } from '../../base/thrown.ts';
import { askSupervisor, type ControlAddress } from '../../supervisor/control/client.ts';
import { inputChunks } from '../../supervisor/control/protocol.ts';
import { complain } from '../output/complain.ts';
import { leaveKey } from './distant-terminal.ts';

/**
 * Reads standard input until it ends, or the result is disposed. The end is not passed on, because many watchers exit at EOF. Ctrl-]
 * drops the unfinished line, and calls `onDetach` when the earlier lines are sent.
 */
export function sendTypedLines(address: ControlAddress, name: string, onDetach: () => void): Disposable {
  // The terminal then delivers Ctrl-] without waiting for Enter. Node restores the terminal's settings at exit.
  spawnSync('stty', ['eol', leaveKey], { stdio: ['inherit', 'ignore', 'ignore'] });
  complain(`the lines that you type go to ${name}; press Ctrl-] to detach`);
  const lines = createInterface({ input: process.stdin, terminal: false });
  let isDetached = false;
  process.stdin.on('data', (chunk: Buffer) => {
    isDetached ||= chunk.includes(leaveKey);
    if (isDetached) lines.close();
  });
  const send = async () => {
    for await (const line of lines) {
      if (line.includes(leaveKey)) break;
      for (const text of inputChunks(`${line}\n`)) {
        const reply = await askSupervisor(address, { command: 'input', name, text });
        if (reply?.ok !== true) complain(reply?.error ?? 'the input is dropped, because the run does not respond');
      }
    }
    if (isDetached) onDetach();
  };
  send().catch((error: unknown) => complain(`cannot read the input: ${messageOf(error)}`));
  return lines;
}

/** Warns if standard input is a pipe or a file with content. It reads nothing, because the input may belong to a script around the command. */
export function warnOfUnsentInput(name: string): void {
  const input = fstatSync(0);
  if (input.isFIFO() || (input.isFile() && input.size > 0))
    complain(`standard input is not sent to ${name}, because it is not a terminal`);
}
