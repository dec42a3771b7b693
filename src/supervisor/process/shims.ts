/** Installs shims: shell scripts that stand first on a PATH, and execute the program of the same name. */
import { createHash } from 'node:crypto';
import { chmodSync, existsSync, lstatSync, mkdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { shellWord } from '../../base/shell/shell-word.ts';
import { tryOr } from '../../base/try-or.ts';
import { keepFile } from '../small-files.ts';
import { isProgram } from './direct-command.ts';

/** The text of each shim without its `#!` line, by the name of the program. */
type Scripts = Readonly<Record<string, string>>;

/** How the name of each folder of shims begins. */
const shimFolderPrefix = 'clusterctl-shims-';
/** What this process has installed, by the folder. */
const installed = new Map<string, { readonly parent: string; readonly scripts: Scripts }>();

/** Returns the command of the shell that runs shims. dash drops variables such as `discovery.type`. With -p, bash reads no file and no option from the environment. */
export function shimShell(): string {
  return existsSync('/bin/bash') ? '/bin/bash -p' : '/bin/sh';
}

/**
 * Returns shell commands that remove all shims of the running program from the PATH, so that the program's name means the real program.
 *
 * A caller may find the shim on its own PATH, and pass on another PATH or none, as Go's os/exec does when `Env` is set. The caller
 * means the program that the shim has hidden, so the folder of `found` then comes first.
 *
 * Variables have a prefix, because a variable that the user has exported would reach the program with the script's value.
 */
export function leaveShimFolder(found: string): string {
  return `_clusterctl_rest=$PATH: _clusterctl_found=${shellWord(dirname(resolve(found)))}: PATH=
while [ -n "$_clusterctl_rest" ]; do
  _clusterctl_first=\${_clusterctl_rest%%:*} _clusterctl_rest=\${_clusterctl_rest#*:}
  case $_clusterctl_first in */${shimFolderPrefix}*/*) [ ! -e "$_clusterctl_first/\${0##*/}" ] || { _clusterctl_found=; continue; } ;; esac
  PATH=$PATH$_clusterctl_first:
done
PATH=$_clusterctl_found\${PATH%:}`;
}

/**
 * Returns the folder with these shims, and writes the shims that are missing. All runs of the user share the folder, so no run
 * removes the folder. Null if no temporary folder is writable, safe from other users, and allows programs to run.
 */
export function installShims(scripts: Scripts): string | null {
  const install = (parent: string): string | null => {
    const folder = tryOr(() => installIn(parent, scripts), null);
    if (folder !== null) installed.set(folder, { parent, scripts });
    return folder;
  };
  // Some shells set a new TMPDIR each time, and build tools key their caches on the PATH.
  return install('/tmp') ?? install(resolve(tmpdir()));
}

/** Writes the shims again that a cleaner has deleted, or soon would. Without the shims, processes would call the programs unobserved. */
export function renewShims(): void {
  for (const { parent, scripts } of installed.values()) tryOr(() => installIn(parent, scripts), null);
}

/** Returns the PATH with the folder of shims first. */
export function withShims(folder: string, path: string): string {
  return path === '' ? folder : `${folder}${delimiter}${path}`;
}

/** Returns the PATH without the shims of any run, such as a test around this run. */
export function withoutShims(path: string): string {
  return path
    .split(delimiter)
    .filter((folder) => !folder.includes(`/${shimFolderPrefix}`))
    .join(delimiter);
}

function installIn(parent: string, scripts: Scripts): string | null {
  const uid = process.getuid?.() ?? 0;
  const root = join(parent, `${shimFolderPrefix}${uid}`);
  const folder = join(root, createHash('sha256').update(JSON.stringify(scripts)).digest('hex').slice(0, 12));
  if (folder.includes(delimiter)) return null;
  for (const path of [root, folder]) {
    // A process that changes its user must be able to search its PATH, whatever the umask.
    if (mkdirSync(path, { recursive: true, mode: 0o755 }) !== undefined) chmodSync(path, 0o755);
    const stat = lstatSync(path);
    if (!stat.isDirectory() || stat.uid !== uid || (stat.mode & 0o022) !== 0) return null;
  }

  for (const [name, script] of Object.entries(scripts))
    keepFile(join(folder, name), `#!${shimShell()}\n${script}`, 0o755);
  return Object.keys(scripts).every((name) => isProgram(join(folder, name))) ? folder : null;
}
