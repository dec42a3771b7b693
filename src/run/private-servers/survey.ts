/** Decides what a test gets in place of each outside server, and makes the dumps. It is loaded only if there is such a server. */
import { listed } from '../../base/english.ts';
import { qualifier } from '../../base/qualifier.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Address } from '../../supervisor/participant.ts';
import { usesContainers } from '../../supervisor/ready/container-command.ts';
import { parseConnectionString, schemeOf } from '../../supervisor/services/connection-string.ts';
import { connectionError, localAddressesOf } from '../../supervisor/services/network.ts';
import { protocolAtPort, protocolOfScheme } from '../../supervisor/services/protocols.ts';
import type { RunPlan } from '../plan.ts';
import { processSettings } from '../process-settings.ts';
import type { Report } from '../report.ts';
import { askKind } from './ask-server.ts';
import { dumps } from './dumps.ts';
import { loginsOf } from './logins.ts';
import type { OtherHost } from './other-hosts.ts';
import {
  describeServer,
  keyOf,
  kindOf,
  type OutsideServer,
  searchedEnvironments,
  socketsOf,
  variablesOf,
} from './outside-servers.ts';
import { containerAt } from './place.ts';
import { accessPostgres } from './postgres-access.ts';
import { dumpPostgres } from './postgres-dump.ts';
import { inspectPostgres } from './postgres-source.ts';
import { redisTemplate } from './redis.ts';
import { dependentsOf, notCopied, possibleServers, type RefusedServer, refusalOf, refusalText } from './rules.ts';
import type { ServerTemplate } from './server-process.ts';

export { dumpHandover } from './dumps.ts';
export { startServer } from './server-process.ts';

/** What a test gets in place of a server on this machine. */
export type Substitute = { readonly server: OutsideServer; readonly address: Address } & (
  | { readonly type: 'postgres' | 'redis'; readonly template: ServerTemplate }
  /** The server is down, and must stay out of reach if it comes up. */
  | { readonly type: 'closed' }
  /** A service that no variable names. A call to it ends the test. */
  | { readonly type: 'forbidden' }
);

/** Makes the substitute, which may take long. Null if the test may use the address as it is. The errors are reasons. */
type Decision = Result<(() => Promise<Result<Substitute, string>>) | null, string>;

/** Docker's port forwarder accepts a connection while its container does not listen, and closes it within this time. */
const closeWaitMs = 20;

/** Resolves to the substitutes, or to the refusal, which names every refused server and the other `hosts`. Starts no private server. */
export async function survey(
  servers: readonly OutsideServer[],
  hosts: readonly OtherHost[],
  plan: RunPlan,
  report: Report,
): Promise<Result<readonly Substitute[], string>> {
  const decided = await Promise.all(
    servers.map(async (server) => ({ server, decision: await decide(server, plan, report) })),
  );
  const refused: RefusedServer[] = decided.flatMap(({ server, decision }) =>
    decision.ok ? [] : { server, reason: decision.error },
  );
  if (refused.length + hosts.length > 0) return err(refusalText(refused, hosts, plan));

  const substitutes: Substitute[] = [];
  for (const { server, decision } of decided) {
    const made = decision.ok ? await decision.value?.() : undefined;
    if (made?.ok === true) substitutes.push(made.value);
    else if (made !== undefined) refused.push({ server, reason: made.error });
  }
  if (refused.length > 0) return err(refusalText(refused, [], plan));
  const copied = substitutes.find(({ type }) => type === 'postgres');
  for (const server of copied === undefined ? [] : servers)
    if (copied !== undefined && server.service?.shareData === true && (await isBroker(server)))
      report(
        qualifier(
          'caveat',
          `${describeServer(server)} is shared, but ${describeServer(copied.server)} is a copy: ` +
            "a worker of the test can take development's jobs and run them on the copy, so that they are lost",
        ),
      );
  return ok(substitutes);
}

