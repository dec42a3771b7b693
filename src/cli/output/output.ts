/** The standard output of commands: text or JSON, colours, and readers that are slow or gone. */
import { once } from 'node:events';
import { isatty } from 'node:tty';
import { errnoText } from '../../base/go/errno.ts';
import type { OutputStyle } from '../../supervisor/output/line-format.ts';
import type { Values } from '../command-line/flags.ts';
import type { ColourChoice, outputFlags, styleFlags } from '../command-line/shared-flags.ts';
import { exitCode } from '../exit-codes.ts';
import { failed } from './complain.ts';

export type OutputValues = Values<typeof outputFlags>;
export type StyleValues = Values<typeof styleFlags>;

/** Whether a program reads the output. Every JSON value is printed on one line, so `json` and `ndjson` come to the same. */
export function wantsJson({ json, output }: OutputValues): boolean {
  return json || output === 'json' || output === 'ndjson';
}

/** Prints the result of a command as JSON or as lines of text, whichever the flags ask for. Returns the exit code for success. */
export function printResult(flags: OutputValues, json: unknown, text: readonly string[]): number {
  const lines = wantsJson(flags) ? [JSON.stringify(json)] : text;
  return lines.length === 0 ? exitCode.ok : print(`${lines.join('\n')}\n`);
}

/** Prints a text that has only one form. Returns the exit code for success. */
export function print(text: string): number {
  process.stdout.write(text);
  return exitCode.ok;
}

/** Returns how the lines of processes are printed. On a terminal, their escape sequences are contained, with colours or without. */
export function lineStyle(flags: StyleValues): Omit<OutputStyle, 'nameWidth'> | 'ndjson' {
  if (wantsJson(flags)) return 'ndjson';
  const colour = wantsColour(flags.color);
  return { colour, contained: colour || isatty(1), timestamps: flags.timestamps ?? true, isBare: !flags.prefix };
}

/** Whether to use colours. The flag decides, then FORCE_COLOR and NO_COLOR as Node ranks them, then whether a terminal shows the output. */
export function wantsColour(choice: ColourChoice): boolean {
  if (choice !== 'auto') return choice === 'always';
  const forced = process.env['FORCE_COLOR'] ?? '';
  if (forced !== '') return forced !== '0' && forced !== 'false';
  if ((process.env['NO_COLOR'] ?? '') !== '') return false;
  return isatty(1) && process.env['TERM'] !== 'dumb';
}

/** Ends this process once its output cannot be written any more. It does so silently if nobody reads any more, as with `head`. */
export function endWithOutput(): void {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(exitCode.ok);
    process.exit(failed(`cannot write the output: ${errnoText(error)}`));
  });
}

/** Resolves when there is room for more output, so that a command that prints waits for a slow reader. */
export async function outputTaken(): Promise<void> {
  if (process.stdout.writableNeedDrain) await once(process.stdout, 'drain');
  else await new Promise(setImmediate); // a turn, to hear if the output has ended
}
