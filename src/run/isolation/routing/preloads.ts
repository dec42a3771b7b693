/**
 * Without the tap, Ruby, Node and Python load a file of the folder `preload`, which asks here before each connection to this machine. It sends
 * the line `CALLER<TAB>HOST<TAB>PORT` or `CALLER<TAB>PATH`. The response is the line `direct`, `refuse`, a port of 127.0.0.1, or a path.
 */
import { writeFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { delimiter, dirname, join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import type { EnvironmentVariables } from '../../../base/environment-variables.ts';
import { ownFilesBelow, readOwnFile } from '../../../base/own-files.ts';
import type { CallJudge } from '../../../faults/proxy/tap/call-judge.ts';
import { realPath } from '../../../supervisor/control/path.ts';
import { localAddressesOf } from '../../../supervisor/services/network.ts';
import { programsFolder } from '../../programs/programs.ts';
import type { StandIns } from '../servers/stand-ins.ts';

/** The name under which a program asks. */
export const callerVariable = 'CLUSTERCTL_GUARD_CALLER';

export class Preloads {
  readonly #folder: string;
  readonly #socket: string;

  private constructor(folder: string, socket: string) {
    this.#folder = folder;
    this.#socket = socket;
  }

  /** Copies the files, because those of the single executable are not on disk. */
  static async open(standIns: StandIns, judge: CallJudge): Promise<Preloads> {
    const source = join(__dirname, 'preload');
    for (const name of ownFilesBelow(source))
      writeFileSync(join(standIns.folder, name), readOwnFile(join(source, name)));
    return new Preloads(standIns.folder, await standIns.listenOnPath((socket) => serve(socket, judge)));
  }

  /** Returns the variables that load the files beside what `env` loads. */
  variablesFor(env: EnvironmentVariables, caller: string): Readonly<Record<string, string>> {
    const before = (own: string, name: string, separator: string): Readonly<Record<string, string>> => ({
      [name]: env[name]?.includes(own) ? env[name] : [own, env[name]].filter(Boolean).join(separator),
    });
    return {
      CLUSTERCTL_GUARD: this.#socket,
      CLUSTERCTL_GUARD_PROGRAMS: realPath(dirname(programsFolder)),
      [callerVariable]: caller,
      ...before(`--require ${JSON.stringify(join(this.#folder, 'clusterctl-guard.cjs'))}`, 'NODE_OPTIONS', ' '),
      // RUBYOPT cannot hold a path with a blank.
      ...before('-rclusterctl_guard', 'RUBYOPT', ' '),
      ...before(this.#folder, 'RUBYLIB', delimiter),
      ...before(this.#folder, 'PYTHONPATH', delimiter),
    };
  }
}

function serve(socket: Socket, judge: CallJudge): void {
  const respond = async (line: string): Promise<string> => {
    const [caller = '', host = '', port] = line.split('\t');
    const [target] =
      port === undefined ? [{ path: realPath(resolve(host)) }] : await localAddressesOf({ host, port: Number(port) });
    if (target === undefined) return 'direct';
    // The client may go on to another address of the name.
    const verdict = await judge(caller, host === 'localhost' || host === '::1' ? { host, port: Number(port) } : target);
    return verdict.type === 'port' ? String(verdict.port) : verdict.type === 'path' ? verdict.path : verdict.type;
  };
  createInterface({ input: socket })
    .on('error', () => {}) // the client has left
    .once(
      'line',
      (line) =>
        void respond(line).then(
          (response) => socket.end(`${response}\n`),
          () => socket.destroy(),
        ),
    );
}
