/** Connects this terminal to that of a process of a running supervisor, as if the process ran here. */
import { spawnSync } from 'node:child_process';
import { StringDecoder } from 'node:string_decoder';
import { openTerminal } from '../../supervisor/control/client.ts';
import { inputChunks } from '../../supervisor/control/protocol.ts';
import { exitCode } from '../exit-codes.ts';
import { complain } from '../output/complain.ts';
import type { ControlTarget } from './control-target.ts';
import { PrivateModes } from './private-modes.ts';

/** Ctrl-], as in the dashboard and in telnet. */
export const leaveKey = '\x1d';

/** Resolves to the exit code when somebody has pressed Ctrl-], which does not end the process, or when it has ended. */
export async function connectTerminal({ address }: ControlTarget, name: string): Promise<number> {
  const { stdin, stdout } = process;
  complain(`attached to ${name}; press Ctrl-] to detach`);
  const size = () => ({ columns: stdout.columns || 80, rows: stdout.rows || 24 });
  const modes = new PrivateModes();
  const terminal = openTerminal(address, { name, ...size() }, (bytes) => {
    modes.push(bytes.toString('latin1'));
    stdout.write(bytes);
  });
  let hasLeft = false;
  const decoder = new StringDecoder('utf8');
  const onKeys = (chunk: Buffer) => {
    const typed = decoder.write(chunk);
    const end = typed.indexOf(leaveKey);
    const text = end < 0 ? typed : typed.slice(0, end);
    for (const chunk of inputChunks(text)) terminal.send({ text: chunk });
    if (end < 0) return;
    hasLeft = true;
    terminal.close();
  };
  const onResize = () => terminal.send(size());
  stdin.setRawMode(true);
  // The remote terminal has translated line feeds already. Node's raw mode leaves that on; leaving it undoes this.
  spawnSync('stty', ['-opost'], { stdio: ['inherit', 'ignore', 'ignore'] });
  stdin.on('data', onKeys);
  stdout.on('resize', onResize);
  const ended = await terminal.ended;
  stdin.off('data', onKeys);
  stdin.setRawMode(false);
  stdin.pause();
  stdout.off('resize', onResize);
  stdout.write(`${modes.undo()}\n`);
  if (!ended.ok) {
    complain(ended.error);
    return exitCode.failed;
  }
  complain(hasLeft ? `${name} goes on` : `${name} has ended`);
  return exitCode.ok;
}
