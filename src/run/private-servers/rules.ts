/** The refusals that the files alone show, and their texts. Pure. */
import { dependenciesOf } from '../../supervisor/config/settings.ts';
import type { Spec } from '../../supervisor/plan.ts';
import { portsIn } from '../../supervisor/ready/checked-addresses.ts';
import { usesContainers } from '../../supervisor/ready/container-command.ts';
import { formatAddress, parseConnectionString, schemeOf } from '../../supervisor/services/connection-string.ts';
import { protocolAtPort, protocolOfScheme } from '../../supervisor/services/protocols.ts';
import { serviceParticipant } from '../../supervisor/services/service.ts';
import type { RunPlan } from '../plan.ts';
import { processSettings } from '../process-settings.ts';
import { ciRemedy } from '../sharing/consent.ts';
import { type OtherHost, testHostsRemedy } from './other-hosts.ts';
import { describeServer, type OutsideServer, type ServerKind, socketsOf, variablesOf } from './outside-servers.ts';

export interface RefusedServer {
  readonly server: OutsideServer;
  /** With the remedy, if there is one besides the consent. */
  readonly reason: string;
}

export const notCopied = 'only PostgreSQL, Redis and Valkey get a private server';

/** Returns why a running server of this kind cannot get a private one, or null. */
export function refusalOf(server: OutsideServer, kind: Exclude<ServerKind, 'mail'>): string | null {
  const { service, mentions } = server;
  const texts = mentions.flatMap(({ text }) => text ?? []);
  if (kind === 'other') return notCopied;
  if (socketsOf(server).length > 0) return 'the application would reach it by its unix socket: use the host 127.0.0.1';
  if (service === null && texts.length === 0)
    return `its host and port are in separate variables: declare it in clusterctl.yaml, as in ${declarationOf(server, kind, '')}`;
  const counts = texts
    .map((text) => parseConnectionString(text))
    .map((parsed) => (parsed.ok ? parsed.value.addresses.length : 0));
  if (Math.max(service?.addresses.length ?? 0, ...counts) > 1)
    return 'it is one of several servers that belong together';
  if (texts.some((text) => /\bssl ?mode=verify/i.test(text)))
    return 'the application verifies its certificate, which a private server lacks: use sslmode=require';
  const schemes = texts.flatMap((text) => schemeOf(text) ?? []);
  if (kind === 'redis' && schemes.some((scheme) => /^(?:rediss|valkeys)|sentinel|cluster/.test(scheme)))
    return 'a private Redis has no TLS, Sentinel or cluster';
  return null;
}

/** Returns the names of the processes that wait for this server. */
export function dependentsOf({ service }: OutsideServer, { planned, config, services }: RunPlan): readonly string[] {
  if (service === null) return [];
  const others = [...planned.specs, ...services.map(serviceParticipant)];
  return planned.specs.flatMap((spec) =>
    dependenciesOf(config, spec, others).includes(service.name) ? spec.name : [],
  );
}

/**
 * Returns the entries that may listen at an undeclared address, as `cache: redis-server` does at port 6379. An entry may do so if it names
 * the port, runs a container, or runs or is named after such a server. Anything may serve HTTP.
 */
export function possibleServers({ address, service, mentions }: OutsideServer, plan: RunPlan): readonly Spec[] {
  if (address === null || service !== null) return [];
  const protocols = [
    ...mentions.map(({ text }) => protocolOfScheme(schemeOf(text ?? '') ?? '')),
    protocolAtPort(address.port),
  ].filter((protocol) => protocol !== undefined);
  return plan.planned.specs.filter((spec) => {
    const { ready } = processSettings(spec, plan.config, plan.options).all;
    const text = `${spec.command} ${JSON.stringify(ready)}`;
    return (
      portsIn(text.replace(/\w+:\/\/\S+@\S+/g, ''), {}).includes(address.port) ||
      usesContainers(spec.command) ||
      protocols.some(({ schemes, programs }) => schemes.includes(spec.entry) || (programs?.test(spec.command) ?? true))
    );
  });
}

export function refusalText(
  refused: readonly RefusedServer[],
  hosts: readonly OtherHost[],
  { config }: RunPlan,
): string {
  const lines = [
    'the test is refused, because it would use data that is not its own:',
    ...refused.map(({ server, reason }) => `  ${describeServer(server)}: ${reason}`),
    ...hosts.map(({ host, source }) => `  ${host} (${source}): it is not on this machine`),
  ];
  const sentence = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
  if (hosts.length > 0) lines.push(sentence(testHostsRemedy(hosts, config.testHosts ?? [])));
  if (refused.length > 0) lines.push(sentence(consentRemedy(refused.map(({ server }) => server))));
  if (refused.length > 0 || hosts.some(({ source }) => source.startsWith('service '))) lines.push(sentence(ciRemedy));
  return lines.join('\n');
}

export function consentRemedy(servers: readonly OutsideServer[]): string {
  const settings = servers.map((server) =>
    server.service === null
      ? declarationOf(server, null, ', shareData: true')
      : `shareData: true in services.${server.service.name}`,
  );
  return `to let tests change the real data, put into clusterctl.yaml ${[...new Set(settings)].join(', and ')}`;
}

function declarationOf(server: OutsideServer, kind: string | null, more: string): string {
  const { address, mentions } = server;
  const scheme = mentions.map(({ text }) => protocolOfScheme(schemeOf(text ?? '') ?? '')?.schemes[0]).find(Boolean);
  const name = kind ?? scheme ?? protocolAtPort(address?.port ?? 0)?.schemes[0] ?? 'store';
  const variables = variablesOf(server);
  const hasPort = mentions.some(({ variable, text }) => text !== null || variable?.endsWith('PORT'));
  const where =
    hasPort || address === null
      ? `env: ${variables.length === 1 ? variables.join() : `[${variables.join(', ')}]`}`
      : `address: ${formatAddress(address)}`;
  return `services: { ${name}: { ${where}${more} } }`;
}
