/** A client of the Docker Engine API on a unix socket. The client's methods never reject. */
import { existsSync } from 'node:fs';
import { createConnection } from 'node:net';
import { type HttpAnswer, httpRequest } from '../../base/http/http-request.ts';
import { type JsonObject, parseObject } from '../../base/json/json-check.ts';
import { timerMsMax } from '../../base/ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { tryOr } from '../../base/try-or.ts';
import {
  type Container,
  desktopMountRoot,
  hostPath,
  type ListedContainer,
  parseContainer,
  parseListing,
  parseVolumeCreations,
  parseVolumeStorage,
} from './container.ts';

const defaultTimeoutMs = 15_000;
const commandTimeoutMs = 60_000;
const bodyBytesMax = 16 * 1024 * 1024;

export class DockerEngine {
  readonly socket: string;

  constructor(socket: string) {
    this.socket = socket;
  }

  /** `reference` is an id or a name. Resolves to null if there is no such container. */
  async inspect(reference: string): Promise<Result<Container | null, string>> {
    const response = await this.#request('GET', `${reference}/json`);
    if (!response.ok) return response;
    if (response.value.status === 404) return ok(null);
    const container = parseContainer(parseObject(response.value.body) ?? {});
    if (container === null) return err(errorOf(response.value));
    return ok({ ...container, folders: container.folders.map(onHost) });
  }

  /** Resolves to all containers, also the containers that do not run. */
  async list(): Promise<Result<readonly ListedContainer[], string>> {
    const response = await this.#request('GET', 'json?all=1');
    if (!response.ok) return response;
    const json = tryOr((): unknown => JSON.parse(response.value.body), null);
    if (!Array.isArray(json)) return err(errorOf(response.value));
    return ok(
      parseListing(json).map((container) => ({
        ...container,
        mounts: container.mounts.map((mount) => ({ ...mount, name: onHost(mount.name) })),
      })),
    );
  }

  /** Resolves to the volumes whose data the engine does not keep itself, by name. See `parseVolumeStorage`. */
  async volumeStorage(): Promise<Result<ReturnType<typeof parseVolumeStorage>, string>> {
    const json = await this.#volumes();
    if (!json.ok) return json;
    const storage = [...parseVolumeStorage(json.value)];
    return ok(new Map(storage.map(([volume, { type, name }]) => [volume, { type, name: onHost(name) }])));
  }

  /** Resolves to when each volume was created, by name. */
  async volumeCreations(): Promise<Result<ReadonlyMap<string, string>, string>> {
    const json = await this.#volumes();
    return json.ok ? ok(parseVolumeCreations(json.value)) : json;
  }

  /** Whether the container has written files outside its mounts. True if the engine does not tell. */
  async hasChangedFiles({ id }: Container): Promise<boolean> {
    const response = await this.#request('GET', `${id}/changes`);
    return !response.ok || !['null', '[]'].includes(response.value.body.trim());
  }

  /** The engine responds to `kill` and `stop` when the container has exited. Neither triggers the container's restart policy. */
  act({ id }: Container, action: 'kill' | 'pause' | 'unpause'): Promise<Result<void, string>> {
    return this.#change('POST', `${id}/${action}`);
  }

  /** Sends the container's own stop signal, and SIGKILL after `graceMs`, which may be infinite. */
  stop({ id }: Container, graceMs: number): Promise<Result<void, string>> {
    const seconds = Number.isFinite(graceMs) ? Math.ceil(graceMs / 1000) : -1;
    return this.#change('POST', `${id}/stop?t=${seconds}`, Math.min(graceMs + defaultTimeoutMs, timerMsMax));
  }

  /** Removes a container that does not run, by default with its anonymous volumes, as `--rm` does. */
  remove({ id }: Pick<Container, 'id'>, { keepsVolumes = false } = {}): Promise<Result<void, string>> {
    return this.#change('DELETE', `${id}?v=${keepsVolumes ? 0 : 1}`);
  }

  /** Runs a command in a new container of the same image, without a network, and removes the new container. `bind` is `SOURCE:TARGET`. */
  async runAsRoot({ image }: Container, command: readonly string[], bind: string): Promise<void> {
    const config = { Image: image, User: '0', Entrypoint: command, HostConfig: { Binds: [bind], NetworkMode: 'none' } };
    const created = await this.#request('POST', 'create', defaultTimeoutMs, JSON.stringify(config));
    const id = created.ok ? parseObject(created.value.body)?.['Id'] : undefined;
    if (typeof id !== 'string') return;
    if ((await this.#change('POST', `${id}/start`)).ok) await this.#change('POST', `${id}/wait`, commandTimeoutMs);
    await this.remove({ id });
  }

  async #volumes(): Promise<Result<JsonObject, string>> {
    const response = await this.#request('GET', '/volumes');
    if (!response.ok) return response;
    const json = response.value.status === 200 ? parseObject(response.value.body) : null;
    return json === null ? err(errorOf(response.value)) : ok(json);
  }

  async #change(method: string, path: string, timeoutMs?: number): Promise<Result<void, string>> {
    const response = await this.#request(method, path, timeoutMs);
    if (!response.ok) return response;
    return response.value.status < 400 ? ok(undefined) : err(errorOf(response.value));
  }

  /** A `path` without a leading slash is below /containers. */
  #request(method: string, path: string, timeoutMs = defaultTimeoutMs, body = ''): Promise<Result<HttpAnswer, string>> {
    return httpRequest(`http://localhost${path.startsWith('/') ? '' : '/containers/'}${path}`, {
      request: { method, headers: { 'Content-Type': 'application/json' }, body },
      signal: AbortSignal.timeout(timeoutMs),
      bodyBytesMax,
      connect: () => createConnection(this.socket),
    }).then(ok, (error) => err(`no response from the engine at ${this.socket}: ${messageOf(error)}`));
  }
}

function onHost(folder: string): string {
  return existsSync(desktopMountRoot) ? folder : hostPath(folder);
}

function errorOf({ status, body }: HttpAnswer): string {
  const message = parseObject(body)?.['message'];
  return typeof message === 'string' ? message : `the engine responded with status ${status}`;
}
