/** Docker Compose: one service for each entry, and one for each member (the Compose Specification). Pure. */
import { shellWord } from '../../base/shell/shell-word.ts';
import type { ReadyCheck } from '../ready/check.ts';
import { type ExportFile, graceSeconds, restartsWhen, signature, type Unit, wholeSeconds } from './application.ts';
import { type Cluster, dnsLabel, hasSecrets, type Service, type Workload } from './containers.ts';
import {
  addressVariables,
  clientPort,
  type Deployment,
  literal,
  type MemberPlace,
  memberCommand,
  minorVersionOf,
  plainVariables,
  seedCommand,
  shellCopy,
  volumePath,
  withAddresses,
} from './engine.ts';
import { yamlFile } from './yaml-file.ts';

/** A check that fails this often, a second apart, ends `docker compose up` for those that wait for it. */
const retries = 120;
/** Members have fixed host ports, because the engine would choose new ones at each start, and so after each fault. */
const firstHostPort = 23791;
const toolsVolume = 'tools';
const copyService = 'copy-shell';

export function compose(deployment: Deployment): readonly ExportFile[] {
  const { app, clusters, services, snapshot } = deployment;
  const volumes = [...clusters.flatMap(membersOf).map(({ name }) => name), ...(snapshot === null ? [] : [toolsVolume])];
  const file = {
    name: dnsLabel(app),
    services: Object.fromEntries([
      ...(snapshot === null ? [] : [[copyService, { ...shellCopy, volumes: [`${toolsVolume}:/tools`] }]]),
      ...clusters.flatMap((cluster) => memberServices(deployment, cluster)),
      ...services.map((service) => [service.name, entryService(deployment, service)]),
    ]),
    ...(volumes.length > 0 && { volumes: Object.fromEntries(volumes.map((name) => [name, {}])) }),
  };
  const secret = (name: string, lines: readonly string[]): ExportFile => ({
    name,
    text: [`# ${signature('compose', app)}`, ...lines, ''].join('\n'),
    isSecret: true,
  });
  return [
    ...[...clusters, ...services]
      .filter(hasSecrets)
      .map((workload) => secret(envFile(app, workload), envLines(deployment, workload))),
    ...(snapshot === null ? [] : [secret(`${app}.snapshot`, snapshot.match(/.{1,76}/g) ?? [])]),
    { name: 'compose.yaml', text: yamlFile('compose', app, [file]) },
  ];
}

/** Returns the names of all services, which must differ. */
export function composeNames({ clusters, services, snapshot }: Deployment): string[] {
  const members = clusters.flatMap(membersOf).map(({ name }) => name);
  const seeds = snapshot === null ? [] : [copyService, ...members.map((name) => `${name}-seed`)];
  return [...members, ...seeds, ...services.map(({ name }) => name)];
}

/** Returns what Compose will do differently. */
export function leftOutOfCompose({ clusters, services }: Deployment): string[] {
  const awaited = new Set([...clusters, ...services].flatMap(({ dependsOn }) => dependsOn));
  return services
    .filter(({ name, unit }) => unit.finishes && !awaited.has(name))
    .map(
      ({ unit }) =>
        `${unit.entry}: docker compose up --wait fails when a task ends that nothing waits for: name it in a dependsOn, or use up --detach`,
    );
}

function membersOf({ name, replicas }: Workload): MemberPlace[] {
  return Array.from({ length: replicas }, (_, at) => ({ name: `${name}${at + 1}`, host: `${name}${at + 1}` }));
}

function memberServices(deployment: Deployment, cluster: Cluster): (readonly [string, object])[] {
  const { app, etcdImage: image, snapshot } = deployment;
  const all = membersOf(cluster);
  const everybody = deployment.clusters.flatMap(membersOf).map(({ name }) => name);
  const token = `${dnsLabel(app)}-${cluster.name}`;
  return all.flatMap((member) => {
    const data = `${member.name}:${volumePath}`;
    const seed = {
      image,
      entrypoint: seedCommand(member, all, token),
      volumes: [data, `${toolsVolume}:/tools:ro`, `./${app}.snapshot:/snapshot/all:ro`],
      depends_on: { [copyService]: { condition: 'service_completed_successfully' } },
    };
    const afterSeed = { [`${member.name}-seed`]: { condition: 'service_completed_successfully' } };
    const service = {
      image,
      entrypoint: [...memberCommand(member, all, token), ...cluster.flags.map(literal)],
      ...shared(deployment, cluster, {}, snapshot === null ? {} : afterSeed),
      volumes: [data],
      ports: [`127.0.0.1:${firstHostPort + everybody.indexOf(member.name)}:${clientPort}`],
      healthcheck: { test: ['CMD', '/usr/local/bin/etcdctl', ...healthQuestion(image)], interval: '2s', retries },
    };
    return [...(snapshot === null ? [] : [[`${member.name}-seed`, seed] as const]), [member.name, service] as const];
  });
}

/**
 * Returns an etcdctl command that needs a quorum, but no login when authentication is on. `endpoint health` needs a
 * login, the image has no HTTP client for /readyz, and releases differ in what they allow anonymous clients.
 */
function healthQuestion(image: string): string[] {
  return minorVersionOf(image) >= 7 ? ['auth', 'status'] : ['member', 'list'];
}

