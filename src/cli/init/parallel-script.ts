/** Splits a `package.json` script that only calls concurrently or npm-run-all into its commands. Pure. */
import picomatch from 'picomatch';
import { shellWords } from '../../base/shell/shell-word.ts';

export type Scripts = ReadonlyMap<string, string>;

export type Part = { readonly name?: string | undefined } & (
  | { readonly script: string; readonly manager?: string }
  | { readonly command: string }
);

export interface Split {
  readonly parts: readonly Part[];
  /** How the parts behave differently as entries of a Procfile. */
  readonly notes: readonly string[];
}

const stopsOnFailure = 'stopped all processes when one failed: start with --exit-on-error for that';
const stopsOnExit = 'stopped all processes when one exited: start with --exit-on-any for that';

/** Returns null if the script does anything else, or uses an unknown option. Such a script must run whole. */
export function splitScript(script: string, scripts: Scripts): Split | null {
  const line = scripts.get(script) ?? '';
  const needsShell = /[;&|<>$`#\n]/.test(line.replace(/"[^"$`\n]*"|'[^'\n]*'/g, ''));
  if (needsShell || line.includes('npm_') || scripts.has(`pre${script}`) || scripts.has(`post${script}`)) return null;
  const [program, ...args] = shellWords(line.replace(/^npm-run-all (?:-p|--parallel) /, 'run-p ')) ?? [];
  if (program !== 'concurrently' && program !== 'run-p') return null;
  const split = program === 'run-p' ? splitRunAll(args, scripts) : splitConcurrently(args, scripts);
  if (split === null || split.parts.length === 0) return null;
  return { ...split, notes: split.notes.map((note) => `${script}: ${program} ${note}`) };
}

/** Returns the other scripts that a script names, also by a pattern. */
export function scriptsRunBy(script: string, scripts: Scripts): readonly string[] {
  const words = scripts.get(script)?.match(/[\w:*.-]+/g) ?? [];
  const named = words.flatMap((word) => {
    const [, pattern] = shorthand.exec(word)?.slice(1) ?? [];
    return pattern === undefined ? matchGlob(word, scripts) : matchWildcard(pattern, scripts);
  });
  return [...new Set(named)].filter((name) => name !== script);
}

function splitRunAll(args: readonly string[], scripts: Scripts): Split | null {
  const patterns = args.filter((arg) => !/^(?:-[lc]|--print-label|--continue-on-error)$/.test(arg));
  const matches = patterns.map((pattern) =>
    /^\w[\w:*.-]*$|^\*[\w:*.-]+$/.test(pattern) ? matchGlob(pattern, scripts) : [],
  );
  const names = matches.flat();
  if (matches.some((found) => found.length === 0) || new Set(names).size < names.length) return null;
  const continues = args.includes('-c') || args.includes('--continue-on-error');
  return { parts: names.map((script) => ({ script })), notes: continues ? [] : [stopsOnFailure] };
}

function splitConcurrently(args: readonly string[], scripts: Scripts): Split | null {
  const commands: (readonly Part[])[] = [];
  const notes: string[] = [];
  let names: readonly string[] = [];
  const rest = [...args];
  for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
    const [flag = '', inlineValue] = arg.split('=');
    if (/^(?:-[ncp]|--names|--prefix(?:-colors)?)$/.test(flag)) {
      const value = inlineValue ?? rest.shift() ?? '';
      if (flag === '-n' || flag === '--names') names = value.split(',');
    } else if (arg === '-k' || arg === '--kill-others') notes.push(stopsOnExit);
    else if (arg === '--kill-others-on-fail') notes.push(stopsOnFailure);
    else if (arg !== '--raw') commands.push(arg.startsWith('-') ? [] : expandCommand(arg, scripts));
  }
  if (commands.some((parts) => parts.length === 0)) return null;
  const parts = commands.flatMap((expanded, index) =>
    expanded.map((part) => (expanded.length === 1 && names[index] ? { ...part, name: names[index] } : part)),
  );
  if (parts.some((part) => 'command' in part))
    notes.push('passed on npm_*, INIT_CWD and the other variables of the package manager; now only scripts get them');
  return { parts, notes };
}

const shorthand = /^(npm|pnpm|yarn|bun):(.*)/;

/** Returns the parts for one argument of concurrently, or none if only concurrently can run the argument. */
function expandCommand(command: string, scripts: Scripts): readonly Part[] {
  const [, manager, pattern] = shorthand.exec(command) ?? /^(npm|pnpm|yarn|bun) run (\S+)$/.exec(command) ?? [];
  if (manager !== undefined && pattern !== undefined)
    return matchWildcard(pattern, scripts).map((script) => ({ script, manager }));
  const [, runner = '', script = ''] = /^(npm(?= start$)|pnpm|yarn|bun) (\S+)$/.exec(command) ?? [];
  if (scripts.has(script)) return [{ script, manager: runner }];
  return /^(?:node|deno):|(?:run|task) \S*\*/.test(command) ? [] : [{ command }];
}

/** Matches as npm-run-all does: `*` stops at a colon, and `**` does not. */
function matchGlob(pattern: string, scripts: Scripts): readonly string[] {
  if (!pattern.includes('*')) return scripts.has(pattern) ? [pattern] : [];
  const isMatch = picomatch(pattern.replaceAll(':', '/'), { strictSlashes: true });
  return [...scripts.keys()].filter((name) => isMatch(name.replaceAll('/', '_').replaceAll(':', '/')));
}

/** Matches as concurrently does: the first `*` stands for any characters. */
function matchWildcard(pattern: string, scripts: Scripts): readonly string[] {
  const star = pattern.indexOf('*');
  if (star < 0) return scripts.has(pattern) ? [pattern] : [];
  const [prefix, suffix] = [pattern.slice(0, star), pattern.slice(star + 1)];
  return [...scripts.keys()].filter((name) => name.startsWith(prefix) && name.slice(star).endsWith(suffix));
}
