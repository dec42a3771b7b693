/** Recognises commands that run Node or Python, as far as that shows in the command or in the scripts that it names. */
import { delimiter, resolve } from 'node:path';
import { isProgramInThisTurn, shellWords, startOf } from './direct-command.ts';
import type { ProcessSpec } from './spec.ts';

/** These run on Node or start it, also where a version manager puts a program or a shell script in their place. */
const programs = new Set('node nodejs npm npx yarn yarnpkg pnpm pnpx tsx ts-node nodemon'.split(' '));
/** How much of a script is read. */
const scriptBytesMax = 64 * 1024;

/** Whether a command runs Node. A word that only looks like it, as in `kubectl get node`, counts too. */
export function runsNode({ command, cwd, env }: Pick<ProcessSpec, 'command' | 'cwd' | 'env'>): boolean {
  const words = wordsOf(command);
  // Any word may be a program, as in `timeout 60 vitest`.
  return (
    words.some(isNode) || words.some((word) => mayBeProgram(word) && isNodeScript(scriptNamed(word, cwd, env['PATH'])))
  );
}

/** Whether a command runs Python without `-u` or PYTHONUNBUFFERED. */
export function runsBufferedPython({ command, cwd, env }: Pick<ProcessSpec, 'command' | 'cwd' | 'env'>): boolean {
  if (env['PYTHONUNBUFFERED']) return false;
  const scripts = wordsOf(command)
    .filter(mayBeProgram)
    .map((word) => scriptNamed(word, cwd, env['PATH']));
  const text = [
    command,
    ...scripts.map((script) => (/^#!.*sh\b/.test(script) ? script : script.split('\n', 1)[0])),
  ].join('\n');
  const isPython = (word: string) => /(?:^|\/)python[\d.]*$|\w\.py$/.test(word);
  return wordsOf(text).some(isPython) && !/PYTHONUNBUFFERED=|python[\d.]*(?: -\w+)* -[A-Za-ln-z]*u/.test(text);
}

/** False for words such as `exec` and `--port`, because looking through all folders of PATH for them would take time. */
function mayBeProgram(word: string): boolean {
  return !word.startsWith('-') && !shellWords.has(word);
}

function wordsOf(text: string): readonly string[] {
  return text.split(/[\s'"`;&|(){}]+/).filter((word) => word !== '');
}

function isNode(word: string): boolean {
  return programs.has(word.slice(word.lastIndexOf('/') + 1));
}

/** Returns the start of the executable script that the word names, or '' if there is none. */
function scriptNamed(word: string, cwd: string, path = ''): string {
  const folders = word.includes('/') ? ['.'] : path.split(delimiter);
  const file = folders.map((folder) => resolve(cwd, folder, word)).find(isProgramInThisTurn);
  if (file === undefined || startOf(file, 2)?.toString('latin1') !== '#!') return '';
  return startOf(file, scriptBytesMax)?.toString('latin1') ?? '';
}

/** Whether this is a script for Node, or a shell script with a command that names Node. */
function isNodeScript(text: string): boolean {
  const interpreter = /^#!.*/.exec(text)?.[0] ?? '';
  if (/\b(?:node|nodejs|tsx|ts-node)\b/.test(interpreter)) return true;
  return /sh\b/.test(interpreter) && wordsOf(text.replace(/(?<!\S)#.*/g, '')).some(isNode);
}
