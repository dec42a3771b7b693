/** Chooses the scripts of a `package.json` that run a project during development. Pure. */
import { shellWord } from '../../base/shell/shell-word.ts';
import { type Part, type Scripts, scriptsRunBy, splitScript } from './parallel-script.ts';
import type { StackProcess } from './stack.ts';

export interface ScriptProcesses {
  /** Names may repeat. */
  readonly processes: readonly StackProcess[];
  /** What is left out, or behaves differently than under the package manager. */
  readonly notes: readonly string[];
  /** The commands of the scripts that run, one per line. */
  readonly text: string;
}

const devScripts = ['dev', 'start:dev', 'develop'];
const fallbackScripts = ['serve', 'start'];
/** Matches the names of scripts that probably keep running. */
const longRunning = /(?:^|[:_-])(?:dev|watch|worker|server?|client|queue)(?:$|[:_-])/;
/** Matches the names of scripts that probably run once. Some delete data, so they are never started on a guess. */
const oneOff = /[:_-](?:reset|seed|migrate|drop|clean|clear|setup|init|install|build|deploy|test|lint|down|stop|kill)/;

/** `manager` is npm, pnpm, yarn or bun. */
export function fromScripts(scripts: Scripts, manager: string): ScriptProcesses {
  const main = mainScripts(scripts);
  const splits = main.map((script) => splitScript(script, scripts) ?? { parts: [{ script }], notes: [] });
  const notes: string[] = splits.flatMap((split) => split.notes);
  if (main.length > 1) notes.push(`there is no dev script, so check that ${main.join(', ')} should run together`);
  const used = new Set(main.flatMap((script) => [script, ...scriptsRunBy(script, scripts)]));
  const unused = [...scripts.keys()].filter((script) => longRunning.test(script) && !used.has(script));
  if (unused.length > 0) notes.push(`the scripts ${unused.join(', ')}`);
  const text = [...used].map((script) => scripts.get(script)).join('\n');
  return {
    text,
    processes: splits.flatMap(({ parts }) => parts.map((part) => toProcess(part, scripts, manager))),
    notes,
  };
}

function mainScripts(scripts: Scripts): readonly string[] {
  const firstOf = (names: readonly string[]) => names.filter((name) => scripts.has(name)).slice(0, 1);
  const candidates = [...scripts.keys()].filter((name) => /^dev:[^:]+$/.test(name) && !oneOff.test(name));
  // A script such as dev:all runs the others, and so says which of them belong together.
  const [widest] = candidates
    .map((name) => ({ name, runs: scriptsRunBy(name, scripts).filter((other) => candidates.includes(other)) }))
    .filter(({ runs }) => runs.length > 0)
    .sort((a, b) => b.runs.length - a.runs.length);
  const choices = [firstOf(devScripts), widest === undefined ? candidates : [widest.name], firstOf(fallbackScripts)];
  return choices.find((names) => names.length > 0) ?? [];
}

export function toProcess(part: Part, scripts: Scripts, manager: string): StackProcess {
  if ('command' in part) {
    const name = part.name ?? part.command.split(' ')[0] ?? '';
    // A relative folder in PATH would mean another folder after `cd`.
    return /\bcd\s/.test(part.command)
      ? { name, command: `export PATH="$PWD/node_modules/.bin:$PATH"; ${part.command}`, settings: {} }
      : { name, command: part.command, settings: { env: { PATH: './node_modules/.bin:$PATH' } } };
  }
  const [, port] = /(?:--port[ =]|\bPORT=)([1-9]\d{3})\b/.exec(scripts.get(part.script) ?? '') ?? [];
  const isMain = [...devScripts, ...fallbackScripts].includes(part.script);
  return {
    name: part.name ?? (isMain ? 'web' : part.script.replace(/^dev:|:dev$/, '')),
    command: `${part.manager ?? manager} run ${shellWord(part.script)}`,
    settings: port === undefined ? {} : { port: Number(port) },
  };
}
