/** Finds the file with the ignore rules that git applies in all repositories of the user. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { tryOr } from '../../base/try-or.ts';

const timeoutMs = 2_000;

/** `top` is the root of the repository, or the project if it has none. The file need not exist. */
export function globalIgnoreFile(top: string): string {
  const home = tryOr(homedir, '/');
  const config = join(process.env['XDG_CONFIG_HOME'] || join(home, '.config'), 'git');
  // On a Mac without the developer tools, running git opens a dialog.
  const traces = [join(top, '.git'), join(home, '.gitconfig'), join(config, 'config')];
  const usesGit = process.env['GIT_CONFIG_GLOBAL'] !== undefined || traces.some((path) => existsSync(path));
  const ask = () =>
    execFileSync('git', ['config', '--null', '--path', '--get', 'core.excludesFile'], {
      cwd: top,
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
      timeout: timeoutMs,
    }).slice(0, -1);
  // git exits with 1 if the setting is absent.
  const configured = usesGit ? tryOr(ask, null) : null;
  return configured === null ? join(config, 'ignore') : resolve(top, configured);
}
