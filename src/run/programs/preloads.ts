/**
 * Has Node, Ruby and Python load a file of the folder `preload` before the user's program. Such a file sends one line of tab-separated
 * fields to the socket `preload.sock` beside it, and reads one line in response. It needs no variable to find that socket, because a task
 * runner such as Turborepo passes on NODE_OPTIONS, but drops the variables that it does not know.
 */
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { delimiter, extname, join, parse } from 'node:path';
import { createInterface } from 'node:readline';
import { readOwnFile } from '../../base/own-files.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { programsFolder } from './programs.ts';

/** What must lead a list variable, so that an interpreter loads a file. */
export interface Loader {
  readonly variable: string;
  readonly item: string;
  readonly separator: string;
}

/** Resolves to the response. A rejection closes the connection. */
type Respond = (fields: readonly string[]) => Promise<string>;

interface SocketOwner {
  /** Resolves to the path of a new socket in a private folder. */
  listenOnPath(onClient: (socket: Socket) => void): Promise<string>;
}

export class PreloadFolder {
  readonly #folder: string;

  private constructor(folder: string) {
    this.#folder = folder;
  }

  /** The files are written beside the socket, and its owner removes both. */
  static async open(owner: SocketOwner, respond: Respond): Promise<PreloadFolder> {
    const socket = await owner.listenOnPath((client) => serve(client, respond));
    const folder = `${socket}.d`;
    mkdirSync(folder);
    symlinkSync(socket, join(folder, 'preload.sock'));
    return new PreloadFolder(folder);
  }

  /** Installs a file, and returns its loaders. Node's file learns `label` from its own name. */
  loadersOf(file: string, label = ''): readonly Loader[] {
    const ofFolder = (variable: string): Loader => ({ variable, item: this.#folder, separator: delimiter });
    if (extname(file) === '.cjs') {
      const copy = this.#install(file, `${encodeURIComponent(label)}@${file}`);
      return [{ variable: 'NODE_OPTIONS', item: `--require ${JSON.stringify(copy)}`, separator: ' ' }];
    }
    this.#install(file);
    // RUBYOPT cannot hold a path with a blank.
    if (extname(file) === '.rb')
      return [{ variable: 'RUBYOPT', item: `-r${parse(file).name}`, separator: ' ' }, ofFolder('RUBYLIB')];
    this.#install('sitecustomize.py');
    return [ofFolder('PYTHONPATH')];
  }

  /** Copies the file, because those of the single executable are not on disk. */
  #install(file: string, name = file): string {
    const copy = join(this.#folder, name);
    // Running programs may be reading it. The folder is gone once the test has ended.
    if (existsSync(this.#folder) && !existsSync(copy))
      writeFileSync(copy, readOwnFile(join(programsFolder, 'preload', file)));
    return copy;
  }
}

/** Returns the variables that load the files beside what `env` loads. Pure. */
export function loaderVariables(
  env: EnvironmentVariables,
  loaders: readonly Loader[],
): Readonly<Record<string, string>> {
  const variables: Record<string, string> = {};
  for (const { variable, item, separator } of loaders) {
    const value = variables[variable] ?? env[variable] ?? '';
    const isThere = `${separator}${value}${separator}`.includes(`${separator}${item}${separator}`);
    variables[variable] = isThere ? value : [item, value].filter(Boolean).join(separator);
  }
  return variables;
}

function serve(socket: Socket, respond: Respond): void {
  createInterface({ input: socket })
    .on('error', () => {}) // the client has left
    .once('line', (line) => {
      respond(line.split('\t')).then(
        (response) => socket.end(`${response}\n`),
        () => socket.destroy(),
      );
    });
}
