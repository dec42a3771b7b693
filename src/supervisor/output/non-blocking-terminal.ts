/** Opens a terminal so that writing to it never blocks. */
import { constants, openSync } from 'node:fs';
import { system } from '../../base/system/system.ts';

/**
 * Opens the terminal of a descriptor a second time. O_NONBLOCK on the descriptor itself would also apply to the user's shell. Returns the
 * same descriptor, whose writes may block, if the terminal is not ours to open, as after su.
 */
export function nonBlockingTerminal(descriptor: number): number {
  const path = system.terminalPath(descriptor);
  try {
    return path === null ? descriptor : openSync(path, constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY);
  } catch {
    return descriptor;
  }
}