function entryService(deployment: Deployment, service: Service): object {
  const { unit, script, ready, port, replicas } = service;
  const addresses = addressesOf(deployment);
  const healthcheck = healthcheckOf(ready);
  const named = Object.values(unit.ports ?? {});
  const first = port !== null && named.includes(port) ? Number(unit.env['PORT']) : (port ?? 0);
  const numbers = new Set([first, ...named].filter((number) => number > 0));
  return {
    image: literal(deployment.image),
    entrypoint: ['/bin/sh', '-c', literal(script)],
    init: true,
    ...(replicas > 1 && { deploy: { replicas } }),
    ...shared(deployment, service, addresses, {}),
    stop_signal: unit.stopSignal,
    ...(unit.tty && { tty: true, stdin_open: true }),
    // Replicas cannot share a port of the host, so the engine chooses theirs.
    ...(numbers.size > 0 &&
      !unit.finishes && { ports: [...numbers].map((number) => `127.0.0.1:${replicas > 1 ? '' : number}:${number}`) }),
    ...(healthcheck !== null && { healthcheck }),
  };
}

function shared(deployment: Deployment, workload: Workload, addresses: Record<string, string>, first: object): object {
  const { unit } = workload;
  const environment = plainVariables(workload, addresses);
  const dependencies = { ...first, ...dependenciesOf(deployment, workload) };
  return {
    ...(Object.keys(environment).length > 0 && { environment }),
    ...(hasSecrets(workload) && { env_file: [envFile(deployment.app, workload)] }),
    ...(Object.keys(dependencies).length > 0 && { depends_on: dependencies }),
    restart: restartOf(unit),
    stop_grace_period: `${graceSeconds(unit)}s`,
  };
}

/** Docker counts restarts without a window, so only an explicit limit is exported. 0 means unlimited. */
function restartOf(unit: Unit): string {
  const when = restartsWhen(unit);
  if (when === 'always') return 'unless-stopped';
  if (when === 'no' || unit.maxRestarts === 0) return 'no';
  return unit.maxRestarts === undefined ? when : `${when}:${unit.maxRestarts}`;
}

function dependenciesOf({ clusters, services }: Deployment, { dependsOn }: Workload): object {
  const members = clusters.filter(({ name }) => dependsOn.includes(name)).flatMap(membersOf);
  const others = services.filter(({ name }) => dependsOn.includes(name));
  const conditionOf = ({ unit: { finishes }, ready }: Service) => {
    if (finishes) return 'service_completed_successfully';
    return healthcheckOf(ready) === null ? 'service_started' : 'service_healthy';
  };
  return Object.fromEntries([
    ...members.map(({ name }) => [name, { condition: 'service_healthy' }]),
    ...others.map((workload) => [workload.name, { condition: conditionOf(workload) }]),
  ]);
}

function healthcheckOf(ready: ReadyCheck): object | null {
  if (ready.type !== 'exec' && ready.type !== 'port' && ready.type !== 'http') return null;
  const [interval, timeout] = [ready.intervalMs, ready.timeoutMs].map((ms) => `${wholeSeconds(ms)}s`);
  return { test: ['CMD-SHELL', literal(checkScript(ready))], interval, timeout, retries };
}

/** Health checks run in the user's image. Debian's slim images have only bash, and Alpine has nc and wget. */
function checkScript(ready: Extract<ReadyCheck, { type: 'exec' | 'port' | 'http' }>): string {
  if (ready.type === 'exec') return ready.command;
  if (ready.type === 'port') return `bash -c ': < /dev/tcp/localhost/${ready.port}' || nc -z 127.0.0.1 ${ready.port}`;
  const { href, host, hostname, port, pathname, search, protocol } = new URL(ready.url);
  const request =
    'exec 3<> "/dev/tcp/$1/$2" && printf "GET %s HTTP/1.0\\r\\nHost: %s\\r\\n\\r\\n" "$3" "$4" >&3 && head -1 <&3';
  const words = [request, 'check', hostname.replace(/[[\]]/g, ''), port || '80', pathname + search, host];
  const ways = [
    ...(protocol === 'http:' ? [`bash -c ${words.map(shellWord).join(' ')}`] : []),
    `curl -gksi ${shellWord(href)}`,
    `wget -S -O /dev/null --no-check-certificate ${shellWord(href)}`,
  ];
  // bash cannot follow a redirect, so the redirect itself counts as a success, as any 3xx does in Kubernetes.
  const statuses = ready.status < 300 ? `(${ready.status}|30[12378])` : ready.status;
  return `{ ${ways.join(' || ')}; } 2>&1 | grep -m 1 '^ *HTTP/' | grep -Eq '^ *HTTP/[0-9.]* ${statuses}'`;
}

function envFile(app: string, { name }: Workload): string {
  return `${app}-${name}.env`;
}

function envLines(deployment: Deployment, { secrets, unit }: Workload): string[] {
  const escapes: Readonly<Record<string, string>> = { '\\': '\\\\', '"': '\\"', $: '$$', '\n': '\\n', '\r': '\\r' };
  return Object.entries(withAddresses(secrets, unit, addressesOf(deployment))).map(
    ([key, text]) => `${key}="${text.replace(/[\\"$\n\r]/g, (character) => escapes[character] ?? character)}"`,
  );
}

function addressesOf(deployment: Deployment): Record<string, string> {
  return addressVariables(deployment, deployment.clusters.flatMap(membersOf), (name) => name);
}
