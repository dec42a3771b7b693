/** Leads programs to the stand-ins by their variables, as far as the tap does not. */
import type { EnvironmentVariables } from '../../../base/environment-variables.ts';
import { type Move, movedVariables, type SocketMove } from '../../../supervisor/services/moved-addresses.ts';
import type { ServiceVariables } from '../../../supervisor/services/service.ts';
import type { ClientDefaults, StandIn } from '../servers/kind.ts';

/** Where one program finds the stand-ins. */
export interface Leading {
  readonly moves: readonly Move[];
  readonly socketMoves: readonly SocketMove[];
  /** For the clients that have no address of their own. */
  readonly defaults: readonly {
    readonly clients: ClientDefaults;
    readonly standIn: StandIn;
    readonly isGuarded: boolean;
  }[];
}

export const noLeading: Leading = { moves: [], socketMoves: [], defaults: [] };

/** Returns the variables that must change in `env`. Pure. */
export function ledVariables(
  env: EnvironmentVariables,
  { moves, socketMoves, defaults }: Leading,
  services: readonly ServiceVariables[],
): Readonly<Record<string, string>> {
  const moved = movedVariables(env, moves, services, socketMoves);
  const ofDefaults = defaults.map(({ clients, standIn, isGuarded }) => {
    const { portVariable } = clients;
    // An entry may have the port of another server there, which need not be outside the test.
    if (env[portVariable] && moved[portVariable] === undefined) return {};
    const address = { ...standIn.address, port: Number(moved[portVariable] ?? standIn.address.port) };
    return { ...(isGuarded && clients.guardIn?.(env)), ...clients.variablesFor({ ...standIn, address }, env) };
  });
  return Object.assign({}, moved, ...ofDefaults);
}
