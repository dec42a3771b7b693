import { parseArgs } from 'node:util';

/** Returns the value of `--NAME VALUE` on the command line. */
export function option(name: string): string | undefined {
  const value = parseArgs({ options: { [name]: { type: 'string' } }, strict: false }).values[name];
  return typeof value === 'string' ? value : undefined;
}
