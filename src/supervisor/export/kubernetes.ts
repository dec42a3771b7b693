/** Kubernetes: a StatefulSet for each cluster, a Job for each task, and a Deployment for every other entry. Pure. */
import { quorumOf } from '../../base/algorithms/quorum.ts';
import type { ReadyCheck } from '../ready/check.ts';
import { type ExportFile, graceSeconds, restartsWhen, wholeSeconds } from './application.ts';
import { type Cluster, dnsLabel, hasSecrets, localPort, type Service, type Workload } from './containers.ts';
import {
  addressVariables,
  clientPort,
  type Deployment,
  literal,
  type MemberPlace,
  mapValues,
  memberCommand,
  peerPort,
  plainVariables,
  seedCommand,
  shellCopy,
  volumePath,
  withAddresses,
} from './engine.ts';
import { yamlFile } from './yaml-file.ts';

/** A StatefulSet adds 11 characters to its name, and the result must be a label of at most 63. */
export const kubernetesNameMax = 52;
/** `kubectl apply` copies an object into an annotation, which holds 256 KiB. So a snapshot is cut into parts of this many characters. */
const partLength = 180_000;
const kubectlImage = 'registry.k8s.io/kubectl:v1.34.1';
/** etcd's default quota is 2 GiB. Defragmenting needs as much again, and the log needs room too. */
const volumeSize = '8Gi';

export function kubernetes(deployment: Deployment): readonly ExportFile[] {
  const { app, clusters, services } = deployment;
  const file = (name: string, objects: readonly object[], isSecret = false): ExportFile[] =>
    objects.length === 0 ? [] : [{ name: `${app}${name}.yaml`, text: yamlFile('kubernetes', app, objects), isSecret }];
  const parts = snapshotParts(deployment).map(({ name, text }) => secret(name, { [name]: text }));
  return [
    ...file('.snapshot', parts, true),
    ...[...clusters, ...services].flatMap((one) => [
      ...file(
        `-${one.name}.secret`,
        hasSecrets(one) ? [secret(fullName(app, one.name), secretsOf(deployment, one))] : [],
        true,
      ),
      ...file(`-${one.name}`, [
        ...rightsToWait(deployment, one),
        ...('flags' in one ? clusterObjects(deployment, one) : serviceObjects(deployment, one)),
      ]),
    ]),
  ];
}

/** Returns the names of all workloads, which must differ. */
export function kubernetesNames({ app, clusters, services }: Deployment): string[] {
  return [...clusters, ...services].map(({ name }) => fullName(app, name));
}

/** Returns which settings Kubernetes cannot express. */
export function leftOutOfKubernetes({ services }: Deployment): string[] {
  return services.flatMap(({ unit, ready }) => {
    const { entry, stopSignal, finishes } = unit;
    const found = [
      stopSignal !== 'SIGTERM' && `Kubernetes stops it with the STOPSIGNAL of the image: set that to ${stopSignal}`,
      !finishes && restartsWhen(unit) !== 'always' && 'a Deployment restarts it whenever it ends',
      ready.type === 'http' &&
        !isProbeable(ready) &&
        'a probe expects a status below 400 from its own pod, so only its port is checked',
    ];
    return found.filter((text) => text !== false).map((text) => `${entry}: ${text}`);
  });
}

