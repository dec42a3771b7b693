/** Says who listens on a TCP port, so that "address already in use" can name the process. */

import { system } from '../../base/system/system.ts';
import { plainText } from '../../base/text/plain-text.ts';
import { abridged } from '../../base/text/shortened.ts';

const commandShownMax = 60;
/** The program of macOS that listens on 5000 and 7000. Its name tells nobody what to do. */
const airPlay = /^\S*\/ControlCenter\b/;

/** Returns a text to put after "in use", such as ` by process 42 (python3 -m http.server)`. Empty if nobody is found. */
export function holderText(port: number): string {
  const holder = system.portHolder(port);
  if (holder === null) return '';
  if (holder.pid === null) return ' by a process of another user';
  if (airPlay.test(holder.command))
    return ' by AirPlay Receiver (switch it off in System Settings, or choose another --base-port)';
  // Scripts on a command line have line breaks, and the text goes into one line.
  const command = plainText(holder.command.replace(/[\0\s]+/g, ' ').trim());
  return ` by process ${holder.pid} (${abridged(command, commandShownMax)})`;
}
