/** Sends the lines that the user types to a process on pipes. The user's own terminal echoes and edits them. */
import { createInterface } from 'node:readline';
import { messageOf } from '../base/thrown.ts';
import { askSupervisor, type ControlAddress } from '../supervisor/control/client.ts';
import { inputChunks } from '../supervisor/control/protocol.ts';
import { complain } from './complain.ts';

/** Reads standard input until it ends, or the result is disposed. The end is not passed on, because many watchers exit at EOF. */
export function sendTypedLines(address: ControlAddress, name: string): Disposable {
  complain(`the lines that you type go to ${name}; press Ctrl-C to detach`);
  const lines = createInterface({ input: process.stdin, terminal: false });
  const send = async () => {
    for await (const line of lines) {
      for (const text of inputChunks(`${line}\n`)) {
        const reply = await askSupervisor(address, { command: 'input', name, text });
        if (reply?.ok !== true) complain(reply?.error ?? 'the input is dropped, because the run does not respond');
      }
    }
  };
  send().catch((error: unknown) => complain(`cannot read the input: ${messageOf(error)}`));
  return lines;
}
