/** Leads programs to the replacements by their variables, as far as the tap does not. */
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { type Move, movedVariables, type SocketMove } from '../../../supervisor/services/moved-addresses.ts';
import { protocolOfScheme } from '../../../supervisor/services/protocols.ts';
import type { ServiceVariables } from '../../../supervisor/services/service.ts';
import type { ClientDefaults, ReplacementAddress, ServerKind } from '../servers/kind.ts';
import { kinds } from '../servers/kinds.ts';
import type { OutsideServer } from '../servers/named-servers.ts';
import { writeBeside } from '../servers/test-sockets.ts';
import { defaultPortOf, type Replaced, type Survey } from './survey.ts';

/** Where one program finds the replacements. */
export interface Redirects {
  readonly moves: readonly Move[];
  readonly socketMoves: readonly SocketMove[];
  /** For the clients that have no address of their own. */
  readonly defaults: readonly {
    readonly clients: ClientDefaults;
    readonly replacement: ReplacementAddress;
    readonly isGuarded: boolean;
  }[];
}

export const noRedirects: Redirects = { moves: [], socketMoves: [], defaults: [] };

export interface RedirectOptions {
  readonly sources: readonly Replaced['source'][];
  /** The tap finds the relay itself, and needs no closed ports. */
  readonly isTapped?: true;
  /** Whether the variables make this server of development refuse a login. */
  refusesLogins?(server: OutsideServer, kind: ServerKind): boolean;
}

/** Without the tap, the addresses are those of the relay, if there is one. */
export async function redirectsOf(
  survey: Survey,
  caller: string,
  { sources, isTapped, refusesLogins }: RedirectOptions,
): Promise<Redirects> {
  const { plan, replacements, closed } = survey;
  const replaced = survey.replacedFrom(sources);
  if (!isTapped) closed.watch();
  const moves: Move[] = isTapped ? [] : [...closed.moves];
  const socketMoves: SocketMove[] = [];
  for (const { server, replacement } of replaced) {
    if (server.address !== null)
      moves.push({
        from: server.address,
        to: isTapped ? replacement.address : await replacements.addressFor(replacement, caller),
      });
    replacement.replacesSocket ||= server.sockets.length > 0;
    // A path that has a port is replaced as an address.
    for (const from of server.sockets.filter((path) => replacement.kind?.portOfSocket(path) == null))
      socketMoves.push({ from, to: await replacements.pathFor(replacement, caller) });
  }

  const defaults = kinds.map(async (kind) => {
    const own = replaced.filter(({ replacement }) => replacement.kind === kind);
    const isDefault = ({ server }: Replaced): boolean => server.address?.port === defaultPortOf(kind, plan);
    const isUnguarded = survey.mayUseOthers(kind);
    // Otherwise a plain `psql` or `dropdb` would find no server at all.
    const isOnlyOne =
      own.length === 1 && !survey.replacedFrom(['named', 'default', 'other']).some(isDefault) && !isUnguarded;
    const chosen = own.find(isDefault) ?? (isOnlyOne ? own[0] : undefined);
    const address = moves.find((move) => move.from === chosen?.server.address)?.to;
    // A server of the test would take the variables of its clients for its own address.
    const runsServer = plan.planned.specs.some(({ command }) => protocolOfScheme(kind.scheme)?.programs?.test(command));
    if (kind.defaults === undefined || address === undefined || chosen === undefined || runsServer) return [];
    chosen.replacement.replacesSocket = true;
    const { filesFor } = kind.defaults;
    const path = filesFor === undefined ? '' : await replacements.pathFor(chosen.replacement, caller);
    const socket = filesFor === undefined ? null : { path, files: writeBeside(path, filesFor(address, path)) };
    const isGuarded = !isUnguarded && refusesLogins?.(chosen.server, kind) === true;
    return { clients: kind.defaults, replacement: { address, socket }, isGuarded };
  });
  return { moves, socketMoves, defaults: (await Promise.all(defaults)).flat() };
}

/** Returns the variables that must change in `env`. Pure. */
export function ledVariables(
  env: EnvironmentVariables,
  { moves, socketMoves, defaults }: Redirects,
  services: readonly ServiceVariables[],
): Readonly<Record<string, string>> {
  const moved = movedVariables(env, moves, services, socketMoves);
  const ofDefaults = defaults.map(({ clients, replacement, isGuarded }) => {
    const { portVariable } = clients;
    // An entry may have the port of another server there, which need not be outside the test.
    if (env[portVariable] && moved[portVariable] === undefined) return {};
    const address = { ...replacement.address, port: Number(moved[portVariable] ?? replacement.address.port) };
    return { ...(isGuarded && clients.guardIn?.(env)), ...clients.variablesFor({ ...replacement, address }, env) };
  });
  return Object.assign({}, moved, ...ofDefaults);
}
