/** A container as the Docker Engine API describes it. Pure. */
import { isObject, type JsonObject } from '../../base/json/json-check.ts';
import { isWithin } from '../../base/paths.ts';
import type { Address, ContainerTraits } from '../participant.ts';

export interface Container extends Omit<ContainerTraits, 'isRunning' | 'hasAnonymousVolume'> {
  readonly id: string;
  /** The id of the container's image. */
  readonly image: string;
  /** The container's Compose project and service, as `PROJECT/SERVICE`. Null if Compose has not created the container. */
  readonly composeService: string | null;
  /** Whether `compose run` has created the container. `compose up` does not count such a container among the containers of the service. */
  readonly isOneOff: boolean;
  /** `running` includes the delay of a restart policy. */
  readonly state: 'created' | 'running' | 'paused' | 'stopped' | 'removed';
  /** The container's TCP ports on the host. Before a start or restart, the ports that the engine chooses are missing. */
  readonly published: readonly Address[];
  /** The container listens on the host's ports directly, and publishes none. */
  readonly hasHostNetwork: boolean;
  readonly anonymousVolumes: readonly string[];
  /** The stop signal that the container's image or `--stop-signal` declares, such as `SIGINT`. Null if there is none. */
  readonly stopSignal: string | null;
  /** What `stop_grace_period` or `--stop-timeout` declares, which may be infinite. Null if there is none. */
  readonly stopTimeoutMs: number | null;
}

