/** Runs of the built program from a copy of the package, never as root, with the programs in test/testdata/links. */
import { chmodSync, cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { json } from 'node:stream/consumers';
import { execa } from 'execa';

const root = join(import.meta.dirname, '../../..');
const nobody = 65_534;

export interface UserRunOptions {
  /** The files of the run's folder, by name. */
  readonly files: Readonly<Record<string, string>>;
  readonly env?: Readonly<Record<string, string>>;
}

export class UserRuns {
  /** The user's home, and the parent of each run's folder. */
  readonly home = mkdtempSync(join(tmpdir(), 'clusterctl-user-'));

  constructor() {
    chmodSync(this.home, 0o777);
    for (const part of ['bin', 'dist', 'examples/chaos', 'package.json'])
      cpSync(join(root, part), join(this.home, part), { recursive: true, filter: (path) => !path.endsWith('/sim') });
    cpSync(join(root, 'test/testdata/links'), this.home, { recursive: true });
  }

  /** Makes the folder of a run. Disposing of the result stops what runs there. */
  open({ files, env }: UserRunOptions) {
    const cwd = mkdtempSync(join(this.home, 'r'));
    chmodSync(cwd, 0o777);
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(cwd, name)), { recursive: true });
      writeFileSync(join(cwd, name), text);
    }
    const user = process.getuid?.() === 0 ? { uid: nobody, gid: nobody } : {};
    const { PATH = '', LD_PRELOAD } = process.env;
    const own = { PATH, HOME: this.home, ...(LD_PRELOAD !== undefined && { LD_PRELOAD }), ...env };
    const asUser = execa({ cwd, env: own, extendEnv: false, ...user });
    /** Resolves to what a line for the shell prints. Rejects if it fails. */
    const shell = async (line: string) => (await asUser('/bin/sh', ['-c', line])).stdout;
    return {
      cwd,
      shell,
      clusterctl: (line: string) => shell(`../bin/clusterctl ${line}`),
      /** Returns a function that calls one of the `Orders` of peer.py. An error becomes its code, and a time-out "silence". */
      peer:
        (name: string) =>
        (...order: readonly unknown[]) =>
          json(connect(join(cwd, `${name}.orders`)).end(`${JSON.stringify(order)}\n`)),
      [Symbol.asyncDispose]: async () => void (await shell('../bin/clusterctl stop || true')),
    };
  }

  remove(): void {
    rmSync(this.home, { recursive: true, force: true });
  }
}