function clusterObjects(deployment: Deployment, cluster: Cluster): object[] {
  const { app, etcdImage: image } = deployment;
  const name = fullName(app, cluster.name);
  const selector = { matchLabels: labelsOf(app, cluster) };
  const self = { name: '$(POD_NAME)', host: `$(POD_NAME).${name}` };
  const all = membersOf(app, cluster);
  const podName = { name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } };
  const [data, tools] = [mount('data', volumePath), mount('tools', '/tools')];
  const parts = snapshotParts(deployment).map((part) => ({ secret: { name: part.name } }));
  const seeding = [
    { name: 'copy-shell', ...shellCopy, volumeMounts: [tools] },
    {
      name: 'seed',
      image,
      command: seedCommand(self, all, name),
      env: [podName],
      volumeMounts: [data, tools, mount('snapshot', '/snapshot')],
    },
  ];
  const probe = (path: string, failureThreshold: number) => ({
    httpGet: { path, port: 'client' },
    periodSeconds: 5,
    timeoutSeconds: 5,
    failureThreshold,
  });
  const member = {
    name: 'etcd',
    image,
    command: [...memberCommand(self, all, name), ...cluster.flags.map(literal)],
    ...variablesOf(app, cluster, {}, [podName]),
    ports: [
      { name: 'client', containerPort: clientPort },
      { name: 'peer', containerPort: peerPort },
    ],
    volumeMounts: [data],
    // /livez needs no quorum, so that members are not killed for the loss of others.
    startupProbe: probe('/livez', 120),
    livenessProbe: probe('/livez', 12),
    readinessProbe: probe('/readyz', 3),
  };
  const spread = { weight: 100, podAffinityTerm: { labelSelector: selector, topologyKey: 'kubernetes.io/hostname' } };
  const template = podOf(deployment, cluster, parts.length === 0 ? [] : seeding, {
    containers: [member],
    securityContext: { runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 },
    affinity: { podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [spread] } },
    ...(parts.length > 0 && {
      volumes: [
        { name: 'tools', emptyDir: {} },
        { name: 'snapshot', projected: { sources: parts } },
      ],
    }),
  });
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: volumeSize } } };
  return [
    // Members must find each other, and start together, before any of them is ready.
    object('v1', 'Service', app, cluster, {
      clusterIP: 'None',
      publishNotReadyAddresses: true,
      selector: selector.matchLabels,
      ports: member.ports.map((one) => ({ name: one.name, port: one.containerPort })),
    }),
    object('apps/v1', 'StatefulSet', app, cluster, {
      serviceName: name,
      replicas: cluster.replicas,
      podManagementPolicy: 'Parallel',
      selector,
      template,
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
    }),
    // One or two members cannot spare any, and such a budget would keep their nodes from being drained for ever.
    ...(cluster.replicas < 3
      ? []
      : [
          object('policy/v1', 'PodDisruptionBudget', app, cluster, {
            minAvailable: quorumOf(cluster.replicas),
            selector,
          }),
        ]),
  ];
}

function serviceObjects(deployment: Deployment, service: Service): object[] {
  const { app, image } = deployment;
  const { unit, script, port, replicas } = service;
  const readinessProbe = probeOf(service.ready, port);
  const container = {
    name: service.name,
    image,
    command: ['/bin/sh', '-c', literal(script)],
    ...variablesOf(app, service, addressesOf(deployment), []),
    ...(unit.tty && { tty: true, stdin: true }),
    ...(readinessProbe !== null && { readinessProbe }),
  };
  // As process 1, a program would ignore signals for which it has no handler.
  const pod = { containers: [container], shareProcessNamespace: true };
  if (unit.finishes) {
    const template = podOf(deployment, service, [], { ...pod, restartPolicy: 'Never' });
    const backoffLimit = restartsWhen(unit) === 'no' ? 0 : unit.restart?.maxRestarts;
    return [
      object('batch/v1', 'Job', app, service, { completions: replicas, parallelism: replicas, backoffLimit, template }),
    ];
  }
  const matchLabels = labelsOf(app, service);
  const numbers = [...new Set([Number(unit.env['PORT']), port ?? 0, ...Object.values(unit.ports ?? {})])].filter(
    (one) => one > 0,
  );
  const ports = numbers.map((one) => ({ name: `port-${one}`, port: one }));
  return [
    object('apps/v1', 'Deployment', app, service, {
      replicas,
      selector: { matchLabels },
      template: podOf(deployment, service, [], pod),
    }),
    ...(ports.length === 0 ? [] : [object('v1', 'Service', app, service, { selector: matchLabels, ports })]),
  ];
}

/** Returns the template of a pod, which waits for its dependencies and then runs the containers in `first`. */
function podOf(deployment: Deployment, workload: Workload, first: readonly object[], spec: object): object {
  const waits = awaited(deployment, workload).map(({ resource, name }, at) => {
    // A workload without ready pods has no readyReplicas. A member is ready only with a quorum.
    const condition = resource === 'jobs' ? 'condition=complete' : 'jsonpath={.status.readyReplicas}';
    return {
      name: `wait--${at + 1}`,
      image: kubectlImage,
      args: ['wait', `${resource}/${name}`, `--for=${condition}`, '--timeout=10m'],
    };
  });
  // Pods read their Secret only when they start, and only a changed template replaces them. That of a Job cannot be changed.
  const followsSecret = hasSecrets(workload) && !workload.unit.finishes;
  const digest = followsSecret ? deployment.digest(JSON.stringify(secretsOf(deployment, workload))) : null;
  return {
    metadata: {
      labels: labelsOf(deployment.app, workload),
      ...(digest !== null && { annotations: { 'clusterctl/secret-digest': `scrypt-${digest}` } }),
    },
    spec: {
      ...(waits.length > 0
        ? { serviceAccountName: fullName(deployment.app, workload.name) }
        : { automountServiceAccountToken: false }),
      // A Service named etcd would set variables that etcd takes for its flags.
      enableServiceLinks: false,
      terminationGracePeriodSeconds: graceSeconds(workload.unit),
      ...(waits.length + first.length > 0 && { initContainers: [...waits, ...first] }),
      ...spec,
    },
  };
}