/** Parses the response to `GET /containers/ID/json`. Returns null if the response has no id. */
export function parseContainer(json: JsonObject): Container | null {
  const id = textOf(json['Id']);
  if (!/^[\da-f]+$/.test(id)) return null;
  const host = objectOf(json['HostConfig']);
  const status = objectOf(json['State']);
  const isUp = status['Running'] === true && status['Restarting'] !== true;
  const config = objectOf(json['Config']);
  const writable = listOf(json['Mounts']).filter((mount) => mount['RW'] === true);
  const volumes = writable.filter((mount) => mount['Type'] === 'volume').map((mount) => textOf(mount['Name']));
  // The engine removes a volume with its container unless the request has named the volume, or another container has the volume.
  const requested = JSON.stringify([host['Binds'], host['Mounts']]);
  const isBorrowed = Array.isArray(host['VolumesFrom']) && host['VolumesFrom'].length > 0;
  const named = volumes.filter((name) => isBorrowed || requested.includes(name));
  const folders = writable.filter((mount) => mount['Type'] === 'bind').map((mount) => textOf(mount['Source']));
  const tmpfsPaths = [
    ...Object.keys(objectOf(host['Tmpfs'])),
    ...writable.filter((mount) => mount['Type'] === 'tmpfs').map((mount) => textOf(mount['Destination'])),
  ];
  const dataPaths = Object.keys(objectOf(config['Volumes']));
  const holdsData = (path: string) =>
    named.length + folders.length === 0 || dataPaths.some((data) => isWithin(data, path));
  return {
    id,
    image: textOf(json['Image']),
    name: textOf(json['Name']).replace(/^\//, '') || id.slice(0, 12),
    ...composeFactsIn(objectOf(config['Labels'])),
    state: stateOf(status),
    published: publishedIn(objectOf(isUp ? objectOf(json['NetworkSettings'])['Ports'] : host['PortBindings'])),
    hasHostNetwork: host['NetworkMode'] === 'host',
    stopSignal: signalName(textOf(config['StopSignal'])),
    stopTimeoutMs: stopTimeoutMsOf(config['StopTimeout']),
    isAutoRemoved: host['AutoRemove'] === true,
    anonymousVolumes: volumes.filter((name) => !named.includes(name)),
    hasDataInTmpfs: tmpfsPaths.some(holdsData),
    volumes: named,
    folders,
  };
}

/** A container as a listing describes it. */
export interface ListedContainer extends Pick<Container, 'id' | 'name' | 'composeService' | 'isOneOff'> {
  readonly isAlive: boolean;
  /** The services of the Compose project on which the container depends, as `PROJECT/SERVICE`. */
  readonly composeDependencies: readonly string[];
  /** The container's TCP ports on the host. */
  readonly ports: readonly number[];
  readonly mounts: readonly Mount[];
}

export interface Mount {
  readonly type: 'volume' | 'folder';
  /** The name of a volume, or a path on the host. */
  readonly name: string;
  readonly isWritable: boolean;
}

/** Parses the response to `GET /containers/json`. */
export function parseListing(json: unknown): readonly ListedContainer[] {
  return listOf(json).map((item): ListedContainer => {
    const id = textOf(item['Id']);
    const labels = objectOf(item['Labels']);
    // A legacy link adds a name such as /web/db.
    const name = (Array.isArray(item['Names']) ? item['Names'] : []).map(textOf).find((one) => /^\/[^/]+$/.test(one));
    // As in `db:service_started:false,cache:service_healthy:true`.
    const dependencies = textOf(labels['com.docker.compose.depends_on']).match(/(?<=^|,)[^:,]+/g) ?? [];
    return {
      id,
      name: name?.slice(1) ?? id.slice(0, 12),
      isAlive: ['running', 'paused', 'restarting'].includes(textOf(item['State'])),
      ...composeFactsIn(labels),
      composeDependencies: dependencies.map((service) => `${textOf(labels[projectLabel])}/${service}`),
      ports: listOf(item['Ports']).flatMap(({ Type, PublicPort }) =>
        Type === 'tcp' && typeof PublicPort === 'number' ? PublicPort : [],
      ),
      mounts: listOf(item['Mounts']).flatMap(({ Type, Name, Source, RW }): readonly Mount[] => {
        if (Type === 'volume') return [{ type: 'volume', name: textOf(Name), isWritable: RW === true }];
        return Type === 'bind' ? [{ type: 'folder', name: textOf(Source), isWritable: RW === true }] : [];
      }),
    };
  });
}

/** Parses the response to `GET /volumes`. Returns when each volume was created, in the engine's words. */
export function parseVolumeCreations(json: JsonObject): ReadonlyMap<string, string> {
  return new Map(listOf(json['Volumes']).map(({ Name, CreatedAt }) => [textOf(Name), textOf(CreatedAt)]));
}

/**
 * Parses the response to `GET /volumes`. Returns what each volume really is, unless the engine keeps the volume's data: a folder
 * of the host, or a volume that is named after its device, such as an NFS export.
 */
export function parseVolumeStorage(json: JsonObject): ReadonlyMap<string, Omit<Mount, 'isWritable'>> {
  return new Map(
    listOf(json['Volumes']).flatMap(({ Name, Driver, Options }): [string, Omit<Mount, 'isWritable'>][] => {
      const [flags = '', device = ''] = ['o', 'device'].map((key) => textOf(objectOf(Options)[key]));
      if (Driver !== 'local' || device === '') return [];
      if (/(?:^|,)r?bind(?:,|$)/.test(flags)) return [[textOf(Name), { type: 'folder', name: device }]];
      // The device of a tmpfs or an overlay is only a label.
      const server = /(?:^|,)addr=([^,]*)/.exec(flags)?.[1] ?? '';
      return device.includes('/') ? [[textOf(Name), { type: 'volume', name: `on ${server}${device}` }]] : [];
    }),
  );
}

export const projectLabel = 'com.docker.compose.project';

function composeFactsIn(labels: JsonObject): Pick<Container, 'composeService' | 'isOneOff'> {
  const service = textOf(labels['com.docker.compose.service']);
  return {
    composeService: service === '' ? null : `${textOf(labels[projectLabel])}/${service}`,
    isOneOff: labels['com.docker.compose.oneoff'] === 'True',
  };
}

/** Converts the engine's seconds, of which a negative number means no timeout. Null for anything but an integer. */
export function stopTimeoutMsOf(seconds: unknown): number | null {
  if (typeof seconds !== 'number' || !Number.isInteger(seconds)) return null;
  return seconds < 0 ? Number.POSITIVE_INFINITY : seconds * 1000;
}

/** Docker Desktop can report a folder of the host below this folder of its virtual machine. */
export const desktopMountRoot = '/host_mnt';

/** Returns the path on the host for either of Docker Desktop's spellings. */
export function hostPath(folder: string): string {
  return folder.startsWith(`${desktopMountRoot}/`) ? folder.slice(desktopMountRoot.length) : folder;
}

export function isAlive({ state }: Container): boolean {
  return state === 'running' || state === 'paused';
}

export function traitsOf(container: Container): ContainerTraits {
  const { name, isAutoRemoved, anonymousVolumes, hasDataInTmpfs, volumes, folders } = container;
  const hasAnonymousVolume = anonymousVolumes.length > 0;
  return { name, isRunning: isAlive(container), isAutoRemoved, hasAnonymousVolume, hasDataInTmpfs, volumes, folders };
}

function stateOf(state: JsonObject): Container['state'] {
  if (state['Paused'] === true) return 'paused';
  if (state['Running'] === true || state['Restarting'] === true) return 'running';
  return state['Status'] === 'created' ? 'created' : 'stopped';
}

/** The numbers that are the same on every system. */
const signalsByNumber: Readonly<Record<string, string>> = { 1: 'HUP', 2: 'INT', 3: 'QUIT', 15: 'TERM' };

/** The engine accepts `SIGINT`, `int` and `2`. */
function signalName(text: string): string | null {
  if (text === '') return null;
  const name = signalsByNumber[text] ?? text.toUpperCase().replace(/^SIG/, '');
  return /^\d+$/.test(name) ? `signal ${name}` : `SIG${name}`;
}

function publishedIn(ports: JsonObject): readonly Address[] {
  const addresses = Object.entries(ports)
    .flatMap(([port, bindings]) => (/^\d+(?:\/tcp)?$/.test(port) ? listOf(bindings) : []))
    .map((binding) => ({ host: textOf(binding['HostIp']), port: Number(binding['HostPort']) }))
    .filter(({ port }) => port > 0)
    .map(({ host, port }) => ({ host: ['', '0.0.0.0', '::', '127.0.0.1'].includes(host) ? 'localhost' : host, port }));
  return [...new Map(addresses.map((address) => [`${address.host} ${address.port}`, address])).values()];
}

function objectOf(value: unknown): JsonObject {
  return isObject(value) ? value : {};
}

function listOf(value: unknown): readonly JsonObject[] {
  return Array.isArray(value) ? value.filter(isObject) : [];
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : '';
}
