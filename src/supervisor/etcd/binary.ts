/** Decides which `etcd` the supervised processes find first on their PATH, and describes that etcd. */
import { existsSync, mkdtempSync, readFileSync, realpathSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, delimiter, join, resolve } from 'node:path';
import { err, ok, type Result } from '../../base/result.ts';
import { tryOr } from '../../base/try-or.ts';
import { makePrivateFolder } from '../control/path.ts';
import { isProgram, startOf } from '../process/direct-command.ts';

export interface EtcdChoice {
  /** PATH for the supervised processes. */
  readonly path: string;
  /** Completes the sentence "etcd is …": says which etcd is chosen, or that there is none. */
  readonly description: string;
  /** True if the etcd is the member of this program, perhaps of another build. The bundled member offers an admin socket. */
  readonly isBundled: boolean;
  /**
   * True unless the etcd is clusterctl, or a script, which might run anything. The etcd is then real etcd, or another
   * program to which somebody gave that name.
   */
  readonly isProgram: boolean;
  /** Creates again what a cleaner has deleted. Returns why this etcd cannot start now, or null. The PATH would lead to another etcd then. */
  restore(): string | null;
  /** Removes what was created for this choice. */
  close(): void;
}

/** The programs of an etcd release. */
const programs = ['etcd', 'etcdctl', 'etcdutl'];

/** The folders of this installation that go on a PATH. */
export interface BundledFolders {
  /** Has only `etcd`, so that the folder hides nothing else. */
  readonly first: string;
  /** Has `etcdctl` and `etcdutl` too, for users who have not installed these tools. */
  readonly last: string;
}

/**
 * Returns the chosen etcd. `choice` is `bundled`, `system` (whatever PATH has), or the path of a binary or of a folder of binaries. The error
 * says what was tried.
 */
export function chooseEtcd(
  choice: string,
  bundled: BundledFolders,
  path: string,
  cwd: string,
): Result<EtcdChoice, string> {
  if (choice === 'system') {
    const found = findOnPath('etcd', path);
    return ok({
      path,
      description:
        found === null
          ? 'not on the PATH: install it, or choose the bundled one with --etcd bundled'
          : `${found} (system)`,
      isBundled: false,
      isProgram: found !== null && isBinary(found),
      restore: () => null,
      close() {},
    });
  }
  if (choice === 'bundled') {
    const etcd = join(bundled.first, 'etcd');
    if (!isProgram(etcd)) return err(`no bundled etcd at ${etcd}: run npm run build`);
    // The single executable has no bundle beside it.
    const files = [etcd, ...['etcd.js', 'etcd.bundle.js'].map((name) => join(bundled.first, '..', name))].filter(
      existsSync,
    );
    return ok({
      path: pathOf(bundled.first, path, bundled.last),
      description: `${join(bundled.last, 'etcd')} (bundled)`,
      isBundled: true,
      isProgram: false,
      restore: () => missingText(files, 'clusterctl'),
      close() {},
    });
  }
  return givenEtcd(resolve(cwd, choice), join(bundled.first, 'etcd'), (folder) => pathOf(folder, path, bundled.last));
}

/** Links the chosen programs into a private folder, so that nothing else from the user's folder comes before the user's PATH. */
function givenEtcd(target: string, own: string, pathWith: (folder: string) => string): Result<EtcdChoice, string> {
  if (!existsSync(target))
    return err(`there is no etcd at ${target} (give bundled, system, or a binary or its folder)`);
  const isFolder = statSync(target).isDirectory();
  const etcd = isFolder ? join(target, 'etcd') : target;
  if (!isProgram(etcd)) return err(`the etcd at ${etcd} is not an executable file`);

  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-'));
  const tools = isFolder ? programs.slice(1).filter((name) => isProgram(join(target, name))) : [];
  const program = realpathSync(etcd);
  const links = new Map([['etcd', program], ...tools.map((name) => [name, realpathSync(join(target, name))] as const)]);
  const restore = (): string | null => {
    const made = makePrivateFolder(folder);
    if (!made.ok) return made.error;
    for (const [name, file] of links) tryOr(() => symlinkSync(file, join(folder, name)), undefined); // the link may exist
    return missingText([program, join(folder, 'etcd')], 'etcd');
  };
  const problem = restore();
  if (problem !== null) return err(problem);
  return ok({
    path: pathWith(folder),
    description: program,
    isBundled: isSameScript(etcd, own) || isSingleExecutable(etcd),
    isProgram: isBinary(etcd),
    restore,
    close: () => rmSync(folder, { recursive: true, force: true }),
  });
}

function missingText(files: readonly string[], program: string): string | null {
  const missing = files.find((file) => !existsSync(file));
  return missing === undefined ? null : `${missing} is missing: try again when ${program} is installed there`;
}

function pathOf(...parts: readonly string[]): string {
  return parts.filter((part) => part !== '').join(delimiter);
}

/** Returns the file that a shell would run for `name`, or null if there is none. */
export function findOnPath(name: string, path: string): string | null {
  const folder = path.split(delimiter).find((one) => one !== '' && isProgram(join(one, name)));
  return folder === undefined ? null : join(folder, name);
}

/** Whether both files are scripts with the same text. The script that starts the bundled member is the same in all builds. */
function isSameScript(file: string, other: string): boolean {
  if (isBinary(file) || !existsSync(other) || statSync(file).size !== statSync(other).size) return false;
  return readFileSync(file).equals(readFileSync(other));
}

/** Whether the file is one of the links that clusterctl's downloads have. */
function isSingleExecutable(file: string): boolean {
  return basename(realpathSync(file)) === 'clusterctl';
}

/** Whether the kernel runs the file itself, not an interpreter named in its first line. Also false if the file cannot be read, or is clusterctl. */
function isBinary(file: string): boolean {
  if (isSingleExecutable(file)) return false;
  const start = startOf(file, 2);
  return start !== null && start.toString('latin1') !== '#!';
}
