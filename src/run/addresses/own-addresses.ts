/** Gives processes, and clients beside the run, addresses of their own for the others. These lead through the relay. */

import { err, ok, type Result } from '../../base/result.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { messageOf } from '../../base/thrown.ts';
import type { Relay } from '../../faults/links/relay.ts';
import { needsRelay, roleTargets } from '../../faults/model/target-resolver.ts';
import { endpointsValue, endpointsVariable, neighbourEnv } from '../../supervisor/etcd/endpoint.ts';
import { declaredClusters, type Participant, testCaller } from '../../supervisor/participant.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';
import { portVariables } from './variables.ts';

interface TestedRun {
  readonly supervisor: { readonly processes: readonly { readonly spec: ProcessSpec }[] };
  readonly relay: Relay | null;
  readonly options: { readonly links: boolean };
}

/** More clients beside a run are refused. Each takes a port for every member. */
const clientsMax = 100;

/** Returns the specs with the ports and endpoints at which `caller` reaches them. Its own stay as they are. */
export function seenBy(caller: string, specs: readonly ProcessSpec[], ports: Relay): Promise<ProcessSpec[]> {
  return Promise.all(
    specs.map(async (spec) => {
      const { name: server, port, endpoint } = spec;
      // A relay listens on 127.0.0.1 alone.
      if (server === caller || spec.host !== undefined || spec.participant.hasRealAddresses) return spec;
      const relayed = (real: number) => ports.portFor({ caller, server }, { host: 'localhost', port: real });
      const named = Object.entries(spec.ports ?? {}).map(async ([key, real]) => [key, await relayed(real)] as const);
      return {
        ...spec,
        ports: Object.fromEntries(await Promise.all(named)),
        port: port === null ? null : await relayed(port),
        endpoint: endpoint && { ...endpoint, url: await relayedUrl(caller, server, endpoint.url, ports) },
      };
    }),
  );
}

/**
 * Gives the process its own addresses for the other processes, except in variables that the user has set. Its ready
 * check gets the real addresses.
 */
export async function withOwnAddresses(
  spec: ProcessSpec,
  specs: readonly ProcessSpec[],
  ports: Relay,
): Promise<ProcessSpec> {
  const variablesFor = (others: readonly ProcessSpec[]) => ({
    ...neighbourEnv(others, process.env[endpointsVariable])(spec),
    ...Object.fromEntries(
      Object.entries(portVariables(others)).filter(([name]) => spec.env[name] === process.env[name]),
    ),
  });
  const own = variablesFor(await seenBy(spec.name, specs, ports));
  return { ...spec, env: { ...spec.env, ...own }, readyEnv: variablesFor(specs) };
}

/** Returns the declared clusters whose members have different relay ports for the same peer. */
export function clustersWithOwnAddresses({
  relay,
  participants,
}: {
  readonly relay: Relay | null;
  readonly participants: readonly Participant[];
}): readonly string[] {
  if (relay === null || relay.tap !== null) return [];
  return declaredClusters(participants).filter((name) => {
    const members = participants.filter(({ cluster }) => cluster === name);
    return members.some((caller) => members.some((server) => relay.ownServers.get(caller.name)?.has(server.name)));
  });
}

/** Returns the members' client URLs for a client outside the run. Link faults can name that client from then on. */
export async function clientEndpoints(
  name: string,
  specs: readonly ProcessSpec[],
  ports: Relay | null,
): Promise<Result<readonly string[], string>> {
  if (ports === null) return err(`a client with a name needs the relay: ${needsRelay}`);
  if (!/^\w[\w.-]{0,63}$/.test(name)) return err(`invalid client name "${name}": expected a name such as client-a`);
  const taken = [...roleTargets, testCaller, 'etcd', ...specs.flatMap((spec) => [spec.name, spec.entry])];
  if (taken.includes(name))
    return err(`${name} is already the name of a process or role: give the client another name`);
  const others = new Set([...ports.ownServers.keys()].filter((caller) => caller !== name && !taken.includes(caller)));
  if (others.size >= clientsMax)
    return err(`the run has ${clientsMax} named clients, which is the limit: reuse a name`);
  const urls = specs.flatMap(({ name: server, endpoint }) =>
    endpoint === null ? [] : [relayedUrl(name, server, endpoint.url, ports)],
  );
  if (urls.length === 0) return err('this run has no etcd member: add one to the Procfile, or start with --members 3');
  return Promise.all(urls).then(ok, (error) => err(messageOf(error)));
}

/** Returns the URL at which a test of the libraries reaches a member. With the relay, `offline` makes it silent. */
export async function testEndpoint(member: string, url: string, ports: Relay | null): Promise<string> {
  return ports === null ? url : relayedUrl(testCaller, member, url, ports);
}

/** Returns the CLUSTERCTL_ENDPOINTS of a test's command with `--links`, which `offline` makes silent as well. */
export async function testEndpointsEnv({ supervisor, relay, options }: TestedRun): Promise<EnvironmentVariables> {
  const urls = supervisor.processes.flatMap(({ spec: { name, endpoint } }) =>
    options.links && endpoint !== null ? testEndpoint(name, endpoint.url, relay) : [],
  );
  return urls.length === 0 ? {} : { [endpointsVariable]: endpointsValue(await Promise.all(urls)) };
}

/** Changes only the port, so that certificates still match. Unix sockets and hosts without the relay stay direct. */
async function relayedUrl(caller: string, server: string, url: string, ports: Relay): Promise<string> {
  const [, scheme, host, port] = /^(https?):\/\/(localhost|127\.0\.0\.1|0\.0\.0\.0):(\d+)\/?$/.exec(url) ?? [];
  if (host === undefined) return url;
  return `${scheme}://${host}:${await ports.portFor({ caller, server }, { host, port: Number(port) })}`;
}
