/** Chooses the scripts of a `package.json` that run a project during development. Pure. */
import { shellWord, shellWords } from '../../base/shell-word.ts';
import type { StackProcess } from './stack.ts';

export type Scripts = ReadonlyMap<string, string>;

/** The first of these that a package has is the one that developers run. */
const mainScripts = ['dev', 'start:dev', 'develop', 'dev:*', 'serve', 'start'];
/** Matches the names of other scripts that probably keep running. */
const longRunning = /(?:^|[:_-])(?:dev|watch|worker|server?|client|queue)(?:$|[:_-])/;

/** Returns the processes, whose names may repeat, and the scripts that the user may want to add. `manager` is npm, pnpm, yarn or bun. */
export function fromScripts(scripts: Scripts, manager: string): { processes: StackProcess[]; others: string[] } {
  const main = mainScripts.map((pattern) => matching(pattern, scripts)).find((found) => found.length > 0) ?? [];
  const parts = main.flatMap((script) => partsOf(script, scripts) ?? [{ script }]);
  const processes = parts.map((part): StackProcess => {
    if ('command' in part) {
      const [program = ''] = part.command.split(' ');
      return {
        name: part.name ?? program,
        command: part.command,
        settings: { env: { PATH: './node_modules/.bin:$PATH' } },
      };
    }
    const [, port] = /(?:--port[ =]|\bPORT=)([1-9]\d{3})\b/.exec(scripts.get(part.script) ?? '') ?? [];
    return {
      name: part.name ?? (mainScripts.includes(part.script) ? 'web' : part.script.replace(/^dev:|:dev$/, '')),
      command: `${manager} run ${shellWord(part.script)}`,
      settings: port === undefined ? {} : { port: Number(port) },
    };
  });
  const used = new Set([...main, ...parts.flatMap((part) => ('script' in part ? part.script : []))]);
  return { processes, others: [...scripts.keys()].filter((script) => longRunning.test(script) && !used.has(script)) };
}

type Part = { readonly name?: string | undefined } & ({ readonly script: string } | { readonly command: string });

/** Returns what a script runs side by side with concurrently or npm-run-all. Returns null if it does anything more, and has to stay whole. */
function partsOf(script: string, scripts: Scripts): Part[] | null {
  const line = scripts.get(script) ?? '';
  const hasMore = /[;&|<>$`\n]/.test(line.replace(/"[^"$`\n]*"|'[^'\n]*'/g, ''));
  if (hasMore || scripts.has(`pre${script}`) || scripts.has(`post${script}`)) return null;
  const [program, ...words] = shellWords(line.replace(/^npm-run-all (?:-p|--parallel) /, 'run-p ')) ?? [];
  if (program !== 'concurrently' && program !== 'run-p') return null;
  const parts: Part[] = [];
  let names: readonly string[] = [];
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const [flag = '', value] = word.split('=');
    if (program === 'concurrently' && /^(?:-[ncp]|--names|--prefix(?:-colors)?)$/.test(flag)) {
      const given = value ?? words.shift() ?? '';
      if (flag === '-n' || flag === '--names') names = given.split(',');
    } else if (!/^(?:-[kl]|--raw|--print-label|--kill-others(?:-on-fail)?)$/.test(word)) {
      const found = word.startsWith('-') ? [] : partsIn(program === 'run-p' ? `npm:${word}` : word, scripts);
      if (found.length === 0) return null;
      parts.push(...found);
    }
  }
  return parts.length === 0 ? null : parts.map((part, at) => ({ ...part, name: names[at] }));
}

/** Returns what one argument of concurrently stands for. */
function partsIn(command: string, scripts: Scripts): Part[] {
  const [, pattern] = /^(?:npm|pnpm|yarn|bun|node):(.*)/.exec(command) ?? [];
  if (pattern !== undefined) return matching(pattern, scripts).map((script) => ({ script }));
  const [, script = ''] = /^(?:npm|pnpm|yarn|bun)(?: run)? (\S+)$/.exec(command) ?? [];
  return [scripts.has(script) ? { script } : { command }];
}

/** Returns the scripts that a name means. It may have one `*`. */
function matching(pattern: string, scripts: Scripts): string[] {
  const [start = '', end] = pattern.split(/\*+/);
  return [...scripts.keys()].filter((name) =>
    end === undefined ? name === start : name.startsWith(start) && name.endsWith(end),
  );
}
