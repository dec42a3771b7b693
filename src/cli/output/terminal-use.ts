/** Finds out whether there is a terminal, and whether `start` may use it for its dashboard. */
import { closeSync, constants, openSync } from 'node:fs';
import { isatty } from 'node:tty';
import { isInBackground } from '../../ui/terminal/background.ts';
import { type OutputValues, wantsJson } from './output.ts';

/**
 * Whether to open the dashboard. That needs a capable terminal, this process in its foreground, and a person rather than a CI system behind
 * it. `--tui` and `--tui=false` have the last word.
 */
export function wantsDashboard(
  flags: OutputValues & { readonly tui: boolean | null; readonly prefix?: boolean },
): boolean {
  if (flags.prefix === false) return false;
  if (flags.tui === false || wantsJson(flags) || !isatty(0) || !isatty(1) || isInBackground()) return false;
  const ci = process.env['CI'] ?? '';
  return flags.tui === true || ((ci === '' || ci === 'false' || ci === '0') && process.env['TERM'] !== 'dumb');
}

/** Whether a terminal controls this process. */
export function hasTerminal(): boolean {
  try {
    closeSync(openSync('/dev/tty', constants.O_RDONLY | constants.O_NOCTTY));
    return true;
  } catch {
    return false;
  }
}
