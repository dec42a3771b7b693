/** The script that stands in for `docker` and `docker-compose`. The script is the same for all runs with that client. Pure. */
import { leaveShimFolder } from '../process/shims.ts';
import { type ComposeCall, parseComposeCall } from './compose-call.ts';

export type ClientProgram = 'docker' | 'docker-compose';

/** Names the folder of a process's socket. Without this variable, a shim runs the client directly. */
export const clientFolderVariable = 'CLUSTERCTL_DOCKER';

/** The same for clients that stop or remove containers (stop-screen.ts). Only a test sets this variable. */
export const stopFolderVariable = 'CLUSTERCTL_DOCKER_STOPS';

/** The Compose project that a probe lists. The project never has a container. */
export const probeProject = 'clusterctl-probe';

/** The files in the folder of a process. The names of one client's files begin with the client's pid. */
export const clientFiles = {
  socket: 'socket',
  /** Every shim creates this file. */
  called: 'called',
  /** A shim creates this file if its client cannot connect. */
  unreachable: 'unreachable',
  /** A shim writes this file, as `parseAnnouncement` reads it, and then lets the client connect once. */
  announcement: '.announcement',
  /** The supervisor's response. The file is empty, or has the DOCKER_HOST for a client that has none. */
  acceptance: '.acceptance',
  /** The named pipe into which the shim of an accepted Compose client writes its variables, unless the supervisor has removed the pipe. */
  variables: '.variables',
  /** The BUILDX_CONFIG of an accepted client that can build. */
  buildxStore: '.buildx',
} as const;

export interface Announcement {
  /** Whether the client is Compose with a subcommand that builds images and creates containers. */
  readonly createsProject: boolean;
  /** The name of the client's context. The name is `default` if DOCKER_HOST is set. */
  readonly context: string;
  /** The path of the engine's socket. */
  readonly engine: string;
  /** The folder in which buildx keeps the user's builders. */
  readonly buildxStore: string;
  /** `docker` or `docker-compose`. */
  readonly program: string;
  readonly cwd: string;
  /** Null unless the client is Compose, and starts services. */
  readonly composeCall: ComposeCall | null;
}

/** Returns null if the shim has not written the whole announcement yet. */
export function parseAnnouncement(text: string): Announcement | null {
  const [command = '', context = '', engine = '', buildxStore = '', program = '', cwd = '', at, count, ...words] =
    text.split('\0');
  if (words.length !== Number(count) + 1) return null;
  const composeCall = command.startsWith('compose ') ? parseComposeCall(words.slice(0, -1), Number(at)) : null;
  const createsProject = /^compose (?:up|run|watch|create)$/.test(command);
  return { createsProject, context, engine, buildxStore, program, cwd, composeCall };
}

/** Each fails unless the program reaches the engine through the socket. Compose has no simpler command in all versions. */
const probes: Readonly<Record<ClientProgram, string>> = {
  docker: 'docker --host "$__socket" version </dev/null',
  'docker-compose': `echo '{ version: "2", services: { probe: { image: probe } } }' |
    docker-compose --host "$__socket" --project-name ${probeProject} --file - ps --quiet`,
};

/**
 * The script leads a client to the socket only if the client's subcommand can start or follow a container, takes a
 * turn, or in a test stops a container, the client's flags choose no engine, the client's context has a unix socket,
 * and a probe has passed through. Every other client costs no further process. A subcommand that is misread leaves the
 * client unobserved, so that faults are refused. `found` is the path of the real program.
 */
export function shimScript(program: ClientProgram, found: string): string {
  const { socket, called, unreachable, announcement, acceptance, variables, buildxStore } = clientFiles;
  const script = `__folder=\${${clientFolderVariable}-} __command=${program === 'docker' ? '' : "'compose '"}

__follows() {
  __skip= __at=-1
  for __word; do
    __at=$((__at + 1))
    case $__skip$__word in
      skip:*) __skip= ;;
      -H* | --host | --host=* | -c* | --context | --context=* | --config | --config=* | --tls*) return 1 ;;
      -[flp] | --log-level | --file | --project-name | --project-directory | --workdir | --env-file | --profile) __skip=skip: ;;
      --ansi | --parallel | --progress) __skip=skip: ;;
      -* | container) ;;
      compose) __command='compose ' ;;
      create) [ -n "$__command" ] && __command=$__command$__word; return ;;
      run | up | start | attach | logs | wait | watch) __command=$__command$__word && return ;;
      down | stop | kill | rm | restart | pause) __folder=\${${stopFolderVariable}-} __command=$__word && return ;;
      *) return 1 ;;
    esac
  done
  return 1
}

__connects() {
  [ -n "$__folder" ] || return
  __socket=unix://$__folder/${socket} __client=$__folder/$$
  __found=$(docker context inspect --format '{{.Name}} {{.Endpoints.docker.Host}}' </dev/null) || return
  __engine=\${__found#* unix://}
  [ -S "$__engine" ] && [ -w "$__engine" ] || return
  __store=\${BUILDX_CONFIG:-\${DOCKER_CONFIG:-$HOME/.docker}/buildx}
  case $__store in /*) ;; *) __store=$PWD/$__store ;; esac
  case $__command in 'compose up' | 'compose run' | 'compose start' | 'compose watch') command -p mkfifo -m 600 "$__client${variables}" ;; esac
  printf '%s\\000' "$__command" "\${__found%% *}" "$__engine" "$__store" ${program} "$PWD" "$__at" $# "$@" >"$__client${announcement}" || return
  ${probes[program]} && { [ -e "$__client${acceptance}" ]; return; }
  mv -f "$__client${announcement}" "$__folder/${unreachable}"
  return 1
}

if { { [ -z "$__folder" ] || true >"$__folder/${called}"; } && __follows "$@" && __connects "$@"; } >/dev/null 2>&1; then
  [ ! -p "$__client${variables}" ] || { export -p; printf '\\000'; } 1<>"$__client${variables}"
  [ ! -d "$__client${buildxStore}" ] || export BUILDX_CONFIG="$__client${buildxStore}"
  if read -r __host <"$__client${acceptance}"; then export DOCKER_HOST="$__host"; fi
  exec ${program} --host "$__socket" "$@"
fi
exec ${program} "$@"
`;
  // A variable that the user has exported would reach the client with the script's value.
  return `${leaveShimFolder(found)}\n${script.replaceAll('__', '_clusterctl_')}`;
}
