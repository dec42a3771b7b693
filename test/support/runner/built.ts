/** Builds dist/ before tests that run it, unless it is up to date. */
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';

const inRepository = (path: string) => fileURLToPath(new URL(`../../../${path}`, import.meta.url));

/** Returns what looks afterwards whether a member was started without a data directory, and so has used the working folder. */
export async function setup(): Promise<() => void> {
  await execa(process.execPath, [inRepository('scripts/ensure-built.mjs')], { stdio: 'inherit' });
  const left = inRepository('default.etcd');
  const isOld = existsSync(left);
  return () => {
    if (isOld || !existsSync(left)) return;
    process.exitCode = 1; // Vitest only prints the error.
    throw new Error(`A test has left ${left}`);
  };
}
