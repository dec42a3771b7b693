/** Asks git for what the ignore files of a repository do not tell. Paths are absolute, and `top` is the repository's root. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { tryOr } from '../../base/try-or.ts';

const timeoutMs = 2_000;
const outputBytesMax = 64 * 1024 * 1024;

/** Returns the file with the ignore rules that git applies in all repositories of the user. The file need not exist. */
export function globalIgnoreFile(top: string): string {
  // git exits with 1 if the setting is absent.
  const configured = askGit(top, 'config', '--null', '--path', '--get', 'core.excludesFile');
  if (configured !== null) return resolve(top, configured.slice(0, -1));
  return join(process.env['XDG_CONFIG_HOME'] || join(tryOr(homedir, '/'), '.config'), 'git/ignore');
}

/** Returns a file of the git directory. In a linked worktree or a submodule, the file is outside of `top`. */
export function gitFile(top: string, name: 'index' | 'info/exclude'): string {
  const usual = join(top, '.git', name);
  return existsSync(usual) ? usual : resolve(top, askGit(top, 'rev-parse', '--git-path', name)?.trimEnd() ?? usual);
}

/** Whether ignore rules match in any case. `git init` sets that on a case-insensitive file system, as on macOS. */
export function ignoresCase(top: string): boolean {
  return askGit(top, 'config', '--bool', '--get', 'core.ignoreCase')?.trimEnd() === 'true';
}

/** Returns the tracked files that an ignore rule matches, and their folders below `top`, in NFC. Null if git cannot be asked. */
export function trackedDespiteRules(top: string): ReadonlySet<string> | null {
  const output = askGit(top, 'ls-files', '-z', '--cached', '--ignored', '--exclude-standard');
  if (output === null) return null;
  const paths = new Set<string>();
  for (const file of output.split('\0').slice(0, -1))
    for (let path = file; path !== dirname(path); path = dirname(path)) paths.add(join(top, path).normalize());
  return paths;
}

/** Returns the files that git tracks at or below `name` in `folder`, which is anywhere in a repository. Null if git cannot be asked. */
export function trackedFiles(folder: string, name: string): readonly string[] | null {
  return askGit(folder, 'ls-files', '-z', '--cached', '--', name)?.split('\0').slice(0, -1) ?? null;
}

/** Outside a repository git must not be run, because macOS would offer to install git. */
export function isInRepository(folder: string): boolean {
  return existsSync(join(folder, '.git')) || (dirname(folder) !== folder && isInRepository(dirname(folder)));
}

function askGit(top: string, ...args: readonly string[]): string | null {
  // Reading the index would otherwise run the program that the repository names as its monitor.
  const ask = () =>
    execFileSync('git', ['-c', 'core.fsmonitor=', ...args], {
      cwd: top,
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
      timeout: timeoutMs,
      maxBuffer: outputBytesMax,
    });
  return tryOr(ask, null);
}
