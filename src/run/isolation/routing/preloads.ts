/**
 * Without the tap, Ruby, Node and Python load a file of the folder `preload`, which asks here before each connection to this machine. It sends
 * the line `CALLER<TAB>HOST<TAB>PORT` or `CALLER<TAB>PATH`. The response is the line `direct`, `refuse`, a port of 127.0.0.1, or a path.
 */
import { dirname, resolve } from 'node:path';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import type { CallJudge } from '../../../faults/proxy/tap/call-judge.ts';
import { realPath } from '../../../supervisor/control/path.ts';
import { localAddressesOf } from '../../../supervisor/services/network.ts';
import { loaderVariables, PreloadFolder } from '../../programs/preloads.ts';
import { programsFolder } from '../../programs/programs.ts';
import type { TestSockets } from '../servers/test-sockets.ts';

/** The name under which a program asks. */
export const callerVariable = 'CLUSTERCTL_GUARD_CALLER';

const files = ['clusterctl-guard.cjs', 'clusterctl_guard.rb', 'clusterctl_guard.py'];

export class Preloads {
  readonly #folder: PreloadFolder;

  private constructor(folder: PreloadFolder) {
    this.#folder = folder;
  }

  static async open(testSockets: TestSockets, judge: CallJudge): Promise<Preloads> {
    return new Preloads(await PreloadFolder.open(testSockets, (fields) => respond(fields, judge)));
  }

  /** Returns the variables that load the files beside what `env` loads. */
  variablesFor(env: EnvironmentVariables, caller: string): Readonly<Record<string, string>> {
    const loaders = files.flatMap((file) => this.#folder.loadersOf(file, caller));
    return {
      CLUSTERCTL_GUARD_PROGRAMS: realPath(dirname(programsFolder)),
      [callerVariable]: caller,
      ...loaderVariables(env, loaders),
    };
  }
}

async function respond([caller = '', host = '', port]: readonly string[], judge: CallJudge): Promise<string> {
  const [target] =
    port === undefined ? [{ path: realPath(resolve(host)) }] : await localAddressesOf({ host, port: Number(port) });
  if (target === undefined) return 'direct';
  // The client may go on to another address of the name.
  const verdict = await judge(caller, host === 'localhost' || host === '::1' ? { host, port: Number(port) } : target);
  return verdict.type === 'port' ? String(verdict.port) : verdict.type === 'path' ? verdict.path : verdict.type;
}