async function decide(server: OutsideServer, plan: RunPlan, report: Report): Promise<Decision> {
  const { address, service } = server;
  if (service?.shareData === true || kindOf(server) === 'mail') return ok(null);
  if (address === null) return decideWithoutAddress(server);
  // Other machines need their own consent.
  if ((await localAddressesOf(address)).length === 0) return ok(null);
  const substitute = (found: Substitute): Decision => ok(async () => ok(found));
  const logins = loginsOf(server, searchedEnvironments(plan));
  const given = logins.ok ? [logins.value.ofService ?? [], logins.value.ofUrls].flat() : [];
  const key = JSON.stringify([keyOf(address), given.map(({ user, database }) => [user, database]), service?.databases]);
  const dump = dumps.get(key);
  if (dump !== undefined) {
    const refusal = refusalOf(server, 'postgres');
    return refusal === null ? substitute({ type: 'postgres', server, address, template: dump }) : err(refusal);
  }

  if (!(await isUp(server))) {
    const dependents = dependentsOf(server, plan);
    if (dependents.length > 0) return err(`it is down, and ${listed(dependents, 'and')} would wait for it: start it`);
    return possibleServers(server, plan).length > 0 ? ok(null) : substitute({ type: 'closed', server, address });
  }
  if (await isTakenOver(server, address, plan)) return ok(null);
  const kind = kindOf(server) ?? (await askKind(address));
  if (kind === 'mail') return ok(null);
  if (kind === 'other' && variablesOf(server).length === 0) return substitute({ type: 'forbidden', server, address });
  const refusal = refusalOf(server, kind);
  if (refusal !== null) return err(refusal);
  if (!logins.ok) return logins;

  if (kind === 'redis') {
    const template = await redisTemplate(address, logins.value);
    return template.ok ? substitute({ type: 'redis', server, address, template: template.value }) : template;
  }
  const access = await accessPostgres(address, logins.value, plan.environment);
  const source = access.ok ? await inspectPostgres(access.value, logins.value) : access;
  if (!source.ok) return source;
  return ok(async () => {
    const template = await dumpPostgres(source.value, (text) => report(`copying ${describeServer(server)}: ${text}`));
    if (!template.ok) return template;
    dumps.set(key, template.value);
    return ok({ type: 'postgres', server, address, template: template.value });
  });
}

async function decideWithoutAddress(server: OutsideServer): Promise<Decision> {
  const [unreadable] = server.mentions.flatMap(({ text }) => {
    const parsed = parseConnectionString(text ?? '1');
    return parsed.ok ? [] : parsed.error;
  });
  if (unreadable !== undefined) return err(`its address cannot be read: ${unreadable}`);
  const kind = kindOf(server);
  if (!(await isUp(server))) return ok(null);
  return err((kind === 'other' ? null : refusalOf(server, 'redis')) ?? notCopied);
}

/** A URL with the folder of a socket does not mean the TCP port. */
async function isUp(server: OutsideServer): Promise<boolean> {
  const sockets = socketsOf(server).map((path) => ({ path }));
  const isOnlySocket =
    server.mentions.every(({ text }) => /[?& ]host=(?:\/|%2f)|[@/]%2f/i.test(` ${text}`)) && sockets.length > 0;
  const targets = [...(server.address === null || isOnlySocket ? [] : [server.address]), ...sockets];
  return (await Promise.all(targets.map((target) => connectionError(target, closeWaitMs)))).includes(null);
}

/** Whether an entry with `shareData` takes over the container at this address. Faults on that entry would miss a private server. */
async function isTakenOver(server: OutsideServer, address: Address, plan: RunPlan): Promise<boolean> {
  const sharing = possibleServers(server, plan).filter(
    (spec) => usesContainers(spec.command) && processSettings(spec, plan.config, plan.options).all.shareData === true,
  );
  const container = sharing.length === 0 ? null : await containerAt(address);
  return sharing.some(({ command }) => container?.names.some((name) => command.split(/\s+/).includes(name)));
}

async function isBroker(server: OutsideServer): Promise<boolean> {
  const { address, mentions } = server;
  const protocol = mentions.map(({ text }) => protocolOfScheme(schemeOf(text ?? '') ?? '')).find(Boolean);
  if (protocol !== undefined || address === null) return protocol?.isBroker === true;
  if (protocolAtPort(address.port)?.isBroker === true) return true;
  return (await localAddressesOf(address)).length > 0 && (await askKind(address)) === 'redis';
}
