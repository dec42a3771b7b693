/** Reads the scripts that a command names. */
import { readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { shellWords } from '../../../base/shell/shell-word.ts';
import { tryOr } from '../../../base/try-or.ts';

const scriptBytesMax = 256 * 1024;

/** Returns the command, followed by the text of each small file that is one of its words. */
export function withScripts(command: string, cwd: string): string {
  return [command, ...(shellWords(command) ?? []).map((word) => scriptAt(resolve(cwd, word)))].join('\n');
}

function scriptAt(path: string): string {
  return tryOr(() => {
    const status = statSync(path);
    return status.isFile() && status.size <= scriptBytesMax ? readFileSync(path, 'utf8') : '';
  }, '');
}
