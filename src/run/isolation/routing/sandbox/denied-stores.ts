/** Finds the ports and unix sockets of the outside stores that a test must not reach. */
import { existsSync } from 'node:fs';
import { system } from '../../../../base/system/system.ts';
import { realPath } from '../../../../supervisor/control/path.ts';
import type { Target } from '../../../../supervisor/ports/quiet-check.ts';
import { isStore, protocolAtPort } from '../../../../supervisor/services/protocols.ts';
import { kinds } from '../../servers/kinds.ts';
import { storeProcesses } from '../../servers/listeners.ts';
import type { OutsideServer } from '../../servers/named-servers.ts';
import type { CallGuard, Judgement } from '../call-guard.ts';

export interface DeniedStore extends Pick<Judgement, 'server' | 'kind'> {
  readonly target: Target;
}

/** `replaced` are the servers that have a stand-in, and `oldPorts` those that listened when the test began. */
export async function deniedStores(
  guard: CallGuard,
  replaced: readonly OutsideServer[],
  oldPorts: ReadonlySet<number>,
): Promise<readonly DeniedStore[]> {
  const stores = storeProcesses();
  const table = await system.listeners();
  const ports = new Set([
    ...replaced.flatMap(({ address }) => address?.port ?? []),
    ...[...oldPorts].filter((port) => isStore(protocolAtPort(port))),
    // The ports of another user's process are hidden.
    ...stores.flatMap(({ pid, protocol }) => [protocol.port, ...(table?.of(pid) ?? []).map(({ port }) => port)]),
  ]);
  const sockets = [
    ...replaced.flatMap(({ sockets }) => sockets),
    ...system.unixPaths(stores.map(({ pid }) => pid)),
    ...kinds.flatMap((kind) => [...ports].flatMap((port) => kind.defaultSockets(port))),
  ].filter((path) => path.startsWith('/') && existsSync(path));
  const hostAt = (port: number): string =>
    table?.all.find((listener) => listener.port === port && listener.host !== '*')?.host ?? 'localhost';
  const targets = [
    ...[...ports].map((port) => ({ host: hostAt(port), port })),
    ...[...new Set(sockets.map(realPath))].map((path) => ({ path })),
  ];
  const judged = targets.map(async (target) => {
    const { decision, server, kind } = await guard.judge(target, {
      isCommand: true,
      hasDevelopmentCopyAt: () => false,
    });
    return decision === 'direct' ? [] : [{ target, server, kind }];
  });
  return (await Promise.all(judged)).flat();
}