function awaited(
  { app, clusters, services }: Deployment,
  { dependsOn }: Workload,
): { resource: string; name: string }[] {
  return [...clusters, ...services]
    .filter(({ name }) => dependsOn.includes(name))
    .map((one) => ({
      resource: 'flags' in one ? 'statefulsets' : one.unit.finishes ? 'jobs' : 'deployments',
      name: fullName(app, one.name),
    }));
}

/** Returns an account that may read the dependencies of a workload, and nothing else. */
function rightsToWait(deployment: Deployment, workload: Workload): object[] {
  const rules = awaited(deployment, workload).map(({ resource, name }) => ({
    apiGroups: [resource === 'jobs' ? 'batch' : 'apps'],
    resources: [resource],
    resourceNames: [name],
    verbs: ['get', 'list', 'watch'],
  }));
  if (rules.length === 0) return [];
  const name = fullName(deployment.app, workload.name);
  const metadata = { name, labels: labelsOf(deployment.app, workload) };
  const apiGroup = 'rbac.authorization.k8s.io';
  const [roleRef, subjects] = [{ apiGroup, kind: 'Role', name }, [{ kind: 'ServiceAccount', name }]];
  return [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
    { apiVersion: `${apiGroup}/v1`, kind: 'Role', metadata, rules },
    { apiVersion: `${apiGroup}/v1`, kind: 'RoleBinding', metadata, roleRef, subjects },
  ];
}

function variablesOf(
  app: string,
  workload: Workload,
  addresses: Record<string, string>,
  first: readonly object[],
): object {
  const plain = Object.entries(plainVariables(workload, addresses));
  return {
    env: [...first, ...plain.map(([name, value]) => ({ name, value }))],
    ...(hasSecrets(workload) && { envFrom: [{ secretRef: { name: fullName(app, workload.name) } }] }),
  };
}

function probeOf(ready: ReadyCheck, port: number | null): object | null {
  if (ready.type !== 'exec' && ready.type !== 'port' && ready.type !== 'http') return null;
  const timing = { periodSeconds: wholeSeconds(ready.intervalMs), timeoutSeconds: wholeSeconds(ready.timeoutMs) };
  if (ready.type === 'exec') return { exec: { command: ['/bin/sh', '-c', literal(ready.command)] }, ...timing };
  if (ready.type === 'port' || !isProbeable(ready)) return port === null ? null : { tcpSocket: { port }, ...timing };
  const { pathname, search, protocol } = new URL(ready.url);
  return { httpGet: { path: pathname + search, port, scheme: protocol === 'https:' ? 'HTTPS' : 'HTTP' }, ...timing };
}

function isProbeable({ url, status }: Extract<ReadyCheck, { type: 'http' }>): boolean {
  return localPort(url) !== null && status < 400;
}

function snapshotParts({ app, snapshot }: Deployment): { name: string; text: string }[] {
  return Array.from({ length: Math.ceil((snapshot?.length ?? 0) / partLength) }, (_, at) => ({
    name: `${dnsLabel(app)}.snapshot-${String(at).padStart(3, '0')}`,
    text: `${snapshot?.slice(at * partLength, (at + 1) * partLength)}\n`,
  }));
}

function membersOf(app: string, { name, replicas }: Cluster): MemberPlace[] {
  const set = fullName(app, name);
  return Array.from({ length: replicas }, (_, at) => ({ name: `${set}-${at}`, host: `${set}-${at}.${set}` }));
}

function object(apiVersion: string, kind: string, app: string, workload: Workload, spec: object): object {
  return { apiVersion, kind, metadata: { name: fullName(app, workload.name), labels: labelsOf(app, workload) }, spec };
}

function secretsOf(deployment: Deployment, { secrets, unit }: Workload): Workload['secrets'] {
  return withAddresses(secrets, unit, addressesOf(deployment));
}

function secret(name: string, values: Readonly<Record<string, string>>): object {
  const data = mapValues(values, (text) => Buffer.from(text).toString('base64'));
  return { apiVersion: 'v1', kind: 'Secret', metadata: { name }, data };
}

function mount(name: string, mountPath: string): object {
  return { name, mountPath };
}

function labelsOf(app: string, { name }: Workload): Record<string, string> {
  return { 'app.kubernetes.io/name': name, 'app.kubernetes.io/instance': dnsLabel(app) };
}

function fullName(app: string, name: string): string {
  return `${dnsLabel(app)}-${name}`;
}

function addressesOf(deployment: Deployment): Record<string, string> {
  const { app, clusters } = deployment;
  const members = clusters.flatMap((cluster) => membersOf(app, cluster));
  return addressVariables(deployment, members, (name) => fullName(app, name));
}
