/**
 * Puts shims for `docker` and `docker-compose` first on the PATH of a run's processes. A shim leads the real client to
 * the socket of its process (engine-socket.ts). DOCKER_HOST is not set for the process itself, because programs such as
 * Testcontainers mount that socket into containers.
 */
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { shellWord } from '../../base/shell-word.ts';
import { tryOr } from '../../base/try-or.ts';
import { findOnPath } from '../etcd/binary.ts';
import { tagVariable } from '../process/scan.ts';
import { NetworkTurns } from './network-turns.ts';

export interface ClientShim {
  /** The PATH for the process. */
  readonly path: string;
  /** The first folder of `path`, which has the shims. */
  readonly folder: string;
  /** The real `docker`. */
  readonly client: string;
  readonly socket: string;
  /** The first client writes the path of its engine's socket into this file. Clients of other engines connect directly. */
  readonly engineFile: string;
}

/** The limit of macOS, which is the lower one. */
const socketPathBytesMax = 103;

export class ClientShims {
  readonly networkTurns = new NetworkTurns();
  readonly #runTag: string;
  readonly #onFolder: (folder: string) => void;
  /** The clients on each PATH. */
  readonly #found = new Map<string, { readonly client: string | null; readonly hasCompose: boolean }>();
  /** Undefined until it is needed, and null if it cannot be created. */
  #folder: string | null | undefined;

  /** `runTag` is the prefix of the tags of the run's processes. `onFolder` gets the folder once it exists. */
  constructor(runTag: string, onFolder: (folder: string) => void) {
    this.#runTag = runTag;
    this.#onFolder = onFolder;
  }

  /** Returns the shim for the process with this tag. Null if its PATH has no `docker`, or the temporary folder is unusable. */
  for(tag: string, path: string): ClientShim | null {
    const found = this.#found.get(path) ?? {
      client: findOnPath('docker', path),
      hasCompose: findOnPath('docker-compose', path) !== null,
    };
    this.#found.set(path, found);
    if (found.client === null) return null;
    if (this.#folder === undefined) this.#folder = tryOr(() => this.#create(), null);
    if (this.#folder === null) return null;
    const socket = join(this.#folder, 's', tag.slice(this.#runTag.length));
    if (Buffer.byteLength(socket) > socketPathBytesMax || socket.includes(delimiter)) return null;
    // Scripts test whether docker-compose is installed, so it gets a shim only if it is.
    const shims = join(this.#folder, found.hasCompose ? 'both' : 'docker');
    return {
      path: shims + delimiter + path,
      folder: shims,
      client: resolve(found.client),
      socket,
      engineFile: `${socket}.engine`,
    };
  }

  close(): void {
    const folder = this.#folder;
    if (typeof folder === 'string') tryOr(() => rmSync(folder, { recursive: true, force: true }), undefined);
    this.#folder = null;
  }

  #create(): string {
    const folder = mkdtempSync(join(resolve(tmpdir()), 'clusterctl-shims-'));
    this.#onFolder(folder);
    // A process that changes its user must be able to search its PATH. The sockets give control of the engine.
    chmodSync(folder, 0o755);
    mkdirSync(join(folder, 's'), { mode: 0o700 });
    for (const [name, programs] of Object.entries({ docker: ['docker'], both: ['docker', 'docker-compose'] })) {
      mkdirSync(join(folder, name), { mode: 0o755 });
      for (const program of programs)
        writeFileSync(join(folder, name, program), shimScript(program, folder, this.#runTag), { mode: 0o755 });
    }
    return folder;
  }
}

/**
 * The real client resolves contexts and DOCKER_HOST. It connects directly unless the result is a unix socket, and if
 * its own flags choose an engine. `docker context` would report the shim's socket.
 */
function shimScript(program: string, folder: string, runTag: string): string {
  const observed =
    program === 'docker'
      ? 'exec docker --host "unix://$socket" "$@"'
      : `DOCKER_HOST=unix://$socket exec ${program} "$@"`;
  return `#!/bin/sh
folder=${shellWord(folder)}
rest=$PATH: PATH=
while [ -n "$rest" ]; do
  case \${rest%%:*} in "$folder"/*) ;; *) PATH=$PATH\${rest%%:*}: ;; esac
  rest=\${rest#*:}
done
PATH=\${PATH%:}
instance=\${${tagVariable}#*${runTag}}
socket=$folder/s/\${instance%%/*}
observe() {
  [ -S "$socket" ] || return
  previous=-
  for word; do
    case $word in
      -H* | --host | --host=* | -c* | --context | --context=* | --config | --config=* | --tls* | context) return 1 ;;
      -*) ;;
      *) case $previous in -l | --log-level) ;; *) break ;; esac ;;
    esac
    previous=$word
  done
  engine=$(docker context inspect --format '{{.Endpoints.docker.Host}}' </dev/null) || return
  case $engine in unix://*) engine=\${engine#unix://} ;; *) return 1 ;; esac
  [ -S "$engine" ] && [ -w "$engine" ] || return
  [ -e "$socket.engine" ] || { printf '%s\\n' "$engine" >"$socket.$$" && ln "$socket.$$" "$socket.engine"; rm -f "$socket.$$"; }
  read -r first <"$socket.engine" && [ "$first" = "$engine" ]
}
if observe "$@" 2>/dev/null; then ${observed}; fi
exec ${program} "$@"
`;
}
