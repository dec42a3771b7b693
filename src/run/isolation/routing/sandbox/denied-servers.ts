/** Finds the ports and unix sockets of the outside servers that the policy does not allow. */
import { existsSync } from 'node:fs';
import { system } from '../../../../base/system/system.ts';
import { realPath } from '../../../../supervisor/control/path.ts';
import type { Target } from '../../../../supervisor/ports/quiet-check.ts';
import type { CallerRole } from '../../policy/policy.ts';
import type { Caller, CallGuard, Judgement } from '../../servers/call-guard.ts';
import { kinds } from '../../servers/kinds.ts';
import { storeProcesses } from '../../servers/listeners.ts';
import type { OutsideServer } from '../../servers/named-servers.ts';

export interface DeniedServer extends Pick<Judgement, 'server' | 'kind'> {
  readonly target: Target;
  readonly isStore: boolean;
  /** Asks the policy about a call that has been denied. */
  judge(role: CallerRole): Promise<Judgement>;
}

/** The sandbox denies a port on every host, and a test may need these on others: for git, and for the web. */
const commonPorts = [22, 80, 443];

/** `replaced` are the servers that have a replacement, and `oldPorts` those that listened when the test began. */
export async function deniedServers(
  guard: CallGuard,
  caller: Caller,
  replaced: readonly OutsideServer[],
  oldPorts: ReadonlySet<number>,
): Promise<readonly DeniedServer[]> {
  const stores = storeProcesses();
  const [table, ofOldPorts] = await Promise.all([system.listeners(), guard.observerOfOldPorts()]);
  const ports = new Set([
    ...replaced.flatMap(({ address }) => address?.port ?? []),
    ...oldPorts,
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
    const port = 'port' in target ? target.port : 0;
    const judge = (role: CallerRole) =>
      guard.judge(target, { ...caller, role }, oldPorts.has(port) ? ofOldPorts : undefined);
    const { decision, serverClass, server, kind } = await judge(caller.role);
    const isStore = serverClass !== 'other';
    return decision === 'direct' || (!isStore && commonPorts.includes(port))
      ? []
      : [{ target, server, kind, isStore, judge }];
  });
  return (await Promise.all(judged)).flat();
}
