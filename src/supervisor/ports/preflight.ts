/** Finds out, before processes start, who already holds the ports that they are going to listen on. */

import { system } from '../../base/system/system.ts';
import { ownPortVariables } from '../config/ports.ts';
import { type ListenUrl, listenUrlsOf } from '../etcd/members.ts';
import { programOf } from '../plan.ts';
import type { ProcessSpec } from '../process/spec.ts';
import { holderText } from './holder.ts';
import { serverPort } from './server-port.ts';

const secondLookMs = 50;

export interface PortConflicts {
  /** The reasons why processes could not listen, by name. All of them are etcds, which would end at once. */
  readonly refused: ReadonlyMap<string, readonly string[]>;
  /** Taken PORTs. They are only worth a warning, since many processes do not use theirs. */
  readonly warnings: readonly string[];
}

export async function portConflicts(
  specs: readonly Pick<ProcessSpec, 'name' | 'command' | 'env' | 'port' | 'ports'>[],
  isTest = false,
): Promise<PortConflicts> {
  if (specs.length === 0) return { refused: new Map(), warnings: [] };
  const etcds = specs.filter((spec) => programOf(spec.command) === 'etcd');
  // etcd itself does not read the variable.
  const users = specs.filter((spec) => !etcds.includes(spec) || /\$\{?PORT\b/.test(spec.command));
  const wanted = users.flatMap(({ name, command, port, ports = {} }) =>
    Object.entries(ownPortVariables({ port: serverPort(command) ?? port, ports })).map(([variable, text]) => ({
      name,
      variable,
      port: Number(text),
    })),
  );
  const listening = new Set(await system.listening(wanted.map(({ port }) => port)));
  const advice = isTest
    ? 'stop that process, or let the test choose the port: write $PORT in the command, and give no --base-port'
    : 'stop that process, or choose another port (--base-port auto gives each checkout its own)';
  const warnings = wanted
    .filter(({ port }) => listening.has(port))
    .map(
      ({ name, variable, port }) => `port ${port}, the ${variable} of ${name}, is in use${holderText(port)}: ${advice}`,
    );
  const busy = await Promise.all(
    etcds.map(async ({ name, command, env }) => [name, await busyUrls(listenUrlsOf(command, env))] as const),
  );
  return { refused: new Map(busy.filter(([, reasons]) => reasons.length > 0)), warnings };
}

/** Resolves to an error for each address that is in use. */
export async function busyUrls(urls: readonly ListenUrl[]): Promise<readonly string[]> {
  const busy = await Promise.all(urls.map(async (url) => ((await staysTaken(url)) ? [url] : [])));
  return busy.flat().map(({ port, flag, isDefault }) => {
    const of = isDefault ? `, etcd's default for --${flag},` : ` of --${flag}`;
    return `port ${port}${of} is in use${holderText(port)}: stop that process, or choose another port`;
  });
}

/** Whether the address is still in use on a retry. Other supervisors bind ports briefly to test them. */
async function staysTaken(url: ListenUrl): Promise<boolean> {
  if (!(await isTaken(url))) return false;
  await new Promise((resolve) => setTimeout(resolve, secondLookMs));
  return isTaken(url);
}

/** Any other error is left for etcd itself to report. */
async function isTaken({ host, port }: ListenUrl): Promise<boolean> {
  return (await system.listenError(host, port)) === 'EADDRINUSE';
}
