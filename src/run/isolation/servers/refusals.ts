/** The blockers with which a test is refused for a server, and the settings that give consent. Pure. */

import { type Qualifier, qualifier } from '../../../base/notices/qualifier.ts';
import { listed } from '../../../base/text/english.ts';
import { plainText } from '../../../base/text/plain-text.ts';
import { mail, protocolAtPort, storeOfSocket } from '../../../supervisor/services/protocols.ts';
import { ciRemedy } from '../policy/consent.ts';
import type { ServerKind } from './kind.ts';
import { kinds } from './kinds.ts';
import { describeServer, keyOf, namedProtocol, type OutsideServer, variablesOf } from './named-servers.ts';
import { type OtherHost, testHostsRemedy } from './other-hosts.ts';

export interface RefusedServer {
  readonly server: OutsideServer;
  /** With the remedy, if there is one besides the consent. */
  readonly reason: string;
}

export const notCopied = `only ${listed(
  kinds.flatMap(({ titles }) => titles),
  'and',
)} get a private server`;

export function otherHostsRefusal(hosts: readonly OtherHost[], testHosts: readonly string[]): Qualifier {
  const lines = [
    'the test would use servers that are not its own:',
    ...hosts.map(({ host, source }) => `${host} (${source}): it is not on this machine`),
    sentence(testHostsRemedy(hosts, testHosts)),
    ...(hosts.some(({ source }) => source.startsWith('service ')) ? [sentence(ciRemedy)] : []),
  ];
  return qualifier('other-host', lines.join('\n  '));
}

export function noPrivateServer(refused: readonly RefusedServer[]): Qualifier {
  const lines = refused.map(({ server, reason }) => `${describeServer(server)}: ${reason}`);
  const servers = refused.map(({ server }) => server);
  return qualifier(
    'no-private-server',
    withConsent(['the test would use data that is not its own:', ...lines], servers),
  );
}

/** For a call that has not been made. */
export function refusedCall(caller: string, server: OutsideServer, isOfStart: boolean): Qualifier {
  const what = isOfStart ? 'which belongs to clusterctl start' : 'which is outside the test';
  const isMail = (namedProtocol(server) ?? protocolAtPort(server.address?.port ?? 0)) === mail;
  const why = isMail ? 'it is no known mail catcher, so it may deliver the mails' : notCopied;
  const text = withConsent([`${caller} calls ${describeServer(server)}, ${what}, and ${why}`], [server]);
  return qualifier(isOfStart ? 'reaches-development' : 'undeclared-server', text);
}

/** For a call that has found a closed port, after which the test goes on. */
export function closedCall(caller: string, server: OutsideServer): Qualifier {
  const lines = [
    `${caller} has found a closed port at ${describeServer(server)}, because that server is outside the test, so tests may have been skipped`,
    sentence(`to let tests use that server, put into clusterctl.yaml ${consentSetting([server])}`),
  ];
  return qualifier('closed-call', lines.map(plainText).join('\n  '));
}

/** For a call that has been made, since there is no tap. */
export function missedCall(caller: string, server: OutsideServer, remedy: string): Qualifier {
  const text = `${caller} has reached ${describeServer(server)}, and not a server of the test: ${remedy}`;
  return qualifier('reaches-development', withConsent([text], [server]));
}

/** For a call that the sandbox has denied. */
export function deniedCall(caller: string, server: OutsideServer, remedy: string): Qualifier {
  const text = `${caller} has called ${describeServer(server)}, and not a server of the test, so the sandbox has denied it: ${remedy}`;
  return qualifier('reaches-development', withConsent([text], [server]));
}

/** For a denied call to a server that has a private one, after which the test goes on. */
export function deniedPrivateCall(caller: string, server: OutsideServer, remedy: string): Qualifier {
  const text = `${caller} has called ${describeServer(server)}, and the sandbox has denied it, so tests may have been skipped. To reach the private server, ${remedy}`;
  return qualifier('closed-call', withConsent([text], [server]));
}

/** For denied servers to which a call may have gone unreported. Those with a `kind` have a private server. */
export function unreportedCalls(
  unreported: string,
  denied: readonly {
    readonly server: OutsideServer;
    readonly kind?: ServerKind | undefined;
    readonly isStore: boolean;
  }[],
): Qualifier {
  const lines = [
    `the sandbox cannot report ${unreported}. If a call went to one of these servers, it was denied, and tests may have been skipped:`,
    ...denied.map(({ server, kind, isStore }) =>
      kind === undefined
        ? `${describeServer(server)}: to let tests ${isStore ? 'change its real data' : 'use it'}, put into clusterctl.yaml ${consentSetting([server])}`
        : `${describeServer(server)}: to reach the private server, ${remedyOfMiss(server, kind)}`,
    ),
  ];
  return qualifier('closed-call', lines.map(plainText).join('\n  '));
}

/** A shorter wait seldom exceeds a timeout. */
const lateCopyMinMs = 1_000;

/** Returns a hint for a failed test, if one of its clients has waited this long for a copy. */
export function lateCopyHints(server: OutsideServer, waitedMs: number): readonly Qualifier[] {
  const text = `a client has waited ${(waitedMs / 1_000).toFixed(1)} s for the copy of ${describeServer(server)}, which may have exceeded a timeout of the test: to have the copy made before the start, name the database and its login in a URL in .env, or in a service of clusterctl.yaml`;
  return waitedMs < lateCopyMinMs ? [] : [qualifier('late-copy', plainText(text))];
}

/** Returns the change that leads a client to the private server, without the tap. */
export function remedyOfMiss(server: OutsideServer, kind: ServerKind | undefined): string {
  if (kind === undefined) return `${notCopied}, and only if the client takes its address from a variable`;
  return kind.defaults?.remedy ?? `let it take the address from ${variablesOf(server).join(' or ') || 'a variable'}`;
}

function withConsent(lines: readonly string[], servers: readonly OutsideServer[]): string {
  const consent = `to let tests change the real data, put into clusterctl.yaml ${consentSetting(servers)}`;
  return [...lines.map(plainText), sentence(plainText(consent)), sentence(ciRemedy)].join('\n  ');
}

/** Returns one valid setting for all these servers. A declared service keeps its name and its variables. */
function consentSetting(servers: readonly OutsideServer[]): string {
  const declarations = new Map<string, string>();
  for (const server of servers) {
    const { service, address, sockets } = server;
    const protocol = namedProtocol(server) ?? protocolAtPort(address?.port ?? 0) ?? storeOfSocket(sockets[0] ?? '');
    const base = protocol?.schemes[0] ?? (address === null ? 'store' : `port-${address.port}`);
    let name = service?.name ?? base;
    for (let number = 2; service === null && declarations.has(name); number++) name = `${base}-${number}`;
    const variables = service?.env.length ? service.env : keyOf(server) === '' ? variablesOf(server) : [];
    const where = variables.length > 0 ? `env: [${variables.join(', ')}]` : `address: ${JSON.stringify(keyOf(server))}`;
    declarations.set(name, `${name}: { ${where}, shareData: true }`);
  }
  return `services: { ${[...declarations.values()].join(', ')} }`;
}

function sentence(text: string): string {
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
}
