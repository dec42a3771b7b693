/** Decides which `etcd` the supervised processes find first on their PATH, and describes it. */
import { existsSync, mkdtempSync, readFileSync, realpathSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, delimiter, join, resolve } from 'node:path';
import { err, ok, type Result } from '../../base/result.ts';
import { isProgram, startOf } from '../process/direct-command.ts';

export interface EtcdChoice {
  /** PATH for the supervised processes. */
  readonly path: string;
  /** Completes the sentence "etcd is …": says which one that is, or that there is none. */
  readonly description: string;
  /** True if it is the member of this program, perhaps of another build. It offers an admin socket. */
  readonly isBundled: boolean;
  /** True unless it is clusterctl, or a script, which might run anything. It is then real etcd, or another program to which somebody gave that name. */
  readonly isProgram: boolean;
  /** Removes what was created for this choice. */
  close(): void;
}

/** The programs of an etcd release. */
const programs = ['etcd', 'etcdctl', 'etcdutl'];

/** The folders of this installation that go on a PATH. */
export interface BundledFolders {
  /** Has only `etcd`, so that it hides nothing else. */
  readonly first: string;
  /** Has `etcdctl` and `etcdutl` too, for users who have not installed them. */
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
      close() {},
    });
  }
  if (choice === 'bundled') {
    const etcd = join(bundled.first, 'etcd');
    if (!isProgram(etcd)) return err(`no bundled etcd at ${etcd}: run npm run build`);
    return ok({
      path: pathOf(bundled.first, path, bundled.last),
      description: `${join(bundled.last, 'etcd')} (bundled)`,
      isBundled: true,
      isProgram: false,
      close() {},
    });
  }
  return givenEtcd(resolve(cwd, choice), join(bundled.first, 'etcd'), (folder) => pathOf(folder, path, bundled.last));
}

/** Links the chosen programs into a private folder, so that nothing else from the user's folder comes before their PATH. */
function givenEtcd(target: string, own: string, pathWith: (folder: string) => string): Result<EtcdChoice, string> {
  if (!existsSync(target))
    return err(`there is no etcd at ${target} (give bundled, system, or a binary or its folder)`);
  const isFolder = statSync(target).isDirectory();
  const etcd = isFolder ? join(target, 'etcd') : target;
  if (!isProgram(etcd)) return err(`the etcd at ${etcd} is not an executable file`);

  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-'));
  symlinkSync(realpathSync(etcd), join(folder, 'etcd'));
  if (isFolder) {
    for (const name of programs.slice(1)) {
      if (isProgram(join(target, name))) symlinkSync(realpathSync(join(target, name)), join(folder, name));
    }
  }
  return ok({
    path: pathWith(folder),
    description: realpathSync(etcd),
    isBundled: isSameScript(etcd, own) || isSingleExecutable(etcd),
    isProgram: isBinary(etcd),
    close: () => rmSync(folder, { recursive: true, force: true }),
  });
}

function pathOf(...parts: readonly string[]): string {
  return parts.filter((part) => part !== '').join(delimiter);
}

/** Returns the file that a shell would run for `name`, or null if there is none. */
export function findOnPath(name: string, path: string): string | null {
  const folder = path.split(delimiter).find((one) => one !== '' && isProgram(join(one, name)));
  return folder === undefined ? null : join(folder, name);
}

/** Whether both files are scripts with the same text. The one that starts the bundled member is the same in all builds. */
function isSameScript(file: string, other: string): boolean {
  if (isBinary(file) || !existsSync(other) || statSync(file).size !== statSync(other).size) return false;
  return readFileSync(file).equals(readFileSync(other));
}

/** Whether the file is one of the links that clusterctl's downloads have. */
function isSingleExecutable(file: string): boolean {
  return basename(realpathSync(file)) === 'clusterctl';
}

/** Whether the kernel runs the file itself, not an interpreter named in its first line. Also false if it cannot be read, or is clusterctl. */
function isBinary(file: string): boolean {
  if (isSingleExecutable(file)) return false;
  const start = startOf(file, 2);
  return start !== null && start.toString('latin1') !== '#!';
}
